// Puts a text layer on a page of a document in memory, and notes each object that this changes.

#include <cmath>

#include "writing.h"

#include <qpdf/QPDFPageObjectHelper.hh>

using Object = QPDFObjectHandle;

namespace {

void set_bytes(pdf_contents &contents, Object stream, const std::string &bytes) {
    stream.replaceStreamData(pdf::deflated(bytes), Object::newName("/FlateDecode"), Object::newNull());
    contents.changes[stream.getObjGen()] = stream;
}

// A dictionary that only this page has: resources are often shared.
Object own(Object dictionary) { return dictionary.isDictionary() ? dictionary.shallowCopy() : Object::newDictionary(); }

// Gives a page its own copies of the forms that change, because other pages may draw them too.
class FormCopier {
  public:
    FormCopier(pdf_contents &contents, const pdf::Operators &changed) : contents(contents), changed(changed) {}

    // Resources with the copies in them; uninitialised where nothing changes.
    Object with_copies(Object resources) {
        if (!resources.isDictionary() || !resources.getKey("/XObject").isDictionary()) return {};
        Object forms = own(resources.getKey("/XObject"));
        bool has_copy = false;
        for (const std::string &name : forms.getKeys()) {
            Object copy = copy_of(forms.getKey(name));
            if (copy.isInitialized()) forms.replaceKey(name, copy);
            has_copy = has_copy || copy.isInitialized();
        }
        if (!has_copy) return {};
        resources = own(resources);
        resources.replaceKey("/XObject", forms);
        return resources;
    }

  private:
    Object copy_of(Object form) {
        const QPDFObjGen id = form.getObjGen();
        if (!form.isFormXObject() || contents.findings.drawn.count(id) == 0) return {};
        // The empty entry ends a circle of forms.
        if (!copies.emplace(id, Object()).second) return copies[id];
        Object resources = with_copies(form.getDict().getKey("/Resources"));
        if (!resources.isInitialized() && changed.count(id) == 0) return {};
        Object copy = form.copyStream();
        if (resources.isInitialized()) copy.getDict().replaceKey("/Resources", resources);
        if (changed.count(id) != 0) set_bytes(contents, copy, changed.at(id));
        return copies[id] = contents.changes[copy.getObjGen()] = copy;
    }

    pdf_contents &contents;
    const pdf::Operators &changed;
    std::map<QPDFObjGen, Object> copies;
};

void remove_text(pdf_contents &contents, int index, unsigned kinds) {
    const pdf::Operators changed = pdf::without_text(contents, index, kinds);
    if (changed.empty()) return;
    Object page = contents.pages[static_cast<size_t>(index)];
    Object resources = FormCopier(contents, changed).with_copies(QPDFPageObjectHelper(page).getAttribute("/Resources", false));
    if (resources.isInitialized()) page.replaceKey("/Resources", resources);
    if (changed.count(QPDFObjGen()) != 0) page.replaceKey("/Contents", pdf::add_stream(contents, changed.at(QPDFObjGen())));
    contents.changes[page.getObjGen()] = page;
    contents.page_index = -1;
}

void add_text(pdf_contents &contents, Object page, const std::string &operators) {
    if (!contents.font.isInitialized()) contents.font = pdf::make_font(contents);
    Object resources = own(QPDFPageObjectHelper(page).getAttribute("/Resources", false));
    Object fonts = own(resources.getKey("/Font"));
    fonts.replaceKey("/OCRLayer", contents.font);
    resources.replaceKey("/Font", fonts);
    page.replaceKey("/Resources", resources);
    std::string text = "q " + pdf::matrix_text(pdf::layer_matrix(page)) + "cm " + operators + " Q\n";
    // In a tagged document everything is either in its structure or an artifact.
    if (contents.document.getRoot().hasKey("/StructTreeRoot")) text = "/Artifact BMC " + text + "EMC\n";
    // In front, where no state that the page leaves behind can move it.
    page.addPageContents(pdf::add_stream(contents, text), true);
}

// Turns everything on a page clockwise around its middle. The page grows by what its corners need.
void straighten(pdf_contents &contents, Object page, double degrees) {
    const pdf::Box box = pdf::shown_box(page);
    const double cosine = std::cos(degrees * M_PI / 180), sine = std::sin(degrees * M_PI / 180);
    QPDFMatrix turn;
    turn.translate((box.left + box.right) / 2, (box.bottom + box.top) / 2);
    turn.concat(QPDFMatrix(cosine, -sine, sine, cosine, 0, 0));
    turn.translate(-(box.left + box.right) / 2, -(box.bottom + box.top) / 2);
    std::string clip;
    for (const double value : {box.left, box.bottom, box.width(), box.height()}) clip += pdf::number_text(value) + " ";
    page.addPageContents(pdf::add_stream(contents, pdf::matrix_text(turn) + "cm " + clip + "re W n\n"), true);
    const Object::Rectangle grown = turn.transformRectangle({box.left, box.bottom, box.right, box.top});
    for (const char *key : {"/MediaBox", "/CropBox"}) page.replaceKey(key, Object::newArray(grown));
}

} // namespace

Object pdf::add_object(pdf_contents &contents, const std::string &text) {
    Object object = contents.document.makeIndirectObject(Object::parse(&contents.document, text));
    return contents.changes[object.getObjGen()] = object;
}

Object pdf::add_stream(pdf_contents &contents, const std::string &bytes) {
    Object stream = Object::newStream(&contents.document);
    set_bytes(contents, stream, bytes);
    return stream;
}

void pdf::add_layer(pdf_contents &contents, int index, const pdf_layer &layer) {
    Object page = contents.pages.at(static_cast<size_t>(index));
    if (layer.removed_text != 0) remove_text(contents, index, layer.removed_text);
    if (*layer.operators == 0 && layer.quarter_turns % 4 == 0 && layer.skew_degrees == 0) return;
    contents.changes[page.getObjGen()] = page;
    contents.page_index = -1;
    if (*layer.operators != 0) add_text(contents, page, layer.operators);
    if (layer.skew_degrees != 0) straighten(contents, page, layer.skew_degrees);
    if (layer.quarter_turns % 4 != 0) {
        page.replaceKey("/Rotate", Object::newInteger((page_turns(page) + layer.quarter_turns) % 4 * 90));
    }
}

bool pdf_contents_add_layer(pdf_contents *contents, int index, int page_count, pdf_layer layer) {
    return pdf::attempt([&] {
        if (contents->pages.size() != static_cast<size_t>(page_count)) throw std::runtime_error("its page tree is damaged");
        pdf::add_layer(*contents, index, layer);
    });
}
