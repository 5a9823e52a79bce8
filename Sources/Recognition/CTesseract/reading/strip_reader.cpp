// The snippets are levelled, scaled and set on one baseline, with equal gaps. That also removes the curl of a bound page.

#include "strip_reader.h"

#include <cmath>

#include "../recognised_text.h"
#include "text/letters.h"

using namespace ocr;

namespace {

// Pixels of the strip.
constexpr int capital_height = 26, strip_height = 56, strip_baseline = 38, usual_gap = 24, wide_gap = 72;
// Tesseract's coordinates have 16 bits.
constexpr int widest_strip = 16'000;
constexpr int strip_resolution = 300;

// Where a snippet lies in the strip.
struct Place {
    int left = 0, top = 0, columns = 0, rows = 0;
};

// Tesseract may extend a word's box over the words after it, whose snippet it would then join. Their order is reliable.
std::vector<Word> with_separate_boxes(std::vector<Word> words) {
    for (size_t index = 1; index < words.size(); index++) {
        Word &word = words[index - 1];
        const Word &next = words[index];
        if (!word.is_right_to_left && word.box.left < next.box.left && next.box.middle().x < word.box.right) word.box.right = next.box.left;
    }
    return words;
}

}  // namespace

Snippet Snippet::of(const Phrase &phrase, double size, const Ink &ink) {
    const Area area = phrase.grown(1 + size / 20);
    return {Band::of(area, ink), phrase.baseline() - area.top, size};
}

Snippet Snippet::turned(const Area &area, int quarter_turns, const Ink &ink) {
    const Band band = Band::of(area, ink, quarter_turns);
    return {band, 0.82 * band.height, 0.72 * band.height};
}

StripReader::StripReader(tesseract::TessBaseAPI &api, ProcessorMonitor &monitor, bool mends_fraktur)
    : api(api), monitor(monitor), mends_fraktur(mends_fraktur) {
    prepare(api, strip_resolution, tesseract::PSM_SINGLE_LINE);
}

std::vector<Line> StripReader::read(Pix *grey, const std::vector<Snippet> &snippets, bool is_raw) { return read_apart(grey, snippets, is_raw, usual_gap); }

std::vector<Line> StripReader::read_apart(Pix *grey, const std::vector<Snippet> &snippets, bool is_raw, int gap) {
    std::vector<Place> places;
    std::vector<Line> lines;
    int width = gap / 2;
    for (const Snippet &snippet : snippets) {
        const double scale = capital_height / snippet.size;
        const auto pixels = [&](double length) { return std::clamp(static_cast<int>(std::lround(length * scale)), 1, widest_strip / 2); };
        const Place place{width, strip_baseline - pixels(snippet.baseline), pixels(snippet.band.length), pixels(snippet.band.height)};
        if (width + place.columns > widest_strip) break;
        places.push_back(place);
        lines.push_back(snippet.band.line(snippet.baseline, snippet.size));
        width += place.columns + gap;
    }
    if (places.empty()) return lines;
    const PixOwner strip = owned(pixCreate(width - gap / 2, strip_height, 8));
    pixSetAll(strip.get());
    for (size_t index = 0; index < places.size(); index++) {
        const Place &place = places[index];
        const std::vector<uint8_t> pixels = snippets[index].band.pixels(grey, place.columns, place.rows);
        for (int y = std::max(0, -place.top); y < std::min(place.rows, strip_height - place.top); y++) {
            l_uint32 *row = row_of(strip.get(), place.top + y);
            for (int x = 0; x < place.columns; x++) SET_DATA_BYTE(row, place.left + x, pixels[static_cast<size_t>(y) * place.columns + x]);
        }
    }
    api.SetPageSegMode(is_raw ? tesseract::PSM_RAW_LINE : tesseract::PSM_SINGLE_LINE);
    api.SetImage(strip.get());
    monitor.recognise(api);
    bool has_joined = false;
    page_text(api, mends_fraktur).each_line([&](const Line &line, const Block &) {
        for (Word word : with_separate_boxes(line.words)) {
            const auto covers = [&](const Place &place) { return word.box.left <= place.left + place.columns / 2 && word.box.right >= place.left + place.columns / 2; };
            has_joined = has_joined || std::count_if(places.begin(), places.end(), covers) > 1;
            size_t index = 0;
            while (index + 1 < places.size() && places[index + 1].left - gap / 2 < word.box.middle().x) index++;
            const Place &place = places[index];
            const Band &band = snippets[index].band;
            const auto x = [&](int pixel) { return std::clamp(pixel - place.left, 0, place.columns) * band.length / place.columns; };
            const auto y = [&](int pixel) { return std::clamp(pixel - place.top, 0, place.rows) * band.height / place.rows; };
            word.box = band.box({x(word.box.left), y(word.box.top), x(word.box.right), y(word.box.bottom)});
            word.spaces = 1;
            if (word.box.width() > 0) lines[index].words.push_back(std::move(word));
        }
    });
    // A row of single digits looks like one letter-spaced word.
    if (has_joined && gap == usual_gap) return read_apart(grey, snippets, is_raw, wide_gap);
    if (places.size() < snippets.size()) {
        for (Line &line : read(grey, {snippets.begin() + static_cast<long>(places.size()), snippets.end()}, is_raw)) lines.push_back(std::move(line));
    }
    return lines;
}

void ocr::drop_remains(std::vector<Word> &words) {
    for (Word &word : words) {
        const size_t begin = word.text.find_first_not_of("|_ "), end = word.text.find_last_not_of("|_ ");
        word.text = begin == std::string::npos ? "" : word.text.substr(begin, end + 1 - begin);
    }
    const auto is_remainder = [](const Word &word) { return word.text.empty() || (letter_count(word.text) == 0 && word.confidence < 50); };
    words.erase(std::remove_if(words.begin(), words.end(), is_remainder), words.end());
}
