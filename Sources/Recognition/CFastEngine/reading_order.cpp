// Reading lines whose words stand in the order of reading.
//
// The library's results can be read in any mixture of directions: for every step it finds the line's start, the
// direction of each of its words and their order. Where a line has no letter that is written from right to left, the
// next word is the next.

#include <string>

#include "detour.h"
#include "page_iterator.h"

namespace fast {

namespace {

using walk::Reader;
using walk::Row;
using walk::Word;

// The library's numbers for parts of a page.
enum Level { block, paragraph, line, word, symbol };

bool next(Reader *, int level);
bool is_at_beginning(const Reader *, int level);
void append_marks(const Reader *, std::string *text);

const ReplacedUntilRevised<bool(Reader *, int)> library_next(
    "_ZN9tesseract14ResultIterator4NextENS_17PageIteratorLevelE", next);
const ReplacedUntilRevised<bool(const Reader *, int)> library_is_at_beginning(
    "_ZNK9tesseract14ResultIterator15IsAtBeginningOfENS_17PageIteratorLevelE", is_at_beginning);
const ReplacedUntilRevised<void(const Reader *, std::string *)> library_append_marks(
    "_ZNK9tesseract14ResultIterator17AppendSuffixMarksEPNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE",
    append_marks);
const Borrowed<void(Reader *, int)> begin_word("_ZN9tesseract12PageIterator9BeginWordEi");

bool is_plain(const Word &word) {
    if (word.characters == nullptr || word.text == nullptr) return true;
    const std::vector<library::Character> &characters = word.characters->all;
    for (unsigned i = 0; i < word.text->length; i++) {
        const auto character = static_cast<size_t>(word.text->characters[i]);
        if (character < characters.size() && characters[character].properties.is_right_to_left()) return false;
    }
    return true;
}

bool is_plain(const Row &row) {
    for (const Word &word : walk::Elements<const Word>(row.words))
        if (!word.is_part && !is_plain(word)) return false;
    return true;
}

// Whether the word is read from left to right.
bool is_plain(const Reader &reader) {
    return reader.place->current.word != nullptr && reader.is_left_to_right && !reader.is_other_direction;
}

bool next(Reader *reader, int level) {
    if (!is_plain(*reader) || (level != word && level != symbol)) return library_next(reader, level);
    if (level == symbol && reader->index + 1 < reader->length) {
        begin_word(reader, reader->index + 1);
        reader->begins_other_direction = false;
        return true;
    }
    const walk::Iterator &place = *reader->place;
    if (!is_plain(*place.current.row)) return library_next(reader, level);
    if (place.next.row != place.current.row) return library_next(reader, line);
    walk::forward(reader->place, false, true);
    begin_word(reader, 0);
    reader->begins_other_direction = false;
    return true;
}

bool is_at_beginning(const Reader *reader, int level) {
    if (!is_plain(*reader) || level == symbol) return library_is_at_beginning(reader, level);
    const bool begins_word = reader->length == 0 || reader->index == 0;
    if (level == word || !begins_word) return begins_word;
    const walk::Iterator &place = *reader->place;
    // What begins with the line needs a look at the line before.
    if (place.previous.row != place.current.row || !is_plain(*place.current.row))
        return library_is_at_beginning(reader, level);
    return false;
}

// Marks that tell of a change of direction after a word.
void append_marks(const Reader *reader, std::string *text) {
    if (!is_plain(*reader) || !is_plain(*reader->place->current.row)) library_append_marks(reader, text);
}

}  // namespace

}  // namespace fast
