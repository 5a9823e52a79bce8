// Reading lines whose words stand in the order of reading.
//
// The library's results can be read in any mixture of directions: for every step it finds the line's start, the
// direction of each of its words and their order. Where a line has no letter that is written from right to left, the
// next word is the next.

#include <tesseract/publictypes.h>

#include <string>

#include "detour.h"
#include "page_iterator.h"

namespace fast {

namespace {

using namespace walk;
using tesseract::RIL_SYMBOL, tesseract::RIL_TEXTLINE, tesseract::RIL_WORD;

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
    for (const Word &word : Elements<const Word>(row.words))
        if (!word.is_part && !is_plain(word)) return false;
    return true;
}

// Whether the word is read from left to right.
bool is_plain(const Reader &reader) {
    return reader.place->current.word != nullptr && reader.is_left_to_right && !reader.is_other_direction;
}

bool next(Reader *reader, int level) {
    if (!is_plain(*reader) || (level != RIL_WORD && level != RIL_SYMBOL)) return original<next>(reader, level);
    if (level == RIL_SYMBOL && reader->index + 1 < reader->length) {
        begin_word(reader, reader->index + 1);
        reader->begins_other_direction = false;
        return true;
    }
    const Iterator &place = *reader->place;
    if (!is_plain(*place.current.row)) return original<next>(reader, level);
    if (place.next.row != place.current.row) return original<next>(reader, RIL_TEXTLINE);
    forward(reader->place, false, true);
    begin_word(reader, 0);
    reader->begins_other_direction = false;
    return true;
}

bool is_at_beginning(const Reader *reader, int level) {
    if (!is_plain(*reader) || level == RIL_SYMBOL) return original<is_at_beginning>(reader, level);
    const bool begins_word = reader->length == 0 || reader->index == 0;
    if (level == RIL_WORD || !begins_word) return begins_word;
    const Iterator &place = *reader->place;
    // What begins with the line needs a look at the line before.
    if (place.previous.row != place.current.row || !is_plain(*place.current.row))
        return original<is_at_beginning>(reader, level);
    return false;
}

// Marks that tell of a change of direction after a word.
void append_marks(const Reader *reader, std::string *text) {
    if (!is_plain(*reader) || !is_plain(*reader->place->current.row)) original<append_marks>(reader, text);
}

const ReplacedUntilRevised<next> replaced_next("_ZN9tesseract14ResultIterator4NextENS_17PageIteratorLevelE");
const ReplacedUntilRevised<is_at_beginning> replaced_is_at_beginning(
    "_ZNK9tesseract14ResultIterator15IsAtBeginningOfENS_17PageIteratorLevelE");
const ReplacedUntilRevised<append_marks> replaced_append_marks(
    "_ZNK9tesseract14ResultIterator17AppendSuffixMarksEPNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");

}  // namespace

}  // namespace fast
