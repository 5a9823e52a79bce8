// Lists the elements of a page for Swift.

#include "text/elements.h"

using namespace ocr;

namespace {

ocr_box box_of(const Rectangle &box) { return {box.left, box.top, box.right, box.bottom}; }

} // namespace

ocr_elements Elements::list(const PageText &text) {
    *this = Elements();
    for (const Block &block : text.blocks) {
        const std::vector<Paragraph> &own = block.has_words() ? block.paragraphs : block.placeholders;
        regions.push_back({static_cast<int>(block.kind), static_cast<int>(block.role), box_of(block.box),
                           block.column_count, own.size()});
        for (const Paragraph &paragraph : own) add(paragraph, text.is_verbatim);
    }
    return {regions.data(), paragraphs.data(), lines.data(),     words.data(),
            details.data(), regions.size(),    text.is_verbatim, text.is_verbatim && text.ends_with_blank_line};
}

void Elements::add(const Paragraph &paragraph, bool is_verbatim) {
    paragraphs.push_back({paragraph.language.c_str(), paragraph.row, paragraph.column, is_verbatim,
                          paragraph.is_right_to_left, box_of(paragraph.box), paragraph.lines.size()});
    for (const Line &line : paragraph.lines) {
        lines.push_back({box_of(line.box), line.from.x, line.from.y, line.to.x, line.to.y, line.height, line.descenders,
                         line.ascenders, (360 - line.degrees) / 90 % 4, line.indent, line.is_vertical_script,
                         line.words.size()});
        for (const Word &word : line.words) add(word);
    }
}

void Elements::add(const Word &word) {
    words.push_back({word.text.c_str(), word.language.c_str(), box_of(word.box), word.confidence, word.spaces,
                     word.point_size, word.is_left_to_right, word.is_right_to_left, word.is_from_line_model,
                     word.details.size()});
    for (const Detail &detail : word.details)
        details.push_back({static_cast<int>(detail.kind), detail.text.c_str(), box_of(detail.box), detail.confidence});
}
