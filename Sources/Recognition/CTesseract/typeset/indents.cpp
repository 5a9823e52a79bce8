// Whether sentences run on into the indented lines of a block or into the others shows how it is set.

#include "indents.h"

#include <algorithm>
#include <climits>

using namespace ocr;

namespace {

// A shorter line does not wrap: it is a label, a cell or a formula.
constexpr size_t least_wrapped_words = 4;
// So many lines before and after a line break show the margin.
constexpr size_t edge_reach = 3;
// Of a line's height. A heading differs by more.
constexpr double size_tolerance = 0.15;

// From one line to the next.
struct Step {
    // 1 for an indent, -1 for an outdent.
    int shift = 0;
    // The first word of the next would have fitted into the line.
    bool has_room = false;
    bool has_stop = false;
    bool begins_in_lower_case = false;
    bool is_centred = false;
    bool changes_size = false;
    // The next does not begin at the margin of its block.
    bool is_indented = false;

    bool has_ended() const { return has_room || (has_stop && !begins_in_lower_case); }
    bool continues_sentence() const { return begins_in_lower_case && !has_stop; }
};

// Closing quotation marks and brackets may follow the stop.
bool ends_sentence(const std::string &word) {
    const size_t last = word.find_last_not_of("\"')]\u2019\u201D\u00BB");
    return last != std::string::npos && (word[last] == '.' || word[last] == '?' || word[last] == '!');
}

// To the line at `index`.
Step step_to(size_t index, const std::vector<std::pair<Line, bool>> &lines) {
    const Line &above = lines[index - 1].first, &line = lines[index].first;
    // A heading or a table further away may be wider than the paragraph.
    int edge = INT_MIN;
    for (size_t near = std::max(index, edge_reach) - edge_reach; near < std::min(index + edge_reach, lines.size()); near++) {
        edge = std::max(edge, span_of(lines[near].first).second);
    }
    const int indent = span_of(line).first - span_of(above).first, inset = span_of(above).second - span_of(line).second;
    const char first = line.words.front().text[0];
    Step step;
    step.shift = 2 * std::abs(indent) <= line.height ? 0 : indent > 0 ? 1 : -1;
    step.has_stop = ends_sentence(above.words.back().text);
    step.begins_in_lower_case = first >= 'a' && first <= 'z';
    step.has_room = !(step.shift >= 0 && step.continues_sentence())
        && span_of(above).second + line.words.front().box.width() + line.height < edge;
    step.is_centred = step.shift != 0 && 4 * std::abs(indent - inset) < line.height;
    step.changes_size = std::abs(line.height - above.height) > size_tolerance * line.height;
    return step;
}

// Positive for hanging indents, and negative for those of first lines.
int balance_of(const std::vector<Step> &steps, const std::vector<std::pair<Line, bool>> &lines) {
    // An entry begins at the margin and ends away from it, however short its lines are.
    int balance = 2 * (steps[lines.size() - 1].is_indented - steps[0].is_indented);
    for (size_t index = 1; index < lines.size(); index++) {
        const Step &step = steps[index];
        const bool wraps = !step.has_ended() && lines[index - 1].first.words.size() >= least_wrapped_words;
        if (step.is_centred) continue;
        if (step.has_ended()) {
            balance += step.shift < 0 ? 1 : 0;
        } else if (step.is_indented && step.shift >= 0) {
            balance += wraps ? 1 : 0;
        } else {
            balance -= step.continues_sentence() ? 2 : wraps && step.shift == 0 ? 1 : 0;
        }
    }
    return balance;
}

}  // namespace

std::pair<int, int> ocr::span_of(const Line &line) {
    const auto leftward = std::count_if(line.words.begin(), line.words.end(), [](const Word &word) { return word.is_right_to_left; });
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
    const bool has_indent = std::any_of(steps.begin(), steps.end(), [](const Step &step) { return step.shift > 0 && !step.is_centred; });
    if (!has_indent || balance_of(steps, lines) <= 0) return false;
    for (size_t index = 1; index < lines.size(); index++) {
        const Step &step = steps[index], &next = steps[index + 1];
        const bool follows_first_line = index == 1 || lines[index - 1].second;
        const bool is_first_line = next.shift > 0 ? !next.has_room : next.shift < 0 && !next.has_room && next.continues_sentence();
        const bool follows_indent = follows_first_line && steps[index - 1].shift > 0;
        bool &begins = lines[index].second;
        if (step.shift > 0) begins = step.has_room && (is_first_line || step.changes_size);
        // Prose that flows around an ornament returns to a margin of its own.
        const bool may_begin = step.has_ended() || !step.is_indented || is_first_line;
        if (step.shift < 0) begins = step.has_room || (may_begin && !follows_indent && !step.continues_sentence());
        if (step.shift == 0) begins = step.has_ended() && (follows_first_line || is_first_line);
    }
    return true;
}
