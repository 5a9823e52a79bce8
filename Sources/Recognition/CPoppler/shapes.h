// Draws single glyphs upright and at one size, whatever their colour, size and angle on the page. Functions throw
// std::bad_alloc.

#pragma once

#include "document.h"

namespace pdf {

// Runs the procedure of a Type 3 glyph on a device, with text space scaled and then moved to a point.
void run_glyph(PDFDoc &document, OutputDev &device, Gfx8BitFont &font, CharCode code, double scale_x, double scale_y,
               double x, double y);

// In text space. Only those of a Type 3 font differ from the defaults.
struct FontMetrics {
    // Negative if the glyphs are upside down there.
    double em = 1;
    double baseline = 0;
};

class ShapeDevice : public PaperDevice<> {
public:
    explicit ShapeDevice(PDFDoc &document);

    // Returns the ink of a glyph row by row, and sets the bounds of `shape`.
    std::vector<uint8_t> draw(const std::shared_ptr<GfxFont> &font, CharCode code, FontMetrics metrics,
                              pdf_shape &shape);

    // The procedure of a glyph is run like a form, without poppler's cache of Type 3 glyphs.
    void type3D0(GfxState * /*state*/, double /*x*/, double /*y*/) override {}
    void type3D1(GfxState * /*state*/, double /*x*/, double /*y*/, double /*left*/, double /*bottom*/, double /*right*/,
                 double /*top*/) override {}

private:
    std::vector<uint8_t> take_ink(pdf_shape &shape);

    PDFDoc &document;
    PDFRectangle cell;
    GfxState state;
};

} // namespace pdf
