#include "shapes.h"

#include <Gfx.h>
#include <splash/Splash.h>
#include <splash/SplashBitmap.h>

#include <algorithm>
#include <cmath>
#include <cstring>

using pdf::ShapeDevice;

namespace {

// In pixels: the cell in which a glyph is drawn, and its origin there. Accents may lie left of their origin.
constexpr int cell_width = 4 * PDF_SHAPE_EM, cell_height = 3 * PDF_SHAPE_EM;
constexpr int origin_x = PDF_SHAPE_EM, origin_y = 2 * PDF_SHAPE_EM;

} // namespace

void pdf::run_glyph(PDFDoc &document, OutputDev &device, Gfx8BitFont &font, CharCode code, double scale_x,
                    double scale_y, double x, double y) {
    Object procedure = font.getCharProc(static_cast<int>(code));
    if (!procedure.isStream()) return;
    constexpr double unlimited = 1e6;
    const PDFRectangle everything(-unlimited, -unlimited, unlimited, unlimited);
    Gfx interpreter(&document, &device, font.getResources(), BoxArgument{everything}, nullptr);
    GfxState *state = interpreter.getState();
    const auto &m = font.getFontMatrix();
    state->setCTM(m[0] * scale_x, m[1] * scale_y, m[2] * scale_x, m[3] * scale_y, x, y);
    device.updateAll(state);
    device.updateCTM(state, 1, 0, 0, 1, 0, 0);
    interpreter.display(&procedure);
}

ShapeDevice::ShapeDevice(PDFDoc &document)
    : PaperDevice(splashModeMono8), document(document), cell(0, 0, cell_width, cell_height),
      state(72, 72, BoxArgument{cell}, 0, true) {
    setFontAntialias(true);
    setVectorAntialias(true);
    setFreeTypeHinting(false, false);
    startDoc(&document);
    PaperDevice::startPage(1, &state, document.getXRef());
    // On transparent paper, the colour of a pixel would not tell how much ink it has.
    SplashColor white = {0xFF};
    getSplash()->clear(white, 0xFF);
}

std::vector<uint8_t> ShapeDevice::draw(const std::shared_ptr<GfxFont> &font, CharCode code, FontMetrics metrics,
                                       pdf_shape &shape) {
    if (font->getType() == fontType3) {
        const double scale = static_cast<double>(PDF_SHAPE_EM) / metrics.em;
        run_glyph(document, *this, static_cast<Gfx8BitFont &>(*font), code, std::abs(scale), -scale, origin_x,
                  origin_y + scale * metrics.baseline);
        state.setFont(nullptr, 0);
        return take_ink(shape);
    }
    if (state.getFont() != font) {
        state.setFont(font, PDF_SHAPE_EM);
        updateAll(&state);
        updateCTM(&state, 1, 0, 0, 1, 0, 0);
    }
    drawChar(&state, origin_x, cell_height - origin_y, 0, 0, 0, 0, code, 1, nullptr, 0);
    return take_ink(shape);
}

std::vector<uint8_t> ShapeDevice::take_ink(pdf_shape &shape) {
    static const std::vector<uint8_t> paper(cell_width, 0xFF);
    uint8_t *rows = getBitmap()->getDataPtr();
    const auto row_at = [&](int y) { return rows + static_cast<ptrdiff_t>(getBitmap()->getRowSize()) * y; };
    int left = cell_width, top = cell_height, right = 0, bottom = 0;
    for (int y = 0; y < cell_height; y++) {
        const uint8_t *row = row_at(y);
        if (std::memcmp(row, paper.data(), cell_width) == 0) continue;
        top = std::min(top, y);
        bottom = y + 1;
        int first = 0, end = cell_width;
        while (row[first] == 0xFF) first++;
        while (row[end - 1] == 0xFF) end--;
        left = std::min(left, first);
        right = std::max(right, end);
    }
    std::vector<uint8_t> ink;
    if (bottom == 0) return ink;
    shape.left = left - origin_x;
    shape.top = top - origin_y;
    shape.width = right - left;
    shape.height = bottom - top;
    for (int y = top; y < bottom; y++) {
        std::transform(row_at(y) + left, row_at(y) + right, std::back_inserter(ink), std::bit_not<uint8_t>());
        std::memset(row_at(y), 0xFF, cell_width);
    }
    return ink;
}
