// Lengths are in capital heights (`Ink::size`).

#include "layout/columns.h"

#include <cmath>

#include "measures.h"

using namespace ocr;

namespace {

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

// The horizontal extents of all phrases, from left to right. Rows of one phrase may be headings, and do not count.
std::vector<std::pair<double, double>> spans_of(const std::vector<Row> &rows) {
    std::vector<std::pair<double, double>> spans;
    for (const Row &row : rows) {
        if (row.phrases.size() <= 1) continue;
        for (const Phrase &phrase : row.phrases) spans.emplace_back(phrase.left, phrase.right);
    }
    std::sort(spans.begin(), spans.end());
    return spans;
}

}  // namespace

std::vector<Separator> ocr::separators_of(const std::vector<Row> &rows, const Ink &ink) {
    const Area extent = extent_of(rows);
    std::vector<Separator> separators = drawn_separators(extent, ink);
    const double y = extent.middle().y;
    double edge = -HUGE_VAL;
    for (const std::pair<double, double> &span : spans_of(rows)) {
        const auto is_in_gap = [&](const Separator &rule) { return rule.line.at(y) >= edge && rule.line.at(y) <= span.first; };
        const bool is_gutter = edge > -HUGE_VAL && span.first - edge >= least_gutter * ink.size;
        if (is_gutter && std::none_of(separators.begin(), separators.end(), is_in_gap)) {
            const double x = (edge + span.first - least_gutter * ink.size / 2) / 2;
            separators.push_back({{extent.top, extent.bottom, x, x}, false});
        }
        edge = std::max(edge, span.second);
    }
    std::sort(separators.begin(), separators.end(), [&](const Separator &a, const Separator &b) { return a.line.at(y) < b.line.at(y); });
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
