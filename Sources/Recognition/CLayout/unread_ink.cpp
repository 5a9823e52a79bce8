// Text that layout analysis has passed over: ink outside of all words, in pieces of the size of the letters that were read,
// or in strokes of handwriting.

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
// Handwriting has edges so many times as long as the page: more than a signature.
constexpr double least_written_length = 2;
// Fewer pieces are the curves of a chart.
constexpr int least_written_count = 8;
// Shares of the page: the height of a line of print, and the greatest of a handwritten word.
constexpr double usual_line = 0.0125, highest_written = 0.125;
// Pixels of ink for each of its edges: the grain of a picture has fewer.
constexpr double thinnest_stroke = 0.65;
// Its edges in each row, and all of them over its diagonal: rules have fewer of the first, and pictures more of the second.
constexpr double least_row_edges = 3, longest_outline = 16;
// Text that lies the wrong way is read as words of less confidence than the first, and handwriting than the second.
constexpr float legible_confidence = 35, print_confidence = 45;
// A page below this confidence is reviewed anyway, and its print would pass for handwriting.
constexpr double reviewed_confidence = 60;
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

// The edges along the rows of a piece if it may be a handwritten word, and else 0.
double written_edges(Pix *black, const Rectangle &piece, int word_height) {
    const int width = piece.width(), height = piece.height(), side = std::max(pixGetWidth(black), pixGetHeight(black));
    if (height < most * std::min<double>(word_height, usual_line * side) || height > highest_written * side) return 0;
    if (width > longest_word * height || width < few * height) return 0;
    if (piece.left == 0 || piece.top == 0 || piece.right == pixGetWidth(black) || piece.bottom == pixGetHeight(black)) return 0;
    double area = 0, across = 0, down = 0;
    for (int y = piece.top; y < piece.bottom; y++) {
        const l_uint32 *row = row_of(black, y), *above = row_of(black, y - 1);
        for (int x = piece.left; x < piece.right; x++) {
            if (!GET_DATA_BIT(row, x)) continue;
            area += 1;
            across += GET_DATA_BIT(row, x - 1) ? 0 : 2;
            down += GET_DATA_BIT(above, x) ? 0 : 2;
        }
    }
    const bool is_solid = area >= most * width * height;
    const bool is_grain = area < thinnest_stroke * (across + down) || across + down >= longest_outline * std::hypot(width, height);
    return !is_solid && !is_grain && across >= least_row_edges * height ? across : 0;
}

// The ink outside the words that were read with some confidence.
struct Rest {
    PixOwner black;
    // None where the rest has few edges: finding its pieces would add a tenth to the time of every page.
    std::vector<Rectangle> pieces;
    // Of those words.
    int word_height = 0;
    double letter_count = 0, edge_count = 0;
};

Rest rest_of(Pix *black, const PageText &text, float least_confidence) {
    Rest rest{owned(pixCopy(nullptr, black))};
    std::vector<double> heights;
    text.each_line([&](const Line &line, const Block &) {
        if (sureness(line.words).confidence() < least_confidence) return;
        for (const Word &word : line.words) {
            const int width = word.box.width(), height = word.box.height();
            if (width <= 0 || height <= 0) continue;
            heights.push_back(std::min(width, height));
            rest.letter_count += 1.5 * std::max(width, height) / std::min(width, height);
            pixRasterop(rest.black.get(), word.box.left, word.box.top, width, height, PIX_CLR, nullptr, 0, 0);
        }
    });
    const auto unread_edges = static_cast<double>(edge_count(rest.black.get()));
    rest.edge_count = static_cast<double>(edge_count(black)) - unread_edges;
    if (heights.empty() || unread_edges < least_share * rest.edge_count) return rest;
    rest.word_height = static_cast<int>(quantile(std::move(heights), most));
    rest.pieces = components(rest.black.get());
    return rest;
}

bool has_handwriting(const Rest &rest) {
    double written = 0;
    int count = 0;
    for (const Rectangle &piece : rest.pieces) {
        const double edges = written_edges(rest.black.get(), piece, rest.word_height);
        written += edges;
        count += edges > 0 ? 1 : 0;
    }
    const int side = std::max(pixGetWidth(rest.black.get()), pixGetHeight(rest.black.get()));
    return count >= least_written_count && written >= std::max(least_share * row_step * rest.edge_count, least_written_length * side);
}

bool has_print(Rest rest) {
    int count = letter_count(rest.pieces, rest.word_height);
    // The body of a page may be sideways beside an upright running head.
    for (Rectangle &piece : rest.pieces) piece = piece.transposed();
    count = std::max(count, letter_count(rest.pieces, rest.word_height));
    return count >= least_letter_count && count >= least_share * rest.letter_count;
}

}  // namespace

bool ocr::has_unread_letters(Pix *black, const PageText &text) {
    if (black == nullptr || pixGetDepth(black) != 1) return false;
    double confidence_sum = 0, word_count = 0;
    bool has_doubtful_line = false;
    text.each_line([&](const Line &line, const Block &) {
        for (const Word &word : line.words) confidence_sum += word.confidence;
        word_count += static_cast<double>(line.words.size());
        const double confidence = sureness(line.words).confidence();
        has_doubtful_line = has_doubtful_line || (confidence >= legible_confidence && confidence < print_confidence);
    });
    Rest rest = rest_of(black, text, legible_confidence);
    if (confidence_sum >= reviewed_confidence * word_count
        && (has_doubtful_line ? has_handwriting(rest_of(black, text, print_confidence)) : has_handwriting(rest))) {
        return true;
    }
    return has_print(std::move(rest));
}
