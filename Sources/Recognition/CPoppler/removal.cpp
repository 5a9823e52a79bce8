// The drawing operators of a page without some of its text, or with that text elsewhere.

#include <charconv>
#include <cmath>
#include <deque>

#include "ligatures.h"
#include "writing.h"

#include <qpdf/QUtil.hh>

using Object = QPDFObjectHandle;

namespace {

// The `cm` operators that move text, and that undo the move. Both are empty for text that is removed.
struct Edit {
    std::string before, after;
    // What was painted through the removed glyphs goes with them.
    bool empties_clip = false;
};

// What changes in one stream, by the index of a text operator or of a `Do`.
struct Changes {
    Object form;
    std::map<int, const Edit *> edits;
    std::map<int, size_t> ended_counts;
    std::map<int, QPDFObjGen> copies;
    std::set<int> wrapped_spans;
    std::map<int, std::vector<bool>> omitted_strings;
    std::vector<bool> omitted_strokes;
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

// Marks of embedding and line breaking.
bool is_invisible(unsigned code) {
    return code == 0xAD || code == 0x200B || (code >= 0x202A && code <= 0x202E) || (code >= 0x2060 && code <= 0x206F) || code == 0xFEFF;
}

// Joiners, marks of direction and variation selectors. They decide the spelling or the order in other scripts than those of `is_plain`.
bool is_shaping(unsigned code) { return (code >= 0x200C && code <= 0x200F) || code == 0x061C || code == 0x034F || (code >= 0xFE00 && code <= 0xFE0F); }

// Latin, Greek, Cyrillic and punctuation.
bool is_plain(unsigned code) { return code < 0x0530 || (code >= 0x1E00 && code < 0x2060); }

// Layout programs write indents and tabs as control characters, which would count as glyphs without a character.
// An empty or invisible text would erase what is drawn.
std::string without_controls(const std::string &actual_text, bool may_erase) {
    std::string text = Object::newString(actual_text).getUTF8Value();
    std::replace_if(text.begin(), text.end(), [](char code) { return code > 0 && code < ' '; }, ' ');
    const std::string units = QUtil::utf8_to_utf16(text);
    std::vector<unsigned> codes, visible;
    for (size_t index = 2; index + 1 < units.size(); index += 2) {
        codes.push_back(256u * static_cast<unsigned char>(units[index]) + static_cast<unsigned char>(units[index + 1]));
        if (!is_invisible(codes.back()) && !is_shaping(codes.back())) visible.push_back(codes.back());
    }
    if (visible.empty() && (may_erase || std::none_of(codes.begin(), codes.end(), is_shaping))) return may_erase ? " () " : " null ";
    const bool keeps_shaping = visible.empty() || !std::all_of(visible.begin(), visible.end(), is_plain);
    // A browser states a letter only for the mark after it. poppler would stretch it over the next letter.
    if (!keeps_shaping && !may_erase && visible.size() == 1 && codes.back() != visible[0]) return " null ";
    std::string kept;
    for (size_t index = 0; index < codes.size(); index++) {
        // A soft hyphen may be drawn.
        const bool is_kept = is_shaping(codes[index]) ? keeps_shaping : !is_invisible(codes[index]) || codes[index] == 0xAD;
        if (is_kept) kept += units.substr(2 + 2 * index, 2);
    }
    // A zero-width space after the first letter tells that a mark was drawn in the span.
    if (!keeps_shaping && kept.size() + 2 < units.size()) kept.insert(2, "\x20\x0B");
    return Object::newString(units.substr(0, 2) + pdf::in_visual_order(kept)).unparseBinary();
}

// Whether an operator is part of a path or of an inline image.
bool is_graphics(const std::string &name) {
    static const std::set<std::string> names = {"m", "l", "c", "v", "y", "h", "re", "W", "W*", "n", "BI", "ID", "EI"};
    return names.count(name) != 0 || pdf::is_painting(name);
}

// Passes operators on, and edits some of those that show text.
class TextEditor : public Object::TokenFilter {
  public:
    TextEditor(const Changes &changes, unsigned kinds)
        : changes(changes), omits_graphics((kinds & PDF_TEXT_GRAPHICS) != 0), omits_actual_text((kinds & PDF_TEXT_ACTUAL) != 0),
          omits_marks((kinds & PDF_TEXT_INVISIBLE_MARKS) != 0) {}

    void handleToken(const QPDFTokenizer::Token &token) override {
        if (token.getType() == QPDFTokenizer::tt_string) string_start = pending.size();
        const bool is_actual_text = token.getType() == QPDFTokenizer::tt_string && last_name == "/ActualText";
        if (is_actual_text && !changes.ended_counts.empty()) {
            pending += omits_actual_text || changes.wrapped_spans.count(text_count) != 0 ? " null " : without_controls(token.getValue(), omits_marks);
        } else {
            pending += token.getType() == QPDFTokenizer::tt_string && omits_next_string() ? " () " : token.getRawValue();
        }
        if (token.getType() != QPDFTokenizer::tt_space) last_name = token.getType() == QPDFTokenizer::tt_name ? token.getValue() : "";
        if (token.getType() != QPDFTokenizer::tt_word) return;
        const std::string &name = token.getValue();
        if (pdf::shows_text(name)) {
            const auto found = changes.edits.find(text_count);
            begin(found == changes.edits.end() ? nullptr : found->second);
            // The quotation marks also begin a line, and one sets the spacing.
            if (active != nullptr && active->before.empty()) pending = name[0] == 'T' ? " " : pending.substr(0, string_start) + " () " + name;
            if (active != nullptr && active->empties_clip) pending += " 0 0 0 0 re W n ";
            if (const auto ended = changes.ended_counts.find(text_count++); ended != changes.ended_counts.end()) end_marks(ended->second);
        } else if (omits_graphics && is_graphics(name)) {
            pending = " ";
        } else if (name[0] != 'T' && name != "BDC" && name != "EMC" && name != "ET" && name != "BT") {
            begin(nullptr);
        }
        if (stroke_count < changes.omitted_strokes.size() && pdf::is_stroking(name) && changes.omitted_strokes[stroke_count++]) {
            pending = name == "S" || name == "s" ? " n" : " f" + name.substr(1);
        }
        if (name == "Do") {
            if (const auto copy = changes.copies.find(drawn_count++); copy != changes.copies.end()) pending = " " + pdf::name_of_copy(copy->second) + " Do";
        }
        write(pending);
        pending.clear();
        string_start = string_count = 0;
    }

    void handleEOF() override { write(pending); }

  private:
    bool omits_next_string() {
        const auto found = changes.omitted_strings.find(text_count);
        return found != changes.omitted_strings.end() && string_count < found->second.size() && found->second[string_count++];
    }

    void begin(const Edit *edit) {
        if (edit == active) return;
        if (active != nullptr) write(active->after);
        if (edit != nullptr) write(edit->before);
        active = edit;
    }

    // poppler gives an /ActualText the font and the matrix that hold at its end, and crashes if there is no font then.
    void end_marks(size_t count) {
        for (size_t index = 0; index < 2 * count; index++) pending += index < count ? " EMC" : " /Span BMC";
    }

    const Changes &changes;
    const bool omits_graphics, omits_actual_text, omits_marks;
    const Edit *active = nullptr;
    // The operands so far, and where the last string among them begins.
    std::string pending;
    size_t string_start = 0, string_count = 0;
    size_t stroke_count = 0;
    // The token before this one, if it is a name.
    std::string last_name;
    int text_count = 0, drawn_count = 0;
};

} // namespace

pdf::Operators pdf::without_text(pdf_contents &contents, int index, unsigned kinds, const std::vector<pdf_move> &moves) {
    if (!follow(contents, index)) throw std::runtime_error("the page has too many drawing operators");
    const std::vector<Drawing> &drawings = contents.findings.drawings;
    std::map<QPDFObjGen, Changes> streams;
    // A form that is drawn more than once loses text as its first drawing asks. For moves, each further drawing gets a copy.
    const auto is_copy = [&](int drawing) { return !moves.empty() && drawings[drawing].is_repeated; };
    const auto changes_of = [&](int drawing) -> Changes & {
        Changes &changes = streams[is_copy(drawing) ? QPDFObjGen(-drawing, 0) : drawings[drawing].form.getObjGen()];
        changes.form = drawings[drawing].form;
        return changes;
    };
    // Only an excerpt loses optional text. A page that is delivered must not gain a clip.
    const Edit removal, clip_removal{"", "", (kinds & PDF_TEXT_OPTIONAL) != 0};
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
        Changes &own = changes_of(text.drawing);
        own.edits.emplace(text.index, !is_removed ? &edits.back() : text.is_clip ? &clip_removal : &removal);
        if (!is_removed && text.ended_count > 0) own.ended_counts.emplace(text.index, text.ended_count);
        if (text.begins_wrapped_span) own.wrapped_spans.insert(text.index);
        if (!text.marks.empty() && is_read(kinds) && (kinds & PDF_TEXT_ACTUAL) == 0) own.omitted_strings.emplace(text.index, text.marks);
        for (int drawing = text.drawing; is_copy(drawing); drawing = drawings[drawing].parent) {
            changes_of(drawings[drawing].parent).copies.emplace(drawings[drawing].index, QPDFObjGen(-drawing, 0));
        }
    }
    for (int drawing = 0; (kinds & PDF_TEXT_LINES) != 0 && drawing < static_cast<int>(drawings.size()); drawing++) {
        if (!drawings[drawing].is_repeated) changes_of(drawing).omitted_strokes = drawings[drawing].thin_strokes;
    }
    Operators changed;
    for (auto &[id, own] : streams) {
        Object &form = own.form;
        Collector collector(changed[id], SIZE_MAX);
        TextEditor editor(own, kinds);
        if (form.isStream()) {
            form.filterAsContents(&editor, &collector);
        } else {
            contents.pages[static_cast<size_t>(index)].filterPageContents(&editor, &collector);
        }
    }
    return changed;
}
