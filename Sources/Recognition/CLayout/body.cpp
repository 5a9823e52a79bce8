// The body of a page: along which axis most of its letters run, and lines that are typical of it. No exception leaves this file.
//
// Letters are found in a small bitonal copy. Leaders and rules are no letters, and a running head or a caption counts for no
// more than the letters that it has.

#include <endian.h>
#include <leptonica/allheaders.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <new>
#include <numeric>
#include <vector>

#include "CLayout.h"
#include "images/pix.h"

using ocr::owned;
using ocr::PixOwner;

namespace {

// Longer side of the copy, at most: small letters of 10 points on A4 are 6 to 10 pixels high then.
constexpr int copy_side = 1800;
// Pixels each way that share a threshold.
constexpr int tile_side = 32;
// Pieces of other sizes in the copy are no letters.
constexpr int least_letter = 5, greatest_letter = 80;
// A page with more pieces of that size is a halftone or noise.
constexpr size_t letter_limit = 40'000;
// Lines are cut after so many times their height: about 50 letters.
constexpr int longest_line = 24;

// A box as lines of one axis see it: `begin` to `end` along the line, `top` to `bottom` across it.
struct Span {
    int begin, end, top, bottom;

    int length() const { return end - begin; }
    int height() const { return bottom - top; }
    Span transposed() const { return {top, bottom, begin, end}; }
};

struct Grey {
    int width, height;
    std::vector<uint8_t> values;
};

// Means of `count` squares, from the sums of their columns.
[[gnu::always_inline]] inline void write_means(const uint16_t *sums, uint32_t factor, size_t count, uint8_t *__restrict means) {
    for (size_t x = 0; x < count; x++) {
        uint32_t total = 0;
        for (size_t i = 0; i < factor; i++) total += sums[x * factor + i];
        means[x] = static_cast<uint8_t>(total / (factor * factor));
    }
}

// Means of squares of `factor` pixels; of colours, the green.
Grey reduced(Pix *page, int factor) {
    PixOwner converted;
    const int depth = pixGetDepth(page);
    if (pixGetColormap(page) != nullptr) {
        converted = owned(pixRemoveColormap(page, REMOVE_CMAP_TO_GRAYSCALE));
    } else if (depth == 1 && factor >= 2 && factor <= 4) {
        converted = owned((factor == 2 ? pixScaleToGray2 : factor == 3 ? pixScaleToGray3 : pixScaleToGray4)(page));
        factor = 1;
    } else if (depth != 8 && depth != 32) {
        converted = owned(pixConvertTo8(page, 0));
    }
    if (converted != nullptr) page = converted.get();
    Grey grey = {pixGetWidth(page) / factor, pixGetHeight(page) / factor, {}};
    grey.values.resize(static_cast<size_t>(grey.width) * grey.height);
    const int words = pixGetWpl(page);
    const bool is_colour = pixGetDepth(page) == 32;
    // Of `factor` rows. No page is large enough for a factor of 257.
    std::vector<uint16_t> sums(is_colour ? words : 4 * words);
    std::vector<uint32_t> in_order(words);
    for (int y = 0; y < grey.height; y++) {
        std::fill(sums.begin(), sums.end(), 0);
        for (int line = y * factor; line < (y + 1) * factor; line++) {
            const l_uint32 *row = pixGetData(page) + static_cast<size_t>(line) * words;
            uint16_t *__restrict sum = sums.data();
            if (is_colour) {
                for (int x = 0; x < words; x++) sum[x] += row[x] >> 16 & 0xFF;
            } else {
                std::transform(row, row + words, in_order.begin(), [](uint32_t word) { return htobe32(word); });
                const auto *bytes = reinterpret_cast<const uint8_t *>(in_order.data());
                for (int x = 0; x < 4 * words; x++) sum[x] += bytes[x];
            }
        }
        uint8_t *out = grey.values.data() + static_cast<size_t>(y) * grey.width;
        // With a constant factor, the compiler uses vector instructions.
        switch (factor) {
        case 1: write_means(sums.data(), 1, grey.width, out); break;
        case 2: write_means(sums.data(), 2, grey.width, out); break;
        case 3: write_means(sums.data(), 3, grey.width, out); break;
        default: write_means(sums.data(), factor, grey.width, out);
        }
    }
    return grey;
}

// Ink is what is clearly darker than the paper of its tile, by the contrast of that tile and of the page's print.
PixOwner thresholded(const Grey &grey) {
    constexpr int least_contrast = 24;
    const int columns = grey.width / tile_side, rows = (grey.height + tile_side - 1) / tile_side;
    const auto values = [&](int column, int y) {
        return &grey.values[static_cast<size_t>(y) * grey.width + column * tile_side];
    };
    std::vector<uint8_t> papers, contrasts;
    for (int row = 0; row < rows; row++) {
        for (int column = 0; column < columns; column++) {
            uint8_t lightest[tile_side] = {}, darkest[tile_side];
            std::fill_n(darkest, tile_side, 255);
            for (int y = row * tile_side; y < std::min((row + 1) * tile_side, grey.height); y++) {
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
    std::vector<uint8_t> sorted = contrasts;
    const auto high = sorted.begin() + static_cast<long>(sorted.size() * 9 / 10);
    std::nth_element(sorted.begin(), high, sorted.end());
    const int least = std::max(least_contrast, *high * 3 / 10);
    PixOwner black = owned(pixCreate(columns * tile_side, grey.height, 1));
    for (int y = 0; y < grey.height; y++) {
        l_uint32 *words = pixGetData(black.get()) + static_cast<size_t>(y) * pixGetWpl(black.get());
        for (int column = 0; column < columns; column++) {
            const int tile = y / tile_side * columns + column;
            if (contrasts[tile] <= least) continue;
            const auto threshold = static_cast<uint8_t>(papers[tile] - std::max(least, contrasts[tile] * 9 / 20));
            const uint8_t *from = values(column, y);
            uint32_t word = 0;
            for (int x = 0; x < tile_side; x++) word |= from[x] < threshold ? 0x80000000u >> x : 0;
            words[column] = word;
        }
    }
    return black;
}

// Letters, and words whose letters touch, as horizontal lines see them.
std::vector<Span> find_letters(Pix *black) {
    Boxa *boxes = pixConnCompBB(black, 8);
    if (boxes == nullptr) throw std::bad_alloc();
    const auto destroy = [](Boxa *all) { boxaDestroy(&all); };
    const std::unique_ptr<Boxa, decltype(destroy)> owner(boxes, destroy);
    std::vector<Span> letters;
    for (int index = 0; index < boxaGetCount(boxes); index++) {
        int x = 0, y = 0, width = 0, height = 0;
        boxaGetBoxGeometry(boxes, index, &x, &y, &width, &height);
        const int shorter = std::min(width, height), longer = std::max(width, height);
        if (longer >= least_letter && shorter >= 2 && shorter <= greatest_letter && longer <= 12 * shorter)
            letters.push_back({x, x + width, y, y + height});
    }
    if (letters.size() > letter_limit) letters.clear();
    return letters;
}

// The letter that follows another one along a line.
struct Neighbour {
    int index = -1, gap = INT32_MAX;
};

std::vector<Neighbour> find_neighbours(const std::vector<Span> &letters) {
    std::vector<int> order(letters.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(),
        [&](int a, int b) { return std::pair(letters[a].begin, a) < std::pair(letters[b].begin, b); });
    std::vector<Neighbour> neighbours(letters.size());
    for (auto place = order.begin(); place != order.end(); ++place) {
        const Span &own = letters[*place];
        if (own.height() < least_letter || own.height() > greatest_letter) continue;
        // Wide enough for the space between words.
        const int reach = own.end + 2 * own.height();
        for (auto next = place + 1; next != order.end() && letters[*next].begin <= reach; ++next) {
            const Span &other = letters[*next];
            const int shared = std::min(own.bottom, other.bottom) - std::max(own.top, other.top);
            if (shared <= 0) continue;
            const auto [lower, higher] = std::minmax({own.height(), other.height()});
            if (3 * shared < 2 * lower || 2 * higher > 5 * lower || lower < least_letter || other.end <= own.end) continue;
            neighbours[*place] = {*next, other.begin - own.end};
            break;
        }
    }
    return neighbours;
}

// Chains of letters that are long enough to read, from the first line to the last. Only letters with `runs_along` count.
std::vector<Span> find_lines(
    const std::vector<Span> &letters, const std::vector<Neighbour> &neighbours, const std::vector<bool> &runs_along) {
    std::vector<int> order(letters.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(),
        [&](int a, int b) { return std::pair(letters[a].begin, a) < std::pair(letters[b].begin, b); });
    std::vector<bool> is_taken(letters.size());
    std::vector<Span> lines;
    for (const int first : order) {
        if (is_taken[first]) continue;
        Span line = letters[first];
        int count = 0, votes = 0, heights = 0;
        for (int index = first; index >= 0 && !is_taken[index]; index = neighbours[index].index) {
            const Span &letter = letters[index];
            const Span longer = {line.begin, letter.end, std::min(line.top, letter.top), std::max(line.bottom, letter.bottom)};
            // A line that is skewed, or has strayed into the next one, ends here.
            if (count >= 3 && longer.height() * count > 3 * heights) break;
            if (neighbours[index].gap > letter.height() / 3 && line.length() > longest_line * line.height()) break;
            line = longer;
            is_taken[index] = true;
            count += 1;
            votes += runs_along[index];
            heights += letter.height();
        }
        if (count >= 2 && 2 * votes >= count && line.length() >= 3 * line.height()) lines.push_back(line);
    }
    std::sort(lines.begin(), lines.end(),
        [](const Span &a, const Span &b) { return std::pair(a.top, a.begin) < std::pair(b.top, b.begin); });
    return lines;
}

// The longer lines, which have at least half of the text, in an order of which every beginning is spread over the page.
std::vector<Span> sampled(const std::vector<Span> &lines) {
    const auto letters = [](const Span &line) { return std::min(line.length() / line.height(), longest_line / 2); };
    int total = 0, of_length[longest_line / 2 + 1] = {};
    for (const Span &line : lines) {
        of_length[letters(line)] += letters(line);
        total += letters(line);
    }
    int shortest = longest_line / 2;
    for (int sum = of_length[shortest]; 3 * sum < 2 * total;) sum += of_length[--shortest];
    std::vector<Span> longer, sample;
    std::copy_if(lines.begin(), lines.end(), std::back_inserter(longer),
        [&](const Span &line) { return letters(line) >= shortest; });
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
    std::vector<Span> lines[2];
};

extern "C" {

ocr_body *ocr_body_create(const ocr_image *image) {
    try {
        Pix *page = reinterpret_cast<Pix *>(const_cast<ocr_image *>(image));
        auto body = std::make_unique<ocr_body>();
        const auto [shorter, longer] = std::minmax({pixGetWidth(page), pixGetHeight(page)});
        // By the area: a long strip, such as a column or a receipt, has letters no larger than a page of its width.
        while (int64_t{shorter} * longer > int64_t{copy_side} * copy_side * 3 / 4 * body->factor * body->factor) body->factor++;
        if (pixGetWidth(page) / body->factor < 2 * tile_side || shorter / body->factor < least_letter) return body.release();
        std::vector<Span> letters[2];
        letters[0] = find_letters(thresholded(reduced(page, body->factor)).get());
        for (const Span &letter : letters[0]) letters[1].push_back(letter.transposed());
        const std::vector<Neighbour> neighbours[2] = {find_neighbours(letters[0]), find_neighbours(letters[1])};
        // A letter's nearest neighbour, before or after it, lies along its line.
        std::vector<int> gaps[2];
        for (int axis = 0; axis < 2; axis++) {
            gaps[axis].resize(letters[0].size(), INT32_MAX);
            for (size_t index = 0; index < letters[0].size(); index++) {
                const Neighbour &next = neighbours[axis][index];
                if (next.index < 0) continue;
                gaps[axis][index] = std::min(gaps[axis][index], next.gap);
                gaps[axis][next.index] = std::min(gaps[axis][next.index], next.gap);
            }
        }
        for (int axis = 0; axis < 2; axis++) {
            std::vector<bool> runs_along(letters[0].size());
            for (size_t index = 0; index < runs_along.size(); index++) runs_along[index] = gaps[axis][index] < gaps[1 - axis][index];
            const std::vector<Span> lines = find_lines(letters[axis], neighbours[axis], runs_along);
            for (const Span &line : lines) body->votes[axis] += line.length() / line.height();
            body->lines[axis] = sampled(lines);
        }
        return body.release();
    } catch (...) {
        return nullptr;
    }
}

void ocr_body_free(ocr_body *body) { delete body; }

int ocr_body_text_length(const ocr_body *body, int quarter_turns) { return body->votes[quarter_turns % 2]; }

ocr_image *ocr_body_line(const ocr_body *body, const ocr_image *image, int quarter_turns, int index) {
    const std::vector<Span> &lines = body->lines[quarter_turns % 2];
    if (index < 0 || static_cast<size_t>(index) >= lines.size()) return nullptr;
    const Span &line = lines[index];
    const int across = std::max(line.height() / 5, 2), along = line.height() / 3;
    Span span = {line.begin - along, line.end + along, line.top - across, line.bottom + across};
    if (quarter_turns % 2 != 0) span = span.transposed();
    const int factor = body->factor;
    Box *box = boxCreate(span.begin * factor, span.top * factor, span.length() * factor, span.height() * factor);
    // What reaches beyond the page is cut off.
    const PixOwner part(box != nullptr ? pixClipRectangle(reinterpret_cast<Pix *>(const_cast<ocr_image *>(image)), box, nullptr) : nullptr);
    boxDestroy(&box);
    if (part == nullptr) return nullptr;
    // In grey: colours take three times as long to read.
    const PixOwner grey(pixGetColormap(part.get()) != nullptr ? pixRemoveColormap(part.get(), REMOVE_CMAP_TO_GRAYSCALE) : pixConvertTo8(part.get(), 0));
    return grey != nullptr ? reinterpret_cast<ocr_image *>(pixRotateOrth(grey.get(), quarter_turns)) : nullptr;
}

ocr_image *ocr_body_excerpt(const ocr_body *body, const ocr_image *image, int quarter_turns, int line_count) {
    constexpr int margin = 20;
    Pixa *lines = pixaCreate(line_count);
    if (lines == nullptr) return nullptr;
    for (int index = 0; index < line_count; index++) {
        const PixOwner line(reinterpret_cast<Pix *>(ocr_body_line(body, image, quarter_turns, index)));
        if (line == nullptr) break;
        // Each by its own threshold: the paper around it would otherwise be ink beside the white between the lines.
        Pix *black = nullptr;
        pixOtsuAdaptiveThreshold(line.get(), INT16_MAX, INT16_MAX, 0, 0, 0, nullptr, &black);
        if (black != nullptr) pixaAddPix(lines, black, L_INSERT);
    }
    const PixOwner column(pixaGetCount(lines) > 0 ? pixaDisplayLinearly(lines, L_VERT, 1, 0, margin, 0, nullptr) : nullptr);
    pixaDestroy(&lines);
    Pix *excerpt = column != nullptr ? pixAddBorder(column.get(), margin, 0) : nullptr;
    if (excerpt != nullptr) pixCopyResolution(excerpt, reinterpret_cast<Pix *>(const_cast<ocr_image *>(image)));
    return reinterpret_cast<ocr_image *>(excerpt);
}

}  // extern "C"
