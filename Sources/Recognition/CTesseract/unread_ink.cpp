// Text that layout analysis has passed over: ink outside of all words, in pieces of the size of the letters that were read.

#include <leptonica/allheaders.h>
#include <tesseract/resultiterator.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "outputs.h"

namespace {

// Fewer unread letters, or a smaller share of those that were read, are a stamp, a signature or a caption.
constexpr int least_letter_count = 80;
constexpr double least_share = 0.3;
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
int letter_count(Pix *black, int word_height) {
    Boxa *pieces = pixConnCompBB(black, 8);
    std::vector<ocr::Rectangle> letters;
    for (int index = 0; pieces != nullptr && index < boxaGetCount(pieces); index++) {
        int x = 0, y = 0, width = 0, height = 0;
        boxaGetBoxGeometry(pieces, index, &x, &y, &width, &height);
        if (5 * height >= 2 * word_height && 2 * height <= 3 * word_height && width <= 3 * height && 8 * width >= height) {
            letters.push_back({x, y, x + width, y + height});
        }
    }
    boxaDestroy(&pieces);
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

}  // namespace

bool ocr::has_unread_letters(tesseract::TessBaseAPI &api) {
    const std::unique_ptr<tesseract::ResultIterator> place(api.GetIterator());
    Pix *shared = place != nullptr ? api.GetThresholdedImage() : nullptr;
    const auto destroy = [](Pix *pix) { pixDestroy(&pix); };
    const std::unique_ptr<Pix, decltype(destroy)> rest(shared != nullptr ? pixCopy(nullptr, shared) : nullptr, destroy);
    pixDestroy(&shared);
    if (rest == nullptr || pixGetDepth(rest.get()) != 1) return false;
    const long long all_edges = edge_count(rest.get());
    std::vector<int> heights;
    double read_count = 0;
    do {
        Rectangle box;
        // Pictures and rules are words too, without a letter.
        if (place->Empty(tesseract::RIL_WORD) || !PTIsTextType(place->BlockType())
            || !place->BoundingBox(tesseract::RIL_WORD, &box.left, &box.top, &box.right, &box.bottom)) {
            continue;
        }
        const int width = box.right - box.left, height = box.bottom - box.top;
        const std::unique_ptr<const char[]> text(place->GetUTF8Text(tesseract::RIL_WORD));
        if (text == nullptr || is_blank(text.get()) || width <= 0 || height <= 0) continue;
        heights.push_back(std::min(width, height));
        read_count += 1.5 * std::max(width, height) / std::min(width, height);
        pixRasterop(rest.get(), box.left, box.top, width, height, PIX_CLR, nullptr, 0, 0);
    } while (place->Next(tesseract::RIL_WORD));
    // Finding the pieces would add a tenth to the time of every page.
    const auto unread_edges = static_cast<double>(edge_count(rest.get()));
    if (heights.empty() || unread_edges < least_share * (static_cast<double>(all_edges) - unread_edges)) return false;
    const auto median = heights.begin() + static_cast<long>(heights.size() / 2);
    std::nth_element(heights.begin(), median, heights.end());
    const int count = letter_count(rest.get(), *median);
    return count >= least_letter_count && count >= least_share * read_count;
}
