// The values of form fields and text boxes, which a viewer may draw from their dictionaries.

#include "contents.h"

#include <qpdf/QPDFFormFieldObjectHelper.hh>
#include <qpdf/QUtil.hh>

#include <algorithm>
#include <stdexcept>

using Object = QPDFObjectHandle;

namespace {

// Of all values on a page.
constexpr size_t value_byte_limit = 4 << 20;

bool is_true(Object value) { return value.isBool() && value.getBoolValue(); }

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
    const bool has_caption = annotation.isDictionaryOfType("", "/FreeText") || is_true(annotation.getKey("/Cap"));
    if (has_caption && !annotation.hasKey("/AP")) return text_of(annotation.getKey("/Contents"));
    if (!annotation.isDictionaryOfType("", "/Widget")) return "";
    QPDFFormFieldObjectHelper field(annotation);
    if (field.isPushbutton()) return look.isDictionary() ? text_of(look.getKey("/CA")) : "";
    if (field.isText() ? (field.getFlags() & ff_tx_password) != 0 : !field.isChoice()) return "";
    std::string value = text_of(first_of(field.getValue()));
    Object options = field.getInheritableFieldValue("/Opt"), index = first_of(field.getInheritableFieldValue("/I"));
    if (!options.isArray()) return value;
    if (value.empty() && index.isInteger() && index.getIntValue() >= 0 && index.getIntValue() < options.getArrayNItems()) {
        value = text_of(first_of(options.getArrayItem(index.getIntValueAsInt())));
    }
    // A choice may be stored as a code for what it shows.
    for (Object option : options.aitems()) {
        if (option.isArray() && option.getArrayNItems() == 2 && text_of(option.getArrayItem(0)) == value) return text_of(option.getArrayItem(1));
    }
    return value;
}

// Control characters and Unicode's White_Space, except the space, the line feed and the carriage return.
bool is_unusual_space(unsigned long code) {
    return (code > 0 && code < ' ' && code != '\n' && code != '\r') || code == 0x85 || code == 0xA0 || code == 0x1680
           || (code >= 0x2000 && code <= 0x200A) || code == 0x2028 || code == 0x2029 || code == 0x202F || code == 0x205F
           || code == 0x3000;
}

std::string plain_spaced(const std::string &text) {
    std::string plain;
    for (size_t next = 0; next < text.size();) {
        const size_t start = next;
        bool is_invalid = false;
        plain += is_unusual_space(QUtil::get_next_utf8_codepoint(text, next, is_invalid)) ? " " : text.substr(start, next - start);
    }
    return plain;
}

Object plain_spaced(Object value, int depth) {
    if (value.isString()) {
        const std::string text = value.getUTF8Value(), plain = plain_spaced(text);
        return plain == text ? value : Object::newUnicodeString(plain);
    }
    if (!value.isArray() || depth == 0) return value;
    std::vector<Object> items = value.getArrayAsVector();
    for (Object &item : items) item = plain_spaced(item, depth - 1);
    return Object::newArray(items);
}

} // namespace

// The options of a choice are an array of pairs.
Object pdf::with_plain_spaces(Object value) { return plain_spaced(value, 2); }

bool pdf::needs_appearances(Object form) { return form.isDictionary() && is_true(form.getKey("/NeedAppearances")); }

bool pdf::cannot_be_redrawn(Object widget) {
    if (!widget.hasKey("/AP")) return false;
    QPDFFormFieldObjectHelper field(widget);
    if (!field.isText() && !field.isChoice()) return field.isPushbutton() || field.getFieldType() == "/Sig";
    // Without any value, the field may have been cleared since its appearance was stored.
    Object value = first_of(field.getValue());
    return value.isNull() ? !field.getInheritableFieldValue("/RV").isNull() : !value.isString() && !value.isArray();
}

void pdf::note_value(Findings &findings, Object annotation) {
    Object state = annotation.getKey("/AS");
    QPDFFormFieldObjectHelper field(annotation);
    // These show their value by a tick or a highlight, and not as text.
    if (annotation.isDictionaryOfType("", "/Widget")
        && (state.isName() ? !state.isNameAndEquals("/Off") : field.isChoice() && (field.getFlags() & ff_ch_combo) == 0)) {
        findings.choice_count++;
    }
    try {
        if (findings.values.size() > value_byte_limit) throw std::length_error("too many values");
        std::string value = shown_value(annotation);
        std::replace(value.begin(), value.end(), '\0', ' ');
        findings.has_unusual_spaces = findings.has_unusual_spaces || plain_spaced(value) != value;
        findings.values += value + "\n";
    } catch (const std::exception &) {
        findings.is_partial = true;
    }
}

const char *pdf_contents_field_values(pdf_contents *contents, int index) {
    try {
        const bool exists = index >= 0 && static_cast<size_t>(index) < contents->pages.size();
        return exists && pdf::follow(*contents, index) ? contents->findings.values.c_str() : "";
    } catch (...) {
        // `pdf_contents_look` fails too, and reports the page as incomplete.
        return "";
    }
}
