// toml++, the system's header-only TOML parser, as a stream of values.

#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef enum __attribute__((enum_extensibility(closed))) {
    toml_kind_text,
    toml_kind_integer,
    toml_kind_fraction,
    toml_kind_flag,
    toml_kind_time,
    /// Their elements follow, and then `toml_kind_end`.
    toml_kind_table,
    toml_kind_array,
    toml_kind_end,
    /// The document is malformed: `text` says how, and `integer` is the line. Nothing else is reported.
    toml_kind_error,
} toml_kind;

/// One value. Its pointers are valid only during the call that gets it.
typedef struct {
    toml_kind kind;
    /// Empty outside a table.
    const char *_Nullable key;
    size_t key_length;
    const char *_Nullable text;
    size_t text_length;
    /// 0 or 1 for a flag.
    int64_t integer;
    double fraction;
} toml_item;

typedef void (*toml_visitor)(void *_Nonnull context, toml_item item);

/// Parses UTF-8 text and reports the root table with everything in it, depth first and by key.
void toml_visit(const char *_Nonnull text, size_t length, void *_Nonnull context, _Nonnull toml_visitor visitor);

#ifdef __cplusplus
}
#endif
