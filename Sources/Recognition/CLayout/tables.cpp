// Consecutive rows with several phrases are a candidate. It is narrowed until its rows share their columns, and is a table
// if these differ from the columns of running text. Lengths are in capital heights (`Ink::size`).

#include "layout/tables.h"

#include <cmath>
#include <functional>

#include "layout/columns.h"
#include "measures.h"

using namespace ocr;

namespace {

using Rows = std::vector<Row>;
using Grid = std::vector<std::vector<Phrase>>;

// Rows with several cells that make a table: with rules or leaders, and with neither. The gaps of fewer line up by chance.
constexpr size_t least_marked_rows = 3, least_plain_rows = 4;
// Of all lines, those with several cells. Cells of two lines halve it, and between rules even few suffice.
constexpr double least_split_share = 0.4;
// Columns of long entries that make a table without rules or leaders. Two may be a list in two columns.
constexpr size_t least_long_columns = 3;
// A candidate ends at a larger gap between rows, or after more rows of one phrase, unless rules run through them.
constexpr double widest_row_gap = 6;
constexpr int single_row_limit = 3;
// Numbers, dates and abbreviations are at most this wide.
constexpr double widest_short_cell = 7;
// Lines. More are rows of their own.
constexpr size_t cell_line_limit = 5;
// The first line of a cell is indented by at most this, unless its lines are centred or flush right.
constexpr double widest_indent = 2;
// Narrower gaps are within a word.
constexpr double word_gap = 0.35;
// Lines that are so many times as far apart as those of a cell belong to different records.
constexpr double record_spacing = 1.15;
// The quantile of the distances between lines that is one between records, even if most cells have several lines.
constexpr double wide_quantile = 0.85;
// Divisions of a candidate. It bounds the time for a page.
constexpr int depth_limit = 12;

bool is_filled(const Phrase &cell) { return !cell.pieces.empty(); }
bool has_cells(const std::vector<Phrase> &row) { return std::count_if(row.begin(), row.end(), is_filled) > 1; }
bool is_split(const Row &row) { return row.phrases.size() > 1; }
bool has_leader(const Row &row) {
    return std::any_of(row.phrases.begin(), row.phrases.end(), [](const Phrase &phrase) { return phrase.follows_leader; });
}

template <typename Items, typename Test> size_t count_of(const Items &items, const Test &test) {
    return static_cast<size_t>(std::count_if(items.begin(), items.end(), test));
}

// What the cells of one column have in common.
struct Column {
    size_t count = 0;
    double left = 0, right = 0;
    bool is_short = false, is_prose = false;
};

std::vector<Column> columns_of(const Grid &grid, double size) {
    std::vector<Column> columns;
    for (size_t index = 0; index < grid[0].size(); index++) {
        std::vector<Area> cells;
        for (const auto &row : grid) {
            if (is_filled(row[index])) cells.push_back(row[index]);
        }
        const double left = quantile(cells, few, [](const Area &cell) { return cell.left; });
        const double right = quantile(cells, nearly_all, [](const Area &cell) { return cell.right; });
        const double width = quantile(cells, most, [](const Area &cell) { return cell.width(); });
        const bool is_full = width > nearly_all * (right - left);
        columns.push_back({cells.size(), left, right, width <= widest_short_cell * size, is_full && width >= longest_word * size});
    }
    return columns;
}

// With the space before it.
double first_word_width(const Phrase &line, double size) {
    std::vector<Area> letters(line.pieces.begin(), line.pieces.end());
    std::sort(letters.begin(), letters.end(), [](const Area &a, const Area &b) { return a.left < b.left; });
    double right = line.left;
    for (const Area &letter : letters) right = letter.left - right < word_gap * size ? std::max(right, letter.right) : right;
    return right - line.left + word_gap * size;
}

// Whether more lines of a group stand alone above its cells than below them.
bool has_early_lines(const Grid &grid, size_t first, size_t end) {
    const auto begin = grid.begin() + static_cast<long>(first), stop = grid.begin() + static_cast<long>(end);
    const auto shared = std::find_if(begin, stop, has_cells);
    return shared != stop && shared - begin > stop - shared - 1;
}

// Whether such a line is a heading. That of a cell is aligned with the next and, unless it is usual, has run out of room.
bool is_heading(const Grid &grid, size_t index, const std::vector<Column> &columns, bool is_usual, double size) {
    const auto column = static_cast<size_t>(std::find_if(grid[index].begin(), grid[index].end(), is_filled) - grid[index].begin());
    if (column == columns.size() || !is_filled(grid[index + 1][column])) return false;
    const Phrase &line = grid[index][column], &next = grid[index + 1][column];
    const bool is_aligned = line.left - next.left <= widest_indent * size
        || std::min(std::fabs(line.middle().x - next.middle().x), std::fabs(line.right - next.right)) <= size;
    // An item with its amount on its last line wraps well before the edge of its column.
    const bool is_item = &next == &*std::find_if(grid[index + 1].begin(), grid[index + 1].end(), is_filled);
    const bool is_full = line.width() > longest_word * size
        && (is_item || line.width() + first_word_width(next, size) > columns[column].right - columns[column].left);
    return !is_aligned || !(is_usual || is_full);
}

class Finder {
  public:
    Finder(const Ink &ink, std::vector<Rule> column_rules) : ink(ink), size(ink.size), column_rules(std::move(column_rules)) {}

    std::vector<Table> tables;

    void search(const Rows &rows, int depth) {
        size_t taken = 0;
        for (size_t first = 0, last = 0; first < rows.size(); first = last + 1) {
            last = first;
            if (!is_split(rows[first])) continue;
            int singles = 0;
            for (size_t next = first + 1; next < rows.size() && singles <= single_row_limit; next++) {
                const Row &upper = rows[next - 1], &lower = rows[next];
                const bool is_joined = is_ruled(upper, lower);
                const bool changes_ruling = is_ruled(upper, upper) || is_ruled(lower, lower);
                if (!is_joined && (changes_ruling || lower.middle - upper.middle > widest_row_gap * size)) break;
                singles = is_split(lower) || is_joined ? 0 : singles + 1;
                if (singles == 0) last = next;
            }
            include_wrapped_lines(rows, taken, first, last);
            taken = last + 1;
            examine(Rows(rows.begin() + static_cast<long>(first), rows.begin() + static_cast<long>(last) + 1), depth + 1);
        }
    }

  private:
    // Extends a candidate by the further lines of its first and last cells, which are closer than its rows.
    void include_wrapped_lines(const Rows &rows, size_t taken, size_t &first, size_t &last) const {
        const auto pitch = [&](size_t lower) { return rows[lower].middle - rows[lower - 1].middle; };
        std::vector<double> pitches, wrapped;
        for (size_t index = first + 1; index <= last; index++) {
            pitches.push_back(pitch(index));
            if (index < last && !is_split(rows[index])) wrapped.push_back(std::min(pitch(index), pitch(index + 1)));
        }
        if (pitches.size() < least_marked_rows) return;
        const bool are_common = wrapped.size() >= least_marked_rows && wrapped.size() >= few * pitches.size();
        const double reach = are_common ? record_spacing * quantile(wrapped, nearly_all) : quantile(pitches, few) / record_spacing;
        const auto continues = [&](const Row &row, const Row &inner) {
            const auto is_aligned = [&](const Phrase &phrase) { return std::fabs(row.phrases[0].left - phrase.left) < size; };
            return row.phrases.size() == 1 && std::fabs(row.middle - inner.middle) < reach
                && (count_of(inner.phrases, is_aligned) > 0 || std::fabs(row.middle - inner.middle) < size);
        };
        for (int count = 0; count < single_row_limit; count++) {
            if (first > taken && continues(rows[first - 1], rows[first])) first--;
            if (last + 1 < rows.size() && continues(rows[last + 1], rows[last])) last++;
        }
    }

    // Whether several column rules run through both rows.
    bool is_ruled(const Row &upper, const Row &lower) const {
        return count_of(column_rules, [&](const Rule &rule) { return rule.begin < upper.middle + size && rule.end > lower.middle - size; }) > 1;
    }

    void examine(const Rows &rows, int depth) {
        if (depth > depth_limit || count_of(rows, is_split) < least_marked_rows) return;
        const std::vector<Separator> separators = separators_of(rows, ink);
        if (split_at_headings(rows, separators, depth)) return;
        Grid grid;
        size_t spanning = 0;
        for (const Row &row : rows) {
            grid.push_back(cells_of(row, separators, size));
            spanning += spans({grid.back(), {}, row.middle}, separators, size) ? 1 : 0;
        }
        if (spanning > few * rows.size()) return;
        split_at_leaders(rows, grid);
        const size_t split_rows = count_of(grid, has_cells);
        const size_t rule_count = count_of(separators, [](const Separator &one) { return one.is_drawn; });
        const bool has_leaders = count_of(rows, has_leader) >= most * split_rows, is_marked = has_leaders || rule_count > 0;
        if (split_rows < (is_marked ? least_marked_rows : least_plain_rows)) return;
        if (split_rows < (rule_count > 1 ? few : least_split_share) * rows.size()) return;
        std::vector<Column> usual = columns_of(grid, size);
        usual.erase(std::remove_if(usual.begin(), usual.end(), [&](const Column &one) { return one.count < most * split_rows; }), usual.end());
        const bool is_prose = usual.size() > 1 && count_of(usual, std::mem_fn(&Column::is_prose)) == usual.size();
        if (is_prose && !has_leaders) return;
        const bool has_fields = usual.size() >= least_long_columns || count_of(usual, std::mem_fn(&Column::is_short)) > 0;
        const bool has_level_rows = count_of(grid, [&](const auto &row) { return is_level(row); }) >= nearly_all * split_rows;
        if (is_marked || (has_fields && has_level_rows)) add(rows, std::move(grid), is_marked);
    }

    // Whether a row has several cells, all on one baseline.
    bool is_level(const std::vector<Phrase> &row) const {
        std::vector<double> baselines;
        for (const Phrase &cell : row) {
            if (is_filled(cell)) baselines.push_back(cell.baseline());
        }
        const auto is_step = [&](double a, double b) { return std::fabs(a - b) > level_tolerance * size; };
        return baselines.size() > 1 && std::adjacent_find(baselines.begin(), baselines.end(), is_step) == baselines.end();
    }

    // Headings and paragraphs that run across the columns divide a candidate. So do such rows at its edges.
    bool split_at_headings(const Rows &rows, const std::vector<Separator> &separators, int depth) {
        std::vector<Rows> parts(1);
        for (const Row &row : rows) {
            const bool is_edge = &row == &rows.front() || &row == &rows.back();
            const bool may_be_heading = (is_edge || !is_split(row)) && !is_ruled(row, row) && !has_leader(row);
            if (may_be_heading && spans(row, separators, size)) {
                parts.emplace_back();
            } else {
                parts.back().push_back(row);
            }
        }
        for (size_t index = 0; parts.size() > 1 && index < parts.size(); index++) search(parts[index], depth);
        return parts.size() > 1;
    }

    // Whether horizontal rules, which may be broken, run between two heights along most of a row.
    bool rule_between(double upper, double lower, const Row &row) const {
        const double left = row.phrases.front().left, right = row.phrases.back().right;
        double along = 0;
        for (const Rule &rule : ink.horizontal_rules) {
            const double y = rule.at(std::clamp((left + right) / 2, rule.begin, rule.end));
            if (y <= upper || y >= lower) continue;
            along += std::max(std::min(rule.end, right) - std::max(rule.begin, left), 0.0);
        }
        return along > most * (right - left);
    }

    // Entries on both sides of leaders may overlap from row to row, and leave no gutter.
    void split_at_leaders(const Rows &rows, Grid &grid) const {
        for (size_t column = grid[0].size(); column-- > 0;) {
            std::vector<double> places(rows.size(), HUGE_VAL);
            for (size_t index = 0; index < rows.size(); index++) {
                const Phrase &cell = grid[index][column];
                for (const Phrase &phrase : rows[index].phrases) {
                    if (phrase.follows_leader && is_filled(cell) && phrase.left > cell.left && phrase.left < cell.right) places[index] = phrase.left;
                }
            }
            if (count_of(places, [](double place) { return place < HUGE_VAL; }) < least_split_share * rows.size()) continue;
            const double usual = quantile(places, few);
            for (size_t index = 0; index < rows.size(); index++) {
                const Phrase &cell = grid[index][column];
                const double place = places[index] == HUGE_VAL && cell.left >= usual - size ? cell.left : places[index];
                Phrase parts[2];
                for (const Piece &piece : cell.pieces) parts[piece.left >= place].add(piece);
                grid[index][column] = parts[0];
                grid[index].insert(grid[index].begin() + static_cast<long>(column) + 1, parts[1]);
            }
        }
    }

    // The first line and the end of each group of lines between rules or wider spaces.
    std::vector<std::pair<size_t, size_t>> groups_of(const Rows &rows, const Grid &grid) const {
        std::vector<double> pitches(rows.size()), stacked;
        for (size_t index = 1; index < rows.size(); index++) {
            double least = HUGE_VAL;
            for (size_t column = 0; column < grid[0].size(); column++) {
                const Phrase &cell = grid[index][column], &above = grid[index - 1][column];
                if (is_filled(cell) && is_filled(above)) least = std::min(least, cell.baseline() - above.baseline());
                // The neighbours of a cell of two lines may stand between them.
                if (index > 1 && is_filled(cell) && is_filled(grid[index - 2][column]) && pitches[index - 1] < size) {
                    least = std::min(least, cell.baseline() - grid[index - 2][column].baseline());
                }
            }
            if (least < HUGE_VAL) stacked.push_back(least);
            pitches[index] = least < HUGE_VAL ? least : rows[index].middle - rows[index - 1].middle;
        }
        std::vector<double> close;
        const double wide = quantile(stacked, wide_quantile);
        std::copy_if(stacked.begin(), stacked.end(), std::back_inserter(close), [&](double pitch) { return record_spacing * pitch < wide; });
        const double reach = record_spacing * (close.empty() ? wide : quantile(close, few));
        std::vector<std::pair<size_t, size_t>> groups;
        for (size_t first = 0, end = 1; first < rows.size(); first = end++) {
            while (end < rows.size() && pitches[end] < reach && !rule_between(rows[end - 1].middle, rows[end].middle, rows[end - 1])) end++;
            groups.emplace_back(first, end);
        }
        return groups;
    }

    // Whether a group of lines has a cell of several lines beside cells of one.
    bool is_record(const Grid &grid, size_t first, size_t end, const std::vector<Column> &columns) const {
        size_t single = 0, tall = 0;
        double neighbour = NAN, amount = NAN;
        for (size_t column = 0; column < columns.size(); column++) {
            std::vector<double> baselines;
            for (size_t index = first; index < end; index++) {
                if (is_filled(grid[index][column])) baselines.push_back(grid[index][column].baseline());
            }
            if (baselines.empty()) continue;
            const bool is_amount = columns[column].is_short;
            if (baselines.size() > (is_amount ? 1 : cell_line_limit)) return false;
            const double own = baselines.size() == 1 ? baselines[0] : NAN;
            // A debit and a credit on different lines are two records.
            if (std::fabs(own - neighbour) > size || (is_amount && std::fabs(own - amount) > size)) return false;
            neighbour = own;
            if (is_amount) amount = own;
            (baselines.size() == 1 ? single : tall)++;
        }
        // Several tall cells may be rows under one date.
        return single + tall > 1 && (tall <= 1 || tall < single);
    }

    // For each line of a table, whether it continues the cells of the line above it.
    std::vector<bool> continuations(const Rows &rows, const Grid &grid, const std::vector<Column> &columns) const {
        const std::vector<std::pair<size_t, size_t>> groups = groups_of(rows, grid);
        std::vector<bool> joined(rows.size());
        const size_t early_count = count_of(groups, [&](const auto &group) { return has_early_lines(grid, group.first, group.second); });
        size_t record_count = 0;
        for (const auto &[first, end] : groups) {
            if (!is_record(grid, first, end, columns)) continue;
            record_count++;
            const bool is_usual = first == 0 || early_count > most * groups.size();
            if (has_early_lines(grid, first, end) && is_heading(grid, first, columns, is_usual, size)) continue;
            for (size_t index = first + 1; index < end; index++) joined[index] = true;
        }
        if (record_count < least_marked_rows || record_count < nearly_all * groups.size()) joined.assign(rows.size(), false);
        // A line that overlaps the one above it, and has nothing in the column of the keys, has only strayed from its row.
        const auto key = std::find_if(columns.begin(), columns.end(), [&](const Column &one) { return one.count > most * rows.size(); });
        for (size_t index = 1; key != columns.end() && index < rows.size(); index++) {
            const bool has_key = is_filled(grid[index][key - columns.begin()]);
            if (!has_key && rows[index].middle - rows[index - 1].middle < size) joined[index] = true;
        }
        return joined;
    }

    // Accounts set a minus sign at the left edge of its column. Beside an empty cell, a dash in the gutter may stand for nil.
    void attach_signs(std::vector<Phrase> &cells, const std::vector<Column> &columns, std::vector<Piece> &fillers) const {
        for (size_t column = 0; column < cells.size(); column++) {
            if (!is_filled(cells[column]) || cells[column].width() > longest_word * size) continue;
            double left = columns[column].left;
            if (column > 0 && is_filled(cells[column - 1])) left = std::max((cells[column - 1].right + left) / 2, cells[column - 1].right);
            attach_sign(cells[column], left, fillers, ink);
            attach_trailing_sign(cells[column], fillers, ink);
        }
    }

    void add(const Rows &rows, Grid grid, bool is_marked) {
        Table table;
        table.is_marked = is_marked;
        const std::vector<Column> columns = columns_of(grid, size);
        const std::vector<bool> continues = continuations(rows, grid, columns);
        for (size_t index = 0; index < rows.size(); index++) {
            std::vector<Piece> fillers = rows[index].fillers;
            attach_signs(grid[index], columns, fillers);
            if (!continues[index]) table.rows.emplace_back(grid[index].size());
            for (size_t column = 0; column < grid[index].size(); column++) {
                if (is_filled(grid[index][column])) table.rows.back()[column].push_back(std::move(grid[index][column]));
            }
            table.fillers.insert(table.fillers.end(), fillers.begin(), fillers.end());
        }
        tables.push_back(std::move(table));
    }

    const Ink &ink;
    const double size;
    const std::vector<Rule> column_rules;
};

}  // namespace

std::vector<Table> ocr::tables_in(const std::vector<Row> &rows, const Ink &ink) {
    // Edges of the paper are long and thin too, but have text on one side only.
    std::vector<Rule> column_rules;
    for (const Rule &rule : ink.vertical_rules) {
        size_t left = 0, right = 0;
        for (const Row &row : rows) {
            if (row.middle < rule.begin || row.middle > rule.end) continue;
            for (const Phrase &phrase : row.phrases) (phrase.middle().x < rule.at(row.middle) ? left : right) += phrase.letter_count() > 1 ? 1 : 0;
        }
        if (std::min(left, right) > 0) column_rules.push_back(rule);
    }
    Finder finder(ink, std::move(column_rules));
    finder.search(rows, 0);
    return std::move(finder.tables);
}
