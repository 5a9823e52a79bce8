// The thresholds that several stages of this target share. Each stage states its own at the top of its file.

#pragma once

namespace ocr {

// Shares of a count or a length, which also serve as quantiles. The stages make no finer distinction between them.
constexpr double few = 0.25, most = 0.5, nearly_all = 0.75;

// Pixels. A smaller piece cannot be read as a letter.
constexpr int least_letter = 5;
// The higher of two neighbouring letters over the lower. A capital with an accent beside a small letter has less.
constexpr double height_ratio = 2.5;

// The others are lengths in capital heights (`Ink::size`).

// Lower pieces are dots, commas, accents or dashes.
constexpr double lowest_letter = 0.42;
// Higher pieces are vertical rules, headlines or pictures.
constexpr double highest_letter = 3.5;
// Longer pieces are rules, and longer cells may be lines of prose.
constexpr double longest_word = 12;
// Spaces in print are no wider.
constexpr double widest_space = 0.8;
// White between columns is no narrower.
constexpr double least_gutter = 0.9;
// Beyond this gap, no letter, dash or part of a rule continues another.
constexpr double widest_gap = 2.5;
// What stands on one line strays from it by less.
constexpr double level_tolerance = 0.35;
// Thicker lines are bars or letters.
constexpr double thickest_rule = 0.35;
// Text keeps at least this far from a rule.
constexpr double rule_margin = 0.2;

} // namespace ocr
