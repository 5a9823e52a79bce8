// What a page of a PDF is made of, found out from its drawing operators without drawing any: whether it is one scan, and at which
// resolution its scans are. poppler draws pages and does not tell.

#include "contents.h"

#include <qpdf/QPDFAnnotationObjectHelper.hh>
#include <qpdf/QPDFMatrix.hh>
#include <qpdf/QPDFPageObjectHelper.hh>

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>

using namespace pdf;

namespace {

// Bytes of drawing operators: more are not looked through. Text and scans have far fewer, plans may have more.
constexpr size_t operator_byte_limit = 16 << 20;
constexpr int form_limit = 50000;
constexpr size_t image_limit = 1000;
constexpr int depth_limit = 32;
constexpr int annotation_limit = 10000;
// Units by which an image may fall short of the sheet that it covers.
constexpr double cover_slack = 1;
// In units, and in its height. What is wider may have words, also as an image or as outlines.
constexpr double widest_icon = 32, icon_aspect = 1.5;

struct State {
    QPDFMatrix place;
    Box clip;
    // Anything but a rectangle, transparency or a blend: what is drawn is not what is seen.
    bool is_special = false;
    int text_mode = 0;
    bool is_fill_transparent = false;
    QPDFObjectHandle form = QPDFObjectHandle::newNull();
    // In a form that can be switched off, or in an annotation.
    bool is_optional = false;
    bool is_annotation = false;
};

Box box_of(const QPDFMatrix &place, double x0, double y0, double x1, double y1) {
    Box box{1e30, 1e30, -1e30, -1e30};
    for (const double x : {x0, x1}) {
        for (const double y : {y0, y1}) {
            double px = 0, py = 0;
            place.transform(x, y, px, py);
            box = {std::min(box.left, px), std::min(box.bottom, py), std::max(box.right, px), std::max(box.top, py)};
        }
    }
    return box;
}

// Clockwise quarter turns of an image as its page is drawn; -1 where it is mirrored or askew.
int turns_of(const QPDFMatrix &place) {
    const double least = 1e-3 * (std::abs(place.a) + std::abs(place.b) + std::abs(place.c) + std::abs(place.d));
    auto is_none = [&](double value) { return std::abs(value) <= least; };
    if (is_none(place.b) && is_none(place.c)) {
        return place.a > 0 && place.d > 0 ? 0 : place.a < 0 && place.d < 0 ? 2 : -1;
    }
    if (!is_none(place.a) || !is_none(place.d)) return -1;
    return place.b < 0 && place.c > 0 ? 1 : place.b > 0 && place.c < 0 ? 3 : -1;
}

bool covers(const Box &box, const Box &sheet) {
    return box.left <= sheet.left + cover_slack && box.bottom <= sheet.bottom + cover_slack && box.right >= sheet.right - cover_slack
           && box.top >= sheet.top - cover_slack;
}

// Follows the operators of a page or of a form on it.
class Follower : public QPDFObjectHandle::ParserCallbacks {
  public:
    // `scratch` takes the unpacked operators: a new object in the document itself would make qpdf read all of its others.
    Follower(QPDF &scratch, Findings &findings, QPDFObjectHandle resources, State state, int depth)
        : scratch(scratch), findings(findings), resources(resources), state(state), depth(depth) {}

    // Unpacks operators, which `pipe` gives, and follows them. False where there are too many.
    template <typename Pipe> bool follow_all(const Pipe &pipe) {
        std::string operators;
        pdf::Collector collector(operators, operator_byte_limit - findings.operator_bytes);
        pipe(collector);
        findings.operator_bytes += operators.size();
        if (collector.is_full) return false;
        QPDFObjectHandle::newStream(&scratch, operators).parseAsContents(this);
        return true;
    }

    void handleObject(QPDFObjectHandle object) override {
        if (object.isInlineImage()) {
            findings.has_other = true;
            if (!is_optional()) findings.overlay_text(false);
            if (!state.is_annotation) findings.unlisted_area += box_of(state.place, 0, 0, 1, 1).common(findings.sheet).area();
            return;
        }
        if (!object.isOperator()) {
            if (operands.size() < 64) operands.push_back(object);
            return;
        }
        follow(object.getOperatorValue());
        operands.clear();
    }
    void handleEOF() override {}

    // Follows a form or the appearance of an annotation.
    void enter(QPDFObjectHandle object) {
        if (depth >= depth_limit || findings.operator_bytes >= operator_byte_limit || findings.form_count++ >= form_limit) {
            findings.is_partial = findings.has_other = true;
            return;
        }
        auto dictionary = object.getDict();
        State inner = state;
        inner.form = object;
        inner.is_optional = is_optional() || !dictionary.getKey("/OC").isNull();
        auto matrix = dictionary.getKey("/Matrix"), bounds = dictionary.getKey("/BBox");
        if (matrix.isMatrix()) inner.place.concat(QPDFMatrix(matrix.getArrayAsMatrix()));
        if (bounds.isRectangle()) {
            auto box = bounds.getArrayAsRectangle();
            inner.clip = inner.clip.common(box_of(inner.place, box.llx, box.lly, box.urx, box.ury));
        }
        auto own = dictionary.getKey("/Resources");
        Follower follower(scratch, findings, own.isDictionary() ? own : resources, inner, depth + 1);
        const bool is_followed = follower.follow_all(
            [&](Pipeline &pipe) { object.pipeStreamData(&pipe, nullptr, 0, qpdf_dl_specialized, true, false); });
        if (!is_followed) findings.is_partial = findings.has_other = true;
    }

  private:
    bool is_optional() const { return state.is_optional || std::count(marks.begin(), marks.end(), true) > 0; }

    double number(size_t index) { return index < operands.size() ? operands[index].getNumericValue() : 0; }

    QPDFObjectHandle resource(const char *kind) {
        if (operands.empty() || !operands.back().isName()) return QPDFObjectHandle::newNull();
        auto all = resources.isDictionary() ? resources.getKey(kind) : QPDFObjectHandle::newNull();
        return all.isDictionary() ? all.getKey(operands.back().getName()) : QPDFObjectHandle::newNull();
    }

    void follow(const std::string &name) {
        if (name == "q") {
            if (stack.size() < 256) stack.push_back(state);
        } else if (name == "Q" && !stack.empty()) {
            state = stack.back();
            stack.pop_back();
        } else if (name == "cm") {
            state.place.concat(QPDFMatrix(number(0), number(1), number(2), number(3), number(4), number(5)));
        } else if (name == "re") {
            path = box_of(state.place, number(0), number(1), number(0) + number(2), number(1) + number(3));
            path_count += 1;
        } else if (name == "m" || name == "l" || name == "c" || name == "v" || name == "y") {
            path_count += 2;
        } else if (name == "W" || name == "W*") {
            if (path_count == 1) {
                state.clip = state.clip.common(path);
            } else {
                state.is_special = true;
            }
        } else if (name == "n") {
            path_count = 0;
        } else if (pdf::is_painting(name)) {
            path_count = 0;
            findings.has_other = true;
        } else if (name == "scn") {
            if (resource("/Pattern").isStream()) findings.has_pattern = true;
        } else if (name == "Tr") {
            state.text_mode = static_cast<int>(std::clamp(number(0), 0.0, 7.0));
        } else if (pdf::shows_text(name)) {
            show_text();
        } else if (name == "gs") {
            check(resource("/ExtGState"));
        } else if (name == "BDC" || name == "BMC") {
            if (marks.size() < 256) marks.push_back(!operands.empty() && operands[0].isNameAndEquals("/OC"));
        } else if (name == "EMC") {
            if (!marks.empty()) marks.pop_back();
        } else if (name == "Do") {
            draw(resource("/XObject"));
        }
    }

    void show_text() {
        const bool is_unpainted = state.text_mode == 3 || (state.text_mode == 0 && state.is_fill_transparent);
        const unsigned kind = is_unpainted && !state.is_annotation ? PDF_TEXT_HIDDEN : is_optional() ? PDF_TEXT_OPTIONAL : PDF_TEXT_IN_FRONT;
        findings.texts.push_back({text_count++, kind, state.form});
        if (state.text_mode >= 4) state.is_special = true;
        if (kind != PDF_TEXT_HIDDEN) findings.has_other = true;
    }

    void check(QPDFObjectHandle graphics) {
        if (!graphics.isDictionary()) return;
        auto mask = graphics.getKey("/SMask"), blend = graphics.getKey("/BM"), alpha = graphics.getKey("/ca");
        if (alpha.isNumber()) state.is_fill_transparent = alpha.getNumericValue() == 0;
        if ((!mask.isNull() && !mask.isNameAndEquals("/None")) || (alpha.isNumber() && alpha.getNumericValue() != 1)
            || (!blend.isNull() && !blend.isNameAndEquals("/Normal") && !blend.isNameAndEquals("/Compatible"))) {
            state.is_special = true;
        }
        auto group = mask.isDictionary() ? mask.getKey("/G") : mask;
        if (!group.isStream() || !findings.drawn.insert(group.getObjGen()).second) return;
        // As in an annotation, the text of a soft mask is seen, and its images are no scans.
        State masking = state;
        masking.is_optional = masking.is_annotation = true;
        Follower(scratch, findings, resources, masking, depth).enter(group);
    }

    void draw(QPDFObjectHandle object) {
        if (object.isStream()) findings.drawn.insert(object.getObjGen());
        auto kind = object.isStream() ? object.getDict().getKey("/Subtype") : QPDFObjectHandle::newNull();
        if (kind.isNameAndEquals("/Form")) return enter(object);
        if (state.is_annotation) return;
        if (!object.isStream()) {
            findings.missing_count += 1;
            findings.missing_area += box_of(state.place, 0, 0, 1, 1).common(findings.sheet).area();
        } else if (kind.isNameAndEquals("/Image")) {
            draw_image(object);
        }
    }

    void draw_image(QPDFObjectHandle object) {
        const Box box = box_of(state.place, 0, 0, 1, 1);
        const bool is_certain = !is_optional() && object.getDict().getKey("/OC").isNull();
        const bool is_cover = is_certain && !state.is_special && covers(box.common(state.clip), findings.sheet)
                              && turns_of(state.place) >= 0 && is_opaque(object);
        if (is_cover) {
            findings.images.clear();
            findings.has_other = false;
            findings.missing_count = 0;
            findings.missing_area = findings.unlisted_area = 0;
        }
        if (is_certain) findings.overlay_text(is_cover);
        if (findings.images.size() == image_limit) findings.unlisted_area += box.common(findings.sheet).area();
        if (findings.images.size() < image_limit) findings.images.push_back({object, state.place, box});
        if (state.is_special || !state.clip.contains(box) || !is_certain) findings.is_special = true;
    }

    QPDF &scratch;
    Findings &findings;
    QPDFObjectHandle resources;
    State state;
    const int depth;
    std::vector<State> stack;
    std::vector<QPDFObjectHandle> operands;
    // The open marked contents, and whether each can be switched off.
    std::vector<bool> marks;
    Box path;
    int path_count = 0;
    int text_count = 0;
};

// Whether an annotation only marks where a comment or an attachment is, instead of showing words of its own.
bool is_icon(QPDF &scratch, Findings &findings, QPDFObjectHandle annotation, QPDFObjectHandle appearance, const State &state) {
    auto kind = annotation.getKey("/Subtype");
    if (!annotation.isIndirect() || !(kind.isNameAndEquals("/Text") || kind.isNameAndEquals("/FileAttachment") || kind.isNameAndEquals("/Sound"))) return false;
    const auto box = annotation.getKey("/Rect").getArrayAsRectangle();
    const double width = std::abs(box.urx - box.llx), height = std::abs(box.ury - box.lly);
    if (!appearance.isStream()) return true;
    if (std::max(width, height) > widest_icon || width > icon_aspect * height) return false;
    Findings own;
    own.operator_bytes = findings.operator_bytes;
    own.form_count = findings.form_count;
    Follower(scratch, own, QPDFObjectHandle::newNull(), state, 0).enter(appearance);
    findings.operator_bytes = own.operator_bytes;
    findings.form_count = own.form_count;
    return own.texts.empty() && !own.is_partial;
}

void follow_annotations(QPDF &scratch, Findings &findings, QPDFObjectHandle page) {
    auto annotations = page.getKey("/Annots");
    if (!annotations.isArray()) return;
    findings.is_partial = findings.is_partial || annotations.getArrayNItems() > annotation_limit;
    State state;
    state.is_optional = state.is_annotation = true;
    for (int index = 0; index < std::min(annotations.getArrayNItems(), annotation_limit); index++) {
        auto annotation = annotations.getArrayItem(index);
        if (!annotation.isDictionary()) continue;
        auto kind = annotation.getKey("/Subtype");
        if (kind.isNameAndEquals("/Link") || kind.isNameAndEquals("/Popup")) continue;
        findings.has_other = true;
        auto appearance = QPDFAnnotationObjectHelper(annotation).getAppearanceStream("/N");
        if (is_icon(scratch, findings, annotation, appearance, state)) {
            findings.icons.insert(annotation.getObjGen());
        } else if (appearance.isStream()) {
            const size_t text_count = findings.texts.size();
            Follower(scratch, findings, QPDFObjectHandle::newNull(), state, 0).enter(appearance);
            if (kind.isNameAndEquals("/Widget") && findings.texts.size() > text_count) findings.has_stored_values = true;
        }
        pdf::note_value(findings, annotation);
        // A viewer may draw these from their values, for which no operator stands.
        if (kind.isNameAndEquals("/Widget") || kind.isNameAndEquals("/FreeText")) findings.texts.push_back({-1, PDF_TEXT_OPTIONAL, state.form});
    }
}

// Pixels in a point, along a row and along a column.
std::pair<double, double> densities_of(Image image) {
    auto dictionary = image.object.getDict();
    double width = dictionary.getKey("/Width").getNumericValue(), height = dictionary.getKey("/Height").getNumericValue();
    // A scan in layers has its letters in a mask that is finer than its colours.
    for (const char *name : {"/SMask", "/Mask"}) {
        auto mask = dictionary.getKey(name);
        if (!mask.isStream()) continue;
        auto mask_width = mask.getDict().getKey("/Width"), mask_height = mask.getDict().getKey("/Height");
        if (mask_width.isNumber()) width = std::max(width, mask_width.getNumericValue());
        if (mask_height.isNumber()) height = std::max(height, mask_height.getNumericValue());
    }
    const double across = std::hypot(image.place.a, image.place.b), up = std::hypot(image.place.c, image.place.d);
    return across > 0 && up > 0 ? std::pair(width / across, height / up) : std::pair(0.0, 0.0);
}

double density_of(const Image &image) {
    const auto [across, up] = densities_of(image);
    return std::max(across, up);
}

// The resolution of a page's images, in pixels per point: the greatest that a fiftieth of the page has. Logos and rules do not
// tell what a page was scanned at; strips of a scan do together.
double density_of(const Findings &findings) {
    std::vector<std::pair<double, double>> shares;
    for (const Image &image : findings.images) {
        shares.push_back({density_of(image), image.box.common(findings.sheet).area() / findings.sheet.area()});
    }
    std::sort(shares.rbegin(), shares.rend());
    double sum = 0;
    for (const auto &[density, share] : shares) {
        sum += share;
        if (sum >= 0.02) return density;
    }
    return 0;
}

double unit_of(QPDFObjectHandle page) {
    auto unit = page.getKey("/UserUnit");
    const double value = unit.isNumber() ? unit.getNumericValue() : 1;
    return value > 0 && value <= 1000 ? value : 1;
}

Box box_of(QPDFObjectHandle rectangle) {
    const auto box = rectangle.getArrayAsRectangle();
    return box_of(QPDFMatrix(), box.llx, box.lly, box.urx, box.ury);
}

// Where a box of a page is in its layer, in shares of the sides.
Box in_layer(QPDFObjectHandle page, const Box &box) {
    QPDFMatrix back;
    back.scale(1.0 / static_cast<double>(PDF_LAYER_SIDE), 1.0 / static_cast<double>(PDF_LAYER_SIDE));
    back.concat(pdf::inverse(pdf::layer_matrix(page)));
    return box_of(back, box.left, box.bottom, box.right, box.top);
}

} // namespace

int pdf::page_turns(QPDFObjectHandle page) {
    auto rotation = QPDFPageObjectHelper(page).getAttribute("/Rotate", false);
    if (!rotation.isInteger()) return 0;
    return static_cast<int>(((rotation.getIntValue() / 90) % 4 + 4) % 4);
}

Box pdf::shown_box(QPDFObjectHandle page) {
    QPDFPageObjectHelper helper(page);
    auto media = helper.getMediaBox(), crop = helper.getCropBox();
    // Readers take a page without a size for US Letter.
    const Box whole = media.isRectangle() ? box_of(media) : Box{0, 0, 612, 792};
    return crop.isRectangle() && box_of(crop).common(whole).area() > 0 ? box_of(crop).common(whole) : whole;
}

QPDFMatrix pdf::layer_matrix(QPDFObjectHandle page) {
    const Box box = shown_box(page);
    const double side = PDF_LAYER_SIDE, width = box.width() / side, height = box.height() / side;
    switch (page_turns(page)) {
    case 1: return {0, height, width, 0, box.left, box.bottom};
    case 2: return {-width, 0, 0, height, box.right, box.bottom};
    case 3: return {0, -height, -width, 0, box.right, box.top};
    default: return {width, 0, 0, -height, box.left, box.top};
    }
}

bool pdf::follow(pdf_contents &contents, int index, bool follows_contents) {
    if (contents.page_index == index) return true;
    contents.page_index = -1;
    auto page = contents.pages[static_cast<size_t>(index)];
    QPDFPageObjectHelper helper(page);
    Findings &findings = contents.findings;
    findings = Findings();
    findings.sheet = shown_box(page);
    State state;
    state.clip = findings.sheet;
    QPDF scratch;
    scratch.setSuppressWarnings(true);
    scratch.emptyPDF();
    Follower follower(scratch, findings, helper.getAttribute("/Resources", false), state, 0);
    if (follows_contents && !follower.follow_all([&](Pipeline &pipe) { helper.pipeContents(&pipe); })) return false;
    follow_annotations(scratch, findings, page);
    if (follows_contents) contents.page_index = index;
    return true;
}

pdf_contents *pdf_contents_open(const uint8_t *bytes, size_t byte_count) {
    return answer_or<pdf_contents *>(nullptr, [&] {
        auto contents = std::make_unique<pdf_contents>();
        contents->document.setSuppressWarnings(true);
        contents->document.processMemoryFile("image", reinterpret_cast<const char *>(bytes), byte_count);
        contents->pages = contents->document.getAllPages();
        contents->is_damaged = contents->document.anyWarnings();
        return contents.release();
    });
}

void pdf_contents_close(pdf_contents *contents) { delete contents; }

int pdf_contents_page_count(pdf_contents *contents) { return static_cast<int>(contents->pages.size()); }

bool pdf_contents_is_page(pdf_contents *contents, int index) {
    return answer_or(false, [&] { return contents->pages.at(static_cast<size_t>(index)).isDictionary(); });
}

bool pdf_contents_may_have_text(pdf_contents *contents, int index) {
    return answer_or(true, [&] {
        QPDFPageObjectHelper page(contents->pages.at(static_cast<size_t>(index)));
        auto resources = page.getAttribute("/Resources", false);
        if (!resources.isDictionary() || page.getObjectHandle().hasKey("/Annots")) return true;
        auto fonts = resources.getKey("/Font");
        return (fonts.isDictionary() && !fonts.getKeys().empty()) || !page.getFormXObjects().empty();
    });
}

bool pdf_contents_look(pdf_contents *contents, int index, bool follows_contents, pdf_look *look) {
    *look = pdf_look{};
    look->user_unit = 1;
    return answer_or(false, [&] {
        auto page = contents->pages.at(static_cast<size_t>(index));
        look->user_unit = unit_of(page);
        if (!follow(*contents, index, follows_contents)) return false;
        const Findings &findings = contents->findings;
        if (findings.sheet.area() <= 0) return false;
        double covered = findings.unlisted_area / findings.sheet.area();
        for (const Image &image : findings.images) covered += image.box.common(findings.sheet).area() / findings.sheet.area();
        look->dpi = 72 * density_of(findings) / look->user_unit;
        look->image_share = std::min(covered, 1.0);
        look->image_count = static_cast<int>(findings.images.size());
        look->missing_count = findings.missing_count;
        look->missing_share = std::min(findings.missing_area / findings.sheet.area(), 1.0);
        look->is_complete = !findings.is_partial;
        look->choice_count = findings.choice_count;
        look->needs_excerpt = findings.needs_substitutes || !findings.icons.empty()
                              || (findings.has_stored_values && pdf::needs_appearances(contents->document.getRoot().getKey("/AcroForm")));
        for (const pdf::Text &text : findings.texts) look->text_kinds |= text.kind;
        look->is_one_image = findings.images.size() == 1 && findings.missing_count == 0 && !findings.has_other
                             && !findings.is_special && covered >= 0.5 && is_opaque(findings.images[0].object)
                             && turns_of(findings.images[0].place) >= 0;
        if (look->is_one_image) {
            look->quarter_turns = (turns_of(findings.images[0].place) + page_turns(page)) % 4;
            const auto [across, up] = densities_of(findings.images[0]);
            look->row_dpi = 72 * across / look->user_unit;
            look->column_dpi = 72 * up / look->user_unit;
            // There y counts downward.
            const Box shown = in_layer(page, findings.images[0].box);
            look->image_left = shown.left;
            look->image_top = shown.bottom;
            look->image_right = shown.right;
            look->image_bottom = shown.top;
        }
        return true;
    });
}
