// zlib and Zstandard.

#pragma once

#include <stddef.h>
#include <stdint.h>
#include <zstd.h>

// gzip, as a stream: zlib's macros and structures are not for Swift.

struct gzip_stream;

enum {
    GZIP_MORE = 0,     // go on with more input or more room
    GZIP_ENDED = 1,    // a member ended; another may follow
    GZIP_DAMAGED = -1,
    GZIP_NO_MEMORY = -2,
};

// NULL when there is no memory.
struct gzip_stream *gzip_open(void);
// A stream that goes on from where another one is. NULL when there is no memory.
struct gzip_stream *gzip_copy(struct gzip_stream *stream);
void gzip_close(struct gzip_stream *stream);

// Takes bytes of gzip members and gives what they hold. Sets how many bytes it took and gave.
int gzip_step(struct gzip_stream *stream, const unsigned char *input, size_t input_count, size_t *taken,
              unsigned char *output, size_t output_count, size_t *given);

// Zstandard: its streams as the system's libzstd has them, and whole frames in one call each way; zstd's macros and error
// codes are not for Swift.

// Whether a returned size is an error; ZSTD_isError for callers that take no integer as a condition.
_Bool zstandard_failed(size_t code);

// Most bytes that `byte_count` bytes become.
size_t zstandard_bound(size_t byte_count);

// One frame, always of the same level, that names its size. Gives its size, or 0 when `capacity` is too small or there is
// no memory.
size_t zstandard_pack(const uint8_t *bytes, size_t byte_count, uint8_t *packed, size_t capacity);

// How many bytes a frame says that it holds, which may be a lie; -1 when it does not say or is no frame.
int64_t zstandard_declared_size(const uint8_t *packed, size_t packed_count);

// The bytes of a frame that holds exactly `byte_count`. 0, or -1 when it is damaged, holds another number, is followed by
// something, or there is no memory.
int zstandard_unpack(const uint8_t *packed, size_t packed_count, uint8_t *bytes, size_t byte_count);
