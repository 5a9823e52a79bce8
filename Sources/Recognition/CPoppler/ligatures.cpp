#include "ligatures.h"

// It configures qpdf's headers.
#include "contents.h"

#include <fribidi/fribidi.h>
#include <qpdf/QUtil.hh>

#include <array>
#include <string_view>

namespace {

constexpr size_t unit_bytes = 2;
constexpr unsigned lam = 0x0644;

unsigned byte_at(const std::string &bytes, size_t index) { return static_cast<unsigned char>(bytes[index]); }

unsigned unit_at(const std::string &units, size_t index) {
    return byte_at(units, index) << 8U | byte_at(units, index + 1);
}

// An alef never joins the letter after it, so a glyph that claims to be alef and lam is mapped in visual order already.
std::string ligature_of(const std::string &units) {
    const bool is_visual = units.size() == 2 * unit_bytes && unit_at(units, unit_bytes) == lam &&
                           fribidi_get_joining_type(unit_at(units, 0)) == FRIBIDI_JOINING_TYPE_R;
    return is_visual ? units : pdf::in_visual_order(units);
}

// The texts of a range differ in their last byte, which a reversal would move. An array lists them instead.
std::string range_of(std::string units, const std::string &first, const std::string &last) {
    const unsigned count =
        first.empty() || last.empty() ? 0 : (byte_at(last, last.size() - 1) - byte_at(first, first.size() - 1)) & 0xFFU;
    std::string array = "[";
    for (unsigned step = 0; step <= count; step++, units.back()++)
        array += "<" + QUtil::hex_encode(ligature_of(units)) + ">";
    return array + "]";
}

} // namespace

std::string pdf::in_visual_order(const std::string &units) {
    std::string visual;
    size_t cluster_bytes = 0;
    for (size_t index = 0; index + 1 < units.size(); index += unit_bytes) {
        const FriBidiCharType type = fribidi_get_bidi_type(unit_at(units, index));
        const bool is_mark = type == FRIBIDI_TYPE_NSM || type == FRIBIDI_TYPE_BN;
        const bool is_letter = type == FRIBIDI_TYPE_RTL || type == FRIBIDI_TYPE_AL;
        if (!is_letter && (visual.empty() || (!is_mark && type != FRIBIDI_TYPE_WS))) return units;
        if (!is_mark) cluster_bytes = 0;
        visual.insert(cluster_bytes, units, index, unit_bytes);
        cluster_bytes += unit_bytes;
    }
    return visual.size() == units.size() ? visual : units;
}

std::string pdf::with_visual_ligatures(const std::string &map) {
    std::string changed;
    std::array<std::string, 2> codes;
    bool is_in_ranges = false, is_in_array = false;
    size_t copied = 0;
    for (size_t close = map.find('>'), start = 0; close != std::string::npos; close = map.find('>', start)) {
        const std::string_view part = std::string_view(map).substr(start, close - start);
        const size_t open = part.rfind('<');
        start = close + 1;
        const auto follow = [part](bool &state, std::string_view begin, std::string_view end) {
            const size_t begun = part.rfind(begin) + 1, ended = part.rfind(end) + 1;
            if (begun != ended) state = begun > ended;
        };
        follow(is_in_ranges, "beginbfrange", "endbfrange");
        follow(is_in_array, "[", "]");
        if (open == std::string::npos) continue;
        // No code is as long as two letters and looks like them.
        const std::string units = QUtil::hex_decode(std::string(part.substr(open + 1)));
        if (units.size() > unit_bytes && ligature_of(units) != units) {
            changed.append(map, copied, close - part.size() + open - copied);
            changed += is_in_ranges && !is_in_array ? range_of(units, codes[0], codes[1])
                                                    : "<" + QUtil::hex_encode(ligature_of(units)) + ">";
            copied = start;
        }
        codes = {codes[1], units};
    }
    return changed.append(map, copied);
}
