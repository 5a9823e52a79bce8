// The glyphs of a page in the order of drawing, with their shapes. No exception leaves this file.

#include <Annot.h>
#include <PDFDocEncoding.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>

#include "marks.h"
#include "shapes.h"

namespace {

// Of one page.
constexpr size_t glyph_limit = 500'000, shape_limit = 20'000;
// In pixels and in ems. A glyph beyond it is on no page.
constexpr double length_limit = 1e7;
// Characters of one glyph or /ActualText.
constexpr size_t text_limit = 256;
// Shares of an em: the usual height of a font's taller glyphs, the usual advance, and the error of an estimate.
constexpr double usual_height = 0.7, usual_advance = 0.6, em_slack = 0.25;
// Distinct glyphs from which a font is an alphabet.
constexpr size_t alphabet_count = 8;

// Of a text string (ISO 32000-1 §7.9.2.2).
std::vector<uint32_t> characters_of(const std::string &bytes) {
    std::vector<uint32_t> text;
    const auto byte = [&](size_t index) { return static_cast<uint32_t>(static_cast<uint8_t>(bytes[index])); };
    const bool is_wide = bytes.starts_with("\xFE\xFF");
    const size_t step = is_wide ? 2 : 1;
    for (size_t index = is_wide ? 2 : 0; index + step <= bytes.size(); index += step) {
        const uint32_t unit = is_wide ? byte(index) << 8 | byte(index + 1) : pdfDocEncoding[byte(index)];
        const bool ends_pair = unit >> 10 == 0xDC00 >> 10 && !text.empty() && text.back() >> 10 == 0xD800 >> 10;
        if (ends_pair) text.back() = 0x10000 + ((text.back() & 0x3FF) << 10) + (unit & 0x3FF);
        if (!ends_pair) text.push_back(unit);
    }
    return text;
}

struct Font {
    std::shared_ptr<GfxFont> font;
    // The index of each code's shape.
    std::map<CharCode, int> shapes;
    // The operators that draw it mirrored, less the others.
    long mirrored_balance = 0;
};

class GlyphDevice : public pdf::MarkDevice {
public:
    using MarkDevice::MarkDevice;

    std::vector<Font> fonts;
    bool is_in_field = false;

    void beginStringOp(GfxState * /*state*/) override { has_style = false; }
    void beginActualText(GfxState * /*state*/, pdf::TextParameter text) override {
        std::vector<uint32_t> stated = characters_of(pdf::bytes_of(text));
        span = stated.size() <= text_limit ? static_cast<int>(drawing.actual_texts.size()) : -1;
        if (span >= 0) drawing.actual_texts.push_back(drawing.keep(std::move(stated)));
    }
    void endActualText(GfxState * /*state*/) override { span = -1; }
    void endTextObject(GfxState * /*state*/) override {
        if (std::exchange(has_clipping_text, false)) clip_to_text();
    }

    void drawChar(GfxState *state, double x, double y, double dx, double dy, double origin_x, double origin_y,
                  CharCode code, int byte_count, const Unicode *text, int length) override {
        if (drawing.glyphs.size() >= glyph_limit || drawing.shapes.size() >= shape_limit)
            drawing.has_all_glyphs = false;
        if (!drawing.has_all_glyphs) return;
        if (!std::exchange(has_style, true)) take_style(state);
        pdf_glyph glyph = style;
        const auto [known, is_new] = fonts[font].shapes.try_emplace(code, static_cast<int>(drawing.shapes.size()));
        if (is_new)
            add_shape(state, dx, dy, byte_count == 1 && code == ' ',
                      {text, text + std::min<size_t>(length, text_limit)});
        glyph.shape = known->second;
        state->transform(x - origin_x, y - origin_y, &glyph.x, &glyph.y);
        const auto is_credible = [](double length) { return std::abs(length) < length_limit; };
        const std::array lengths = {glyph.x,    glyph.y,    glyph.along_x, glyph.along_y,
                                    glyph.up_x, glyph.up_y, glyph.spacing};
        if (!std::all_of(lengths.begin(), lengths.end(), is_credible)) return;
        drawing.glyphs.push_back(glyph);
        drawing.keys.push_back(pdf::key_of(code, x, y));
    }

private:
    pdf_paint paint_of(GfxState *state) const {
        const int mode = state->getRender();
        const bool fills = (mode & 1) == 0 && state->getFillOpacity() > 0;
        const bool strokes = ((mode & 3) == 1 || (mode & 3) == 2) && state->getStrokeOpacity() > 0;
        // poppler also fills glyphs with a pattern through a clip.
        if (mode >= 4 || is_in_soft_mask()) return PDF_PAINT_STENCIL;
        if (!fills && !strokes) return PDF_PAINT_NONE;
        return is_direct(state, !fills) ? PDF_PAINT_DIRECT : PDF_PAINT_BLENDED;
    }

    void take_style(GfxState *state) {
        const std::shared_ptr<GfxFont> &own = state->getFont();
        // A form that is drawn again gets new objects for the same fonts.
        const auto [known, is_new] = font_numbers.try_emplace(*own->getID(), fonts.size());
        if (is_new) fonts.push_back({own, {}});
        font = known->second;
        const auto on_page = [&](double x, double y, double &page_x, double &page_y) {
            state->textTransformDelta(x, y, &x, &y);
            state->transformDelta(x, y, &page_x, &page_y);
        };
        const double size = state->getFontSize();
        on_page(size * state->getHorizScaling(), 0, style.along_x, style.along_y);
        on_page(0, size, style.up_x, style.up_y);
        fonts[font].mirrored_balance += style.along_x * style.up_y > style.along_y * style.up_x ? 1 : -1;
        style.spacing = size != 0 ? state->getCharSpace() / size : 0;
        style.paint = paint_of(state);
        style.colour = colour_of(state, (state->getRender() & 3) == 1);
        style.clip = clip_of(state);
        style.mark_count = static_cast<int>(drawing.marks.size());
        style.actual_text = span;
        style.is_in_field = is_in_field;
        has_clipping_text = has_clipping_text || state->getRender() >= 4;
    }

    // `dx` and `dy` are the advance in user space, with the spacing of characters and words.
    void add_shape(GfxState *state, double dx, double dy, bool is_space, std::vector<uint32_t> text) {
        GfxFont &own = *state->getFont();
        pdf_shape shape{};
        shape.font = static_cast<int>(font);
        shape.text = drawing.keep(std::move(text));
        shape.is_vertical = static_cast<int>(own.getWMode()) != 0;
        Ref program{};
        shape.is_embedded = own.getEmbeddedFontID(&program) || own.getType() == fontType3;
        shape.has_character_map = own.hasToUnicodeCMap();
        double unit_x = 0, unit_y = 0;
        state->textTransformDelta(state->getHorizScaling(), 0, &unit_x, &unit_y);
        const double advance = (dx * unit_x + dy * unit_y) / (unit_x * unit_x + unit_y * unit_y);
        const double spacing = state->getCharSpace() + (is_space ? state->getWordSpace() : 0);
        shape.advance = shape.is_vertical ? 1 : (advance - spacing) / state->getFontSize();
        if (!(std::abs(shape.advance) < length_limit)) shape.advance = 0;
        drawing.shapes.push_back(shape);
    }

    std::map<Ref, size_t> font_numbers;
    // What the glyphs of the current operator share.
    pdf_glyph style{};
    size_t font = 0;
    bool has_style = false, has_clipping_text = false;
    int span = -1;
};

// The value below which a share of the weights lies. There is at least one.
double quantile(std::vector<std::pair<double, size_t>> weighted, double share) {
    std::sort(weighted.begin(), weighted.end());
    double rest = 0;
    for (const auto &[value, weight] : weighted) rest += share * static_cast<double>(weight);
    for (const auto &[value, weight] : weighted) {
        rest -= static_cast<double>(weight);
        if (rest <= 0) return value;
    }
    return weighted.back().first;
}

// A Type 3 font may use any unit, origin and direction, so its metrics are estimated from the glyphs that are used
// most.
pdf::FontMetrics metrics_of(PDFDoc &document, const Font &font, const std::vector<pdf_shape> &shapes,
                            const std::vector<size_t> &uses) {
    if (font.font->getType() != fontType3) return {};
    // Strokes count as at least one pixel wide.
    constexpr double scale = 100, origin = 5e5;
    const double sign = font.mirrored_balance > 0 ? -1 : 1;
    std::vector<std::pair<double, size_t>> advances, extents, feet;
    for (const auto &[code, index] : font.shapes) {
        pdf::PageDrawing parts;
        GlyphDevice device(parts);
        pdf::run_glyph(document, device, static_cast<Gfx8BitFont &>(*font.font), code, scale, sign * scale, origin,
                       origin);
        std::vector<double> heights;
        for (const pdf_mark &mark : parts.marks) heights.insert(heights.end(), {mark.box.top, mark.box.bottom});
        for (const pdf_glyph &part : parts.glyphs)
            heights.insert(heights.end(), {part.y, part.y + usual_height * part.up_y});
        if (heights.empty()) continue;
        const auto [low, high] = std::minmax_element(heights.begin(), heights.end());
        const auto shape = static_cast<size_t>(index);
        extents.emplace_back((*high - *low) / scale, uses[shape]);
        feet.emplace_back((*low - origin) / scale, uses[shape]);
        advances.emplace_back(shapes[shape].advance, uses[shape]);
    }
    if (extents.empty()) return {sign, 0};
    const double estimate = std::max(quantile(extents, 0.8) / usual_height, quantile(advances, 0.25) / usual_advance);
    const double em = !(estimate > 0) || std::abs(estimate - 1) <= em_slack ? 1 : estimate;
    const double foot = quantile(feet, 0.5);
    // A few signs do not show where the baseline is.
    const bool is_raised = feet.size() >= alphabet_count && std::abs(foot) > em_slack * em;
    return {sign * em, is_raised ? sign * foot : 0};
}

// Draws the shapes that are painted somewhere, and gives all lengths in the true em of their font.
void finish(PDFDoc &document, const std::vector<Font> &fonts, pdf::PageDrawing &drawing) {
    if (drawing.glyphs.empty()) return;
    std::vector<size_t> uses(drawing.shapes.size());
    std::vector<bool> is_painted(drawing.shapes.size());
    for (const pdf_glyph &glyph : drawing.glyphs) {
        uses[static_cast<size_t>(glyph.shape)] += 1;
        if (glyph.paint != PDF_PAINT_NONE) is_painted[static_cast<size_t>(glyph.shape)] = true;
    }
    pdf::ShapeDevice device(document);
    std::vector<pdf::FontMetrics> metrics;
    for (const Font &font : fonts) {
        const pdf::FontMetrics own = metrics.emplace_back(metrics_of(document, font, drawing.shapes, uses));
        for (const auto &[code, index] : font.shapes) {
            pdf_shape &shape = drawing.shapes[static_cast<size_t>(index)];
            shape.advance /= std::abs(own.em);
            if (!is_painted[static_cast<size_t>(index)]) continue;
            shape.ink = drawing.pixels.emplace_back(device.draw(font.font, code, own, shape)).data();
        }
    }
    for (pdf_glyph &glyph : drawing.glyphs) {
        const auto [em, baseline] = metrics[static_cast<size_t>(drawing.shapes[static_cast<size_t>(glyph.shape)].font)];
        glyph.x += baseline * glyph.up_x;
        glyph.y += baseline * glyph.up_y;
        glyph.along_x *= std::abs(em);
        glyph.along_y *= std::abs(em);
        glyph.up_x *= em;
        glyph.up_y *= em;
        glyph.spacing /= std::abs(em);
    }
}

bool begin_annotation(Annot *annotation, void *device) {
    static_cast<GlyphDevice *>(device)->is_in_field = annotation->getType() == Annot::typeWidget;
    return true;
}

} // namespace

bool pdf_page_drawing(pdf_document *document, int index, double dpi, pdf_drawing *result) {
    try {
        pdf::begin_pass();
        pdf::PageDrawing &drawing = document->drawing = {};
        double width = 0, height = 0;
        if (!pdf_page_size(document, index, &width, &height)) return false;
        GlyphDevice device(drawing);
        document->document->displayPageSlice(&device, index + 1, dpi, dpi, 0, false, true, false, -1, -1, -1, -1,
                                             nullptr, nullptr, begin_annotation, &device);
        finish(*document->document, device.fonts, drawing);
        *result = {drawing.glyphs.data(),       drawing.glyphs.size(),       drawing.shapes.data(),
                   drawing.shapes.size(),       drawing.marks.data(),        drawing.marks.size(),
                   drawing.actual_texts.data(), drawing.actual_texts.size(), drawing.has_all_glyphs,
                   drawing.has_all_marks};
        return true;
    } catch (...) {
        return false;
    }
}
