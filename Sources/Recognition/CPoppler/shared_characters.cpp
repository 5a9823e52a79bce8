#include "shared_characters.h"

#include <qpdf/BufferInputSource.hh>
#include <qpdf/QPDFTokenizer.hh>
#include <qpdf/QUtil.hh>

namespace {

constexpr size_t map_byte_limit = 16 << 20;
// More than a font has glyphs.
constexpr size_t claim_limit = 1 << 17;
// From the digits to Georgian: the alphabets whose glyphs are checked one by one.
constexpr unsigned first_checked = '0', last_checked = 0x10FF;
constexpr unsigned first_private = 0xE000, private_count = 0x1900;
constexpr unsigned last_byte = 0xFF;
constexpr size_t unit_bytes = 2;

unsigned number_of(const std::string &bytes) {
    unsigned number = 0;
    for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
    return number;
}

std::string hex_of(unsigned number, size_t byte_count) {
    return "<" + QUtil::uint_to_string_base(number, 16, static_cast<int>(2 * byte_count)) + ">";
}

// The checked characters that a map gives to single codes, by code.
class Claims {
public:
    explicit Claims(const std::string &map) {
        const std::shared_ptr<InputSource> input = std::make_shared<BufferInputSource>("map", map);
        QPDFTokenizer tokenizer;
        tokenizer.allowEOF();
        for (auto token = tokenizer.readToken(input, "", true);
             token.getType() != QPDFTokenizer::tt_eof && claim_count < claim_limit;
             token = tokenizer.readToken(input, "", true))
            take(token);
    }

    std::map<unsigned, unsigned> characters;
    // The one-byte codes that the map lists, with any text.
    std::set<unsigned> listed;
    size_t code_bytes = 1;

private:
    void take(const QPDFTokenizer::Token &token) {
        const std::string &value = token.getValue();
        if (token.getType() == QPDFTokenizer::tt_word) {
            code_count = value == "beginbfchar" ? 1 : value == "beginbfrange" ? 2 : 0;
            codes.clear();
        } else if (token.getType() == QPDFTokenizer::tt_array_open) {
            is_in_array = true;
        } else if (token.getType() == QPDFTokenizer::tt_array_close) {
            is_in_array = false;
            codes.clear();
        } else if (token.getType() != QPDFTokenizer::tt_string || code_count == 0) {
            return;
        } else if (codes.size() < code_count) {
            code_bytes = std::clamp<size_t>(value.size(), 1, sizeof(unsigned));
            codes.push_back(number_of(value));
        } else if (is_in_array) {
            claim(codes.front(), codes.front(), value);
            codes.front() += 1;
        } else {
            claim(codes.front(), codes.back(), value);
            codes.clear();
        }
    }

    void claim(unsigned first, unsigned last, const std::string &text) {
        for (unsigned code = first; code <= std::min(last, last_byte); code++, claim_count++) listed.insert(code);
        if (text.size() > unit_bytes || last < first) return;
        const unsigned start = number_of(text);
        for (unsigned step = 0; step <= last - first && start + step <= last_checked; step++, claim_count++)
            characters[first + step] = start + step;
    }

    // The codes before each text of the current section, and those that have been read.
    size_t code_count = 0;
    std::vector<unsigned> codes;
    bool is_in_array = false;
    size_t claim_count = 0;
};

// Whether a simple font may draw a code. One that its map omits takes its character from the encoding.
bool has_glyph(QPDFObjectHandle font, unsigned code) {
    if (code > last_byte || font.getKey("/Subtype").isNameAndEquals("/Type0")) return false;
    QPDFObjectHandle widths = font.getKey("/Widths"), first = font.getKey("/FirstChar");
    if (!widths.isArray() || !first.isInteger()) return true;
    const long long index = code - std::clamp<long long>(first.getIntValue(), 0, last_byte);
    if (index < 0 || index >= widths.getArrayNItems()) return false;
    QPDFObjectHandle width = widths.getArrayItem(static_cast<int>(index));
    return width.isNumber() && width.getNumericValue() != 0;
}

} // namespace

std::optional<std::string> pdf::character_map_of(QPDFObjectHandle font) {
    if (!font.isDictionary() || !font.getKey("/ToUnicode").isStream()) return std::nullopt;
    std::string text;
    pdf::Collector collector(text, map_byte_limit);
    bool is_unpacked = false;
    const bool is_read =
        font.getKey("/ToUnicode").pipeStreamData(&collector, &is_unpacked, 0, qpdf_dl_specialized, true, false);
    return is_read && is_unpacked && !collector.is_full ? std::optional(text) : std::nullopt;
}

std::string pdf::distinct_characters(const QPDFObjectHandle &font, const std::string &map) {
    const Claims claims(map);
    std::map<unsigned, unsigned> counts;
    for (const auto &[code, character] : claims.characters) counts[character] += 1;
    std::string entries;
    unsigned entry_count = 0;
    for (const auto &[code, character] : claims.characters) {
        const bool is_encoded = claims.listed.count(character) == 0 && has_glyph(font, character);
        if (character < first_checked || (counts[character] == 1 && !is_encoded)) continue;
        entries += hex_of(code, claims.code_bytes) + hex_of(first_private + entry_count++ % private_count, unit_bytes);
    }
    return entries.empty() ? "" : "\n" + std::to_string(entry_count) + " beginbfchar\n" + entries + "\nendbfchar\n";
}

bool pdf_contents_shares_characters(pdf_contents *contents, int index) {
    try {
        if (index < 0 || static_cast<size_t>(index) >= contents->pages.size() || !pdf::follow(*contents, index))
            return false;
        const std::vector<QPDFObjectHandle> &fonts = contents->findings.font_objects;
        return std::any_of(fonts.begin(), fonts.end(), [](const QPDFObjectHandle &font) {
            const std::optional<std::string> map = pdf::character_map_of(font);
            return map && !pdf::distinct_characters(font, *map).empty();
        });
    } catch (...) {
        // The excerpt then fails with the reason.
        return true;
    }
}
