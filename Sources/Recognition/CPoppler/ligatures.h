// poppler gives the characters of one glyph, or of one /ActualText, in reading order, although all others stand from
// left to right. These functions prepare an excerpt in which right-to-left ligatures stand from left to right too.

#ifndef C_POPPLER_LIGATURES_H
#define C_POPPLER_LIGATURES_H

#include <string>

namespace pdf {

// Reverses UTF-16BE text that has only right-to-left letters. Their marks stay behind them.
std::string in_visual_order(const std::string &units);

// The same for every text of a /ToUnicode CMap.
std::string with_visual_ligatures(const std::string &map);

} // namespace pdf

#endif
