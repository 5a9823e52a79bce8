// The drawing operators of a page without some of its text, or with that text elsewhere.

#include <charconv>
#include <cmath>
#include <deque>

#include "writing.h"

using Object = QPDFObjectHandle;

namespace {

// The `cm` operators that move text, and that undo the move. Both are empty for text that is removed.
struct Edit {
    std::string before, after;
};

// With all the digits of a double: a move may change a size by a billionth.
std::string operator_of(const QPDFMatrix &matrix) {
    std::string text = " ";
    for (const double value : {matrix.a, matrix.b, matrix.c, matrix.d, matrix.e, matrix.f}) {
        char digits[64];
        const double bounded = std::fabs(value) < 1e15 ? value : 0;
        text.append(digits, std::to_chars(digits, digits + sizeof digits, bounded, std::chars_format::fixed, 17).ptr) += " ";
    }
    return text + "cm ";
}

// Passes operators on, and edits some of those that show text.
class TextEditor : public Object::TokenFilter {
  public:
    explicit TextEditor(const std::map<int, const Edit *> &edits) : edits(edits) {}

    void handleToken(const QPDFTokenizer::Token &token) override {
        if (token.getType() == QPDFTokenizer::tt_string) string_start = pending.size();
        pending += token.getRawValue();
        if (token.getType() != QPDFTokenizer::tt_word) return;
        const std::string &name = token.getValue();
        if (pdf::shows_text(name)) {
            const auto found = edits.find(text_count++);
            begin(found == edits.end() ? nullptr : found->second);
            // The quotation marks also begin a line, and one sets the spacing.
            if (active != nullptr && active->before.empty()) pending = name[0] == 'T' ? " " : pending.substr(0, string_start) + " () " + name;
        } else if (name[0] != 'T' && name != "BDC" && name != "EMC" && name != "ET" && name != "BT") {
            // A move lasts as long as it can, because poppler places /ActualText only at its end.
            begin(nullptr);
        }
        write(pending);
        pending.clear();
        string_start = 0;
    }

    void handleEOF() override { write(pending); }

  private:
    void begin(const Edit *edit) {
        if (edit == active) return;
        if (active != nullptr) write(active->after);
        if (edit != nullptr) write(edit->before);
        active = edit;
    }

    const std::map<int, const Edit *> &edits;
    const Edit *active = nullptr;
    // The operands so far, and where the last string among them begins.
    std::string pending;
    size_t string_start = 0;
    int text_count = 0;
};

} // namespace

pdf::Operators pdf::without_text(pdf_contents &contents, int index, unsigned kinds, const std::vector<pdf_move> &moves) {
    if (!follow(contents, index)) throw std::runtime_error("the page has too many drawing operators");
    // A form that is drawn more than once is edited as its first drawing asks.
    std::map<QPDFObjGen, std::pair<Object, std::map<int, const Edit *>>> streams;
    const Edit removal;
    std::deque<Edit> edits;
    const Text *last = nullptr;
    for (const Text &text : contents.findings.texts) {
        if (text.index < 0) continue;
        const bool is_removed = (text.kind & kinds) != 0;
        if (!is_removed && text.run >= moves.size()) continue;
        if (!is_removed && (last == nullptr || last->run != text.run || !(last->place == text.place))) {
            const pdf_move &move = moves[text.run];
            QPDFMatrix shown = contents.findings.shown;
            shown.concat(text.place);
            QPDFMatrix own = inverse(shown);
            own.concat(QPDFMatrix(move.a, move.b, move.c, move.d, move.x, move.y));
            own.concat(shown);
            const bool stays = !std::isfinite(own.a + own.d) || (move.a == 1 && move.b == 0 && move.x == 0);
            edits.push_back(stays ? Edit{" ", " "} : Edit{operator_of(own), operator_of(inverse(own))});
            last = &text;
        }
        auto &[form, own] = streams[text.form.getObjGen()];
        form = text.form;
        own.emplace(text.index, is_removed ? &removal : &edits.back());
    }
    Operators changed;
    for (auto &[id, stream] : streams) {
        auto &[form, own] = stream;
        Collector collector(changed[id], SIZE_MAX);
        TextEditor editor(own);
        if (form.isStream()) {
            form.filterAsContents(&editor, &collector);
        } else {
            contents.pages[static_cast<size_t>(index)].filterPageContents(&editor, &collector);
        }
    }
    return changed;
}
