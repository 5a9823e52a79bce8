// Lengths are in capital heights (`Ink::size`) unless they say otherwise.

#include "layout/rows.h"

#include <cmath>
#include <map>

#include "measures.h"

using namespace ocr;

namespace {

// The middles of runs in one row are closer, and a mark is closer to the middle of its row than the second.
constexpr double row_tolerance = 0.55, mark_tolerance = 0.9;
// Half the height of the highest letters that are chained. Runs further above or below a letter are not tried.
constexpr double run_reach = 2;
// Pieces at the end of a run that give its height there. Ascenders and descenders even out among so many.
constexpr int end_piece_count = 6;
// Narrower gaps are between the letters of a word, and wider ones than the second between words.
constexpr double letter_gap = 0.3, narrowest_space = 0.45;
// A phrase ends at a gap of this many of the page's spaces.
constexpr double phrase_spaces = 1.7;
// The quantile that is usual among gaps and feet, because wide gaps and descenders raise their median.
constexpr double low_median = 0.4;
// Marks further from all letters are specks.
constexpr double mark_reach = 0.6;
// Lower phrases are specks: small letters are higher.
constexpr double lowest_phrase = 0.5;
// Thinner pieces are the remains of a rule, and closer marks the halves of a quotation mark.
constexpr double hairline = 0.16;
// A comma is more slender than a dot.
constexpr double dot_slenderness = 1.5;
// Dots of a leader, and its length. Three dots close together are an ellipsis.
constexpr size_t least_leader_count = 3;
constexpr double least_leader_length = 1.6;
// A minus sign is between these in length, and so many times as long as it is thick.
constexpr double shortest_sign = 0.25, longest_sign = 1.2, sign_slenderness = 2;
// Marks before a number: its sign and a decimal point.
constexpr size_t sign_mark_count = 2;
// Letters of a level line, and of one that runs up or down the page. Fewer line up by chance.
constexpr size_t least_level_letters = 3, least_cross_letters = 5;
// A narrow letter on its side looks like a dash of these lengths.
constexpr double shortest_stem = 0.7, longest_stem = 2;
// The remains of a rule are so many times as long as they are wide.
constexpr double remains_slenderness = 1.3;
// Times the breadth of such a line. Broader pieces beside it are no letters of it.
constexpr double widest_cross_letter = 1.3;
// Higher pieces beside each other are a turned word, and lower ones a cell.
constexpr double highest_cell = 1.5;

bool by_left(const Area &a, const Area &b) { return a.left < b.left; }

// The mean height on the page of the first pieces.
template <typename Iterator> double middle_of(Iterator piece, Iterator end) {
    double sum = 0, count = 0;
    for (; piece != end && count < end_piece_count; ++piece, count++) sum += piece->middle().y;
    return sum / count;
}

double gap_before(const Phrase &phrase, size_t index) { return phrase.pieces[index].left - phrase.pieces[index - 1].right; }

// Runs that continue each other across gaps of any width.
struct Track {
    std::vector<Piece> pieces;
    // Horizontal positions from left to right, each with the height of the row there.
    std::vector<Point> course;
    double right = 0;

    double middle_at(double x) const {
        const auto next = std::find_if(course.begin(), course.end(), [&](Point point) { return point.x >= x; });
        if (next == course.begin() || next == course.end()) return next == course.end() ? course.back().y : next->y;
        return next[-1].y + (next->y - next[-1].y) * (x - next[-1].x) / (next->x - next[-1].x);
    }
};

std::vector<Track> tracks_of(const std::vector<Phrase> &runs, double size) {
    std::vector<Track> tracks;
    for (const Phrase &run : runs) {
        const double begin = middle_of(run.pieces.begin(), run.pieces.end()), end = middle_of(run.pieces.rbegin(), run.pieces.rend());
        Track *best = nullptr;
        double nearest = row_tolerance * size;
        for (Track &track : tracks) {
            // A run inside another one is a part of a broken letter.
            const double offset = std::fabs((run.left >= track.right ? track.course.back().y : track.middle_at(run.left)) - begin);
            if (offset < nearest) std::tie(best, nearest) = std::pair{&track, offset};
        }
        if (best == nullptr) best = &tracks.emplace_back();
        if (best->course.empty() || (run.left > best->course.back().x && run.pieces.size() > 1)) {
            best->course.insert(best->course.end(), {{run.left, begin}, {run.right, end}});
        }
        best->right = std::max(best->right, run.right);
        best->pieces.insert(best->pieces.end(), run.pieces.begin(), run.pieces.end());
    }
    std::sort(tracks.begin(), tracks.end(), [](const Track &a, const Track &b) { return a.course[0].y < b.course[0].y; });
    return tracks;
}

void add_marks(std::vector<Track> &tracks, const std::vector<Piece> &pieces, double size) {
    for (const Piece &mark : pieces) {
        if (!mark.is_mark) continue;
        const Point middle = mark.middle();
        Track *best = nullptr;
        double nearest = mark_tolerance * size;
        auto track = std::lower_bound(tracks.begin(), tracks.end(), middle.y - highest_letter * size, [](const Track &a, double y) { return a.course[0].y < y; });
        for (; track != tracks.end() && track->course[0].y < middle.y + highest_letter * size; ++track) {
            const double offset = std::fabs(track->middle_at(middle.x) - middle.y);
            if (offset < nearest) std::tie(best, nearest) = std::pair{&*track, offset};
        }
        if (best != nullptr) best->pieces.push_back(mark);
    }
}

bool is_ruled_between(const Ink &ink, double left, double right, double y) {
    return std::any_of(ink.vertical_rules.begin(), ink.vertical_rules.end(), [&](const Rule &rule) {
        return y > rule.begin - ink.size / 2 && y < rule.end + ink.size / 2 && rule.at(y) > left && rule.at(y) < right;
    });
}

// Unlike the strokes of a quotation mark, or a full stop and a comma.
bool is_dot_pair(const Piece &a, const Piece &b, double size) {
    const bool are_alike = std::fabs(a.top - b.top) + std::fabs(a.bottom - b.bottom) < hairline * size + 1;
    return are_alike && b.left - a.right > hairline * size && a.height() < dot_slenderness * a.width() + 1;
}

// Of the marks from `first` to before `end`, those at their usual height. A full stop and a quotation mark are no leader.
size_t level_count(const std::vector<Piece> &pieces, size_t first, size_t end, double size) {
    std::vector<double> heights;
    for (size_t index = first; index < end; index++) heights.push_back(pieces[index].middle().y);
    const double usual = quantile(heights, most);
    return static_cast<size_t>(std::count_if(heights.begin(), heights.end(), [&](double y) { return std::fabs(y - usual) < level_tolerance * size; }));
}

bool may_be_minus(const Piece &mark, const Area &text, double size) {
    return mark.width() > std::max(sign_slenderness * mark.height(), shortest_sign * size) && mark.width() < longest_sign * size
        && std::fabs(mark.middle().y - text.middle().y) < few * text.height();
}

// Where a minus sign, and perhaps a decimal point, begin among the marks from `first` to before `end`; otherwise `end`.
size_t sign_begin(const std::vector<Piece> &pieces, size_t first, size_t end, const Piece &letter, double size) {
    const auto is_dash = [&](const Piece &mark) { return may_be_minus(mark, letter, size); };
    for (size_t index = end; index-- > first && end - index <= sign_mark_count;) {
        if (pieces[index + 1].left - pieces[index].right > widest_space * size) break;
        if (!is_dash(pieces[index])) continue;
        const bool ends_dashes = index > first && is_dash(pieces[index - 1]) && pieces[index].left - pieces[index - 1].right < widest_gap * size;
        return ends_dashes ? end : index;
    }
    return end;
}

// Moves leaders and specks from `pieces`, which are sorted, to the row's fillers. Gives the right ends of the leaders.
std::vector<double> take_fillers(std::vector<Piece> &pieces, double size, Row &row) {
    std::vector<Piece> kept;
    std::vector<double> leader_ends;
    double letters_end = -HUGE_VAL;
    for (size_t index = 0; index < pieces.size();) {
        if (!pieces[index].is_mark || pieces[index].middle().x < letters_end) {
            if (!pieces[index].is_mark) letters_end = std::max(letters_end, pieces[index].right);
            kept.push_back(pieces[index++]);
            continue;
        }
        size_t next = index;
        while (next < pieces.size() && pieces[next].is_mark) next++;
        const double letters_begin = next < pieces.size() ? pieces[next].left : HUGE_VAL;
        size_t end = next;
        while (end > index && pieces[end - 1].middle().x > letters_begin) end--;
        if (next < pieces.size()) end = sign_begin(pieces, index, end, pieces[next], size);
        const double length = end > index ? pieces[end - 1].right - pieces[index].left : 0;
        const bool has_dots = level_count(pieces, index, end, size) >= least_leader_count;
        const bool stands_apart = has_dots && std::min(letters_begin - pieces[end - 1].right, pieces[index].left - letters_end) > size;
        const bool is_leader = has_dots && (length >= least_leader_length * size || stands_apart);
        // Where an entry nearly fills its column, two or three dots are left of a leader.
        const bool is_stub = end - index > 1 && letters_begin - pieces[end - 1].right > mark_reach * size && is_dot_pair(pieces[end - 2], pieces[end - 1], size);
        if (is_leader) leader_ends.push_back(pieces[end - 1].right);
        for (double edge = letters_end; index < next; index++) {
            const Piece &mark = pieces[index];
            const bool is_attached = std::min(mark.left - edge, letters_begin - mark.right) < mark_reach * size;
            const bool is_punctuation = is_attached && !is_leader && !is_stub && mark.width() < widest_gap * size;
            const bool is_kept = index >= end || is_punctuation;
            (is_kept ? kept : row.fillers).push_back(mark);
            if (is_kept) edge = mark.right;
        }
    }
    pieces = std::move(kept);
    return leader_ends;
}

// Wider in typescripts than in print.
double phrase_gap(const std::vector<Phrase> &runs, double size) {
    std::vector<double> spaces;
    for (const Phrase &run : runs) {
        for (size_t index = 1; index < run.pieces.size(); index++) {
            if (gap_before(run, index) > narrowest_space * size) spaces.push_back(gap_before(run, index));
        }
    }
    return std::clamp(phrase_spaces * quantile(std::move(spaces), low_median), size, widest_gap * size);
}

Piece transposed(const Piece &piece, double size) { return {piece.transposed(), piece.box, piece.width() < lowest_letter * size}; }

// A turned heading runs on into the short values of its column. Those stand apart, and each is only one line high.
Phrase without_cells(const Phrase &line, double size) {
    std::vector<Phrase> words;
    for (const Piece &piece : line.pieces) {
        if (words.empty() || piece.left - words.back().right > letter_gap * size) words.emplace_back();
        words.back().add(piece);
    }
    const auto is_turned = [&](const Phrase &word) { return word.width() > highest_cell * size; };
    auto first = std::find_if(words.begin(), words.end(), is_turned), last = std::find_if(words.rbegin(), words.rend(), is_turned).base();
    if (first == words.end()) return line;
    // One short word belongs to the heading.
    if (first - words.begin() == 1) first = words.begin();
    if (words.end() - last == 1) last = words.end();
    Phrase kept;
    for (; first != last; ++first) {
        for (const Piece &piece : first->pieces) kept.add(piece);
    }
    return kept;
}

}  // namespace

void Phrase::add(const Piece &piece) {
    static_cast<Area &>(*this) = pieces.empty() ? Area(piece) : united(piece);
    pieces.push_back(piece);
}

size_t Phrase::letter_count() const {
    return static_cast<size_t>(std::count_if(pieces.begin(), pieces.end(), [](const Piece &piece) { return !piece.is_mark; }));
}

double Phrase::baseline() const {
    std::vector<double> feet;
    for (const Piece &piece : pieces) {
        if (!piece.is_mark) feet.push_back(piece.bottom);
    }
    return feet.empty() ? bottom : quantile(std::move(feet), low_median);
}

double Phrase::letter_height() const { return quantile(pieces, 0.85, [](const Piece &piece) { return piece.height(); }); }

std::vector<Phrase> ocr::chained(std::vector<Piece> pieces, double size, double gap) {
    std::stable_sort(pieces.begin(), pieces.end(), by_left);
    std::vector<Phrase> runs;
    // Of the runs that may still grow, by their recent middle: the index, and the recent height.
    std::multimap<double, std::pair<size_t, double>> open;
    const double reach = run_reach * size;
    for (const Piece &piece : pieces) {
        if (piece.is_mark) continue;
        double middle = piece.middle().y, height = piece.height(), nearest = HUGE_VAL;
        auto best = open.end();
        for (auto run = open.lower_bound(middle - reach); run != open.end() && run->first < middle + reach;) {
            const double distance = piece.left - runs[run->second.first].right, offset = std::fabs(run->first - middle);
            const auto [lower, higher] = std::minmax(height, run->second.second);
            if (distance > 2 * run_reach * gap * size) {
                run = open.erase(run);
                continue;
            }
            const bool is_near = distance < gap * std::max(higher, widest_space * size);
            const bool is_in_line = offset < higher / 2 && higher < height_ratio * lower;
            if (is_near && is_in_line && offset < nearest) std::tie(best, nearest) = std::pair{run, offset};
            ++run;
        }
        const size_t index = best != open.end() ? best->second.first : runs.size();
        if (best != open.end()) {
            middle = 0.7 * best->first + 0.3 * middle;
            height = 0.7 * best->second.second + 0.3 * height;
            open.erase(best);
        } else {
            runs.emplace_back();
        }
        runs[index].add(piece);
        open.insert({middle, {index, height}});
    }
    return runs;
}

std::vector<Area> ocr::take_cross_lines(std::vector<Piece> &pieces, double size) {
    // Letters of level lines have close neighbours at their sides.
    std::vector<Piece> loose;
    for (const Phrase &run : chained(pieces, size, least_gutter)) {
        for (size_t index = 0; run.pieces.size() < least_level_letters && index < run.pieces.size(); index++) loose.push_back(transposed(run.pieces[index], size));
    }
    for (const Piece &piece : pieces) {
        if (piece.is_mark && piece.width() > shortest_stem * size && piece.width() < longest_stem * size) loose.push_back(transposed(piece, size));
    }
    const auto is_tight = [](const Phrase &run) {
        std::vector<double> gaps;
        for (size_t index = 1; index < run.pieces.size(); index++) gaps.push_back(gap_before(run, index));
        if (quantile(run.pieces, most, [](const Piece &piece) { return piece.width() / piece.height(); }) >= remains_slenderness) return false;
        // A column of single digits has wider gaps.
        return !gaps.empty() && quantile(std::move(gaps), low_median) < letter_gap * run.letter_height();
    };
    std::sort(loose.begin(), loose.end(), by_left);
    std::vector<Area> lines;
    for (const Phrase &run : chained(loose, size, widest_gap)) {
        const auto is_known = [&](const Area &line) { return line.transposed().contains(run.middle()); };
        if (run.pieces.size() < least_cross_letters || !is_tight(run) || std::any_of(lines.begin(), lines.end(), is_known)) continue;
        // Thin and broken letters interrupt a run, and a page number stands apart from it.
        std::vector<Phrase> parts;
        for (const Piece &piece : loose) {
            const Area *last = parts.empty() ? nullptr : &parts.back();
            const bool is_inside = piece.middle().y > run.top && piece.middle().y < run.bottom && piece.height() < widest_cross_letter * run.height();
            if (is_inside && (last == nullptr || piece.left - last->right > widest_gap * run.height())) parts.emplace_back();
            if (is_inside) parts.back().add(piece);
        }
        for (const Phrase &whole : parts) {
            if (!whole.contains(run.middle()) && !is_tight(whole)) continue;
            const Phrase part = without_cells(whole, size);
            lines.push_back(Area{part.left - size / 2, part.top - size / 8, part.right + size / 2, part.bottom + size / 8}.transposed());
        }
    }
    const auto is_taken = [&](const Piece &piece) {
        return std::any_of(lines.begin(), lines.end(), [&](const Area &line) { return line.contains(piece.middle()); });
    };
    pieces.erase(std::remove_if(pieces.begin(), pieces.end(), is_taken), pieces.end());
    return lines;
}

void ocr::attach_sign(Phrase &cell, double left, std::vector<Piece> &fillers, const Ink &ink) {
    const auto sign = std::find_if(fillers.begin(), fillers.end(), [&](const Piece &mark) {
        return mark.right > left && mark.right <= cell.left && may_be_minus(mark, cell, ink.size);
    });
    if (sign == fillers.end() || is_ruled_between(ink, sign->left - 1, cell.left, sign->middle().y)) return;
    const bool is_in_leader = std::any_of(fillers.begin(), fillers.end(), [&](const Piece &mark) {
        const bool is_dash_before = mark.right < sign->left && mark.right > sign->left - widest_gap * ink.size && may_be_minus(mark, cell, ink.size);
        return is_dash_before || (mark.left > sign->left && mark.left < cell.left);
    });
    if (is_in_leader) return;
    cell.add(*sign);
    std::rotate(cell.pieces.begin(), cell.pieces.end() - 1, cell.pieces.end());
    fillers.erase(sign);
}

void ocr::attach_trailing_sign(Phrase &cell, std::vector<Piece> &fillers, const Ink &ink) {
    const auto follows = [&](const Piece &mark) { return mark.left >= cell.right && mark.left < cell.right + widest_gap * ink.size; };
    // Several marks are a leader.
    if (std::count_if(fillers.begin(), fillers.end(), follows) != 1) return;
    const auto sign = std::find_if(fillers.begin(), fillers.end(), follows);
    if (sign->left > cell.right + 2 * widest_space * ink.size || !may_be_minus(*sign, cell, ink.size)) return;
    if (is_ruled_between(ink, cell.right, sign->right + 1, sign->middle().y)) return;
    cell.add(*sign);
    fillers.erase(sign);
}

std::vector<Row> ocr::rows_of(const std::vector<Piece> &pieces, const Ink &ink) {
    const std::vector<Phrase> runs = chained(pieces, ink.size, widest_gap);
    const double gap = phrase_gap(runs, ink.size);
    std::vector<Track> tracks = tracks_of(runs, ink.size);
    add_marks(tracks, pieces, ink.size);
    std::vector<Row> rows;
    for (Track &track : tracks) {
        Row row;
        row.middle = quantile(track.course, most, [](Point point) { return point.y; });
        std::stable_sort(track.pieces.begin(), track.pieces.end(), by_left);
        const std::vector<double> leader_ends = take_fillers(track.pieces, ink.size, row);
        for (const Piece &piece : track.pieces) {
            const double edge = row.phrases.empty() ? -HUGE_VAL : row.phrases.back().right;
            const bool follows_leader = std::any_of(leader_ends.begin(), leader_ends.end(), [&](double end) { return end > edge && end <= piece.right; });
            if (piece.left - edge > gap || follows_leader || is_ruled_between(ink, edge - 1, piece.left + 1, piece.middle().y)) {
                row.phrases.emplace_back();
                row.phrases.back().follows_leader = follows_leader && row.phrases.size() > 1;
            }
            row.phrases.back().add(piece);
        }
        const auto is_speck = [&](const Phrase &phrase) {
            const bool is_text = phrase.letter_count() > 0 && phrase.height() > lowest_phrase * ink.size && phrase.width() > hairline * phrase.height();
            if (!is_text) row.fillers.insert(row.fillers.end(), phrase.pieces.begin(), phrase.pieces.end());
            return !is_text;
        };
        row.phrases.erase(std::remove_if(row.phrases.begin(), row.phrases.end(), is_speck), row.phrases.end());
        if (!row.phrases.empty()) rows.push_back(std::move(row));
    }
    std::stable_sort(rows.begin(), rows.end(), [](const Row &a, const Row &b) { return a.middle < b.middle; });
    return rows;
}
