#include "advances.h"

// It configures qpdf's headers.
#include "contents.h"

using Object = QPDFObjectHandle;

namespace {

bool is_zero(Object width) { return width.isNumber() && width.getNumericValue() == 0; }

long long code_of(Object number) { return number.isInteger() ? std::clamp(number.getIntValue(), 0LL, 0xFFFFLL) : 0; }

} // namespace

pdf::Advances::Advances(Object font) {
    if (!font.isDictionary()) return;
    Object descendants = font.getKey("/DescendantFonts");
    if (!descendants.isArray()) {
        add_list(code_of(font.getKey("/FirstChar")), font.getKey("/Widths"));
        return;
    }
    if (descendants.getArrayNItems() == 0 || !font.getKey("/Encoding").isNameAndEquals("/Identity-H")) return;
    Object inner = descendants.getArrayItem(0);
    if (!inner.isDictionary() || !inner.getKey("/W").isArray()) return;
    code_bytes = 2;
    are_others_marks = is_zero(inner.getKey("/DW"));
    std::vector<Object> items = inner.getKey("/W").getArrayAsVector();
    for (size_t index = 0; index + 1 < items.size(); index += items[index + 1].isArray() ? 2 : 3) {
        if (items[index + 1].isArray()) {
            add_list(code_of(items[index]), items[index + 1]);
        } else if (index + 2 < items.size()) {
            ranges[code_of(items[index])] = {code_of(items[index + 1]), is_zero(items[index + 2])};
        }
    }
}

void pdf::Advances::add_list(long long first, Object widths) {
    if (!widths.isArray()) return;
    for (const Object &width : widths.aitems()) {
        ranges[first] = {first, is_zero(width)};
        first += 1;
    }
}

bool pdf::Advances::has_only_marks(const std::string &codes) const {
    for (size_t start = 0; start < codes.size(); start += code_bytes) {
        long long code = 0;
        for (const char byte : codes.substr(start, code_bytes)) code = 256 * code + static_cast<unsigned char>(byte);
        const auto next = ranges.upper_bound(code);
        const bool is_listed = next != ranges.begin() && code <= std::prev(next)->second.last;
        if (!(is_listed ? std::prev(next)->second.is_mark : are_others_marks)) return false;
    }
    return !codes.empty();
}
