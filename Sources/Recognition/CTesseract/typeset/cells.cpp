// Invariant: a word stays in its row, and in its cell if recognition saw ink there.

#include "cells.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "layout/ink.h"

using namespace ocr;

namespace {

// So many of a column's cells may stick out on each side, as headers and merged cells do.
constexpr double outlier_share = 0.2;

using Extents = std::map<int, std::pair<double, double>>;

Extents column_extents(const Block &table) {
    std::map<int, std::vector<Rectangle>> boxes;
    for (const Paragraph &cell : table.paragraphs) {
        for (const Line &line : cell.lines) boxes[cell.column].push_back(line.box);
    }
    Extents extents;
    for (const auto &[column, own] : boxes) {
        extents[column] = {quantile(own, outlier_share, [](const Rectangle &box) { return box.left; }),
                           quantile(own, 1 - outlier_share, [](const Rectangle &box) { return box.right; })};
    }
    return extents;
}

int nearest_column(const Extents &extents, double x) {
    const auto distance = [x](const auto &column) {
        return std::max(column.second.first - x, x - column.second.second);
    };
    return std::min_element(extents.begin(), extents.end(),
                            [&](const auto &a, const auto &b) { return distance(a) < distance(b); })
        ->first;
}

} // namespace

void ocr::fill_empty_cells(Block &table, const Block &recognised) {
    const Extents extents = column_extents(recognised);
    std::set<std::pair<int, int>> filled;
    for (const Paragraph &cell : table.paragraphs) filled.emplace(cell.row, cell.column);
    std::map<std::pair<int, int>, Line> added;
    for (size_t index = 0; index < table.paragraphs.size(); index++) {
        Paragraph &cell = table.paragraphs[index];
        for (size_t number = 0; number < cell.lines.size(); number++) {
            Line &line = cell.lines[number];
            const Rectangle seen = recognised.paragraphs.at(index).lines.at(number).box;
            std::vector<Word> kept;
            for (Word &word : std::exchange(line.words, {})) {
                const std::pair place{cell.row, nearest_column(extents, word.box.middle().x)};
                const bool is_apart =
                    2 * std::max(seen.left - word.box.right, word.box.left - seen.right) > word.box.height();
                const bool moves = word.is_typeset && line.is_level() && is_apart && filled.count(place) == 0;
                (moves ? added.try_emplace(place, line).first->second.words : kept).push_back(std::move(word));
            }
            line.words = std::move(kept);
        }
    }
    for (auto &[place, line] : added) table.paragraphs.push_back({{std::move(line)}, "", place.first, place.second});
    std::sort(table.paragraphs.begin(), table.paragraphs.end(), [](const Paragraph &a, const Paragraph &b) {
        return std::pair{a.row, a.column} < std::pair{b.row, b.column};
    });
}
