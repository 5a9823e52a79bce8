// Text that layout analysis has passed over: ink outside of all words, in pieces of the size of the letters that were read.

#include "layout/unread_ink.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "layout/rows.h"
#include "measures.h"

using namespace ocr;

namespace {

// Fewer unread letters, or a smaller share of the letters or edges that were read, are a stamp, a signature or a caption.
constexpr int least_letter_count = 80;
constexpr double least_share = 0.3;
// Heights of a word. Letters are no higher, and their feet are level within the second.
constexpr double highest_print = 1.5, foot_tolerance = 0.125;
// Text that lies the wrong way is read as words of less confidence.
constexpr float legible_confidence = 35;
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
int letter_count(const std::vector<Rectangle> &pieces, int word_height) {
    std::vector<Rectangle> letters;
    for (const Rectangle &piece : pieces) {
        const int width = piece.width(), height = piece.height();
        const bool has_letter_height = height >= lowest_letter * word_height && height <= highest_print * word_height;
        if (has_letter_height && width <= height_ratio * height && height <= longest_word * width) letters.push_back(piece);
    }
    std::sort(letters.begin(), letters.end(), [](const auto &a, const auto &b) { return a.left < b.left; });
    int count = 0;
    for (auto letter = letters.begin(); letter != letters.end(); ++letter) {
        for (auto next = letter + 1; next != letters.end() && next->left <= letter->right + word_height / 2; ++next) {
            if (next->left < letter->right - 1 || std::abs(next->bottom - letter->bottom) > foot_tolerance * word_height) continue;
            count += 1;
            break;
        }
    }
    return count;
}

}  // namespace

bool ocr::has_unread_letters(Pix *black, const PageText &text) {
    if (black == nullptr || pixGetDepth(black) != 1) return false;
    const PixOwner rest = owned(pixCopy(nullptr, black));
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
    // Finding the pieces of a rest with few edges would add a tenth to the time of every page.
    const auto unread_edges = static_cast<double>(edge_count(rest.get()));
    if (heights.empty() || unread_edges < least_share * (static_cast<double>(edge_count(black)) - unread_edges)) return false;
    const int word_height = static_cast<int>(quantile(std::move(heights), most));
    std::vector<Rectangle> pieces = components(rest.get());
    const int level_count = letter_count(pieces, word_height);
    // The body of a page may be sideways beside an upright running head.
    for (Rectangle &piece : pieces) piece = {piece.top, piece.left, piece.bottom, piece.right};
    const int count = std::max(level_count, letter_count(pieces, word_height));
    return count >= least_letter_count && count >= least_share * read_count;
}
