// A device that lists what a page draws besides text, without decoding an image or filling a pixel.

#pragma once

#include "document.h"

namespace pdf {

class MarkDevice : public OutputDev {
public:
    explicit MarkDevice(PageDrawing &drawing) : drawing(drawing) {}

    bool upsideDown() override { return true; }
    bool useDrawChar() override { return true; }
    bool interpretType3Chars() override { return false; }
    bool useTilingPatternFill() override { return true; }
    bool useShadedFills(int /*type*/) override { return true; }

    void saveState(GfxState * /*state*/) override { saved.push_back(current); }
    void restoreState(GfxState *state) override;
    void clip(GfxState *state) override;
    void eoClip(GfxState *state) override { clip(state); }
    void clipToStrokePath(GfxState * /*state*/) override { current.is_masked = true; }

    void stroke(GfxState *state) override;
    void fill(GfxState *state) override;
    void eoFill(GfxState *state) override { fill(state); }

    bool tilingPatternFill(GfxState *state, Gfx * /*gfx*/, Catalog * /*catalog*/, GfxTilingPattern *pattern,
                           MatrixParameter /*matrix*/, int /*x0*/, int /*y0*/, int /*x1*/, int /*y1*/,
                           double /*x_step*/, double /*y_step*/) override;
    bool functionShadedFill(GfxState *state, GfxFunctionShading * /*shading*/) override { return shade(state); }
    bool axialShadedFill(GfxState *state, GfxAxialShading * /*shading*/, double /*from*/, double /*to*/) override {
        return shade(state);
    }
    bool radialShadedFill(GfxState *state, GfxRadialShading * /*shading*/, double /*from*/, double /*to*/) override {
        return shade(state);
    }
    bool gouraudTriangleShadedFill(GfxState *state, GfxGouraudTriangleShading * /*shading*/) override {
        return shade(state);
    }
    bool patchMeshShadedFill(GfxState *state, GfxPatchMeshShading * /*shading*/) override { return shade(state); }

    void drawImageMask(GfxState *state, Object *reference, Stream *data, int width, int height, bool is_inverted,
                       bool interpolates, bool is_inline) override;
    void drawImage(GfxState *state, Object *reference, Stream *data, int width, int height, GfxImageColorMap *colours,
                   bool interpolates, const int *mask_colours, bool is_inline) override;
    void drawMaskedImage(GfxState *state, Object * /*reference*/, Stream * /*data*/, int width, int height,
                         GfxImageColorMap * /*colours*/, bool /*interpolates*/, Stream * /*mask*/, int mask_width,
                         int mask_height, bool /*is_inverted*/, bool /*interpolates_mask*/) override {
        add_image(state, std::max(width, mask_width), std::max(height, mask_height), false);
    }
    void drawSoftMaskedImage(GfxState *state, Object * /*reference*/, Stream * /*data*/, int width, int height,
                             GfxImageColorMap * /*colours*/, bool /*interpolates*/, Stream * /*mask*/, int mask_width,
                             int mask_height, GfxImageColorMap * /*mask_colours*/,
                             bool /*interpolates_mask*/) override {
        add_image(state, std::max(width, mask_width), std::max(height, mask_height), false);
    }

    void beginTransparencyGroup(GfxState *state, BoundsParameter bounds, GfxColorSpace *space, bool is_isolated,
                                bool is_knockout, bool is_soft_mask) override;
    void endTransparencyGroup(GfxState *state) override;
    void paintTransparencyGroup(GfxState *state, BoundsParameter bounds) override;
    void setSoftMask(GfxState * /*state*/, BoundsParameter /*bounds*/, bool /*uses_alpha*/, Function * /*transfer*/,
                     BackdropParameter /*backdrop*/) override {
        current.has_soft_mask = true;
    }
    void clearSoftMask(GfxState * /*state*/) override { current.has_soft_mask = false; }

protected:
    // Whether what is drawn now reaches the page unchanged within the box of the clip.
    bool is_direct(GfxState *state, bool is_stroke) const;
    bool is_in_soft_mask() const;
    // The clip now has the outlines of glyphs.
    void clip_to_text() { current.is_masked = true; }
    static pdf_box clip_of(GfxState *state);
    // 0xRRGGBB.
    static uint32_t colour_of(GfxState *state, bool is_stroke);

    PageDrawing &drawing;

private:
    struct State {
        // The clip is no upright rectangle.
        bool is_masked = false;
        bool has_soft_mask = false;
    };
    struct Group {
        size_t first_mark = 0, first_glyph = 0;
        bool is_soft_mask = false;
    };

    void add(GfxState *state, pdf_mark mark);
    void add_image(GfxState *state, int width, int height, bool is_opaque);
    bool shade(GfxState *state);

    State current;
    std::vector<State> saved;
    std::vector<Group> groups;
    Group ended_group;
};

} // namespace pdf
