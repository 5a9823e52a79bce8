// Damaged PNGs: libpng gives up at the first byte that is missing or wrong. Here the pixels are unpacked as far as that goes
// and packed again with white behind them, so that leptonica reads the rest as it reads every PNG.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "CImages.h"

enum { SIGNATURE_BYTES = 8, CHUNK_BYTES = 12 };

static uint32_t number(const uint8_t *bytes) {
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
}

static void put_number(uint8_t *bytes, uint32_t value) {
    for (int index = 0; index < 4; index++) bytes[index] = (uint8_t)(value >> (24 - 8 * index));
}

struct layout {
    uint32_t width, height;
    unsigned bits_per_pixel;
    bool is_interlaced;
};

static bool read_layout(const uint8_t *bytes, size_t count, struct layout *layout) {
    static const unsigned channels[7] = {1, 0, 3, 1, 2, 0, 4};
    if (count < 33 || memcmp(bytes + 12, "IHDR", 4) != 0) return false;
    const uint8_t colour = bytes[25];
    *layout = (struct layout){number(bytes + 16), number(bytes + 20), 0, bytes[28] != 0};
    if (colour > 6 || channels[colour] == 0 || bytes[24] == 0 || bytes[24] > 16) return false;
    layout->bits_per_pixel = channels[colour] * bytes[24];
    return layout->width > 0 && layout->height > 0 && layout->width < 1u << 20 && layout->height < 1u << 20;
}

static size_t row_size(const struct layout *layout, uint32_t width) {
    return width > 0 ? 1 + ((size_t)width * layout->bits_per_pixel + 7) / 8 : 0;
}

static size_t pixel_size(const struct layout *layout) {
    if (!layout->is_interlaced) return row_size(layout, layout->width) * layout->height;
    // Adam7: where each of the seven passes begins, and its steps.
    static const uint32_t passes[7][4] = {{0, 0, 8, 8}, {4, 0, 8, 8}, {0, 4, 4, 8}, {2, 0, 4, 4},
                                          {0, 2, 2, 4}, {1, 0, 2, 2}, {0, 1, 1, 2}};
    size_t sum = 0;
    for (int pass = 0; pass < 7; pass++) {
        const uint32_t *place = passes[pass];
        const uint32_t width = (layout->width + place[2] - 1 - place[0]) / place[2];
        const uint32_t height = (layout->height + place[3] - 1 - place[1]) / place[3];
        sum += row_size(layout, width) * height;
    }
    return sum;
}

// Unpacks the IDAT chunks into `pixels` and gives how many bytes of them are sound.
static size_t unpack(const uint8_t *bytes, size_t count, uint8_t *pixels, size_t size, ocr_damage *damage) {
    z_stream stream = {0};
    if (inflateInit(&stream) != Z_OK) return 0;
    const char *words = "the pixels end before the last row";
    int result = Z_OK;
    size_t sound = 0;
    bool is_sound = true;
    stream.next_out = pixels;
    // Both are below 4 GiB: files and pages have limits.
    stream.avail_out = (uInt)size;
    size_t position = SIGNATURE_BYTES;
    while (result == Z_OK && count - position >= CHUNK_BYTES) {
        const size_t length = number(bytes + position), left = count - position - CHUNK_BYTES;
        const size_t available = length < left ? length : left;
        if (memcmp(bytes + position + 4, "IDAT", 4) == 0) {
            // What a wrong chunk gives may be wrong from its start.
            if (is_sound && length <= left
                && crc32(0, bytes + position + 4, (uInt)length + 4) != number(bytes + position + 8 + length)) {
                is_sound = false;
                sound = size - stream.avail_out;
                words = "IDAT: CRC error";
            }
            stream.next_in = (Bytef *)(uintptr_t)(bytes + position + 8);
            stream.avail_in = (uInt)available;
            result = inflate(&stream, Z_SYNC_FLUSH);
            if (result == Z_BUF_ERROR) result = Z_OK;
        }
        if (length >= left) break;
        position += length + CHUNK_BYTES;
    }
    const size_t unpacked = size - stream.avail_out;
    if (result == Z_STREAM_END || unpacked == size) {
        // The checksum of all pixels is right, or all are there: only the file around them is damaged.
        if (result == Z_STREAM_END || is_sound) sound = unpacked;
    } else if (is_sound) {
        sound = unpacked;
        if (result != Z_OK && stream.msg != NULL) words = stream.msg;
    }
    snprintf(damage->words, sizeof damage->words, "%s", words);
    inflateEnd(&stream);
    return sound;
}

static uint8_t *put_chunk(uint8_t *to, const char *type, const uint8_t *content, size_t length) {
    put_number(to, (uint32_t)length);
    memcpy(to + 4, type, 4);
    if (length > 0) memmove(to + 8, content, length);
    put_number(to + 8 + length, (uint32_t)crc32(0, to + 4, (uInt)length + 4));
    return to + length + CHUNK_BYTES;
}

// Chunks that stand before the pixels: the palette, the resolution, transparency.
static size_t head_size(const uint8_t *bytes, size_t count) {
    size_t position = SIGNATURE_BYTES;
    while (count - position >= CHUNK_BYTES && memcmp(bytes + position + 4, "IDAT", 4) != 0) {
        const size_t length = number(bytes + position);
        if (length > count - position - CHUNK_BYTES) return 0;
        position += length + CHUNK_BYTES;
    }
    return position;
}

uint8_t *ocr_png_mended(const uint8_t *bytes, size_t byte_count, size_t *mended_count, ocr_damage *damage) {
    struct layout layout;
    if (!read_layout(bytes, byte_count, &layout) || byte_count > UINT32_MAX) return NULL;
    const size_t size = pixel_size(&layout), head = head_size(bytes, byte_count);
    if (size == 0 || size > UINT32_MAX || head == 0) return NULL;
    const size_t packed_limit = compressBound(size);
    uint8_t *pixels = malloc(size), *mended = malloc(head + packed_limit + 2 * CHUNK_BYTES);
    if (pixels == NULL || mended == NULL) {
        free(pixels);
        free(mended);
        return NULL;
    }
    size_t sound = unpack(bytes, byte_count, pixels, size, damage);
    const size_t row_byte_count = row_size(&layout, layout.width);
    uint64_t row = (uint64_t)layout.height * sound / size;
    if (!layout.is_interlaced) {
        // Rows that are there in part go, and white rows without a filter take their place.
        row = sound / row_byte_count;
        sound = row * row_byte_count;
        memset(pixels + sound, 0xFF, size - sound);
        for (size_t start = sound; start < size; start += row_byte_count) pixels[start] = 0;
    } else {
        memset(pixels + sound, 0, size - sound);
    }
    for (; row < (uint64_t)damage->row_count; row++) damage->lost_rows[row] = 1;
    memcpy(mended, bytes, SIGNATURE_BYTES);
    uint8_t *end = mended + SIGNATURE_BYTES;
    for (size_t position = SIGNATURE_BYTES; position < head;) {
        const size_t length = number(bytes + position);
        end = put_chunk(end, (const char *)bytes + position + 4, bytes + position + 8, length);
        position += length + CHUNK_BYTES;
    }
    uLongf packed = packed_limit;
    const bool is_packed = compress2(end + 8, &packed, pixels, size, 1) == Z_OK;
    free(pixels);
    if (!is_packed) {
        free(mended);
        return NULL;
    }
    end = put_chunk(end, "IDAT", end + 8, packed);
    end = put_chunk(end, "IEND", NULL, 0);
    *mended_count = (size_t)(end - mended);
    return mended;
}
