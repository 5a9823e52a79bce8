// Lengths are in capital heights (`Ink::size`).

#include "layout/columns.h"

#include <cmath>

#include "measures.h"

using namespace ocr;

namespace {

// Of the rows, so many may cross a gutter: headers and overlong entries.
constexpr double crossing_share = 0.1;
// Rules closer together are one double rule.
constexpr double narrowest_column = 1.2;
// The rules of one table end this close to each other.
constexpr double end_tolerance = 2;
// Text this close behind a rule is not in an empty column.
constexpr double text_reach = 4;

Area extent_of(const std::vector<Row> &rows) {
    Area extent = rows[0].phrases[0];
    for (const Row &row : rows) {
        for (const Phrase &phrase : row.phrases) extent = extent.united(phrase);
    }
    return extent;
}

std::vector<Separator> drawn_separators(const Area &extent, const Ink &ink) {
    const double y = extent.middle().y;
    // Each rule by its position, with the length that it has in the extent.
    std::vector<std::pair<Rule, double>> parts;
    for (const Rule &rule : ink.vertical_rules) {
        const double top = std::max(rule.begin, extent.top), bottom = std::min(rule.end, extent.bottom), x = rule.at((top + bottom) / 2);
        if (bottom - top < ink.size || x < extent.left || x > extent.right) continue;
        // The slope of a short part says little about the rest.
        parts.emplace_back(rule.length() > most * extent.height() ? rule : Rule{top, bottom, x, x}, bottom - top);
    }
    std::sort(parts.begin(), parts.end(), [&](const auto &a, const auto &b) { return a.first.at(y) < b.first.at(y); });
    std::vector<Separator> separators;
    for (auto first = parts.begin(), end = first; first != parts.end(); first = end) {
        double length = 0;
        for (; end != parts.end() && end->first.at(y) - first->first.at(y) < narrowest_column * ink.size; ++end) length += end->second;
        const auto longest = std::max_element(first, end, [](const auto &a, const auto &b) { return a.second < b.second; });
        if (length >= few * extent.height()) separators.push_back({longest->first, true});
    }
    return separators;
}

// The number of rows with text at each step from the left edge. Rows of one phrase may be headings, and do not count.
std::vector<int> coverage_of(const std::vector<Row> &rows, const Area &extent, double step) {
    std::vector<int> coverage(static_cast<size_t>(extent.width() / step) + 1);
    for (const Row &row : rows) {
        if (row.phrases.size() <= 1) continue;
        for (const Phrase &phrase : row.phrases) {
            const auto last = static_cast<size_t>((phrase.right - extent.left) / step);
            for (auto index = static_cast<size_t>((phrase.left - extent.left) / step); index <= last; index++) coverage[index] += 1;
        }
    }
    return coverage;
}

// Adds a separator for each gutter in `begin..<end` that at most `allowed` rows cross and that has more text on both sides.
void add_gutters(
    const std::vector<int> &coverage, int begin, int end, int allowed, int least_width, std::vector<int> &places) {
    for (int left = begin, right = begin; left < end; left = right + 1) {
        for (right = left; right < end && coverage[right] <= allowed;) right++;
        if (left == begin || right == end || right - left < least_width) continue;
        // The last of the emptiest places: most columns are aligned at their left edge, and overflow to the right.
        int best = left;
        for (int index = left; index <= right - least_width / 2; index++) best = coverage[index] <= coverage[best] ? index : best;
        int first = best;
        while (first > left && coverage[first - 1] == coverage[best]) first--;
        places.push_back(coverage[best] == 0 ? (first + best) / 2 : best);
    }
}

}  // namespace

std::vector<Separator> ocr::separators_of(const std::vector<Row> &rows, const Ink &ink) {
    const Area extent = extent_of(rows);
    std::vector<Separator> separators = drawn_separators(extent, ink);
    const double step = ink.size / 10, y = extent.middle().y;
    const std::vector<int> coverage = coverage_of(rows, extent, step);
    const auto split_count = std::count_if(rows.begin(), rows.end(), [](const Row &row) { return row.phrases.size() > 1; });
    const int allowed = static_cast<int>(crossing_share * static_cast<double>(split_count) + 0.4);
    // Between rules, columns of digits leave narrow gutters inside a cell.
    const int least_width = static_cast<int>((separators.size() > 1 ? 2 * least_gutter : least_gutter) * ink.size / step);
    // Gutters are sought between the rules, so that a rule's own gutter does not count again.
    std::vector<int> bounds{0}, places;
    const int count = static_cast<int>(coverage.size());
    for (const Separator &rule : separators) bounds.push_back(std::clamp(static_cast<int>((rule.line.at(y) - extent.left) / step), 0, count));
    bounds.push_back(count);
    for (size_t index = 1; index < bounds.size(); index++) add_gutters(coverage, bounds[index - 1], bounds[index], allowed, least_width, places);
    for (const int place : places) {
        const double x = extent.left + (place + 0.5) * step;
        separators.push_back({{extent.top, extent.bottom, x, x}, false});
    }
    std::sort(separators.begin(), separators.end(), [&](const Separator &a, const Separator &b) { return a.line.at(y) < b.line.at(y); });
    // Only two rules make a column that is always empty.
    for (size_t column = separators.size() + 1; column-- > 0;) {
        const auto is_used = [&](const Row &row) { return !cells_of(row, separators, ink.size)[column].pieces.empty(); };
        const size_t spare = column < separators.size() && !separators[column].is_drawn ? column : column - 1;
        if (spare < separators.size() && !separators[spare].is_drawn && std::none_of(rows.begin(), rows.end(), is_used)) {
            separators.erase(separators.begin() + static_cast<long>(spare));
        }
    }
    return separators;
}

std::pair<int, int> ocr::empty_columns_beside(const Area &text, const Ink &ink) {
    const std::vector<Separator> inner = drawn_separators(text, ink);
    if (inner.size() < 2) return {0, 0};
    const double reach = text_reach * ink.size, y = text.middle().y;
    const auto is_near = [&](double a, double b) { return std::fabs(a - b) < end_tolerance * ink.size; };
    int counts[2] = {0, 0};
    bool is_framed[2] = {false, false};
    for (const Separator &rule : drawn_separators({-HUGE_VAL, text.top, HUGE_VAL, text.bottom}, ink)) {
        const double x = rule.line.at(y);
        const bool is_right = x > text.right;
        // Edges and folds of the paper end elsewhere, and a rule between the columns of the page has text behind it.
        const auto is_alike = [&](const Separator &other) { return is_near(other.line.begin, rule.line.begin) && is_near(other.line.end, rule.line.end); };
        if (text.contains({x, y}) || std::none_of(inner.begin(), inner.end(), is_alike)) continue;
        const Area behind{is_right ? x : x - reach, text.top, is_right ? x + reach : x, text.bottom};
        const auto is_behind = [&](const Piece &piece) { return !piece.is_mark && behind.contains(piece.middle()); };
        if (static_cast<double>(std::count_if(ink.pieces.begin(), ink.pieces.end(), is_behind)) > text.height() / reach) continue;
        counts[is_right] += 1;
        is_framed[is_right] |= std::any_of(ink.horizontal_rules.begin(), ink.horizontal_rules.end(), [&](const Rule &across) {
            return is_near(is_right ? across.end : across.begin, x) && across.at(x) > rule.line.begin - reach && across.at(x) < rule.line.end + reach;
        });
    }
    // A table without a frame on one side has none on the other, so a column follows its outermost rule.
    const auto columns = [&](int side) { return std::max(0, counts[side] - (is_framed[side] || counts[1 - side] > 0 ? 1 : 0)); };
    return {columns(0), columns(1)};
}

bool ocr::spans(const Row &row, const std::vector<Separator> &separators, double size) {
    for (const Separator &separator : separators) {
        const double x = separator.line.at(row.middle);
        for (const Phrase &phrase : row.phrases) {
            if (phrase.left < x - size && phrase.right > x + size) return true;
        }
    }
    return false;
}

std::vector<Phrase> ocr::cells_of(const Row &row, const std::vector<Separator> &separators, double size) {
    std::vector<Phrase> cells(separators.size() + 1);
    const auto column_at = [&](double x) {
        return static_cast<size_t>(std::count_if(separators.begin(), separators.end(), [&](const Separator &one) { return one.line.at(row.middle) < x; }));
    };
    const auto is_rule_fragment = [&](const Piece &piece) {
        return piece.width() < thickest_rule * size && std::any_of(separators.begin(), separators.end(), [&](const Separator &one) {
            return one.is_drawn && std::fabs(one.line.at(row.middle) - piece.middle().x) < rule_margin * size;
        });
    };
    for (const Phrase &phrase : row.phrases) {
        // Parts of a phrase go to different columns only where a space falls on the separator.
        std::vector<Phrase> parts;
        for (const Piece &piece : phrase.pieces) {
            if (is_rule_fragment(piece)) continue;
            const size_t column = column_at(piece.middle().x);
            const bool enters_column = !parts.empty() && column > column_at(parts.back().pieces.back().middle().x);
            const double least_space = (column > 0 && separators[column - 1].is_drawn ? rule_margin : widest_space) * size;
            if (parts.empty() || (enters_column && piece.left - parts.back().right > least_space)) parts.emplace_back();
            parts.back().add(piece);
        }
        for (const Phrase &part : parts) {
            if (part.letter_count() == 0) continue;
            Phrase &cell = cells[column_at(part.middle().x)];
            for (const Piece &piece : part.pieces) cell.add(piece);
        }
    }
    return cells;
}
