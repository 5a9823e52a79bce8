#include "recognised_text.h"

#include <tesseract/resultiterator.h>

#include <memory>

#include "text/letters.h"

using namespace ocr;

namespace {

Rectangle box_at(const tesseract::PageIterator &place, tesseract::PageIteratorLevel level) {
    Rectangle box;
    place.BoundingBox(level, &box.left, &box.top, &box.right, &box.bottom);
    return box;
}

Line line_at(const tesseract::ResultIterator &place) {
    Line line = line_outline(place);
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
    return line;
}

Block::Kind kind_of(tesseract::PolyBlockType type) {
    if (PTIsImageType(type)) return Block::Kind::picture;
    return PTIsLineType(type) ? Block::Kind::separator : Block::Kind::text;
}

}  // namespace

Line ocr::line_outline(const tesseract::PageIterator &place) {
    Line line;
    line.box = box_at(place, tesseract::RIL_TEXTLINE);
    int x0 = line.box.left, y0 = line.box.bottom, x1 = line.box.right, y1 = line.box.bottom;
    place.Baseline(tesseract::RIL_TEXTLINE, &x0, &y0, &x1, &y1);
    line.from = {static_cast<double>(x0), static_cast<double>(y0)};
    line.to = {static_cast<double>(x1), static_cast<double>(y1)};
    return line;
}

PageText ocr::page_text(tesseract::TessBaseAPI &api, bool mends_fraktur) {
    PageText text;
    const std::unique_ptr<tesseract::ResultIterator> place(api.GetIterator());
    if (place == nullptr) return text;
    bool keeps_spaces = false;
    api.GetBoolVariable("preserve_interword_spaces", &keeps_spaces);
    do {
        if (place->Empty(tesseract::RIL_WORD)) continue;
        if (text.blocks.empty() || place->IsAtBeginningOf(tesseract::RIL_BLOCK)) {
            text.blocks.push_back({kind_of(place->BlockType()), box_at(*place, tesseract::RIL_BLOCK), {}, 0});
        }
        std::vector<Paragraph> &paragraphs = text.blocks.back().paragraphs;
        if (paragraphs.empty() || place->IsAtBeginningOf(tesseract::RIL_PARA)) {
            const char *language = place->WordRecognitionLanguage();
            paragraphs.push_back({{}, language != nullptr ? language : "", 0, 0});
        }
        std::vector<Line> &lines = paragraphs.back().lines;
        if (lines.empty() || place->IsAtBeginningOf(tesseract::RIL_TEXTLINE)) lines.push_back(line_at(*place));
        const std::unique_ptr<const char[]> content(place->GetUTF8Text(tesseract::RIL_WORD));
        Word word;
        if (content == nullptr || is_blank(content.get())
            || !place->BoundingBox(tesseract::RIL_WORD, &word.box.left, &word.box.top, &word.box.right, &word.box.bottom)) {
            continue;
        }
        word.text = mends_fraktur ? mended_fraktur(content.get(), "<", ">") : content.get();
        word.confidence = place->Confidence(tesseract::RIL_WORD);
        word.spaces = keeps_spaces ? place->BlanksBeforeWord() : 1;
        word.is_right_to_left = place->WordDirection() == tesseract::DIR_RIGHT_TO_LEFT;
        word.is_known = place->WordIsFromDictionary() || place->WordIsNumeric();
        lines.back().words.push_back(std::move(word));
    } while (place->Next(tesseract::RIL_WORD));
    return text;
}
