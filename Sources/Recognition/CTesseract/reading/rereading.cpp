// Both readings of a doubtful run are cut at the spaces that they share, and two linear scores decide about each part: whether it
// is dirt, and whether the second reading is the better one.

#include "rereading.h"

#include <cmath>

#include "text/letters.h"

using namespace ocr;

namespace {

using Text = std::u32string;

// Words below this confidence are read again, with one neighbour on each side.
constexpr float doubt = 90;
constexpr int run_character_limit = 100;
// Of a line's height: above and below it, and before and behind a run.
constexpr double margin = 0.08, side = 0.25;

// What is known of a part that has two readings. Confidences and shares are 0...1.
struct Signs {
    double first_confidence, line_confidence, page_confidence, second_mean, second_weakest;
    // How much likelier the line model finds its own text, on a logarithmic scale.
    double lead;
    // Of the letters, those in words of the dictionary.
    double first_known, second_known;
    double length, difference;

    bool is_dirt() const {
        return -1.6 - 3.0 * line_confidence + 3.1 * page_confidence - 1.8 * second_mean + 2.1 * difference - 0.2 * std::log(length) > 0;
    }
    bool prefers_second() const {
        return -3.0 - 1.3 * first_confidence + 2.8 * second_weakest + 1.3 * lead - 2.1 * first_known + 2.4 * second_known > 0;
    }
};

// A letter without its accent, and one form of each quotation mark and dash.
char32_t bare(char32_t code) {
    static const Text letters = U"AAAAAAÆCEEEEIIIIÐNOOOOO×ØUUUUYÞßaaaaaaæceeeeiiiiðnooooo÷øuuuuyþy"
                                U"AaAaAaCcCcCcCcDdĐđEeEeEeEeEeGgGgGgGgHhĦħIiIiIiIiIıĲĳJjKkĸLlLlLlĿŀŁłNnNnNnŉŊŋOoOoOoŒœRrRrRrSsSsSsSsTtTtŦŧ"
                                U"UuUuUuUuUuUuWwYyYZzZzZzſ";
    static const Text signs = U"‘’‚“”„«»–—", plain_signs = U"'''\"\"\"\"\"--";
    if (code >= 0xC0 && code < 0xC0 + letters.size()) return letters[code - 0xC0];
    const size_t found = signs.find(code);
    return found == Text::npos ? code : plain_signs[found];
}

char32_t lowercase(char32_t code) {
    if ((code >= 'A' && code <= 'Z') || (code >= 0xC0 && code < 0xDF && code != 0xD7)) return code + 32;
    const bool has_odd_capitals = (code >= 0x139 && code <= 0x148) || (code >= 0x179 && code <= 0x17E);
    const bool is_paired = code >= 0x100 && code < 0x17F && code != 0x138 && code != 0x149 && code != 0x178;
    return is_paired && (code % 2 == 1) == has_odd_capitals ? code + 1 : code;
}

// The edit distance of two texts, and the positions at which they agree, from the last to the first.
struct Alignment {
    int distance = 0;
    std::vector<std::pair<size_t, size_t>> matches;

    Alignment(const Text &a, const Text &b) {
        const size_t columns = b.size() + 1;
        std::vector<int> costs((a.size() + 1) * columns);
        const auto cost = [&](size_t i, size_t j) -> int & { return costs[i * columns + j]; };
        for (size_t i = 0; i <= a.size(); i++) {
            for (size_t j = 0; j <= b.size(); j++) {
                cost(i, j) = i == 0 || j == 0 ? static_cast<int>(i + j)
                    : std::min({cost(i - 1, j) + 1, cost(i, j - 1) + 1, cost(i - 1, j - 1) + (a[i - 1] != b[j - 1])});
            }
        }
        distance = costs.back();
        for (size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
            if (a[i - 1] == b[j - 1]) {
                matches.emplace_back(--i, --j);
            } else if (cost(i, j) == cost(i - 1, j) + 1) {
                i--;
            } else if (cost(i, j) == cost(i, j - 1) + 1) {
                j--;
            } else {
                i--, j--;
            }
        }
    }
};

// Ranges of words to be read again. Two with a single sure word between them are one.
std::vector<std::pair<size_t, size_t>> doubtful_runs(const std::vector<Word> &words) {
    std::vector<std::pair<size_t, size_t>> runs;
    for (size_t index = 0; index < words.size(); index++) {
        if (words[index].confidence >= doubt) continue;
        const size_t begin = index > 0 ? index - 1 : 0, end = std::min(words.size(), index + 2);
        int characters = 0;
        for (size_t word = runs.empty() ? end : runs.back().first; word < end; word++) characters += character_count(words[word].text) + 1;
        if (!runs.empty() && begin <= runs.back().second + 1 && characters <= run_character_limit) {
            runs.back().second = end;
        } else if (runs.empty() || end > runs.back().second) {
            runs.emplace_back(std::max(begin, runs.empty() ? 0 : runs.back().second), end);
        }
    }
    return runs;
}

// The line model takes the small c of "McBride" for an e. No word has a capital behind "Me" and small letters behind that.
void restore_mc(Text &text) {
    for (size_t at = text.find(U"Me"); at != Text::npos && at + 3 < text.size(); at = text.find(U"Me", at + 1)) {
        const bool is_name = lowercase(text[at + 2]) != text[at + 2] && is_letter(text[at + 3]) && lowercase(text[at + 3]) == text[at + 3];
        if (is_name && (at == 0 || !is_letter(text[at - 1]))) text[at + 1] = U'c';
    }
}

// Whether a second reading breaks words into single letters, as the line model does with those that are letter-spaced.
bool is_spelled_out(const std::vector<Word> &second, const std::vector<Word> &first) {
    const auto singles = [](const std::vector<Word> &words) {
        return std::count_if(words.begin(), words.end(), [](const Word &word) { return character_count(word.text) == 1; });
    };
    return singles(second) >= singles(first) + 2;
}

class Rereader {
  public:
    Pix *grey;
    LineNetwork &network;
    tesseract::TessBaseAPI &api;
    bool keeps_accents;
    double page_confidence;

    void reread(Line &line, bool is_cell) const {
        std::vector<Word> words;
        auto done = line.words.begin();
        for (const auto &[begin, end] : doubtful_runs(line.words)) {
            const std::vector<Word> run(line.words.begin() + static_cast<long>(begin), line.words.begin() + static_cast<long>(end));
            words.insert(words.end(), done, line.words.begin() + static_cast<long>(begin));
            done = line.words.begin() + static_cast<long>(end);
            LineReading reading(network, grey, band_of(line, begin, end), pitch_of(line));
            merge(run, reading, is_cell ? 1 : sureness(line.words).confidence() / 100, words);
        }
        words.insert(words.end(), done, line.words.end());
        line.words = std::move(words);
    }

  private:
    static double pitch_of(const Line &line) {
        double width = 0;
        for (const Word &word : line.words) width += word.box.width();
        return std::max(width / sureness(line.words).characters, 1.0);
    }

    static Band band_of(const Line &line, size_t begin, size_t end) {
        const Rectangle box = box_around({line.words.begin() + static_cast<long>(begin), line.words.begin() + static_cast<long>(end)});
        const double height = std::max(line.height, 6.0), norm = std::hypot(1, line.slope());
        const auto room = [&](double gap) { return std::clamp(0.8 * gap, 0.0, side * height); };
        const double left = box.left - room(begin > 0 ? box.left - line.words[begin - 1].box.right : HUGE_VAL);
        const double right = box.right + room(end < line.words.size() ? line.words[end].box.left - box.right : HUGE_VAL);
        const double top = line.baseline_at(left) + line.descenders - (1 + margin) * height;
        return {{left, top}, {1 / norm, line.slope() / norm}, std::max(right - left, 2.0) * norm, (1 + 2 * margin) * height};
    }

    bool is_known(const Text &word) const {
        Text lower = word, title;
        std::transform(word.begin(), word.end(), lower.begin(), lowercase);
        title = word[0] + lower.substr(1);
        const bool is_capitals = std::equal(word.begin(), word.end(), lower.begin(), std::not_equal_to<>());
        const auto has = [&](const Text &form) { return api.IsValidWord(encoded(form).c_str()) != 0; };
        return has(word) || ((is_capitals || word == title) && has(lower)) || (is_capitals && has(title));
    }

    // Of its letters and digits, those in known words of three letters or more.
    double known_share(const Text &text) const {
        double known = 0, all = 0;
        for (auto first = text.begin(); (first = std::find_if(first, text.end(), is_letter)) != text.end();) {
            const Text word(first, std::find_if_not(first, text.end(), is_letter));
            first += static_cast<long>(word.size());
            all += static_cast<double>(word.size());
            if (word.size() > 2 && word.find_first_of(U"0123456789_") == Text::npos && is_known(word)) known += static_cast<double>(word.size());
        }
        return known / std::max(all, 1.0);
    }

    // Appends the words that count of a run. Tesseract's quotation marks, dashes and accents go into the second reading.
    void merge(const std::vector<Word> &run, LineReading &reading, double line_confidence, std::vector<Word> &words) const {
        Text first;
        // The word that follows each separating space.
        std::vector<size_t> next_word;
        for (size_t index = 0; index < run.size(); index++) {
            first += decoded(run[index].text);
            next_word.resize(first.size());
            if (index + 1 < run.size()) first += U' ';
            next_word.push_back(index + 1);
        }
        restore_mc(reading.text);
        Text a = first, b = reading.text;
        for (Text *text : {&a, &b}) std::transform(text->begin(), text->end(), text->begin(), bare);
        const Alignment alignment(a, b);
        std::vector<std::pair<size_t, size_t>> cuts;
        for (auto match = alignment.matches.rbegin(); match != alignment.matches.rend(); ++match) {
            const auto [i, j] = *match;
            if (next_word[i] != 0) cuts.emplace_back(next_word[i], j);
            if (!is_letter(first[i]) || (first[i] >= 0x80 && keeps_accents)) reading.text[j] = first[i];
        }
        cuts.emplace_back(run.size(), reading.text.size());
        size_t word = 0, begin = 0;
        for (const auto &[end_word, end] : cuts) {
            const std::vector<Word> part(run.begin() + static_cast<long>(word), run.begin() + static_cast<long>(end_word));
            for (Word &kept : chosen(part, reading, begin, end, line_confidence)) words.push_back(std::move(kept));
            word = end_word;
            begin = end + 1;
        }
    }

    std::vector<Word> chosen(std::vector<Word> part, const LineReading &reading, size_t begin, size_t end, double line_confidence) const {
        const Text first = decoded(joined(part)), second = reading.text.substr(begin, end - begin);
        std::vector<Word> others = reading.words(begin, end);
        if (first == second && others.size() == part.size()) {
            for (size_t index = 0; index < part.size(); index++) {
                part[index].confidence = std::max(part[index].confidence, confirmed_confidence(others[index].confidence));
            }
            return part;
        }
        const auto [mean, weakest] = reading.probabilities(begin, end);
        const double lead = reading.likelihood(second, begin, end) - reading.likelihood(first, begin, end);
        const auto length = static_cast<double>(first.size());
        const Signs signs{sureness(part).confidence() / 100, line_confidence, page_confidence, mean, weakest,
                          std::log1p(std::clamp(lead, 0.0, 30.0)), known_share(first), known_share(second), length,
                          Alignment(first, second).distance / std::max(length, static_cast<double>(second.size()))};
        if (signs.is_dirt()) return {};
        if (others.empty() || is_spelled_out(others, part) || !signs.prefers_second()) return part;
        // Tesseract's boxes fit the ink, whereas frames only tell where a word roughly is.
        const Rectangle whole = box_around(part);
        for (size_t index = 0; index < others.size(); index++) {
            Rectangle &box = others[index].box;
            box = others.size() == part.size() ? part[index].box : others.size() == 1 ? whole : Rectangle{box.left, whole.top, box.right, whole.bottom};
        }
        others[0].spaces = part[0].spaces;
        return others;
    }
};

}  // namespace

void ocr::reread(
    PageText &text, Pix *grey, LineNetwork &network, tesseract::TessBaseAPI &api, const ProcessorMonitor &monitor, bool keeps_accents) {
    const Rereader rereader{grey, network, api, keeps_accents, sureness(text).confidence() / 100};
    text.each_line([&](Line &line, const Block &block) {
        if (monitor.deadline_exceeded()) throw Timeout();
        if (line.is_level()) rereader.reread(line, block.kind == Block::Kind::table);
    });
    text.tidy();
}
