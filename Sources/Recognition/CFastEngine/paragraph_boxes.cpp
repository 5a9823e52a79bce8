// The box around a paragraph, from the lines of its own block.
//
// The library walks through all words of the page for each.

#include <tesseract/publictypes.h>

#include <algorithm>

#include "detour.h"
#include "page_iterator.h"

namespace fast {

namespace {

using library::Bounds;
using namespace walk;

const Borrowed<Bounds(const TextRow *, bool, bool)> box_of_letters(
    "_ZNK9tesseract3ROW23restricted_bounding_boxEbb");

bool has_word(const Row &row) {
    for (const Word &word : Elements<const Word>(row.words))
        if (!word.is_part) return true;
    return false;
}

bool is_inside(const Reader &reader, const Bounds &box) {
    return box.left >= 0 && box.left <= box.right && box.right <= reader.width && box.bottom >= 0 &&
        box.bottom <= box.top && box.top <= reader.height;
}

bool find_box(const Reader *reader, int level, int *left, int *top, int *right, int *bottom) {
    const Place &here = reader->place->current;
    const auto leave_it = [&] { return original<find_box>(reader, level, left, top, right, bottom); };
    if (level != tesseract::RIL_PARA || here.word == nullptr || here.block->block->cosine != 1 || here.block->block->sine != 0)
        return leave_it();

    // The line's box shows how the library places boxes in the image, if nothing was cut off.
    Bounds box = box_of_letters(here.row->row, reader->has_upper_dots, reader->has_lower_dots);
    if (!is_inside(*reader, box) || !original<find_box>(reader, tesseract::RIL_TEXTLINE, left, top, right, bottom))
        return leave_it();
    const int height = *top + box.top;
    if (*left != box.left || *right != box.right || *bottom != height - box.bottom) return leave_it();

    for (const Row &row : Elements<const Row>(here.block->rows)) {
        if (row.row == nullptr || row.row->paragraph != here.row->row->paragraph || !has_word(row)) continue;
        const Bounds &other = row.row->box;
        if (!is_inside(*reader, other)) return leave_it();
        box = {std::min(box.left, other.left), std::min(box.bottom, other.bottom), std::max(box.right, other.right),
            std::max(box.top, other.top)};
    }
    if (box.top > height) return leave_it();
    *left = box.left;
    *top = height - box.top;
    *right = box.right;
    *bottom = height - box.bottom;
    return true;
}

const ReplacedUntilRevised<find_box> replaced_find_box(
    "_ZNK9tesseract12PageIterator19BoundingBoxInternalENS_17PageIteratorLevelEPiS2_S2_S2_");

}  // namespace

}  // namespace fast
