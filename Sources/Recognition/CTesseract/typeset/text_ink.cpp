// What the text of a PDF's page leaves in its rendering. No exception leaves the C functions.

#include <cmath>
#include <cstring>

#include "../reading/strip_reader.h"
#include "layout/other_ink.h"
#include "typeset.h"

using namespace ocr;

namespace {

// Grey levels by which a pixel must change to be seen.
constexpr int least_contrast = 12;
// In pixels. Smaller letters blur into an even grey.
constexpr int least_solid_side = 6;
// Steps of so many grey levels along the rows of a word, this often, are marks under it.
constexpr int mark_step = 48, least_mark_steps = 60;
// Shares of the font's size and of a box's height.
constexpr double capital_share = 0.7, baseline_share = 0.78, sample_margin = 0.1;

Rectangle within(const ocr_box &box, Pix *pix) {
    const int width = pixGetWidth(pix), height = pixGetHeight(pix);
    return {std::clamp(box.left, 0, width), std::clamp(box.top, 0, height), std::clamp(box.right, 0, width), std::clamp(box.bottom, 0, height)};
}

size_t copied(const std::vector<Rectangle> &found, ocr_box *marks, size_t capacity) {
    const size_t count = std::min(found.size(), capacity);
    for (size_t index = 0; index < count; index++) marks[index] = {found[index].left, found[index].top, found[index].right, found[index].bottom};
    return count;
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
            const uint8_t light = std::max(first[index], second[index]), dark = std::min(first[index], second[index]);
            grey[index] = static_cast<uint8_t>(light <= OCR_LIGHTEST_BLACK ? 255 : ~(light - dark));
        }
    }

    PixOwner without;
    // Black on white, whatever the colours of the text and its ground.
    PixOwner text;

    int peak(const Rectangle &box, int enough = 255) const {
        int darkest = 255;
        for (int y = box.top; y < box.bottom && 255 - darkest < enough; y++) {
            const l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) darkest = std::min<int>(darkest, GET_DATA_BYTE(row, x));
        }
        return 255 - darkest;
    }

    bool has_stroke(const Rectangle &box) const {
        for (int y = box.top; y + 1 < box.bottom; y++) {
            const l_uint32 *row = row_of(text.get(), y), *next = row_of(text.get(), y + 1);
            for (int x = box.left, width = 0; x < box.right; x++) {
                width = 255 - std::max(GET_DATA_BYTE(row, x), GET_DATA_BYTE(next, x)) >= least_contrast ? width + 1 : 0;
                if (width == 2) return true;
            }
        }
        return false;
    }

    bool is_solid(const Rectangle &box) const {
        int darkest = 255, lightest = 0;
        for (int y = box.top; y < box.bottom; y++) {
            const l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) {
                darkest = std::min<int>(darkest, GET_DATA_BYTE(row, x));
                lightest = std::max<int>(lightest, GET_DATA_BYTE(row, x));
                if (255 - lightest < least_contrast || lightest - darkest >= least_contrast) return false;
            }
        }
        return std::min(box.width(), box.height()) >= least_solid_side;
    }

    bool is_over_ink(const Rectangle &box) const {
        int steps = 0;
        for (int y = box.top; y < box.bottom; y += 2) {
            const l_uint32 *row = row_of(without.get(), y);
            // Most text stands on an even ground.
            const size_t first = static_cast<size_t>(box.left) / 4, end = static_cast<size_t>(box.right + 3) / 4;
            const bool is_even = first < end && row[first] == 0x01010101U * (row[first] & 0xFFU);
            if (is_even && std::memcmp(row + first, row + first + 1, 4 * (end - first - 1)) == 0) continue;
            for (int x = box.left; x + 2 < box.right; x += 2) steps += std::abs(GET_DATA_BYTE(row, x) - GET_DATA_BYTE(row, x + 2)) >= mark_step;
        }
        return 2 * steps >= least_mark_steps;
    }

    // The marks of the text that belong to none of the words.
    std::vector<Rectangle> unclaimed(const ocr_box *words, size_t count) const {
        const PixOwner black = owned(pixThresholdToBinary(text.get(), 256 - least_contrast));
        const PixOwner claimed = owned(pixCreateTemplate(black.get()));
        for (const ocr_box *word = words; word != words + count; word++) {
            pixRasterop(claimed.get(), word->left, word->top, word->right - word->left, word->bottom - word->top, PIX_SET, nullptr, 0, 0);
        }
        l_int32 is_all_claimed = 0;
        const PixOwner outside = owned(pixSubtract(nullptr, black.get(), claimed.get()));
        pixZero(outside.get(), &is_all_claimed);
        if (is_all_claimed) return {};
        // Labelling all letters of the page would take several times as long.
        pixSeedfillBinary(outside.get(), outside.get(), black.get(), 8);
        const auto is_claimed = [&](int x, int y) { return GET_DATA_BIT(row_of(claimed.get(), y), x) != 0; };
        std::vector<Rectangle> marks;
        for (const Rectangle &mark : components(outside.get())) {
            // The ends of a letter may overhang its word.
            const int across = 3 * mark.width() / 10, down = 3 * mark.height() / 10;
            if (!is_claimed(mark.left + across, mark.top + down) || !is_claimed(mark.right - 1 - across, mark.bottom - 1 - down)) marks.push_back(mark);
        }
        return marks;
    }

    // Makes a sample black, and says how it lies.
    Snippet snippet_of(const ocr_sample &sample) {
        const Band tight{{sample.x, sample.y}, {sample.along_x, sample.along_y}, sample.length, sample.height};
        const Rectangle around = tight.box({0, 0, sample.length, sample.height});
        const Rectangle box = within({around.left, around.top, around.right, around.bottom}, text.get());
        const int contrast = std::max(peak(box), least_contrast);
        for (int y = box.top; y < box.bottom && contrast < 255; y++) {
            l_uint32 *row = row_of(text.get(), y);
            for (int x = box.left; x < box.right; x++) SET_DATA_BYTE(row, x, std::max(255 - (255 - GET_DATA_BYTE(row, x)) * 255 / contrast, 0));
        }
        const double margin = sample_margin * sample.height;
        const Band band{tight.at(-margin / 2, -margin), tight.along, sample.length + margin, sample.height + 2 * margin};
        return {band, margin + baseline_share * sample.height, capital_share * sample.size};
    }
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

int ocr_text_ink_contrast(const ocr_text_ink *ink, ocr_box box, int enough) { return ink->peak(within(box, ink->text.get()), enough); }

bool ocr_text_ink_has_stroke(const ocr_text_ink *ink, ocr_box box) { return ink->has_stroke(within(box, ink->text.get())); }

bool ocr_text_ink_is_solid(const ocr_text_ink *ink, ocr_box box) { return ink->is_solid(within(box, ink->text.get())); }

bool ocr_text_ink_is_over_marks(const ocr_text_ink *ink, ocr_box box) { return ink->is_over_ink(within(box, ink->text.get())); }

size_t ocr_text_ink_other_marks(
    const ocr_text_ink *ink, ocr_box *marks, size_t capacity, ocr_box *small_marks, size_t *small_count, ocr_box *shapes, size_t *shape_count) {
    size_t found = capacity;
    *small_count = *shape_count = 0;
    status_of([&] {
        std::vector<Rectangle> small, plain;
        found = copied(possible_text(ink->without.get(), capacity, small, plain), marks, capacity);
        *shape_count = copied(plain, shapes, capacity);
        *small_count = copied(small, small_marks, capacity);
    });
    return found;
}

size_t ocr_text_ink_unclaimed(const ocr_text_ink *ink, const ocr_box *words, size_t count, ocr_box *marks, size_t capacity) {
    size_t found = capacity;
    status_of([&] { found = copied(ink->unclaimed(words, count), marks, capacity); });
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
