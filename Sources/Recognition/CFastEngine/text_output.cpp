// Back to the first word of a line or paragraph, without walking the page.
//
// Whoever reads results asks for these several times for each word, and the library looks for them from the page's
// first word on: a newspaper page takes a minute. Here the lists of blocks and rows lead to the word before, and the
// library's own steps from there leave the iterator as it would have left it.

#include "detour.h"
#include "page_iterator.h"

namespace fast {

namespace {

using namespace walk;

Word *last_word(const Row &row) {
    Word *found = nullptr;
    for (Word &word : Elements<Word>(row.words))
        if (!word.is_part) found = &word;
    return found;
}

// The last word in the same block before a row; none if the row is the first with words.
Place word_before_in_block(Block *block, const Row *row) {
    while (row != block->rows.first()) {
        auto *const earlier = static_cast<Row *>(before(block->rows, row));
        if (Word *word = last_word(*earlier)) return {word, earlier, block};
        row = earlier;
    }
    return {};
}

// The last word of the blocks before one; none if it is the first with words.
Place word_before_block(const Page &page, Block *block) {
    while (block != page.blocks.first()) {
        block = static_cast<Block *>(before(page.blocks, block));
        auto *const last = static_cast<Row *>(block->rows.last);
        if (last == nullptr) continue;
        if (Word *word = last_word(*last)) return {word, last, block};
        const Place place = word_before_in_block(block, last);
        if (place.word != nullptr) return place;
    }
    return {};
}

// Moves to a word as if all before it had been passed; the next step is on the word after it.
void go_to(Iterator &iterator, const Place &place, bool counts_gaps) {
    iterator.blocks.start(iterator.page->blocks, place.block);
    iterator.rows.start(place.block->rows, place.row);
    iterator.words.start(place.row->words, place.word);
    iterator.previous = iterator.current = iterator.next = {};
    forward(&iterator, false, counts_gaps);
    forward(&iterator, false, counts_gaps);
}

void *restart_row(Iterator *iterator) {
    const Place here = iterator->current;
    if (here.row == nullptr) return original<restart_row>(iterator);
    Place place = word_before_in_block(here.block, here.row);
    if (place.word == nullptr) place = word_before_block(*iterator->page, here.block);
    if (place.word == nullptr) return original<restart_row>(iterator);
    go_to(*iterator, place, false);
    return forward(iterator, false, false);
}

// The last word before the paragraph that a row belongs to, in the same block. No paragraph goes beyond its block.
Place word_before_paragraph(Block *block, const Row *row) {
    Place place = word_before_in_block(block, row);
    while (place.word != nullptr && place.row->row->paragraph == row->row->paragraph)
        place = word_before_in_block(block, place.row);
    return place;
}

void restart_paragraph(Reader *reader) {
    Iterator &iterator = *reader->place;
    const Place here = iterator.current;
    if (here.row == nullptr) return original<restart_paragraph>(reader);
    Place place = word_before_paragraph(here.block, here.row);
    if (place.word == nullptr) place = word_before_block(*iterator.page, here.block);
    if (place.word == nullptr) return original<restart_paragraph>(reader);
    go_to(iterator, place, true);
    do {
        forward(&iterator, false, true);
    } while (iterator.current.block != here.block);
    begin_word(reader, 0);
}

bool is_in_first_row(const Reader *reader) {
    const Place here = reader->place->current;
    if (here.row == nullptr) return true;
    const Place place = word_before_in_block(here.block, here.row);
    return place.word == nullptr || place.row->row->paragraph != here.row->row->paragraph;
}

const ReplacedUntilRevised<restart_row> replaced_restart_row("_ZN9tesseract11PAGE_RES_IT11restart_rowEv");
const ReplacedUntilRevised<restart_paragraph> replaced_restart_paragraph("_ZN9tesseract12PageIterator16RestartParagraphEv");
const ReplacedUntilRevised<is_in_first_row> replaced_is_in_first_row(
    "_ZNK9tesseract12PageIterator32IsWithinFirstTextlineOfParagraphEv");

}  // namespace

}  // namespace fast
