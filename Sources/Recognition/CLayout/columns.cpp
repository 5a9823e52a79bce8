// Lengths are in capital heights (`Ink::size`).

#include "layout/columns.h"

#include <cmath>

#include "measures.h"

using namespace ocr;

namespace {

// Rules closer together are one double rule.
constexpr double narrowest_column = 1.2;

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
