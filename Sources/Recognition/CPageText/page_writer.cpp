// Text, hOCR, ALTO, TSV and JSON of a page whose words are no longer only Tesseract's.

#include "text/page_writer.h"

#include <algorithm>
#include <cmath>
#include <utility>

using namespace ocr;
using std::to_string;

namespace {

std::string escaped_xml(const std::string &text) {
    std::string result;
    for (const char byte : text) {
        switch (byte) {
        case '&': result += "&amp;"; break;
        case '<': result += "&lt;"; break;
        case '>': result += "&gt;"; break;
        case '"': result += "&quot;"; break;
        case '\'': result += "&#39;"; break;
        default: result += byte;
        }
    }
    return result;
}

std::string json_string(const std::string &text) {
    static const char digits[] = "0123456789abcdef";
    std::string json = "\"";
    for (const char character : text) {
        const auto byte = static_cast<unsigned char>(character);
        if (byte == '"' || byte == '\\') json += '\\';
        json += byte < 0x20 ? std::string("\\u00") + digits[byte >> 4] + digits[byte & 15] : std::string(1, character);
    }
    return json + '"';
}

// With two decimal places, whatever the locale.
std::string confidence_text(float confidence) {
    const long hundredths = std::lround(std::fmin(std::fmax(confidence, 0.0f), 100.0f) * 100);
    return to_string(hundredths / 100) + (hundredths % 100 < 10 ? ".0" : ".") + to_string(hundredths % 100);
}

std::string percent(const Word &word) { return to_string(std::clamp(static_cast<int>(word.confidence), 0, 100)); }

Rectangle box_of(const Paragraph &paragraph) {
    Rectangle box = paragraph.lines.at(0).box;
    for (const Line &line : paragraph.lines) box = box.united(line.box);
    return box;
}

// The cells of a table by row and column; null where a cell is empty.
std::vector<std::vector<const Paragraph *>> grid_of(const Block &table) {
    std::vector<std::vector<const Paragraph *>> grid(table.paragraphs.back().row);
    for (auto &row : grid) row.resize(table.column_count);
    for (const Paragraph &cell : table.paragraphs) grid.at(cell.row - 1).at(cell.column - 1) = &cell;
    return grid;
}

std::string table_text(const Block &table) {
    std::string text;
    for (const auto &row : grid_of(table)) {
        for (const Paragraph *cell : row) {
            for (size_t index = 0; cell != nullptr && index < cell->lines.size(); index++) {
                text += (index > 0 ? " " : "") + joined(cell->lines[index].words);
            }
            text += '\t';
        }
        text.back() = '\n';
    }
    return text;
}

class HOCRWriter {
  public:
    explicit HOCRWriter(int page) : page(to_string(page)) {}

    std::string block(const Block &block) {
        const std::string region = block.region > 0 ? "; x_region " + to_string(block.region) : "";
        const std::string attributes = id("block", blocks) + " title=\"" + bbox(block.box) + region + "\">";
        switch (block.kind) {
        case Block::Kind::picture: return "   <div class='ocr_photo'" + attributes + "</div>\n";
        case Block::Kind::separator: return "   <div class='ocr_separator'" + attributes + "</div>\n";
        case Block::Kind::table: return "   <table class='ocr_table'" + attributes + "\n" + rows(block) + "   </table>\n";
        case Block::Kind::text: break;
        }
        std::string text = "   <div class='ocr_carea'" + attributes + "\n";
        for (const Paragraph &one : block.paragraphs) text += paragraph(one);
        return text + "   </div>\n";
    }

    static std::string bbox(const Rectangle &box) {
        return "bbox " + to_string(box.left) + " " + to_string(box.top) + " " + to_string(box.right) + " " + to_string(box.bottom);
    }

  private:
    std::string id(const char *kind, int &count) const { return std::string(" id='") + kind + "_" + page + "_" + to_string(++count) + "'"; }

    std::string rows(const Block &table) {
        std::string text;
        for (const auto &row : grid_of(table)) {
            text += "    <tr>\n";
            for (const Paragraph *cell : row) text += cell != nullptr ? "    <td>\n" + paragraph(*cell) + "    </td>\n" : "    <td></td>\n";
            text += "    </tr>\n";
        }
        return text;
    }

    std::string paragraph(const Paragraph &paragraph) {
        std::string text = "    <p class='ocr_par'" + id("par", paragraphs);
        if (paragraph.lines[0].words[0].is_right_to_left) text += " dir='rtl'";
        if (!paragraph.language.empty()) text += " lang='" + escaped_xml(paragraph.language) + "'";
        text += " title=\"" + bbox(box_of(paragraph)) + "\">\n";
        for (const Line &line : paragraph.lines) {
            text += "     <span class='ocr_line'" + id("line", lines) + " title=\"" + bbox(line.box);
            text += line.degrees != 0
                ? "; textangle " + to_string(line.degrees)
                : "; baseline " + written(line.slope()) + " " + to_string(std::lround(line.baseline_at(line.box.left) - line.box.bottom));
            text += "; x_size " + written(line.height) + "; x_descenders " + written(line.descenders) + "; x_ascenders "
                + written(line.ascenders) + "\">\n";
            for (const Word &word : line.words) {
                text += "      <span class='ocrx_word'" + id("word", words) + " title='" + bbox(word.box) + "; x_wconf " + percent(word)
                    + "'>" + escaped_xml(word.text) + "</span>\n";
            }
            text += "     </span>\n";
        }
        return text + "    </p>\n";
    }

    std::string page;
    int blocks = 0, paragraphs = 0, lines = 0, words = 0;
};

class ALTOWriter {
  public:
    explicit ALTOWriter(int page) : prefix(" ID=\"p" + to_string(page) + "_") {}

    std::string block(const Block &block) {
        const std::string attributes = prefix + "cblock_" + to_string(blocks++) + "\"" + place(block.box);
        if (block.kind == Block::Kind::picture) return "\t\t\t\t<Illustration" + attributes + "></Illustration>\n";
        if (block.kind == Block::Kind::separator) return "\t\t\t\t<GraphicalElement" + attributes + "></GraphicalElement>\n";
        const bool is_table = block.kind == Block::Kind::table;
        tables += is_table ? 1 : 0;
        std::string text = "\t\t\t\t<ComposedBlock" + attributes + (is_table ? " TYPE=\"table\">\n" : ">\n");
        for (const Paragraph &one : block.paragraphs) {
            const std::string name = is_table
                ? "table_" + to_string(tables) + "_row_" + to_string(one.row) + "_column_" + to_string(one.column)
                : "block_" + to_string(paragraphs++);
            const int degrees = one.lines[0].is_vertical_script ? 0 : one.lines[0].degrees;
            text += "\t\t\t\t\t<TextBlock" + prefix + name + "\"" + place(box_of(one))
                + (degrees != 0 ? " ROTATION=\"" + to_string(degrees) + "\">\n" : ">\n");
            for (const Line &each : one.lines) text += line(each);
            text += "\t\t\t\t\t</TextBlock>\n";
        }
        return text + "\t\t\t\t</ComposedBlock>\n";
    }

    // The consecutive blocks of one region.
    std::string region(const Block *first, const Block *end) {
        Rectangle box = first->box;
        std::string text;
        for (const Block *one = first; one != end; one++) {
            box = box.united(one->box);
            text += block(*one);
        }
        if (first->region == 0) return text;
        return "\t\t\t\t<ComposedBlock" + prefix + "region_" + to_string(first->region) + "\"" + place(box) + " TYPE=\"region\">\n" + text
            + "\t\t\t\t</ComposedBlock>\n";
    }

    static std::string place(const Rectangle &box) {
        return " HPOS=\"" + to_string(box.left) + "\" VPOS=\"" + to_string(box.top) + "\" WIDTH=\"" + to_string(box.width())
            + "\" HEIGHT=\"" + to_string(box.height()) + "\"";
    }

  private:
    // `ALTOCorrections` measures the spaces, and expects "0." before the percentage.
    std::string line(const Line &line) {
        std::string text = "\t\t\t\t\t\t<TextLine" + prefix + "line_" + to_string(lines++) + "\"" + place(line.box) + ">\n";
        for (const Word &word : line.words) {
            text += "\t\t\t\t\t\t\t<String" + prefix + "string_" + to_string(words++) + "\"" + place(word.box) + " WC=\"0." + percent(word)
                + "\" CONTENT=\"" + escaped_xml(word.text) + (&word == &line.words.back() ? "\"/>\n" : "\"/><SP />\n");
        }
        return text + "\t\t\t\t\t\t</TextLine>\n";
    }

    std::string prefix;
    int blocks = 0, tables = 0, paragraphs = 0, lines = 0, words = 0;
};

}  // namespace

std::string ocr::plain_text(const PageText &page) {
    std::string text;
    for (const Block &block : page.blocks) {
        if (block.kind == Block::Kind::table) {
            text += (text.empty() ? "" : "\n") + table_text(block);
            continue;
        }
        for (const Paragraph &paragraph : block.paragraphs) {
            if (!text.empty()) text += '\n';
            for (const Line &line : paragraph.lines) {
                for (const Word &word : line.words) text.append(&word == &line.words[0] ? 0 : word.spaces, ' ') += word.text;
                text += '\n';
            }
        }
    }
    return text;
}

std::string ocr::hocr(const PageText &page, const Sheet &sheet) {
    HOCRWriter writer(sheet.number);
    std::string text = "  <div class='ocr_page' id='page_" + to_string(sheet.number) + "' title='image \"unknown\"; "
        + HOCRWriter::bbox({0, 0, sheet.width, sheet.height}) + "; ppageno " + to_string(sheet.number - 1) + "; scan_res "
        + to_string(sheet.resolution) + " " + to_string(sheet.resolution) + "'>\n";
    for (const Block &block : page.blocks) text += writer.block(block);
    return text + "  </div>\n";
}

std::string ocr::alto(const PageText &page, const Sheet &sheet) {
    ALTOWriter writer(sheet.number);
    std::string text = "\t\t<Page WIDTH=\"" + to_string(sheet.width) + "\" HEIGHT=\"" + to_string(sheet.height) + "\" PHYSICAL_IMG_NR=\""
        + to_string(sheet.number) + "\" ID=\"page_" + to_string(sheet.number) + "\">\n\t\t\t<PrintSpace"
        + ALTOWriter::place({0, 0, sheet.width, sheet.height}) + ">\n";
    for (const Block *first = page.blocks.data(), *last = first + page.blocks.size(); first != last;) {
        const Block *end = std::find_if(first, last, [&](const Block &block) { return block.region != first->region; });
        text += writer.region(std::exchange(first, end), end);
    }
    return text + "\t\t\t</PrintSpace>\n\t\t</Page>\n";
}

std::string ocr::tsv(const PageText &page, const Sheet &sheet) {
    std::string text;
    // Of the block, paragraph, line and word.
    int numbers[4] = {};
    const auto add = [&](int level, const Rectangle &box, const std::string &end) {
        if (level > 1) numbers[level - 2] += 1;
        std::fill(numbers + level - 1, numbers + 4, 0);
        for (const int value : {level, sheet.number, numbers[0], numbers[1], numbers[2], numbers[3], box.left, box.top, box.width(), box.height()}) {
            text += to_string(value) + "\t";
        }
        text += end + "\n";
    };
    add(1, {0, 0, sheet.width, sheet.height}, "-1\t");
    for (const Block &block : page.blocks) {
        add(2, block.box, "-1\t");
        for (const Paragraph &paragraph : block.paragraphs) {
            add(3, box_of(paragraph), "-1\t");
            for (const Line &line : paragraph.lines) {
                add(4, line.box, "-1\t");
                for (const Word &word : line.words) add(5, word.box, confidence_text(word.confidence) + "0000\t" + word.text);
            }
        }
    }
    return text;
}

std::string ocr::words(const PageText &page, const Frame &frame) {
    std::string json = "[";
    int block_number = 0, table_number = 0, line_number = 0;
    for (const Block &block : page.blocks) {
        const bool is_table = block.kind == Block::Kind::table;
        block_number += 1;
        table_number += is_table ? 1 : 0;
        const std::string region = block.region > 0 ? ",\"region\":" + to_string(block.region) : "";
        int row = 0;
        for (const Paragraph &paragraph : block.paragraphs) {
            const std::string cell = !is_table ? ""
                : ",\"table\":" + to_string(table_number) + ",\"row\":" + to_string(paragraph.row) + ",\"column\":" + to_string(paragraph.column);
            for (const Line &line : paragraph.lines) {
                if (!is_table || paragraph.row != row) line_number += 1;
                row = paragraph.row;
                for (const Word &word : line.words) {
                    const Rectangle box = frame.box(word.box);
                    json += (json.size() > 1 ? ",{\"text\":" : "{\"text\":") + json_string(word.text) + ",\"confidence\":"
                        + confidence_text(word.confidence) + ",\"box\":[" + to_string(box.left) + "," + to_string(box.top) + ","
                        + to_string(box.right) + "," + to_string(box.bottom) + "]" + cell + ",\"line\":" + to_string(line_number)
                        + ",\"block\":" + to_string(block_number) + region + "}";
                }
            }
        }
    }
    return json + "]\n";
}
