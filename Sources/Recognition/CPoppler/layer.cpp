// Puts a text layer on a page of a document in memory, and notes each object that this changes.

#include <cmath>
#include <set>

#include "writing.h"

#include <qpdf/QPDFPageObjectHelper.hh>

using Object = QPDFObjectHandle;

namespace {

// Passes operators on, without some of those that show text.
class TextRemover : public Object::TokenFilter {
  public:
    explicit TextRemover(const std::set<int> &removed) : removed(removed) {}

    void handleToken(const QPDFTokenizer::Token &token) override {
        pending += token.getRawValue();
        if (token.getType() != QPDFTokenizer::tt_word) return;
        const std::string &name = token.getValue();
        if (pdf::shows_text(name) && removed.count(text_count++) != 0) pending = name[0] == 'T' ? " " : " T* ";
        handleEOF();
    }

    void handleEOF() override {
        write(pending);
        pending.clear();
    }

  private:
    const std::set<int> &removed;
    // The operands so far.
    std::string pending;
    int text_count = 0;
};

void set_bytes(pdf_contents &contents, Object stream, const std::string &bytes) {
    stream.replaceStreamData(pdf::deflated(bytes), Object::newName("/FlateDecode"), Object::newNull());
    contents.changes[stream.getObjGen()] = stream;
}

void remove_hidden_text(pdf_contents &contents, int index) {
    if (!pdf::follow(contents, index)) return;
    std::map<QPDFObjGen, std::pair<Object, std::set<int>>> streams;
    for (pdf::Text &text : contents.findings.texts) {
        if (!text.is_hidden) continue;
        auto &[form, removed] = streams[text.form.getObjGen()];
        form = text.form;
        removed.insert(text.index);
    }
    Object page = contents.pages[static_cast<size_t>(index)];
    for (auto &[id, stream] : streams) {
        auto &[form, removed] = stream;
        std::string operators;
        pdf::Collector collector(operators, SIZE_MAX);
        TextRemover remover(removed);
        if (form.isStream()) {
            form.filterAsContents(&remover, &collector);
            set_bytes(contents, form, operators);
        } else {
            page.filterPageContents(&remover, &collector);
            page.replaceKey("/Contents", pdf::add_stream(contents, operators));
        }
        contents.changes[page.getObjGen()] = page;
    }
    contents.page_index = -1;
}

// A dictionary that only this page has: resources are often shared.
Object own(Object dictionary) { return dictionary.isDictionary() ? dictionary.shallowCopy() : Object::newDictionary(); }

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
    if (layer.replaces_hidden_text) remove_hidden_text(contents, index);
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
