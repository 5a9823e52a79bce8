// Lines that are none: dirt, borders of the paper and what shows through it are read as rows of odd height, full of doubt.

#include "dirt.h"

#include <tesseract/resultiterator.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "text/letters.h"

namespace tesseract {

// The library exports this class, whose header is not installed: here is as much of it as is called. Tesseract takes empty words
// out of a page in this way itself. The functions are null where a version has none of that name; then no line is dropped.
class PAGE_RES_IT {
public:
    __attribute__((weak)) void DeleteCurrentWord();
    __attribute__((weak)) WERD_RES *internal_forward(bool new_block, bool empty_ok);
};

}  // namespace tesseract

namespace {

// Thresholds that were chosen on 108 pages of 10 collections; docs/guides/accuracy.md has what they win.
const double low_row = 0.7, high_row = 1.6, tall_box = 1.5;
const float usual_confidence = 60, sure_confidence = 80;
const double unsure_confidence = 50;
const int sure_letter_count = 3, tall_character_count = 3, number_digit_count = 3;

struct Line {
    // Of its rows, which all letters of a line share: from the deepest descender to the highest ascender.
    double height = 0;
    int box_width = 0, box_height = 0;
    int characters = 0;
    double confidence_sum = 0;
    bool has_sure_word = false;
    std::string text;
};

// Goes through a page's words in the order of the page, and takes some out.
class WordEraser : public tesseract::PageIterator {
public:
    explicit WordEraser(const tesseract::PageIterator &begin) : PageIterator(begin) {}

    // Takes out the word at this place and goes on to the next one.
    void erase() {
        it_->DeleteCurrentWord();
        // As `Next` does. That function takes a place whose word is gone for a block without text, and would leave the block.
        it_->internal_forward(false, true);
        BeginWord(0);
    }

    static bool is_possible() {
        void (tesseract::PAGE_RES_IT::*erase)() = &tesseract::PAGE_RES_IT::DeleteCurrentWord;
        tesseract::WERD_RES *(tesseract::PAGE_RES_IT::*go_on)(bool, bool) = &tesseract::PAGE_RES_IT::internal_forward;
        return erase != nullptr && go_on != nullptr;
    }
};

// Page numbers and lines with a year or a sum are short, and often set apart.
bool is_number(const std::string &text) {
    int run = 0, longest = 0, digits = 0;
    for (const char byte : text) {
        const bool is_digit = byte >= '0' && byte <= '9';
        run = is_digit ? run + 1 : 0;
        longest = std::max(longest, run);
        digits += is_digit ? 1 : 0;
    }
    return longest >= number_digit_count || (digits > 0 && longest == digits && ocr::letter_count(text) == digits);
}

// The height of most characters of a page; 1 where none is known.
double usual_height(std::vector<std::pair<double, int>> heights) {
    std::sort(heights.begin(), heights.end());
    long long total = 0, seen = 0;
    for (const auto &[height, characters] : heights) total += characters;
    for (const auto &[height, characters] : heights) {
        seen += characters;
        if (2 * seen >= total) return height > 0 ? height : 1;
    }
    return 1;
}

bool is_dirt(const Line &line, double usual) {
    const bool is_odd = line.height < low_row * usual || line.height > high_row * usual
        || (line.characters >= tall_character_count && line.box_height > tall_box * line.box_width);
    return is_odd && !line.has_sure_word && line.confidence_sum < unsure_confidence * line.characters
        && !is_number(line.text);
}

Line line_at(const tesseract::LTRResultIterator &place) {
    Line line;
    float height = 0, descenders = 0, ascenders = 0;
    place.RowAttributes(&height, &descenders, &ascenders);
    line.height = height;
    int left = 0, top = 0, right = 0, bottom = 0;
    if (place.BoundingBox(tesseract::RIL_TEXTLINE, &left, &top, &right, &bottom)) {
        line.box_width = right - left;
        line.box_height = bottom - top;
    }
    return line;
}

}  // namespace

int ocr::drop_dirt(tesseract::TessBaseAPI &api) {
    if (!WordEraser::is_possible()) return 0;
    const std::unique_ptr<tesseract::ResultIterator> results(api.GetIterator());
    if (results == nullptr) return 0;
    // Without the order of reading, so that both walks meet the same words.
    tesseract::LTRResultIterator words(*results);
    words.Begin();
    std::vector<Line> lines;
    std::vector<size_t> line_of_word;
    std::vector<std::pair<double, int>> heights;
    do {
        if (words.Empty(tesseract::RIL_WORD)) continue;
        if (lines.empty() || words.IsAtBeginningOf(tesseract::RIL_TEXTLINE)) lines.push_back(line_at(words));
        line_of_word.push_back(lines.size() - 1);
        const std::unique_ptr<const char[]> text(words.GetUTF8Text(tesseract::RIL_WORD));
        if (text == nullptr || is_blank(text.get())) continue;
        Line &line = lines.back();
        const int count = character_count(text.get());
        const float confidence = words.Confidence(tesseract::RIL_WORD);
        line.characters += count;
        line.confidence_sum += static_cast<double>(confidence) * count;
        if (confidence >= sure_confidence && letter_count(text.get()) >= sure_letter_count) line.has_sure_word = true;
        if (confidence >= usual_confidence) heights.emplace_back(line.height, count);
        line.text += (line.text.empty() ? "" : " ") + std::string(text.get());
    } while (words.Next(tesseract::RIL_WORD));
    const double usual = usual_height(std::move(heights));
    std::vector<bool> dirt;
    for (const Line &line : lines) dirt.push_back(is_dirt(line, usual));
    const auto dropped = std::count(dirt.begin(), dirt.end(), true);
    if (dropped == 0) return 0;
    WordEraser eraser(*results);
    eraser.Begin();
    for (size_t word = 0; word < line_of_word.size();) {
        const bool is_word = !eraser.Empty(tesseract::RIL_WORD);
        if (is_word && dirt[line_of_word[word]]) {
            eraser.erase();
        } else if (!eraser.Next(tesseract::RIL_WORD)) {
            break;
        }
        word += is_word ? 1 : 0;
    }
    return static_cast<int>(dropped);
}
