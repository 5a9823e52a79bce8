// The values of form fields and text boxes, which a viewer may draw from their dictionaries.

#include "contents.h"

#include <qpdf/QPDFFormFieldObjectHelper.hh>
#include <qpdf/QUtil.hh>

#include <stdexcept>

using Object = QPDFObjectHandle;

namespace {

// Of all values on a page.
constexpr size_t value_byte_limit = 4 << 20;

Object first_of(Object value) { return value.isArray() && value.getArrayNItems() > 0 ? value.getArrayItem(0) : value; }

std::string text_of(Object value) {
    if (!value.isStream()) return value.isString() ? value.getUTF8Value() : "";
    std::string bytes;
    pdf::Collector collector(bytes, value_byte_limit);
    value.pipeStreamData(&collector, nullptr, 0, qpdf_dl_specialized, true, false);
    if (collector.is_full) throw std::length_error("a value is too long");
    return Object::newString(bytes).getUTF8Value();
}

std::string shown_value(Object annotation) {
    Object flags = annotation.getKey("/F"), look = annotation.getKey("/MK");
    if (flags.isInteger() && (flags.getIntValue() & (an_hidden | an_no_view)) != 0) return "";
    const bool has_caption = annotation.isDictionaryOfType("", "/FreeText") || pdf::is_true(annotation.getKey("/Cap"));
    if (has_caption && !annotation.hasKey("/AP")) return text_of(annotation.getKey("/Contents"));
    if (!annotation.isDictionaryOfType("", "/Widget")) return "";
    QPDFFormFieldObjectHelper field(annotation);
    if (field.isPushbutton()) return look.isDictionary() ? text_of(look.getKey("/CA")) : "";
    if (field.isText() ? (field.getFlags() & ff_tx_password) != 0 : !field.isChoice()) return "";
    std::string value = text_of(first_of(field.getValue()));
    Object options = field.getInheritableFieldValue("/Opt"), index = first_of(field.getInheritableFieldValue("/I"));
    if (!options.isArray()) return value;
    if (value.empty() && index.isInteger() && index.getIntValue() >= 0 &&
        index.getIntValue() < options.getArrayNItems()) {
        value = text_of(first_of(options.getArrayItem(index.getIntValueAsInt())));
    }
    // A choice may be stored as a code for what it shows.
    for (Object option : options.aitems()) {
        if (option.isArray() && option.getArrayNItems() == 2 && text_of(option.getArrayItem(0)) == value)
            return text_of(option.getArrayItem(1));
    }
    return value;
}

// What stands for a character that poppler would skip, so that two words or numbers would be joined; null for any
// other.
const char *substitute(unsigned long code, bool is_one_line) {
    if (code == '\n' || code == '\r') return is_one_line ? " " : nullptr;
    const bool is_control = code < ' ' || (code >= 0x7F && code < 0xA0);
    const bool is_space = code == 0xA0 || code == 0x1680 || (code >= 0x2000 && code <= 0x200A) || code == 0x2028 ||
                          code == 0x2029 || code == 0x202F || code == 0x205F || code == 0x3000;
    if (is_control || is_space) return " ";
    return (code >= 0x2010 && code <= 0x2012) || code == 0x2212 ? "-" : nullptr;
}

std::string substituted(const std::string &text, bool is_one_line) {
    std::string plain;
    for (size_t next = 0; next < text.size();) {
        const size_t start = next;
        bool is_invalid = false;
        const char *other = substitute(QUtil::get_next_utf8_codepoint(text, next, is_invalid), is_one_line);
        plain += other != nullptr ? other : text.substr(start, next - start);
    }
    return plain;
}

Object substituted(Object value, bool is_one_line, int depth) {
    if (value.isString()) {
        const std::string text = value.getUTF8Value(), plain = substituted(text, is_one_line);
        return plain == text ? value : Object::newUnicodeString(plain);
    }
    if (!value.isArray() || depth == 0) return value;
    std::vector<Object> items = value.getArrayAsVector();
    for (Object &item : items) item = substituted(item, is_one_line, depth - 1);
    return Object::newArray(items);
}

bool has_one_line(const Object &owner) {
    QPDFFormFieldObjectHelper field(owner);
    return field.isChoice() || (field.isText() && (field.getFlags() & ff_tx_multiline) == 0);
}

} // namespace

// The options of a choice are an array of pairs.
Object pdf::drawable_value(const Object &value, const Object &owner) {
    return substituted(value, has_one_line(owner), 2);
}

bool pdf::needs_appearances(Object form) { return form.isDictionary() && is_true(form.getKey("/NeedAppearances")); }

bool pdf::cannot_be_redrawn(Object widget) {
    if (!widget.hasKey("/AP")) return false;
    QPDFFormFieldObjectHelper field(widget);
    if (!field.isText() && !field.isChoice()) return field.isPushbutton() || field.getFieldType() == "/Sig";
    // Without any value, the field may have been cleared since its appearance was stored.
    Object value = first_of(field.getValue());
    return value.isNull() ? !field.getInheritableFieldValue("/RV").isNull() : !value.isString() && !value.isArray();
}

bool pdf::is_drawn_from_value(const Object &widget) {
    QPDFFormFieldObjectHelper field(widget);
    return (field.isText() || field.isChoice()) && !cannot_be_redrawn(widget);
}

void pdf::note_value(Findings &findings, Object annotation) {
    Object state = annotation.getKey("/AS");
    QPDFFormFieldObjectHelper field(annotation);
    // These show their value by a tick or a highlight, and not as text.
    if (annotation.isDictionaryOfType("", "/Widget") &&
        (state.isName() ? !state.isNameAndEquals("/Off") : field.isChoice() && (field.getFlags() & ff_ch_combo) == 0)) {
        findings.choice_count++;
    }
    try {
        if (findings.values.size() > value_byte_limit) throw std::length_error("too many values");
        const std::string value = shown_value(annotation), drawable = substituted(value, has_one_line(annotation));
        findings.needs_substitutes = findings.needs_substitutes || drawable != value;
        findings.values += drawable + "\n";
    } catch (const std::exception &) {
        findings.is_partial = true;
    }
}

const char *pdf_contents_field_values(const pdf_contents *contents) { return contents->findings.values.c_str(); }
