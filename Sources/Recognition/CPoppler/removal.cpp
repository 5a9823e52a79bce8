// The drawing operators of a page without some of its text.

#include "writing.h"

using Object = QPDFObjectHandle;

namespace {

// The operators that one stream loses, by their index among those that show text.
struct Removals {
    Object form;
    std::set<int> indices;
};

// Passes operators on, except some of those that show text.
class TextRemover : public Object::TokenFilter {
public:
    explicit TextRemover(const std::set<int> &indices) : indices(indices) {}

    void handleToken(const QPDFTokenizer::Token &token) override {
        if (token.getType() == QPDFTokenizer::tt_string) string_start = pending.size();
        pending += token.getRawValue();
        if (token.getType() != QPDFTokenizer::tt_word) return;
        const std::string &name = token.getValue();
        // The quotation marks also begin a line, and one sets the spacing.
        if (pdf::shows_text(name) && indices.count(text_count++) != 0) {
            pending = name[0] == 'T' ? " " : pending.substr(0, string_start) + " () " + name;
        }
        write(pending);
        pending.clear();
        string_start = 0;
    }

    void handleEOF() override { write(pending); }

private:
    const std::set<int> &indices;
    // The operands so far, and where the last string among them begins.
    std::string pending;
    size_t string_start = 0;
    int text_count = 0;
};

} // namespace

pdf::Operators pdf::without_text(pdf_contents &contents, int index, unsigned kinds) {
    if (!follow(contents, index)) throw std::runtime_error("the page has too many drawing operators");
    std::map<QPDFObjGen, Removals> streams;
    for (const Text &text : contents.findings.texts) {
        if ((text.kind & kinds) == 0) continue;
        Removals &own = streams[text.form.getObjGen()];
        own.form = text.form;
        own.indices.insert(text.index);
    }
    Operators changed;
    for (auto &[id, own] : streams) {
        Collector collector(changed[id], SIZE_MAX);
        TextRemover remover(own.indices);
        if (own.form.isStream()) {
            own.form.filterAsContents(&remover, &collector);
        } else {
            contents.pages[static_cast<size_t>(index)].filterPageContents(&remover, &collector);
        }
    }
    return changed;
}
