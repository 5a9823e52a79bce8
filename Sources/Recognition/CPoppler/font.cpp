// The font of text layers. Every code is a unit of UTF-16 and shows the same glyph, half as wide as high. PDF/A wants a font
// program, so a TrueType file with that one glyph is put together here.

#include <cstdio>

#include "conformance.h"
#include "writing.h"

namespace {

constexpr int em = 1000, advance = 500, ascent = 800, descent = -200;

// Numbers of 16 bits, high byte first.
std::string words(std::initializer_list<int> values) {
    std::string bytes;
    for (const int value : values) bytes += {static_cast<char>(value >> 8), static_cast<char>(value)};
    return bytes;
}

std::string word32(uint32_t value) { return words({static_cast<int>(value >> 16), static_cast<int>(value & 0xFFFF)}); }

uint32_t checksum(const std::string &bytes) {
    uint32_t sum = 0;
    for (size_t index = 0; index < bytes.size(); index++) {
        sum += static_cast<uint32_t>(static_cast<uint8_t>(bytes[index])) << (24 - 8 * (index % 4));
    }
    return sum;
}

std::string font_program() {
    // pdfium takes the box of a character from its outline: one contour of two points, which encloses nothing.
    const std::string glyph =
        words({1, 0, descent, advance, ascent, 1, 0, 0x0101, 0, advance, descent, ascent - descent});
    const std::pair<const char *, std::string> tables[] = {
        {"cmap", words({0, 1, 3, 1, 0, 12, 4, 24, 0, 2, 2, 0, 0, 0xFFFF, 0, 0xFFFF, 1, 0})},
        {"glyf", glyph},
        {"head", words({1, 0, 1, 0, 0, 0, 0x5F0F, 0x3CF5, 3, em, 0, 0, 0, 0, 0, 0, 0, 0, 0, descent, advance, ascent, 0, 8, 2, 0, 0})},
        {"hhea", words({1, 0, ascent, descent, 0, advance, 0, 0, advance, 1, 0, 0, 0, 0, 0, 0, 0, 2})},
        {"hmtx", words({advance, 0, advance, 0})},
        {"loca", words({0, 0, static_cast<int>(glyph.size() / 2)})},
        {"maxp", words({1, 0, 2, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0})},
        {"post", words({3, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0})},
    };
    std::string directory = words({1, 0, 8, 128, 3, 0}), body;
    const size_t start = directory.size() + 16 * std::size(tables);
    size_t adjustment = 0;
    for (const auto &[name, table] : tables) {
        if (std::string(name) == "head") adjustment = start + body.size() + 8;
        directory += name + word32(checksum(table)) + word32(start + body.size()) + word32(table.size());
        body += table + std::string((4 - table.size() % 4) % 4, 0);
    }
    std::string file = directory + body;
    return file.replace(adjustment, 4, word32(0xB1B0AFBA - checksum(file)));
}

// The entries of /ToUnicode. The codes of a range may differ only in their last byte, and a block has at most 100 ranges.
std::string ranges(bool allows_private_use) {
    constexpr int block_size = 64;
    std::string text;
    for (int row = 0; row < 256; row++) {
        // PDF/A forbids U+0000, U+FEFF and U+FFFE, and level A also private use without an explanation.
        const int first = row << 8, last = row == 0xFF ? 0xFFFD : row == 0xFE ? 0xFEFE : first + 0xFF;
        char range[32];
        std::snprintf(range, sizeof range, "<%04X> <%04X> ", std::max(first, 1), last);
        text += (row % block_size == 0 ? std::to_string(block_size) + " beginbfrange\n" : "") + range;
        if (row < 0xE0 || row > 0xF8 || allows_private_use) {
            text.append(range, 6);
        } else {
            text += "[";
            for (int code = first; code <= last; code++) text += "<FFFD>";
            text += "]";
        }
        text += row % block_size == block_size - 1 ? "\nendbfrange\n" : "\n";
    }
    return text + "4 beginbfchar <0000> <FFFD> <FEFF> <2060> <FFFE> <FFFD> <FFFF> <FFFD> endbfchar\n";
}

} // namespace

QPDFObjectHandle pdf::make_font(pdf_contents &contents) {
    std::string glyphs;
    for (int code = 0; code < 0x10000; code++) glyphs.append("\0\1", 2);
    const std::string program = font_program();
    auto file = add_stream(contents, program);
    file.getDict().replaceKey("/Length1", QPDFObjectHandle::newInteger(static_cast<long long>(program.size())));
    auto facts = add_object(
        contents,
        "<< /Type /FontDescriptor /FontName /GlyphLessFont /Flags 5 /FontBBox [0 -200 500 800] /Ascent 800 /Descent -200 "
        "/CapHeight 800 /ItalicAngle 0 /StemV 80 /FontFile2 " + file.unparse() + " >>");
    auto map = add_stream(contents, glyphs);
    auto inner = add_object(
        contents,
        "<< /Type /Font /Subtype /CIDFontType2 /BaseFont /GlyphLessFont /DW 500 /CIDSystemInfo << /Registry (Adobe) "
        "/Ordering (Identity) /Supplement 0 >> /FontDescriptor " + facts.unparse() + " /CIDToGIDMap " + map.unparse() + " >>");
    auto meanings = add_stream(
        contents,
        "/CIDInit /ProcSet findresource begin 12 dict begin begincmap\n"
        "/CIDSystemInfo << /Registry (Adobe) /Ordering (UCS) /Supplement 0 >> def /CMapName /OCRLayer def /CMapType 2 def\n"
        "1 begincodespacerange <0000> <FFFF> endcodespacerange\n" + ranges(claim_of(contents.document).level != 'A') +
        "endcmap CMapName currentdict /CMap defineresource pop end end\n");
    return add_object(
        contents,
        "<< /Type /Font /Subtype /Type0 /BaseFont /GlyphLessFont /Encoding /Identity-H /DescendantFonts [" + inner.unparse()
            + "] /ToUnicode " + meanings.unparse() + " >>");
}
