#include "marks.h"

#include <algorithm>
#include <cmath>

using pdf::MarkDevice;

namespace {

// Of one page. A map may have more.
constexpr size_t mark_limit = 400'000;
// In pixels: by which the ends of a side may differ across it.
constexpr double straight_slack = 0.5;
constexpr double unlimited = 1e9;
constexpr pdf_box nothing = {unlimited, unlimited, -unlimited, -unlimited};

struct Point {
    double x = 0, y = 0;
};

pdf_box united(const pdf_box &box, Point point) {
    return {std::min(box.left, point.x), std::min(box.top, point.y), std::max(box.right, point.x),
            std::max(box.bottom, point.y)};
}

pdf_box grown(const pdf_box &box, double margin) {
    return {box.left - margin, box.top - margin, box.right + margin, box.bottom + margin};
}

// A subpath in pixels.
struct Subpath {
    std::vector<Point> points;
    pdf_box box = nothing;
    // All its sides are straight, and horizontal or vertical.
    bool is_rectilinear = true;

    Subpath(GfxState *state, int index) {
        const GfxSubpath *own = state->getPath()->getSubpath(index);
        for (int step = 0; step < own->getNumPoints(); step++) {
            Point point;
            state->transform(own->getX(step), own->getY(step), &point.x, &point.y);
            if (own->getCurve(step) || (step > 0 && !is_straight(points.back(), point))) is_rectilinear = false;
            points.push_back(point);
            box = united(box, point);
        }
    }

    static bool is_straight(Point from, Point to) {
        return std::min(std::abs(to.x - from.x), std::abs(to.y - from.y)) <= straight_slack;
    }

    bool is_rectangle() const {
        return is_rectilinear && points.size() >= 4 && points.size() <= 5 && is_straight(points.back(), points[0]);
    }
};

} // namespace

pdf_box MarkDevice::clip_of(GfxState *state) {
    pdf_box clip{};
    state->getClipBBox(&clip.left, &clip.top, &clip.right, &clip.bottom);
    return clip;
}

uint32_t MarkDevice::colour_of(GfxState *state, bool is_stroke) {
    GfxRGB colour{};
    if (is_stroke) {
        state->getStrokeRGB(&colour);
    } else {
        state->getFillRGB(&colour);
    }
    return static_cast<uint32_t>(colToByte(colour.r) << 16 | colToByte(colour.g) << 8 | colToByte(colour.b));
}

bool MarkDevice::is_direct(GfxState *state, bool is_stroke) const {
    GfxColorSpace *space = is_stroke ? state->getStrokeColorSpace() : state->getFillColorSpace();
    const double opacity = is_stroke ? state->getStrokeOpacity() : state->getFillOpacity();
    return !current.is_masked && !current.has_soft_mask && opacity >= 1 && !space->isNonMarking() &&
           state->getBlendMode() == gfxBlendNormal;
}

bool MarkDevice::is_in_soft_mask() const {
    return std::any_of(groups.begin(), groups.end(), [](const Group &group) { return group.is_soft_mask; });
}

void MarkDevice::restoreState(GfxState * /*state*/) {
    if (saved.empty()) return;
    current = saved.back();
    saved.pop_back();
}

void MarkDevice::clip(GfxState *state) {
    if (state->getPath()->getNumSubpaths() != 1 || !Subpath(state, 0).is_rectangle()) current.is_masked = true;
}

void MarkDevice::add(GfxState *state, pdf_mark mark) {
    const pdf_box clip = clip_of(state), box = mark.box;
    mark.box = {std::max(box.left, clip.left), std::max(box.top, clip.top), std::min(box.right, clip.right),
                std::min(box.bottom, clip.bottom)};
    const bool is_inside = mark.box.left <= mark.box.right && mark.box.top <= mark.box.bottom;
    if (!is_inside || is_in_soft_mask()) return;
    if (drawing.marks.size() >= mark_limit) drawing.has_all_marks = false;
    if (drawing.has_all_marks) drawing.marks.push_back(mark);
}

void MarkDevice::fill(GfxState *state) {
    if (state->getFillOpacity() <= 0) return;
    const int count = state->getPath()->getNumSubpaths();
    // Another subpath may cut a hole into a rectangle.
    const bool is_solid = count == 1 && is_direct(state, false);
    const uint32_t colour = colour_of(state, false);
    for (int index = 0; index < count; index++) {
        const Subpath subpath(state, index);
        const bool is_rectangle = subpath.is_rectangle();
        add(state, {is_rectangle ? PDF_MARK_RECTANGLE : PDF_MARK_OUTLINE, subpath.box, colour, is_solid && is_rectangle,
                    unlimited, 0});
    }
}

void MarkDevice::stroke(GfxState *state) {
    if (state->getStrokeOpacity() <= 0) return;
    const double width = std::max(state->getTransformedLineWidth(), 1.0);
    const uint32_t colour = colour_of(state, true);
    for (int index = 0; index < state->getPath()->getNumSubpaths(); index++) {
        const Subpath subpath(state, index);
        const std::vector<Point> &points = subpath.points;
        if (!subpath.is_rectilinear) {
            add(state, {PDF_MARK_OUTLINE, grown(subpath.box, width / 2), colour, false, width, 0});
            continue;
        }
        for (size_t end = 1; end < points.size(); end++) {
            const pdf_box side = united(united(nothing, points[end - 1]), points[end]);
            add(state, {PDF_MARK_RECTANGLE, grown(side, width / 2), colour, false, width, 0});
        }
    }
}

bool MarkDevice::shade(GfxState *state) {
    add(state, {PDF_MARK_SHADING, clip_of(state), 0, false, unlimited, 0});
    return true;
}

bool MarkDevice::tilingPatternFill(GfxState *state, Gfx * /*gfx*/, Catalog * /*catalog*/,
                                   GfxTilingPattern * /*pattern*/, MatrixParameter /*matrix*/, int x0, int y0, int x1,
                                   int y1, double /*x_step*/, double /*y_step*/) {
    // Some programs place a picture as the only tile of a pattern. poppler adds a tile on each side.
    constexpr long single_tile_limit = 3;
    if (static_cast<long>(x1) - x0 > single_tile_limit || static_cast<long>(y1) - y0 > single_tile_limit) {
        return shade(state);
    }
    add(state, {PDF_MARK_IMAGE, clip_of(state), 0, false, unlimited, 1});
    return true;
}

void MarkDevice::add_image(GfxState *state, int width, int height, bool is_opaque) {
    Point corners[4];
    pdf_box box = nothing;
    for (int index = 0; index < 4; index++) {
        state->transform(index % 2, index < 2 ? 0 : 1, &corners[index].x, &corners[index].y);
        box = united(box, corners[index]);
    }
    const auto length_to = [&](Point corner) { return std::hypot(corner.x - corners[0].x, corner.y - corners[0].y); };
    const double density = std::max(width / length_to(corners[1]), height / length_to(corners[2]));
    const bool is_upright =
        Subpath::is_straight(corners[0], corners[1]) && Subpath::is_straight(corners[0], corners[2]);
    add(state, {PDF_MARK_IMAGE, box, 0, is_opaque && is_upright && is_direct(state, false), unlimited,
                std::isfinite(density) ? density : 0});
}

// The base class skips the data of an inline image.
void MarkDevice::drawImageMask(GfxState *state, Object *reference, Stream *data, int width, int height,
                               bool is_inverted, bool interpolates, bool is_inline) {
    add_image(state, width, height, false);
    OutputDev::drawImageMask(state, reference, data, width, height, is_inverted, interpolates, is_inline);
}

void MarkDevice::drawImage(GfxState *state, Object *reference, Stream *data, int width, int height,
                           GfxImageColorMap *colours, bool interpolates, const int *mask_colours, bool is_inline) {
    add_image(state, width, height, mask_colours == nullptr);
    OutputDev::drawImage(state, reference, data, width, height, colours, interpolates, mask_colours, is_inline);
}

void MarkDevice::beginTransparencyGroup(GfxState * /*state*/, BoundsParameter /*bounds*/, GfxColorSpace * /*space*/,
                                        bool /*is_isolated*/, bool /*is_knockout*/, bool is_soft_mask) {
    groups.push_back({drawing.marks.size(), drawing.glyphs.size(), is_soft_mask});
}

void MarkDevice::endTransparencyGroup(GfxState * /*state*/) {
    if (groups.empty()) return;
    ended_group = groups.back();
    groups.pop_back();
}

// The opacity and the mask of a group apply only now, to all of its contents.
void MarkDevice::paintTransparencyGroup(GfxState *state, BoundsParameter /*bounds*/) {
    if (is_direct(state, false)) return;
    for (size_t index = ended_group.first_mark; index < drawing.marks.size(); index++) {
        drawing.marks[index].is_solid = false;
    }
    for (size_t index = ended_group.first_glyph; index < drawing.glyphs.size(); index++) {
        pdf_paint &paint = drawing.glyphs[index].paint;
        if (paint == PDF_PAINT_DIRECT) paint = PDF_PAINT_BLENDED;
    }
}
