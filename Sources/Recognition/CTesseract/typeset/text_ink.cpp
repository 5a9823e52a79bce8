// What the text of a PDF's page leaves in its rendering. No exception leaves the C functions.

#include <array>
#include <cmath>
#include <cstring>
#include <unordered_map>

#include "../reading/strip_reader.h"
#include "layout/other_ink.h"
#include "typeset.h"

using namespace ocr;

namespace {

// Grey levels by which a pixel must change to be seen, and by which it is more than rounding.
constexpr int least_contrast = 12, least_change = 3;
// A shape is the ink of a glyph in a grid around its centre of gravity. The height of its box is so many cells.
constexpr int shape_columns = 8, shape_rows = 10;
constexpr float cells_in_height = 7;
// Equal shapes differ by at most this share of their ink in the cells, and in its amount.
constexpr float shape_tolerance = 0.14f, amount_tolerance = 0.3f;
// Shapes of one character that are compared; further ones count as new.
constexpr size_t shape_limit = 32;
// Steps of so many grey levels along the rows of a word, this often, are marks under it.
constexpr int mark_step = 48, least_mark_steps = 60;
// Shares of the font's size and of a box's height.
constexpr double capital_share = 0.7, baseline_share = 0.78, sample_margin = 0.1;

struct Shape {
    std::array<float, shape_columns * shape_rows> cells{};
    float amount = 0;
    int number = 0;

    bool resembles(const Shape &other) const {
        float distance = 0;
        for (size_t index = 0; index < cells.size(); index++) distance += std::fabs(cells[index] - other.cells[index]);
        return distance <= shape_tolerance && std::fabs(amount - other.amount) <= amount_tolerance * amount;
    }
};

Rectangle within(const ocr_box &box, Pix *pix) {
    const int width = pixGetWidth(pix), height = pixGetHeight(pix);
    return {std::clamp(box.left, 0, width), std::clamp(box.top, 0, height), std::clamp(box.right, 0, width), std::clamp(box.bottom, 0, height)};
}

// Without the ends of a box along its line, into which the neighbours may reach.
Rectangle without_ends(const Rectangle &box, bool is_sideways) {
    const int end = std::min(box.width(), box.height()) / 6;
    return is_sideways ? Rectangle{box.left, box.top + end, box.right, box.bottom - end} : Rectangle{box.left + end, box.top, box.right - end, box.bottom};
}

// The first of the two cells that share a place, and the part that the second gets.
std::pair<int, float> cell_at(float offset, int count) {
    const float place = std::clamp(offset + static_cast<float>(count - 1) / 2, 0.0f, static_cast<float>(count - 1) - 0.001f);
    return {static_cast<int>(place), place - std::floor(place)};
}

}  // namespace

struct ocr_text_ink {
    ocr_text_ink(Pix *with_text, Pix *without_text)
        : without(owned(pixClone(without_text))), text(owned(pixCreateTemplateNoInit(with_text))) {
        const size_t count = 4 * static_cast<size_t>(pixGetWpl(with_text)) * static_cast<size_t>(pixGetHeight(with_text));
        const auto *first = reinterpret_cast<const uint8_t *>(pixGetData(with_text));
        const auto *second = reinterpret_cast<const uint8_t *>(pixGetData(without_text));
        auto *__restrict grey = reinterpret_cast<uint8_t *>(pixGetData(text.get()));
        for (size_t index = 0; index < count; index++) {
            grey[index] = static_cast<uint8_t>(~(std::max(first[index], second[index]) - std::min(first[index], second[index])));
        }
    }

    PixOwner without;
    // Black on white, whatever the colours of the text and its ground.
    PixOwner text;
    std::unordered_map<uint64_t, std::vector<Shape>> shapes;
    int shape_count = 0;

    int peak(const Rectangle &box) const {
        int darkest = 255;
        for (int y = box.top; y < box.bottom && darkest > 0; y++) {
            const l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) darkest = std::min<int>(darkest, GET_DATA_BYTE(row, x));
        }
        return 255 - darkest;
    }

    bool is_over_ink(const Rectangle &box) const {
        int steps = 0;
        for (int y = box.top; y < box.bottom; y += 2) {
            const l_uint32 *row = row_of(without.get(), y);
            for (int x = box.left; x + 2 < box.right; x += 2) steps += std::abs(GET_DATA_BYTE(row, x) - GET_DATA_BYTE(row, x + 2)) >= mark_step;
        }
        return 2 * steps >= least_mark_steps;
    }

    // Ink that is much paler than the glyph's belongs to something else, such as a watermark.
    void measure(ocr_glyph &glyph, bool is_sideways) {
        const Rectangle box = within(glyph.box, text.get()), inner = without_ends(box, is_sideways);
        glyph.contrast = peak(inner);
        if (glyph.contrast < least_contrast) glyph.contrast = peak(box);
        if (glyph.contrast < least_contrast) return;
        const int least = std::max(glyph.contrast / 3, least_change);
        const int height = is_sideways ? glyph.box.right - glyph.box.left : glyph.box.bottom - glyph.box.top;
        const int middle = is_sideways ? glyph.box.left + glyph.box.right : glyph.box.top + glyph.box.bottom;
        dots.clear();
        float sum = 0, sum_x = 0, sum_y = 0;
        for (int y = box.top; y < box.bottom; y++) {
            const l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) {
                const int change = 255 - GET_DATA_BYTE(row, x);
                if (change < least) continue;
                const Dot dot{x - box.left, y - box.top, static_cast<float>(change)};
                dots.push_back(dot);
                sum += dot.ink;
                sum_x += dot.ink * static_cast<float>(dot.x);
                sum_y += dot.ink * static_cast<float>(dot.y);
                glyph.has_core = glyph.has_core || 2 * std::abs(2 * (is_sideways ? x : y) - middle) < height;
            }
        }
        glyph.has_ink = !dots.empty();
        if (!glyph.has_ink) return;
        const float cell = static_cast<float>(height) / cells_in_height;
        columns.clear();
        rows.clear();
        for (int x = 0; x < box.width(); x++) columns.push_back(cell_at((static_cast<float>(x) - sum_x / sum) / cell, shape_columns));
        for (int y = 0; y < box.height(); y++) rows.push_back(cell_at((static_cast<float>(y) - sum_y / sum) / cell, shape_rows));
        Shape shape;
        for (const Dot &dot : dots) {
            const auto [column, right] = columns[static_cast<size_t>(dot.x)];
            const auto [row, lower] = rows[static_cast<size_t>(dot.y)];
            float *cells = &shape.cells[static_cast<size_t>(row * shape_columns + column)];
            const float below = dot.ink * lower, above = dot.ink - below;
            cells[0] += above * (1 - right);
            cells[1] += above * right;
            cells[shape_columns] += below * (1 - right);
            cells[shape_columns + 1] += below * right;
        }
        for (float &value : shape.cells) value /= sum;
        shape.amount = sum / static_cast<float>(glyph.contrast) / (cell * cell);
        glyph.shape = number_of(shape, shapes[glyph.key]);
    }

    // The marks of the text that belong to none of the words.
    std::vector<Rectangle> unclaimed(const ocr_box *words, size_t count) const {
        const PixOwner black = owned(pixThresholdToBinary(text.get(), 256 - least_contrast));
        const PixOwner claimed = owned(pixCreateTemplate(black.get()));
        for (const ocr_box *word = words; word != words + count; word++) {
            pixRasterop(claimed.get(), word->left, word->top, word->right - word->left, word->bottom - word->top, PIX_SET, nullptr, 0, 0);
        }
        const auto is_claimed = [&](int x, int y) { return GET_DATA_BIT(row_of(claimed.get(), y), x) != 0; };
        std::vector<Rectangle> marks;
        for (const Rectangle &mark : components(black.get())) {
            // The ends of a letter may overhang its word.
            const int across = 3 * mark.width() / 10, down = 3 * mark.height() / 10;
            if (!is_claimed(mark.left + across, mark.top + down) || !is_claimed(mark.right - 1 - across, mark.bottom - 1 - down)) marks.push_back(mark);
        }
        return marks;
    }

    // Makes a sample black, and says how it lies.
    Snippet snippet_of(const ocr_sample &sample) {
        const Rectangle box = within(sample.box, text.get());
        const bool is_sideways = sample.quarter_turns % 2 == 1;
        const int contrast = std::max(peak(without_ends(box, is_sideways)), least_contrast);
        for (int y = box.top; y < box.bottom && contrast < 255; y++) {
            l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) SET_DATA_BYTE(row, x, std::max(255 - (255 - GET_DATA_BYTE(row, x)) * 255 / contrast, 0));
        }
        const double height = is_sideways ? box.width() : box.height(), margin = sample_margin * height;
        const double across = is_sideways ? margin : margin / 2, down = is_sideways ? margin / 2 : margin;
        const Area area{box.left - across, box.top - down, box.right + across, box.bottom + down};
        return {Band::of(area, Ink(), (4 - sample.quarter_turns) % 4), margin + baseline_share * height, capital_share * sample.size};
    }

  private:
    struct Dot {
        int x, y;
        float ink;
    };

    int number_of(Shape shape, std::vector<Shape> &known) {
        for (const Shape &other : known) {
            if (other.resembles(shape)) return other.number;
        }
        shape.number = shape_count++;
        if (known.size() < shape_limit) known.push_back(shape);
        return shape.number;
    }

    // Kept from glyph to glyph for their memory.
    std::vector<Dot> dots;
    std::vector<std::pair<int, float>> columns, rows;
};

extern "C" {

ocr_text_ink *ocr_text_ink_create(const ocr_image *with_text, const ocr_image *without_text) {
    Pix *with = reinterpret_cast<Pix *>(const_cast<ocr_image *>(with_text));
    Pix *without = reinterpret_cast<Pix *>(const_cast<ocr_image *>(without_text));
    ocr_text_ink *ink = nullptr;
    if (pixGetDepth(with) == 8 && pixSizesEqual(with, without)) status_of([&] { ink = new ocr_text_ink(with, without); });
    return ink;
}

void ocr_text_ink_free(ocr_text_ink *ink) { delete ink; }

bool ocr_text_ink_measure(ocr_text_ink *ink, ocr_glyph *glyphs, size_t count, int quarter_turns, ocr_word_ink *word) {
    *word = ocr_word_ink{};
    if (count == 0) return true;
    Rectangle box = within(glyphs[0].box, ink->text.get());
    for (ocr_glyph *glyph = glyphs; glyph != glyphs + count; glyph++) {
        *glyph = {glyph->box, glyph->key, false, false, 0, -1};
        box = box.united(within(glyph->box, ink->text.get()));
    }
    const int peak = ink->peak(box);
    *word = {peak >= least_change && peak < least_contrast, ink->is_over_ink(box)};
    return peak < least_contrast || OCR_STATUS_DONE == status_of([&] {
        for (ocr_glyph *glyph = glyphs; glyph != glyphs + count; glyph++) ink->measure(*glyph, quarter_turns % 2 == 1);
    });
}

bool ocr_text_ink_is_in(const ocr_text_ink *ink, ocr_box box) { return ink->peak(within(box, ink->text.get())) >= mark_step; }

size_t ocr_text_ink_rest(const ocr_text_ink *ink, const ocr_box *words, size_t count, ocr_box *marks, size_t capacity) {
    size_t found = capacity;
    status_of([&] {
        std::vector<Rectangle> rest = possible_text(ink->without.get(), capacity);
        if (rest.size() == capacity) return;
        for (const Rectangle &mark : ink->unclaimed(words, count)) rest.push_back(mark);
        found = std::min(rest.size(), capacity);
        for (size_t index = 0; index < found; index++) marks[index] = {rest[index].left, rest[index].top, rest[index].right, rest[index].bottom};
    });
    return found;
}

void ocr_text_ink_erase(const ocr_text_ink *ink, ocr_image *page, ocr_box box) {
    pixRasterop(
        reinterpret_cast<Pix *>(page), box.left, box.top, box.right - box.left, box.bottom - box.top, PIX_SRC, ink->without.get(),
        box.left, box.top);
}

ocr_status ocr_text_ink_read(
    ocr_text_ink *ink, ocr_engine *engine, ocr_sample *samples, size_t count, bool is_raw, int deadline_milliseconds) {
    return status_of([&] {
        std::vector<Snippet> snippets;
        for (size_t index = 0; index < count; index++) snippets.push_back(ink->snippet_of(samples[index]));
        ProcessorMonitor monitor(deadline_milliseconds);
        const std::vector<Line> lines = StripReader(engine->api, monitor, false).read(ink->text.get(), snippets, is_raw);
        for (size_t index = 0; index < lines.size(); index++) {
            const std::vector<Word> &words = lines[index].words;
            ocr_sample &sample = samples[index];
            std::snprintf(sample.text, sizeof sample.text, "%s", joined(words).c_str());
            sample.confidence = words.empty() ? 0 : 100;
            for (const Word &word : words) sample.confidence = std::min(sample.confidence, word.confidence);
            sample.is_known = std::all_of(words.begin(), words.end(), [](const Word &word) { return word.is_known; });
        }
    });
}

}  // extern "C"
