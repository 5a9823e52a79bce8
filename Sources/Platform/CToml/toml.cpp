#include "CToml.h"

#include <string_view>

#define TOML_ENABLE_FORMATTERS 0
#include <toml++/toml.h>

namespace {

void report(std::string_view key, const toml::node &node, void *context, toml_visitor visitor) {
    toml_item item{toml_kind_time, key.data(), key.size(), nullptr, 0, 0, 0};
    if (const auto *text = node.as_string()) {
        item.kind = toml_kind_text;
        item.text = text->get().data();
        item.text_length = text->get().size();
    } else if (const auto *integer = node.as_integer()) {
        item.kind = toml_kind_integer;
        item.integer = integer->get();
    } else if (const auto *fraction = node.as_floating_point()) {
        item.kind = toml_kind_fraction;
        item.fraction = fraction->get();
    } else if (const auto *flag = node.as_boolean()) {
        item.kind = toml_kind_flag;
        item.integer = flag->get();
    } else if (node.is_table() || node.is_array()) {
        item.kind = node.is_table() ? toml_kind_table : toml_kind_array;
        visitor(context, item);
        if (const auto *table = node.as_table()) {
            for (const auto &[name, element] : *table) report(name.str(), element, context, visitor);
        } else {
            for (const auto &element : *node.as_array()) report({}, element, context, visitor);
        }
        item.kind = toml_kind_end;
    }
    visitor(context, item);
}

}  // namespace

void toml_visit(const char *text, size_t length, void *context, toml_visitor visitor) {
    try {
        report({}, toml::parse(std::string_view(text, length)), context, visitor);
    } catch (const toml::parse_error &error) {
        const std::string_view problem = error.description();
        visitor(context, toml_item{toml_kind_error, nullptr, 0, problem.data(), problem.size(), error.source().begin.line, 0});
    }
}
