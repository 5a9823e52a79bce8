// Where the sentences of a block end, and which of its lines are full, shows whether its indents begin or continue
// paragraphs.

#include "indents.h"

#include <algorithm>
#include <climits>
#include <string_view>

#include "text/letters.h"

using namespace ocr;

namespace {

// A shorter line does not wrap: it is a label, a cell or a formula.
constexpr size_t least_wrapped_bytes = 20;
// So many lines before and after a line break show the margin.
constexpr size_t edge_reach = 3;
// Of a line's height. A heading differs by more.
constexpr double size_tolerance = 0.15;
// Of a line's width.
constexpr double ragged_share = 0.25;
// The stops that `is_letter` accepts: Armenian, Arabic, Indic, Ethiopic and full-width ones.
constexpr std::u32string_view stops_among_letters = U"\u0589\u061F\u06D4\u0964\u0965\u1362\uFF01\uFF0E\uFF1F";
constexpr std::u32string_view inner_marks = U",;:-";
// One kind of indent is certain if more than so many times as much contradicts the other.
constexpr int lead = 2;
constexpr int least_entry_count = 2;

// From one line to the next.
struct Step {
    // 1 for an indent, -1 for an outdent.
    int shift = 0;
    // The first word of the next would have fitted into the line.
    bool has_room = false;
    bool has_stop = false;
    bool begins_in_lower_case = false;
    bool wraps = false;
    bool is_centred = false;
    bool changes_size = false;
    // The next does not begin at the margin of its block.
    bool is_indented = false;

    bool has_ended() const { return has_room || (has_stop && !begins_in_lower_case); }
    bool continues_sentence() const { return begins_in_lower_case && !has_stop; }
};

// Any mark but those within a sentence counts, because each script has its own stops, and a quotation mark may follow
// them.
bool ends_sentence(const std::string &word) {
    const auto codes = decoded(word);
    if (codes.empty()) return false;
    const char32_t last = codes.back();
    return stops_among_letters.find(last) != std::u32string_view::npos ||
           !(is_letter(last) || inner_marks.find(last) != std::u32string_view::npos);
}

// To the line at `index`.
Step step_to(size_t index, const std::vector<std::pair<Line, bool>> &lines) {
    const Line &above = lines[index - 1].first, &line = lines[index].first;
    // A heading or a table further away may be wider than the paragraph.
    int edge = INT_MIN;
    for (size_t near = std::max(index, edge_reach) - edge_reach; near < std::min(index + edge_reach, lines.size());
         near++) {
        edge = std::max(edge, span_of(lines[near].first).second);
    }
    const int indent = span_of(line).first - span_of(above).first, inset = span_of(above).second - span_of(line).second;
    const char first = line.words.front().text[0];
    Step step;
    step.shift = 2 * std::abs(indent) <= line.height ? 0 : indent > 0 ? 1 : -1;
    step.has_stop = ends_sentence(above.words.back().text);
    step.begins_in_lower_case = first >= 'a' && first <= 'z';
    const int room = edge - span_of(above).second - line.words.front().box.width();
    // Lines that were broken by hand may be short within a sentence, but not as short as before an item like "b)".
    const bool is_ragged = step.shift >= 0 && step.continues_sentence() && room < ragged_share * above.box.width();
    step.has_room = room > line.height && !is_ragged;
    step.wraps = !step.has_ended() && joined(above.words).size() >= least_wrapped_bytes;
    step.is_centred = step.shift != 0 && 4 * std::abs(indent - inset) < line.height;
    step.changes_size = std::abs(line.height - above.height) > size_tolerance * line.height;
    return step;
}

// How much a step contradicts indented first lines, and how much hanging indents.
std::pair<int, int> objections_of(const Step &step) {
    const int wrap = step.wraps ? 1 + step.begins_in_lower_case : 0;
    if (step.is_centred) return {0, 0};
    // Short lines at the margin and full indented ones may be heads and details, or ends and beginnings. So both weigh
    // the same.
    if (step.shift > 0) return {step.has_stop ? 0 : step.has_room ? 1 : 2 + wrap, step.has_stop};
    if (step.shift < 0 && step.has_room) return {2 + step.has_stop, 0};
    // The stop may be that of an abbreviation.
    if (step.shift < 0) return {step.has_stop, std::max(wrap, 1)};
    return step.is_indented ? std::pair{wrap, 0} : std::pair{0, wrap};
}

// A block that begins or ends within an entry has one step more of either kind.
bool outweighs(int objections, int others) { return objections > lead * (others + (others > 1 ? 1 : 0)); }

// In a block with hanging indents.
bool begins_entry(const Step &last, const Step &step, const Step &next, bool follows_first_line) {
    const bool is_first_line =
        next.shift > 0 ? !next.has_room : next.shift < 0 && !next.has_room && next.continues_sentence();
    if (step.shift > 0) return step.has_room && (is_first_line || step.changes_size);
    if (step.shift == 0) return step.has_ended() && (follows_first_line || is_first_line);
    if (step.changes_size) return true;
    if (step.continues_sentence()) return step.has_room && next.shift > 0;
    // Prose that flows around an ornament returns to a margin of its own.
    const bool may_begin = step.has_stop || !step.is_indented || is_first_line;
    return step.has_room || (may_begin && !(follows_first_line && last.shift > 0));
}

} // namespace

std::pair<int, int> ocr::span_of(const Line &line) {
    const auto leftward =
        std::count_if(line.words.begin(), line.words.end(), [](const Word &word) { return word.is_right_to_left; });
    if (2 * static_cast<size_t>(leftward) > line.words.size()) return {-line.box.right, -line.box.left};
    return {line.box.left, line.box.right};
}

bool ocr::follow_hanging_indents(std::vector<std::pair<Line, bool>> &lines) {
    std::vector<Step> steps(lines.size() + 1);
    int margin = INT_MAX;
    for (const auto &line : lines) margin = std::min(margin, span_of(line.first).first);
    for (size_t index = 0; index < lines.size(); index++) {
        if (index > 0) steps[index] = step_to(index, lines);
        steps[index].is_indented = 2 * (span_of(lines[index].first).first - margin) > lines[index].first.height;
    }
    int against_first_lines = 0, against_hanging = 0, indent_count = 0;
    for (size_t index = 1; index < lines.size(); index++) {
        const auto [first_lines, hanging] = objections_of(steps[index]);
        against_first_lines += first_lines;
        against_hanging += hanging;
        indent_count += steps[index].shift > 0 && !steps[index].is_centred ? 1 : 0;
    }
    if (indent_count == 0 || outweighs(against_hanging, against_first_lines)) return false;
    const bool is_hanging = outweighs(against_first_lines, against_hanging);
    if (!is_hanging && indent_count < least_entry_count) return false;
    // A wrong guess would give each entry a line of its neighbour, so in doubt no indent divides the block.
    for (size_t index = 1; index < lines.size(); index++) {
        lines[index].second = is_hanging && begins_entry(steps[index - 1], steps[index], steps[index + 1],
                                                         index == 1 || lines[index - 1].second);
    }
    return true;
}
