// The drawing operators of a page without some of its text.

#include "writing.h"

using Object = QPDFObjectHandle;

namespace {

// Passes operators on, without some of those that show text.
class TextRemover : public Object::TokenFilter {
  public:
    explicit TextRemover(const std::set<int> &removed) : removed(removed) {}

    void handleToken(const QPDFTokenizer::Token &token) override {
        if (token.getType() == QPDFTokenizer::tt_string) string_start = pending.size();
        pending += token.getRawValue();
        if (token.getType() != QPDFTokenizer::tt_word) return;
        const std::string &name = token.getValue();
        // The quotation marks also begin a line, and one sets the spacing.
        if (pdf::shows_text(name) && removed.count(text_count++) != 0) {
            pending = name[0] == 'T' ? " " : pending.substr(0, string_start) + " () " + name;
        }
        handleEOF();
    }

    void handleEOF() override {
        write(pending);
        pending.clear();
        string_start = 0;
    }

  private:
    const std::set<int> &removed;
    // The operands so far, and where the last string among them begins.
    std::string pending;
    size_t string_start = 0;
    int text_count = 0;
};

} // namespace

pdf::Operators pdf::without_text(pdf_contents &contents, int index, unsigned kinds) {
    if (!follow(contents, index)) throw std::runtime_error("the page has too many drawing operators");
    std::map<QPDFObjGen, std::pair<Object, std::set<int>>> streams;
    for (Text &text : contents.findings.texts) {
        if ((text.kind & kinds) == 0 || text.index < 0) continue;
        auto &[form, removed] = streams[text.form.getObjGen()];
        form = text.form;
        removed.insert(text.index);
    }
    Operators changed;
    for (auto &[id, stream] : streams) {
        auto &[form, removed] = stream;
        Collector collector(changed[id], SIZE_MAX);
        TextRemover remover(removed);
        if (form.isStream()) {
            form.filterAsContents(&remover, &collector);
        } else {
            contents.pages[static_cast<size_t>(index)].filterPageContents(&remover, &collector);
        }
    }
    return changed;
}
