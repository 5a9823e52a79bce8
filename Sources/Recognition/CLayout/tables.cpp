// Consecutive rows with several phrases are a candidate. It is narrowed until its rows share their columns, and is a table
// if these differ from the columns of running text. Lengths are in capital heights (`Ink::size`).

#include "layout/tables.h"

#include <cmath>

#include "layout/columns.h"

using namespace ocr;

namespace {

using Rows = std::vector<Row>;
using Grid = std::vector<std::vector<Phrase>>;

// Rows with two or more cells that make a table: with rules or leaders, and with neither.
constexpr size_t least_marked_rows = 3, least_plain_rows = 4;
constexpr double least_split_share = 0.4;
// A candidate ends at a larger gap between rows, or after more rows of one phrase, unless a rule runs through them.
constexpr double widest_row_gap = 6;
constexpr int single_row_limit = 3;
// Lines of prose are at least this wide, and most of them fill this share of their column.
constexpr double narrowest_prose = 13, prose_fill = 0.75;
// Columns of prose with this share of all letters are the columns of the page, whatever stands beside them.
constexpr double prose_share = 0.7;
// Of the rows, at most so many run across a separator.
constexpr double spanning_share = 0.25;
// Without rules or leaders, the cells of most rows stand on one baseline within this.
constexpr double baseline_tolerance = 0.35;
// Numbers, dates and abbreviations are at most this wide.
constexpr double widest_short_cell = 7, widest_amount = 6;
constexpr size_t cell_line_limit = 5;
// The first line of a cell is indented by at most this, unless its lines are centred or flush right within the tolerance.
constexpr double widest_indent = 2, alignment_tolerance = 1;
constexpr double narrowest_space = 0.35;
// Lines that are so many times as far apart as those of a cell belong to different records.
constexpr double record_spacing = 1.15;
constexpr int depth_limit = 12;

bool is_filled(const Phrase &cell) { return !cell.pieces.empty(); }
bool is_split(const Row &row) { return row.phrases.size() > 1; }
bool has_leader(const Row &row) {
    return std::any_of(row.phrases.begin(), row.phrases.end(), [](const Phrase &phrase) { return phrase.follows_leader; });
}

template <typename Items, typename Test> size_t count_of(const Items &items, const Test &test) {
    return static_cast<size_t>(std::count_if(items.begin(), items.end(), test));
}

// What the cells of one column have in common.
struct Column {
    size_t count = 0, letter_count = 0;
    double left = 0, right = 0, usual_width = 0;
    bool is_prose = false;
};

std::vector<Column> columns_of(const Grid &grid, double size) {
    std::vector<Column> columns(grid[0].size());
    for (size_t index = 0; index < columns.size(); index++) {
        std::vector<Area> cells;
        for (const auto &row : grid) {
            if (is_filled(row[index])) cells.push_back(row[index]);
            columns[index].letter_count += row[index].letter_count();
        }
        Column &column = columns[index];
        column.count = cells.size();
        column.left = quantile(cells, 0.2, [](const Area &cell) { return cell.left; });
        column.right = quantile(cells, 0.8, [](const Area &cell) { return cell.right; });
        column.usual_width = quantile(cells, 0.5, [](const Area &cell) { return cell.width(); });
        const size_t full = count_of(cells, [&](const Area &cell) { return cell.width() > prose_fill * (column.right - column.left); });
        column.is_prose = column.usual_width >= narrowest_prose * size && 3 * cells.size() >= grid.size() && 5 * full >= 3 * cells.size();
    }
    return columns;
}

// With the space before it.
double first_word_width(const Phrase &line, double size) {
    std::vector<Area> letters(line.pieces.begin(), line.pieces.end());
    std::sort(letters.begin(), letters.end(), [](const Area &a, const Area &b) { return a.left < b.left; });
    double right = line.left;
    for (const Area &letter : letters) right = letter.left - right < narrowest_space * size ? std::max(right, letter.right) : right;
    return right - line.left + narrowest_space * size;
}

// Whether more lines of a group stand alone above its cells than below them.
bool has_early_lines(const Grid &grid, size_t first, size_t end) {
    const auto is_shared = [](const std::vector<Phrase> &row) { return count_of(row, is_filled) > 1; };
    const auto begin = grid.begin() + static_cast<long>(first), stop = grid.begin() + static_cast<long>(end);
    const auto shared = std::find_if(begin, stop, is_shared);
    return shared != stop && shared - begin > stop - shared - 1;
}

// Whether such a line is a heading. That of a cell is aligned with the next and, unless it is usual, has run out of room.
bool is_heading(const Grid &grid, size_t index, const std::vector<Column> &columns, bool is_usual, double size) {
    const auto column = static_cast<size_t>(std::find_if(grid[index].begin(), grid[index].end(), is_filled) - grid[index].begin());
    if (column == columns.size() || !is_filled(grid[index + 1][column])) return false;
    const Phrase &line = grid[index][column], &next = grid[index + 1][column];
    const bool is_aligned = line.left - next.left <= widest_indent * size
        || std::min(std::fabs(line.middle().x - next.middle().x), std::fabs(line.right - next.right)) <= alignment_tolerance * size;
    // An item with its amount on its last line wraps well before the edge of its column.
    const bool is_item = &next == &*std::find_if(grid[index + 1].begin(), grid[index + 1].end(), is_filled);
    const bool is_full = line.width() > narrowest_prose * size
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
                const size_t before = rules_through(rows[next - 1], rows[next - 1]);
                const bool is_ruled = rules_through(rows[next - 1], rows[next]) >= 2;
                if (!is_ruled && (before >= 2 || rules_through(rows[next], rows[next]) >= 2)) break;
                if (!is_ruled && rows[next].middle - rows[next - 1].middle > widest_row_gap * size) break;
                singles = is_split(rows[next]) || is_ruled ? 0 : singles + 1;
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
        const bool are_common = wrapped.size() >= least_marked_rows && 4 * wrapped.size() >= pitches.size();
        const double reach = are_common ? record_spacing * quantile(wrapped, 0.75) : quantile(pitches, 0.25) / record_spacing;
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

    // The column rules that run through both rows.
    size_t rules_through(const Row &upper, const Row &lower) const {
        return count_of(column_rules, [&](const Rule &rule) { return rule.begin < upper.middle + size && rule.end > lower.middle - size; });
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
        if (static_cast<double>(spanning) > spanning_share * static_cast<double>(rows.size())) return;
        const std::vector<Column> columns = columns_of(grid, size);
        if (split_at_gutters(rows, separators, columns, depth)) return;
        split_at_leaders(rows, grid);
        const size_t split_rows = count_of(grid, [](const auto &row) { return count_of(row, is_filled) > 1; });
        const size_t rule_count = count_of(separators, [](const Separator &one) { return one.is_drawn; });
        const bool is_marked = rule_count >= 1 || 2 * count_of(rows, has_leader) >= split_rows;
        if (split_rows < (is_marked ? least_marked_rows : least_plain_rows)) return;
        if (static_cast<double>(split_rows) < (rule_count >= 2 ? 0.5 : 1) * least_split_share * static_cast<double>(rows.size())) return;
        const auto is_usual = [&](const Column &column) { return 2 * column.count >= split_rows; };
        const bool has_short_column = std::any_of(columns.begin(), columns.end(), [&](const Column &column) {
            return is_usual(column) && column.usual_width <= widest_short_cell * size;
        });
        const size_t level_rows = count_of(grid, [&](const auto &row) { return is_level(row); });
        if (is_marked || ((has_short_column || count_of(columns, is_usual) >= 3) && 4 * level_rows >= 3 * split_rows)) {
            add(rows, std::move(grid), is_marked);
        }
    }

    // Whether a row has several cells, all on one baseline.
    bool is_level(const std::vector<Phrase> &row) const {
        std::vector<double> baselines;
        for (const Phrase &cell : row) {
            if (is_filled(cell)) baselines.push_back(cell.baseline());
        }
        const auto is_step = [&](double a, double b) { return std::fabs(a - b) > baseline_tolerance * size; };
        return baselines.size() > 1 && std::adjacent_find(baselines.begin(), baselines.end(), is_step) == baselines.end();
    }

    // Headings and paragraphs that run across the columns divide a candidate. So do such rows at its edges.
    bool split_at_headings(const Rows &rows, const std::vector<Separator> &separators, int depth) {
        std::vector<Rows> parts(1);
        for (const Row &row : rows) {
            const bool is_edge = &row == &rows.front() || &row == &rows.back();
            if ((is_edge || !is_split(row)) && rules_through(row, row) < 2 && !has_leader(row) && spans(row, separators, size)) {
                parts.emplace_back();
            } else {
                parts.back().push_back(row);
            }
        }
        for (size_t index = 0; parts.size() > 1 && index < parts.size(); index++) search(parts[index], depth);
        return parts.size() > 1;
    }

    // Columns of prose are those of the page, and divide a candidate.
    bool split_at_gutters(const Rows &rows, const std::vector<Separator> &separators, const std::vector<Column> &columns, int depth) {
        const size_t prose_count = count_of(columns, [](const Column &column) { return column.is_prose; });
        double prose_letters = 0, letters = 0;
        for (const Column &column : columns) {
            letters += static_cast<double>(column.letter_count);
            prose_letters += column.is_prose ? static_cast<double>(column.letter_count) : 0;
        }
        const bool has_leaders = 2 * count_of(rows, has_leader) >= rows.size();
        // A register has a date or a number before nearly every row, and nothing like it between its long entries.
        const bool is_register = prose_count + 1 == columns.size() && !columns[0].is_prose && 10 * columns[0].count >= 9 * rows.size();
        if (has_leaders || is_register || prose_count < 2 || prose_letters < prose_share * letters) return false;
        for (size_t first = 0, end = 0; first < columns.size(); first = end) {
            end = first + 1;
            while (!columns[first].is_prose && end < columns.size() && !columns[end].is_prose) end++;
            Rows part;
            for (const Row &row : rows) {
                const double left = first > 0 ? separators[first - 1].line.at(row.middle) : -HUGE_VAL;
                const double right = end < columns.size() ? separators[end - 1].line.at(row.middle) : HUGE_VAL;
                const auto is_inside = [&](const Area &area) { return area.middle().x > left && area.middle().x <= right; };
                Row cut;
                std::copy_if(row.phrases.begin(), row.phrases.end(), std::back_inserter(cut.phrases), is_inside);
                std::copy_if(row.fillers.begin(), row.fillers.end(), std::back_inserter(cut.fillers), is_inside);
                if (cut.phrases.empty()) continue;
                cut.phrases[0].follows_leader = false;
                cut.middle = cut.phrases[0].middle().y;
                part.push_back(std::move(cut));
            }
            search(part, depth);
        }
        return true;
    }

    // Whether horizontal rules, which may be broken, run between two heights along most of a row.
    bool rule_between(double upper, double lower, const Row &row) const {
        const double left = row.phrases.front().left, right = row.phrases.back().right;
        double along = 0, all = 0;
        for (const Rule &rule : ink.horizontal_rules) {
            const double y = rule.at(std::clamp((left + right) / 2, rule.begin, rule.end));
            if (y <= upper || y >= lower) continue;
            along += std::max(std::min(rule.end, right) - std::max(rule.begin, left), 0.0);
            all += rule.length();
        }
        return 2 * along > right - left && all > 15 * size;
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
            if (3 * count_of(places, [](double place) { return place < HUGE_VAL; }) < rows.size()) continue;
            const double usual = quantile(places, 0.15);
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

    // For each line of a table, whether it continues the cells of the line above it. The lines between rules or wider spaces are
    // joined if most such groups have a cell of several lines beside cells of one.
    std::vector<bool> continuations(const Rows &rows, const Grid &grid, const std::vector<Column> &columns) const {
        std::vector<double> pitches(rows.size()), stacked;
        for (size_t index = 1; index < rows.size(); index++) {
            double least = HUGE_VAL;
            for (size_t column = 0; column < columns.size(); column++) {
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
        const double wide = quantile(stacked, 0.85);
        std::copy_if(stacked.begin(), stacked.end(), std::back_inserter(close), [&](double pitch) { return record_spacing * pitch < wide; });
        const double reach = record_spacing * (close.empty() ? wide : quantile(close, 0.25));
        std::vector<bool> joined(rows.size());
        std::vector<std::pair<size_t, size_t>> groups;
        for (size_t first = 0, end = 1; first < rows.size(); first = end++) {
            while (end < rows.size() && pitches[end] < reach && !rule_between(rows[end - 1].middle, rows[end].middle, rows[end - 1])) end++;
            groups.emplace_back(first, end);
        }
        const size_t early_count = count_of(groups, [&](const auto &group) { return has_early_lines(grid, group.first, group.second); });
        size_t record_count = 0;
        for (const auto &[first, end] : groups) {
            size_t single = 0, tall = 0;
            double neighbour = NAN, amount = NAN;
            bool stacks_values = false;
            for (size_t column = 0; column < columns.size(); column++) {
                std::vector<double> baselines;
                for (size_t index = first; index < end; index++) {
                    if (is_filled(grid[index][column])) baselines.push_back(grid[index][column].baseline());
                }
                if (baselines.empty()) continue;
                const bool is_amount = columns[column].usual_width <= widest_amount * size;
                const double own = baselines.size() == 1 ? baselines[0] : NAN;
                // A debit and a credit on different lines are two records.
                stacks_values = stacks_values || std::fabs(own - neighbour) > size || (is_amount && std::fabs(own - amount) > size)
                    || baselines.size() > (is_amount ? 1 : cell_line_limit);
                neighbour = own;
                if (is_amount) amount = own;
                (baselines.size() == 1 ? single : tall)++;
            }
            // Several tall cells may be rows under one date.
            if (stacks_values || single + tall < 2 || (tall > 1 && tall >= single)) continue;
            record_count++;
            const bool is_usual = first == 0 || 2 * early_count > groups.size();
            if (has_early_lines(grid, first, end) && is_heading(grid, first, columns, is_usual, size)) continue;
            for (size_t index = first + 1; index < end; index++) joined[index] = true;
        }
        const bool are_records = record_count >= least_marked_rows && 4 * record_count >= 3 * groups.size();
        return are_records ? joined : std::vector<bool>(rows.size());
    }

    // Accounts set a minus sign at the left edge of its column. Beside an empty cell, a dash in the gutter may stand for nil.
    void attach_signs(std::vector<Phrase> &cells, const std::vector<Column> &columns, std::vector<Piece> &fillers) const {
        for (size_t column = 0; column < cells.size(); column++) {
            if (!is_filled(cells[column]) || cells[column].width() > narrowest_prose * size) continue;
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
