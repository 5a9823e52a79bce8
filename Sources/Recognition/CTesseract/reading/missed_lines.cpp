// Only what is read with confidence is added: most unread ink is pictures, handwriting and dirt.

#include "missed_lines.h"

#include <cmath>

#include "text/letters.h"

using namespace ocr;

namespace {

// Confidences, 0...100: of a new line, and of one that has a sure word.
constexpr double sure = 75, unreadable = 45;
// A less certain line is still text if it has a sure word of so many letters.
constexpr int telling_letters = 6;
// The line model's mean probability of a new line's characters.
constexpr double sure_probability = 0.88;
constexpr size_t turned_line_limit = 12, inverted_line_limit = 3, stacked_line_limit = 60, unread_line_limit = 400;
constexpr size_t least_inverted_letters = 8;
// Heights of a letter between two pieces of one line.
constexpr double line_gap = 3;
// Longer lines are read in parts.
constexpr size_t line_letter_limit = 90;

// Three letters or two digits in a row.
bool has_word(const std::vector<Word> &words) {
    int letters = 0, digits = 0;
    for (const char32_t code : decoded(joined(words))) {
        letters = is_letter(code) && code != '_' ? letters + 1 : 0;
        digits = code >= '0' && code <= '9' ? digits + 1 : 0;
        if (letters >= 3 || digits >= 2) return true;
    }
    return false;
}

bool is_credible(const std::vector<Word> &words) {
    const auto is_telling = [](const Word &word) { return word.confidence >= sure && letter_count(word.text) >= telling_letters; };
    return sureness(words).confidence() >= (std::any_of(words.begin(), words.end(), is_telling) ? unreadable : sure);
}

// Puts a line in the place of the words under it, if it is surer than they are.
bool replace_by(PageText &text, Line line) {
    const Sureness own = sureness(line.words);
    if (own.confidence() < sure || !has_word(line.words)) return false;
    const Rectangle box = box_around(line.words);
    const auto is_under = [&](const Word &word) { return box.contains(word.box.middle()); };
    Sureness others;
    text.each_line([&](const Line &other, const Block &) {
        for (const Word &word : other.words) others.add(is_under(word) ? std::vector{word} : std::vector<Word>());
    });
    if (own.score() <= 1.2 * others.score()) return false;
    text.each_line([&](Line &other, Block &) { other.words.erase(std::remove_if(other.words.begin(), other.words.end(), is_under), other.words.end()); });
    text.tidy();
    // What stands beside the body is a running head or a marginal note, and precedes it.
    const auto first_other = std::find_if(text.blocks.begin(), text.blocks.end(), [&](const Block &block) {
        return block.paragraphs.empty() || block.paragraphs[0].lines[0].degrees != line.degrees
            || (line.degrees == 90 ? block.box.top < box.top : block.box.top > box.top);
    });
    if (line.degrees == 180) {
        text.insert(block_of(std::move(line)));
    } else {
        text.blocks.insert(first_other, block_of(std::move(line)));
    }
    return true;
}

// The pixels under a page's words, on a coarse grid.
class Coverage {
  public:
    Coverage(Pix *page, double size)
        : step(std::max(static_cast<int>(size / 4), 1)), mask(owned(pixCreate(pixGetWidth(page) / step + 1, pixGetHeight(page) / step + 1, 1))) {}

    void add(const Rectangle &box) {
        pixRasterop(mask.get(), box.left / step, box.top / step, box.width() / step + 2, box.height() / step + 2, PIX_SET, nullptr, 0, 0);
    }

    bool contains(Point point) const {
        l_uint32 bit = 0;
        pixGetPixel(mask.get(), static_cast<int>(point.x) / step, static_cast<int>(point.y) / step, &bit);
        return bit != 0;
    }

  private:
    int step;
    PixOwner mask;
};

std::vector<Phrase> unread_lines(const ocr_survey &survey, const Coverage &read) {
    std::vector<Piece> pieces;
    for (const Piece &piece : survey.ink.pieces) {
        const auto holds = [&](const Area &area) { return area.contains(piece.middle()); };
        const bool is_letter = !piece.is_mark && piece.width() < 8 * piece.height() && piece.height() < 10 * piece.width();
        if (is_letter && !read.contains(piece.box.middle()) && std::none_of(survey.table_areas.begin(), survey.table_areas.end(), holds)) {
            pieces.push_back(piece);
        }
    }
    std::vector<Phrase> lines;
    for (const Phrase &run : chained(std::move(pieces), survey.ink.size, line_gap)) {
        lines.emplace_back();
        for (const Piece &piece : run.pieces) {
            const size_t count = lines.back().pieces.size();
            if (count >= line_letter_limit && piece.left - lines.back().right > 0.4 * piece.height()) lines.emplace_back();
            lines.back().add(piece);
        }
    }
    const auto is_scattered = [](const Phrase &line) {
        double inked = 0;
        for (const Piece &piece : line.pieces) inked += piece.width();
        return line.pieces.size() < 2 || line.width() <= 0.8 * line.letter_height() || inked < 0.4 * line.width();
    };
    lines.erase(std::remove_if(lines.begin(), lines.end(), is_scattered), lines.end());
    std::stable_sort(lines.begin(), lines.end(), [](const Phrase &a, const Phrase &b) { return a.pieces.size() > b.pieces.size(); });
    lines.resize(std::min(lines.size(), unread_line_limit));
    std::stable_sort(lines.begin(), lines.end(), [](const Phrase &a, const Phrase &b) { return a.middle().y < b.middle().y; });
    return lines;
}

// With its own slope, and room for punctuation and accents, which are not among its pieces.
Snippet snippet_of(const Phrase &line, const Ink &ink) {
    const auto half = line.pieces.begin() + static_cast<long>(line.pieces.size() / 2);
    Phrase halves[2];
    for (auto piece = line.pieces.begin(); piece != line.pieces.end(); ++piece) halves[piece >= half].add(*piece);
    const bool is_long = line.width() > 12 * line.letter_height();
    const double slope = is_long ? (halves[1].baseline() - halves[0].baseline()) / std::max(halves[1].middle().x - halves[0].middle().x, 1.0) : 0;
    const auto levelled = [&](const Piece &piece, double y) { return y - slope * (piece.middle().x - line.left); };
    const double top = quantile(line.pieces, 0.1, [&](const Piece &piece) { return levelled(piece, piece.top); });
    const double bottom = quantile(line.pieces, 0.9, [&](const Piece &piece) { return levelled(piece, piece.bottom); });
    const double baseline = quantile(line.pieces, 0.4, [&](const Piece &piece) { return levelled(piece, piece.bottom); });
    const double height = std::max(bottom - top, 4.0), norm = std::hypot(1, slope);
    const Band band{ink.on_page({line.left - 0.25 * height, top - 0.15 * height}), ink.on_page({1 / norm, slope / norm}),
                    line.width() + 0.75 * height, 1.4 * height};
    return {band, baseline - top + 0.15 * height, std::max(baseline - top, 0.6 * height)};
}

// Into the line that it continues; else behind the nearest line above it; else as a block of its own.
void insert(PageText &text, Line line) {
    const Rectangle box = line.box = box_around(line.words);
    Line *beside = nullptr;
    std::pair<Paragraph *, long> above{nullptr, 0};
    double nearest_gap = HUGE_VAL, nearest_drop = 3 * line.height;
    for (Block &block : text.blocks) {
        for (Paragraph &paragraph : block.paragraphs) {
            for (Line &other : paragraph.lines) {
                if (block.kind != Block::Kind::text || !other.is_level() || other.words[0].is_right_to_left) continue;
                const double x = std::clamp(box.left, other.box.left, other.box.right);
                const double gap = std::max(other.box.left - box.right, box.left - other.box.right);
                const double drop = line.baseline_at(box.left) - other.baseline_at(x);
                const double reach = box.width() < 8 * line.height ? 8 * other.height : other.height;
                if (std::fabs(drop) < other.height / 2) {
                    if (gap < std::min(reach, nearest_gap)) std::tie(beside, nearest_gap) = std::pair{&other, gap};
                } else if (gap < 0 && drop > 0 && drop < nearest_drop) {
                    nearest_drop = drop;
                    above = {&paragraph, &other - paragraph.lines.data()};
                }
            }
        }
    }
    if (beside != nullptr) {
        const auto place = std::find_if(beside->words.begin(), beside->words.end(), [&](const Word &word) { return word.box.left > box.left; });
        beside->words.insert(place, line.words.begin(), line.words.end());
        std::stable_sort(beside->words.begin(), beside->words.end(), [](const Word &a, const Word &b) { return a.box.left < b.box.left; });
        beside->box = beside->box.united(box);
    } else if (above.first != nullptr) {
        above.first->lines.insert(above.first->lines.begin() + above.second + 1, std::move(line));
    } else {
        text.insert(block_of(std::move(line)));
    }
}

// Tries the lines with the most doubtful letters upside down. Each success allows more attempts, also on less doubtful lines.
bool add_inverted_lines(PageText &text, ocr_survey &survey, StripReader &reader) {
    if (survey.ink.is_sideways || survey.ink.size == 0) return false;
    Coverage read(survey.flat.get(), survey.ink.size);
    std::vector<Phrase> lines = unread_lines(survey, read);
    text.each_line([&](const Line &line, const Block &) {
        for (const Word &word : line.words) {
            if (word.confidence >= sure) read.add(word.box);
        }
    });
    std::vector<std::pair<size_t, const Phrase *>> doubtful;
    for (const Phrase &line : lines) {
        const size_t count = std::count_if(line.pieces.begin(), line.pieces.end(), [&](const Piece &piece) { return !read.contains(piece.box.middle()); });
        if (count > 0) doubtful.emplace_back(count, &line);
    }
    std::stable_sort(doubtful.begin(), doubtful.end(), [](const auto &a, const auto &b) { return a.first > b.first; });
    size_t successes = 0, failures = 0;
    for (const auto &[count, line] : doubtful) {
        if (failures >= inverted_line_limit * (successes + 1)) break;
        if (successes == 0 && (count < least_inverted_letters || 3 * count <= line->pieces.size())) continue;
        // With room for punctuation, which is not among its pieces.
        const double margin = survey.ink.size / 8;
        const Area area{line->left - 6 * margin, line->top - margin, line->right + margin, line->bottom + margin};
        Line inverted = reader.read(survey.grey(), {Snippet::turned(area, 2, survey.ink)})[0];
        const double confidence = sureness(inverted.words).confidence();
        // The page's reading may have missed an upright line, and digits also read as letters upside down.
        const bool is_better =
            confidence >= sure && confidence > sureness(reader.read(survey.grey(), {snippet_of(*line, survey.ink)})[0].words).confidence();
        (is_better && replace_by(text, std::move(inverted)) ? successes : failures) += 1;
    }
    return successes > 0;
}

// The pieces of ink in a narrow column that no level word covers, line by line from the top.
std::vector<Phrase> stacked_in(const Rectangle &column, const PageText &text, const ocr_survey &survey) {
    Coverage read(survey.flat.get(), survey.ink.size);
    text.each_line([&](const Line &line, const Block &) {
        if (!line.is_level()) return;
        for (const Word &word : line.words) read.add(word.box);
    });
    std::vector<Piece> pieces;
    for (const Piece &piece : survey.ink.pieces) {
        const Point middle = piece.box.middle();
        if (middle.x > column.left - survey.ink.size && middle.x < column.right && !read.contains(middle)) pieces.push_back(piece);
    }
    std::vector<Phrase> lines = chained(std::move(pieces), survey.ink.size, 1);
    std::sort(lines.begin(), lines.end(), [](const Phrase &a, const Phrase &b) { return a.top < b.top; });
    return lines;
}

// Tesseract takes a column of single digits, such as line numbers, for one turned line, and reads noise. They are read upright.
bool add_stacked_numbers(PageText &text, ocr_survey &survey, StripReader &reader) {
    if (survey.ink.is_sideways || survey.ink.size == 0) return false;
    std::vector<Rectangle> columns;
    text.each_line([&](const Line &line, const Block &) {
        const bool is_noise = !line.words.empty() && !line.is_level() && sureness(line.words).confidence() < sure;
        if (is_noise && line.box.width() < 2 * survey.ink.size && columns.size() < inverted_line_limit) columns.push_back(line.box);
    });
    bool has_changed = false;
    for (const Rectangle &column : columns) {
        std::vector<Snippet> snippets;
        for (const Phrase &line : stacked_in(column, text, survey)) snippets.push_back(Snippet::of(line, survey.ink.size, survey.ink));
        if (snippets.size() < 2 || snippets.size() > stacked_line_limit) continue;
        std::vector<Line> numbers = reader.read(survey.grey(), snippets);
        const auto is_no_number = [](const Line &line) {
            return sureness(line.words).confidence() < sure || joined(line.words).find_first_not_of("0123456789") != std::string::npos;
        };
        numbers.erase(std::remove_if(numbers.begin(), numbers.end(), is_no_number), numbers.end());
        if (2 * numbers.size() <= snippets.size()) continue;
        text.each_line([&](Line &line, Block &) {
            if (!line.is_level() && column.contains(line.box.middle())) line.words.clear();
        });
        Block block = block_of(numbers[0]);
        block.paragraphs[0].lines = std::move(numbers);
        text.insert(std::move(block));
        text.tidy();
        has_changed = true;
    }
    return has_changed;
}

}  // namespace

bool ocr::add_turned_lines(PageText &text, ocr_survey &survey, StripReader &reader) {
    bool has_changed = false;
    for (size_t index = 0; index < std::min(survey.cross_lines.size(), turned_line_limit); index++) {
        Line best;
        for (const int quarter_turns : {1, 3}) {
            Line line = reader.read(survey.grey(), {Snippet::turned(survey.cross_lines[index], quarter_turns, survey.ink)})[0];
            if (sureness(line.words).confidence() > sureness(best.words).confidence()) best = std::move(line);
        }
        has_changed = replace_by(text, std::move(best)) || has_changed;
    }
    has_changed = add_stacked_numbers(text, survey, reader) || has_changed;
    return add_inverted_lines(text, survey, reader) || has_changed;
}

bool ocr::add_unread_lines(PageText &text, ocr_survey &survey, StripReader &reader, LineNetwork *network, const ProcessorMonitor &monitor) {
    if (survey.ink.is_sideways || survey.ink.size == 0) return false;
    Coverage read(survey.flat.get(), survey.ink.size);
    text.each_line([&](const Line &line, const Block &) {
        for (const Word &word : line.words) read.add(word.box);
    });
    bool has_changed = false;
    for (const Phrase &phrase : unread_lines(survey, read)) {
        if (monitor.deadline_exceeded()) throw Timeout();
        const Snippet snippet = snippet_of(phrase, survey.ink);
        Line line = snippet.band.line(snippet.baseline, snippet.size);
        if (network != nullptr) {
            const LineReading reading(*network, survey.grey(), snippet.band, 0.4 * snippet.band.height);
            if (reading.probabilities(0, reading.text.size()).first < sure_probability) continue;
            line.words = reading.words(0, reading.text.size());
        } else {
            line = reader.read(survey.grey(), {snippet})[0];
            if (!is_credible(line.words)) continue;
        }
        const auto is_read = [&](const Word &word) { return read.contains(word.box.middle()); };
        line.words.erase(std::remove_if(line.words.begin(), line.words.end(), is_read), line.words.end());
        if (!has_word(line.words)) continue;
        for (const Word &word : line.words) read.add(word.box);
        insert(text, std::move(line));
        has_changed = true;
    }
    text.tidy();
    return has_changed;
}
