// Glyphs of one font may claim the same character, rightly as small capitals do, or because its map is wrong. poppler
// does not tell their codes, so an excerpt gives each of them a character of its own.

#ifndef C_POPPLER_SHARED_CHARACTERS_H
#define C_POPPLER_SHARED_CHARACTERS_H

// It configures qpdf's headers.
#include "contents.h"

#include <optional>
#include <string>

namespace pdf {

// The /ToUnicode CMap of a font; nothing if it has none, or if that cannot be unpacked.
std::optional<std::string> character_map_of(QPDFObjectHandle font);

// What to append to that map so that each code which shares a letter or a digit has a private-use character instead.
// Empty if no code does.
std::string distinct_characters(const QPDFObjectHandle &font, const std::string &map);

} // namespace pdf

#endif
