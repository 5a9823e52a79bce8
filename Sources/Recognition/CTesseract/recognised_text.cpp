// Carries over all that Tesseract's renderers write, so that PageFormats can give the same bytes.

#include "recognised_text.h"

#include <tesseract/resultiterator.h>

#include <memory>

#include "text/letters.h"

using namespace ocr;
using tesseract::ResultIterator;

namespace {

using Choices = std::vector<std::pair<const char *, float>>;

// The variables that change what Tesseract renders.
struct Options {
    bool keeps_spaces = false, has_character_boxes = false, has_font_sizes = false;
    int choice_mode = 0;
    double rating_coefficient = 0;

    explicit Options(const tesseract::TessBaseAPI &api) {
        api.GetBoolVariable("preserve_interword_spaces", &keeps_spaces);
        api.GetBoolVariable("hocr_char_boxes", &has_character_boxes);
        api.GetBoolVariable("hocr_font_info", &has_font_sizes);
        api.GetIntVariable("lstm_choice_mode", &choice_mode);
        api.GetDoubleVariable("lstm_rating_coefficient", &rating_coefficient);
    }
};

Rectangle box_at(const ResultIterator &place, tesseract::PageIteratorLevel level) {
    Rectangle box;
    place.BoundingBox(level, &box.left, &box.top, &box.right, &box.bottom);
    return box;
}

std::string text_at(const ResultIterator &place, tesseract::PageIteratorLevel level) {
    const std::unique_ptr<const char[]> text(place.GetUTF8Text(level));
    return text != nullptr ? text.get() : "";
}

std::string language_at(const ResultIterator &place) {
    const char *language = place.WordRecognitionLanguage();
    return language != nullptr ? language : "";
}

void add_timesteps(const std::vector<Choices> &timesteps, std::vector<Detail> &details) {
    details.push_back({Detail::Kind::symbol});
    for (const Choices &timestep : timesteps) {
        details.push_back({Detail::Kind::timestep});
        for (const auto &[text, probability] : timestep) details.push_back({Detail::Kind::choice, text, std::trunc(probability * 100)});
    }
}

// The characters of a word, each followed by its choices.
void add_characters(ResultIterator place, const Options &options, std::vector<Detail> &details) {
    do {
        const std::string text = text_at(place, tesseract::RIL_SYMBOL);
        if (text.empty()) continue;
        details.push_back({Detail::Kind::character, text, place.Confidence(tesseract::RIL_SYMBOL), box_at(place, tesseract::RIL_SYMBOL)});
        if (options.choice_mode == 0) continue;
        tesseract::ChoiceIterator choice(place);
        if (options.choice_mode == 1 && choice.Timesteps() != nullptr) add_timesteps(*choice.Timesteps(), details);
        if (options.choice_mode != 2) continue;
        details.push_back({Detail::Kind::choices});
        do {
            if (choice.GetUTF8Text() != nullptr) details.push_back({Detail::Kind::choice, choice.GetUTF8Text(), choice.Confidence()});
        } while (choice.Next());
    } while (place.Next(tesseract::RIL_SYMBOL) && !place.IsAtBeginningOf(tesseract::RIL_WORD));
}

std::vector<Detail> details_at(const ResultIterator &place, const Options &options) {
    std::vector<Detail> details;
    if (options.has_character_boxes) {
        add_characters(place, options, details);
    } else if (options.choice_mode == 1) {
        for (const std::vector<Choices> &symbol : *place.GetRawLSTMTimesteps()) add_timesteps(symbol, details);
    } else if (options.choice_mode == 2) {
        for (const Choices &choices : *place.GetBestLSTMSymbolChoices()) {
            if (!choices.empty()) details.push_back({Detail::Kind::choices});
            for (const auto &[text, rating] : choices) {
                const auto confidence = static_cast<float>(100 - options.rating_coefficient * rating);
                details.push_back({Detail::Kind::choice, text, std::clamp(confidence, 0.0f, 100.0f)});
            }
        }
    }
    return details;
}

Word word_at(const ResultIterator &place, const Options &options) {
    Word word{text_at(place, tesseract::RIL_WORD), place.Confidence(tesseract::RIL_WORD), box_at(place, tesseract::RIL_WORD)};
    word.spaces = options.keeps_spaces ? place.LTRResultIterator::BlanksBeforeWord() : 1;
    const tesseract::StrongScriptDirection direction = place.WordDirection();
    word.is_left_to_right = direction == tesseract::DIR_LEFT_TO_RIGHT;
    word.is_right_to_left = direction == tesseract::DIR_RIGHT_TO_LEFT;
    word.details = details_at(place, options);
    if (options.has_font_sizes) {
        // The LSTM engine knows nothing of a font but its size.
        bool flag = false;
        int font = 0;
        place.WordFontAttributes(&flag, &flag, &flag, &flag, &flag, &flag, &word.point_size, &font);
    }
    return word;
}

Line line_at(const ResultIterator &place, const Options &options) {
    Line line;
    line.box = box_at(place, tesseract::RIL_TEXTLINE);
    int x0 = line.box.left, y0 = line.box.bottom, x1 = line.box.right, y1 = line.box.bottom;
    place.Baseline(tesseract::RIL_TEXTLINE, &x0, &y0, &x1, &y1);
    line.from = {static_cast<double>(x0), static_cast<double>(y0)};
    line.to = {static_cast<double>(x1), static_cast<double>(y1)};
    tesseract::Orientation orientation{};
    tesseract::WritingDirection direction{};
    tesseract::TextlineOrder order{};
    float skew = 0, height = 0, descenders = 0, ascenders = 0;
    place.Orientation(&orientation, &direction, &order, &skew);
    line.degrees = (360 - 90 * orientation) % 360;
    line.is_vertical_script = direction == tesseract::WRITING_DIRECTION_TOP_TO_BOTTOM && line.box.height() > line.box.width();
    place.RowAttributes(&height, &descenders, &ascenders);
    line.height = height;
    line.descenders = -descenders;
    line.ascenders = ascenders;
    line.indent = options.keeps_spaces ? place.LTRResultIterator::BlanksBeforeWord() : 0;
    return line;
}

Block block_at(const ResultIterator &place) {
    const tesseract::PolyBlockType type = place.BlockType();
    Block block;
    block.box = box_at(place, tesseract::RIL_BLOCK);
    if (PTIsImageType(type)) block.kind = Block::Kind::picture;
    if (PTIsLineType(type)) block.kind = Block::Kind::separator;
    if (type == tesseract::PT_HEADING_TEXT) block.role = Block::Role::heading;
    if (type == tesseract::PT_PULLOUT_TEXT) block.role = Block::Role::pullout;
    if (type == tesseract::PT_CAPTION_TEXT) block.role = Block::Role::caption;
    return block;
}

// The paragraph that begins at `place`. Only a picture or a separator keeps blank words.
Paragraph paragraph_at(ResultIterator place, const Options &options, bool is_text, bool mends_fraktur, bool &is_followed) {
    Paragraph paragraph{{}, language_at(place), 0, 0, !place.ParagraphIsLtr(), box_at(place, tesseract::RIL_PARA)};
    for (bool begins_line = true;;) {
        if (begins_line) paragraph.lines.push_back(line_at(place, options));
        Word word = word_at(place, options);
        if (mends_fraktur) word.text = mended_fraktur(word.text);
        if (std::string language = language_at(place); language != paragraph.language) word.language = std::move(language);
        if (!is_text || !is_blank(word.text.c_str())) paragraph.lines.back().words.push_back(std::move(word));
        is_followed = place.Next(tesseract::RIL_WORD);
        // Each of these questions walks along the line, so the rarer one is asked only where it may hold.
        begins_line = is_followed && place.IsAtBeginningOf(tesseract::RIL_TEXTLINE);
        if (!is_followed || (begins_line && place.IsAtBeginningOf(tesseract::RIL_PARA))) return paragraph;
    }
}

}  // namespace

PageText ocr::page_text(tesseract::TessBaseAPI &api, bool mends_fraktur) {
    PageText text;
    text.is_verbatim = true;
    const std::unique_ptr<ResultIterator> place(api.GetIterator());
    if (place == nullptr || place->Empty(tesseract::RIL_BLOCK)) return text;
    const Options options(api);
    // By paragraphs, as Tesseract's text is made: which words get a mark of direction depends on the way to them.
    do {
        if (place->Empty(tesseract::RIL_WORD)) continue;
        if (text.blocks.empty() || place->IsAtBeginningOf(tesseract::RIL_BLOCK)) text.blocks.push_back(block_at(*place));
        Block &block = text.blocks.back();
        bool is_followed = false;
        Paragraph paragraph = paragraph_at(*place, options, block.has_words(), mends_fraktur, is_followed);
        (block.has_words() ? block.paragraphs : block.placeholders).push_back(std::move(paragraph));
        if (block.has_words()) text.ends_with_blank_line = is_followed;
    } while (place->Next(tesseract::RIL_PARA));
    return text;
}
