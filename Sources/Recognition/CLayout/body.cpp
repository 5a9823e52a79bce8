// The body of a page: along which axis most of its letters run, and lines that are typical of it. No exception leaves this file.
//
// Letters are found in a small bitonal copy. Leaders and rules are no letters, and a running head or a caption counts for no
// more than the letters that it has.

#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "CLayout.h"
#include "images/guarded.h"
#include "layout/rows.h"
#include "measures.h"

using namespace ocr;

namespace {

// Pixels of the copy, at most: small letters of 10 points on A4 are 6 to 10 pixels high then.
constexpr int64_t copy_area = 2'430'000;
// Pixels each way that share a threshold: those of one word of a bitonal image.
constexpr int tile_side = 32;
// Grey levels. A tile with less contrast has only the grain of its paper.
constexpr double least_contrast = 24;
// The quantile of the contrasts that is that of print, on a page with much blank paper.
constexpr double print_quantile = 0.9;
// Of the contrast of a tile. Thin strokes do not reach half of it.
constexpr double ink_depth = 0.45;
// Pixels of the copy. Larger pieces are no letters.
constexpr int greatest_letter = 80;
// A page with more pieces of that size is a halftone or noise.
constexpr size_t letter_limit = 40'000;
// Times their height: lines are cut after about 50 letters, and shorter ones than a word are too short to read.
constexpr int longest_line = 24, shortest_line = 3;
// Pixels of white around the lines of an excerpt, which Tesseract needs to find them.
constexpr int excerpt_margin = 20;

// A copy that is `factor` times smaller, in grey; of colours, the green.
PixOwner reduced(Pix *page, int factor) {
    const float scale = 1.0f / static_cast<float>(factor);
    const PixOwner plain = owned(pixGetColormap(page) != nullptr ? pixRemoveColormap(page, REMOVE_CMAP_TO_GRAYSCALE) : pixClone(page));
    const int depth = pixGetDepth(plain.get());
    if (depth == 1 && factor > 1) return owned(pixScaleToGray(plain.get(), scale));
    PixOwner grey = owned(depth == 8 ? pixClone(plain.get()) : depth == 32 ? pixConvertRGBToGrayFast(plain.get()) : pixConvertTo8(plain.get(), 0));
    return factor == 1 ? std::move(grey) : owned(pixScaleAreaMap(grey.get(), scale, scale));
}

// Ink is what is clearly darker than the paper of its tile, by the contrast of that tile and of the page's print.
// Leptonica's thresholds lose the lines of faint pages.
PixOwner thresholded(Pix *grey) {
    const int height = pixGetHeight(grey), columns = pixGetWidth(grey) / tile_side, rows = (height + tile_side - 1) / tile_side;
    const auto values = [&](int column, int y) { return reinterpret_cast<uint8_t *>(row_of(grey, y)) + column * tile_side; };
    std::vector<uint8_t> papers, contrasts;
    for (int row = 0; row < rows; row++) {
        for (int column = 0; column < columns; column++) {
            uint8_t lightest[tile_side] = {}, darkest[tile_side];
            std::fill_n(darkest, tile_side, 255);
            for (int y = row * tile_side; y < std::min((row + 1) * tile_side, height); y++) {
                const uint8_t *from = values(column, y);
                for (int x = 0; x < tile_side; x++) {
                    lightest[x] = std::max(lightest[x], from[x]);
                    darkest[x] = std::min(darkest[x], from[x]);
                }
            }
            papers.push_back(*std::max_element(lightest, lightest + tile_side));
            contrasts.push_back(papers.back() - *std::min_element(darkest, darkest + tile_side));
        }
    }
    const double least = std::max(least_contrast, few * quantile({contrasts.begin(), contrasts.end()}, print_quantile));
    PixOwner black = owned(pixCreate(columns * tile_side, height, 1));
    for (int y = 0; y < height; y++) {
        for (int column = 0; column < columns; column++) {
            const int tile = y / tile_side * columns + column;
            if (contrasts[tile] <= least) continue;
            const auto threshold = static_cast<uint8_t>(papers[tile] - std::max(least, ink_depth * contrasts[tile]));
            uint8_t *from = values(column, y);
            uint32_t word = 0;
            for (int x = 0; x < tile_side; x++) word |= GET_DATA_BYTE(from, x) < threshold ? 0x80000000u >> x : 0;
            row_of(black.get(), y)[column] = word;
        }
    }
    return black;
}

// Letters, and words whose letters touch.
std::vector<Rectangle> find_letters(Pix *black) {
    std::vector<Rectangle> letters;
    for (const Rectangle &box : components(black)) {
        const auto [shorter, longer] = std::minmax({box.width(), box.height()});
        const bool is_rule = shorter == 1 || longer > longest_word * shorter;
        if (longer >= least_letter && shorter <= greatest_letter && !is_rule) letters.push_back(box);
    }
    if (letters.size() > letter_limit) letters.clear();
    return letters;
}

// The lines along one axis that are long enough to read, from the first to the last. Vertical ones are transposed.
std::vector<Area> find_lines(const std::vector<Rectangle> &letters, Axis axis) {
    std::vector<Piece> pieces;
    for (const Rectangle &box : letters) {
        const Area upright{1.0 * box.left, 1.0 * box.top, 1.0 * box.right, 1.0 * box.bottom};
        const Area area = axis == Axis::vertical ? upright.transposed() : upright;
        if (area.height() >= least_letter && area.height() <= greatest_letter) pieces.push_back({area, box});
    }
    const double size = quantile(pieces, nearly_all, [](const Piece &piece) { return piece.height(); });
    std::vector<Phrase> parts;
    for (const Phrase &run : chained(std::move(pieces), size, widest_gap)) {
        const double height = run.letter_height();
        parts.emplace_back();
        for (const Piece &letter : run.pieces) {
            const Phrase &line = parts.back();
            const bool has_strayed = line.united(letter).height() > height_ratio * height;
            const bool is_full = letter.left - line.right > few * height && line.width() > longest_line * line.height();
            if (!line.pieces.empty() && (has_strayed || is_full)) parts.emplace_back();
            parts.back().add(letter);
        }
    }
    std::vector<Area> lines;
    for (const Phrase &line : parts) {
        if (line.pieces.size() == 1 || line.width() < shortest_line * line.height()) continue;
        const auto runs_along = [&](const Piece &letter) { return axis_of(letter.box, letters) == axis; };
        if (std::count_if(line.pieces.begin(), line.pieces.end(), runs_along) >= most * line.pieces.size()) lines.push_back(line);
    }
    std::sort(lines.begin(), lines.end(), [](const Area &a, const Area &b) { return std::pair(a.top, a.left) < std::pair(b.top, b.left); });
    return lines;
}

// The longer half of the lines, in an order of which every beginning is spread over the page.
std::vector<Area> sampled(const std::vector<Area> &lines) {
    const auto length = [](const Area &line) { return std::min(line.width() / line.height(), longest_word); };
    const double shortest = quantile(lines, most, length);
    std::vector<Area> longer, sample;
    std::copy_if(lines.begin(), lines.end(), std::back_inserter(longer), [&](const Area &line) { return length(line) >= shortest; });
    // The middle, the quarters, the eighths, and so on.
    std::vector<bool> is_taken(longer.size());
    for (size_t parts = 2; sample.size() < longer.size(); parts *= 2) {
        for (size_t part = 1; part < parts; part += 2) {
            const size_t index = longer.size() * part / parts;
            if (!is_taken[index]) sample.push_back(longer[index]);
            is_taken[index] = true;
        }
    }
    return sample;
}

}  // namespace

struct ocr_body {
    // Pixels of the page for one of the copy, each way.
    int factor = 1;
    // Of horizontal lines, then of vertical ones.
    int votes[2] = {};
    std::vector<Area> lines[2];
};

ocr_body *ocr_body_create(ocr_image *page) {
    return guarded([&] {
        auto body = std::make_unique<ocr_body>();
        const auto [shorter, longer] = std::minmax({pixGetWidth(page), pixGetHeight(page)});
        // By the area: a long strip, such as a column or a receipt, has letters no larger than a page of its width.
        while (int64_t{shorter} * longer > copy_area * body->factor * body->factor) body->factor++;
        if (pixGetWidth(page) / body->factor <= tile_side || shorter / body->factor < least_letter) return body.release();
        const std::vector<Rectangle> letters = find_letters(thresholded(reduced(page, body->factor).get()).get());
        for (const int axis : {0, 1}) {
            const std::vector<Area> lines = find_lines(letters, axis == 0 ? Axis::horizontal : Axis::vertical);
            for (const Area &line : lines) body->votes[axis] += static_cast<int>(line.width() / line.height());
            body->lines[axis] = sampled(lines);
        }
        return body.release();
    });
}

void ocr_body_free(ocr_body *body) { delete body; }

int ocr_body_text_length(const ocr_body *body, int quarter_turns) { return body->votes[quarter_turns % 2]; }

ocr_image *ocr_body_line(const ocr_body *body, ocr_image *image, int quarter_turns, int index) {
    const std::vector<Area> &lines = body->lines[quarter_turns % 2];
    if (index < 0 || static_cast<size_t>(index) >= lines.size()) return nullptr;
    const Area &line = lines[index];
    Area area = line.grown(std::ceil(few * line.height()));
    if (quarter_turns % 2 != 0) area = area.transposed();
    const auto on_page = [&](double length) { return static_cast<int>(length) * body->factor; };
    Box *box = boxCreate(on_page(area.left), on_page(area.top), on_page(area.width()), on_page(area.height()));
    // What reaches beyond the page is cut off.
    const PixOwner part(box != nullptr ? pixClipRectangle(image, box, nullptr) : nullptr);
    boxDestroy(&box);
    if (part == nullptr) return nullptr;
    // In grey: colours take three times as long to read.
    const PixOwner grey(pixGetColormap(part.get()) != nullptr ? pixRemoveColormap(part.get(), REMOVE_CMAP_TO_GRAYSCALE) : pixConvertTo8(part.get(), 0));
    return grey != nullptr ? pixRotateOrth(grey.get(), quarter_turns) : nullptr;
}

ocr_image *ocr_body_excerpt(const ocr_body *body, ocr_image *image, int quarter_turns, int line_count) {
    Pixa *lines = pixaCreate(line_count);
    if (lines == nullptr) return nullptr;
    for (int index = 0; index < line_count; index++) {
        const PixOwner line(ocr_body_line(body, image, quarter_turns, index));
        if (line == nullptr) break;
        // Each by its own threshold: the paper around it would otherwise be ink beside the white between the lines.
        Pix *black = nullptr;
        pixOtsuAdaptiveThreshold(line.get(), INT16_MAX, INT16_MAX, 0, 0, 0, nullptr, &black);
        if (black != nullptr) pixaAddPix(lines, black, L_INSERT);
    }
    const PixOwner column(pixaGetCount(lines) > 0 ? pixaDisplayLinearly(lines, L_VERT, 1, 0, excerpt_margin, 0, nullptr) : nullptr);
    pixaDestroy(&lines);
    Pix *excerpt = column != nullptr ? pixAddBorder(column.get(), excerpt_margin, 0) : nullptr;
    if (excerpt != nullptr) pixCopyResolution(excerpt, image);
    return excerpt;
}
