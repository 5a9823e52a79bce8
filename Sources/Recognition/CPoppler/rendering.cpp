// Renders pages with poppler, without chosen glyphs. No exception leaves this file.

#include <endian.h>
#include <splash/SplashBitmap.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "document.h"

namespace {

class PageDevice : public pdf::PaperDevice<> {
public:
    PageDevice(SplashColorMode mode, const pdf::PageDrawing &drawing, const pdf_region &region) : PaperDevice(mode) {
        if (region.is_omitted == nullptr) return;
        for (size_t index = 0; index < drawing.keys.size(); index++) {
            omissions.emplace(drawing.keys[index], region.is_omitted[index]);
        }
    }

    void drawChar(GfxState *state, double x, double y, double dx, double dy, double origin_x, double origin_y,
                  CharCode code, int byte_count, const Unicode *text, int length) override {
        if (omits(code, x, y)) return;
        PaperDevice::drawChar(state, x, y, dx, dy, origin_x, origin_y, code, byte_count, text, length);
    }

    bool beginType3Char(GfxState *state, double x, double y, double dx, double dy, CharCode code, const Unicode *text,
                        int length) override {
        return omits(code, x, y) || PaperDevice::beginType3Char(state, x, y, dx, dy, code, text, length);
    }

private:
    // Glyphs are not simply counted, because patterns and Type 3 glyphs may draw further ones.
    bool omits(CharCode code, double x, double y) {
        const pdf::GlyphKey key = pdf::key_of(code, x, y);
        const auto first = omissions.lower_bound(key);
        return first != omissions.end() && first->first == key && omissions.extract(first).mapped();
    }

    // Those with one key are in the order of drawing.
    std::multimap<pdf::GlyphKey, bool> omissions;
};

// Calls `take(row, bytes, pixel_count)` for each row of the region, with no pixels for those beyond the page.
template <typename Take>
bool render(pdf_document *document, int index, const pdf_region &region, SplashColorMode mode, const Take &take) {
    try {
        pdf::begin_pass();
        double width = 0, height = 0;
        if (!pdf_page_size(document, index, &width, &height) || region.width <= 0 || region.height <= 0) return false;
        PageDevice device(mode, document->drawing, region);
        device.setFontAntialias(true);
        device.setVectorAntialias(!region.has_hard_edges);
        device.setFreeTypeHinting(false, false);
        device.startDoc(document->document.get());
        document->document->displayPageSlice(&device, index + 1, region.dpi, region.dpi, 0, false, true, false,
                                             region.left, region.top, region.width, region.height);
        SplashBitmap *bitmap = device.getBitmap();
        if (bitmap == nullptr || bitmap->getDataPtr() == nullptr) return false;
        for (int row = 0; row < region.height; row++) {
            const bool is_drawn = row < bitmap->getHeight();
            const ptrdiff_t offset = is_drawn ? static_cast<ptrdiff_t>(bitmap->getRowSize()) * row : 0;
            take(static_cast<size_t>(row), bitmap->getDataPtr() + offset,
                 static_cast<size_t>(is_drawn ? std::min(region.width, bitmap->getWidth()) : 0));
        }
        return true;
    } catch (...) {
        return false;
    }
}

} // namespace

bool pdf_render_grey(pdf_document *document, int index, pdf_region region, uint32_t *pixels, size_t row_word_count) {
    if (4 * row_word_count < static_cast<size_t>(region.width)) return false;
    return render(document, index, region, splashModeMono8, [&](size_t row, const uint8_t *bytes, size_t count) {
        uint32_t *to = pixels + row_word_count * row;
        std::memcpy(to, bytes, count);
        std::memset(reinterpret_cast<uint8_t *>(to) + count, 0xFF, 4 * row_word_count - count);
        for (size_t word = 0; word < row_word_count; word++) to[word] = be32toh(to[word]);
    });
}

bool pdf_render_colour(pdf_document *document, int index, pdf_region region, uint32_t *pixels) {
    const auto width = static_cast<size_t>(region.width);
    return render(document, index, region, splashModeXBGR8, [&](size_t row, const uint8_t *bytes, size_t count) {
        uint32_t *to = pixels + width * row;
        std::memcpy(to, bytes, 4 * count);
        std::fill(to + count, to + width, 0xFFFFFF);
        for (size_t column = 0; column < width; column++) to[column] <<= 8;
    });
}
