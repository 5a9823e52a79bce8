// Text that layout analysis has passed over: ink outside of all words, in pieces of the size of the letters that were read,
// or in strokes of handwriting.

#include "layout/unread_ink.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "layout/ink.h"

namespace {

// Fewer unread letters, or a smaller share of those that were read, are a stamp, a signature or a caption.
constexpr int least_letter_count = 80;
constexpr double least_share = 0.3;
// Handwriting counts from this share of the print's edges, and from edges twice as long as the page: more than a signature.
constexpr double least_written_share = 0.35, least_written_length = 2;
// Fewer pieces are the curves of a chart.
constexpr int least_written_count = 8;
// Handwriting, and text that lies the wrong way, are read as words of less confidence.
constexpr float legible_confidence = 45;
// Only every so many rows are looked at for edges.
constexpr int row_step = 4;

// Changes between black and white along rows: print has many, and shadows and borders have few.
long long edge_count(Pix *black) {
    long long count = 0;
    for (int row = 0; row < pixGetHeight(black); row += row_step) {
        const l_uint32 *words = pixGetData(black) + static_cast<size_t>(row) * pixGetWpl(black);
        for (int index = 0; index < pixGetWidth(black) / 32; index++) {
            if (words[index] != 0) count += __builtin_popcount((words[index] ^ words[index] >> 1) & 0x7FFFFFFFu);
        }
    }
    return count;
}

// Pieces that are as high as letters and stand in a row with the next one. Dots of a photograph are smaller, or scattered.
int letter_count(const std::vector<ocr::Rectangle> &pieces, int word_height) {
    std::vector<ocr::Rectangle> letters;
    for (const ocr::Rectangle &piece : pieces) {
        const int width = piece.width(), height = piece.height();
        if (5 * height >= 2 * word_height && 2 * height <= 3 * word_height && width <= 3 * height && 8 * width >= height) {
            letters.push_back(piece);
        }
    }
    std::sort(letters.begin(), letters.end(), [](const auto &a, const auto &b) { return a.left < b.left; });
    int count = 0;
    for (auto letter = letters.begin(); letter != letters.end(); ++letter) {
        for (auto next = letter + 1; next != letters.end() && next->left <= letter->right + word_height / 2; ++next) {
            if (next->left < letter->right - 1 || 8 * std::abs(next->bottom - letter->bottom) > word_height) continue;
            count += 1;
            break;
        }
    }
    return count;
}

// The edges along the rows of a piece if it may be a handwritten word, and else 0. Such a word has thin strokes, several in
// each row. Shadows and large type are solid, the grain of a picture has far more edges, and rules have fewer.
double written_edges(Pix *black, const ocr::Rectangle &piece, int word_height) {
    const int width = piece.width(), height = piece.height(), side = std::max(pixGetWidth(black), pixGetHeight(black));
    if (2 * height < std::min(word_height, side / 80) || 8 * height > side || width > 12 * height || 4 * width < height) return 0;
    if (piece.left == 0 || piece.top == 0 || piece.right == pixGetWidth(black) || piece.bottom == pixGetHeight(black)) return 0;
    double area = 0, across = 0, down = 0;
    for (int y = piece.top; y < piece.bottom; y++) {
        const l_uint32 *row = ocr::row_of(black, y), *above = ocr::row_of(black, y - 1);
        for (int x = piece.left; x < piece.right; x++) {
            if (!GET_DATA_BIT(row, x)) continue;
            area += 1;
            across += GET_DATA_BIT(row, x - 1) ? 0 : 2;
            down += GET_DATA_BIT(above, x) ? 0 : 2;
        }
    }
    const bool has_strokes = area < 0.45 * width * height && area >= 0.65 * (across + down);
    return has_strokes && across >= 3 * height && across + down < 16 * std::hypot(width, height) ? across : 0;
}

}  // namespace

bool ocr::has_unread_letters(Pix *black, const PageText &text) {
    if (black == nullptr || pixGetDepth(black) != 1) return false;
    const PixOwner rest = owned(pixCopy(nullptr, black));
    const long long all_edges = edge_count(rest.get());
    std::vector<double> heights;
    double read_count = 0;
    text.each_line([&](const Line &line, const Block &) {
        if (sureness(line.words).confidence() < legible_confidence) return;
        for (const Word &word : line.words) {
            const int width = word.box.width(), height = word.box.height();
            if (width <= 0 || height <= 0) continue;
            heights.push_back(std::min(width, height));
            read_count += 1.5 * std::max(width, height) / std::min(width, height);
            pixRasterop(rest.get(), word.box.left, word.box.top, width, height, PIX_CLR, nullptr, 0, 0);
        }
    });
    // Finding the pieces would add a tenth to the time of every page.
    const auto unread_edges = static_cast<double>(edge_count(rest.get()));
    if (heights.empty() || unread_edges < least_share * (static_cast<double>(all_edges) - unread_edges)) return false;
    const int height = static_cast<int>(quantile(std::move(heights), 0.5));
    std::vector<Rectangle> pieces = components(rest.get());
    double written = 0;
    int written_count = 0;
    for (const Rectangle &piece : pieces) {
        const double edges = written_edges(rest.get(), piece, height);
        written += edges;
        written_count += edges > 0 ? 1 : 0;
    }
    const double printed = row_step * (static_cast<double>(all_edges) - unread_edges);
    const double least_written = std::max(least_written_share * printed, least_written_length * std::max(pixGetWidth(black), pixGetHeight(black)));
    if (written >= least_written && written_count >= least_written_count) return true;
    int count = letter_count(pieces, height);
    // The body of a page may be sideways beside an upright running head.
    for (Rectangle &piece : pieces) piece = {piece.top, piece.left, piece.bottom, piece.right};
    count = std::max(count, letter_count(pieces, height));
    return count >= least_letter_count && count >= least_share * read_count;
}
