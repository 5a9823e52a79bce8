// TIFF pages, by leptonica and by libtiff alone, and what of a page libtiff cannot decode.
//
// leptonica takes libtiff's plain handlers away whenever it opens a file. The extended ones stay: what they are told is
// printed to where the decoders' messages are kept back, and counted.

#include <leptonica/allheaders.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tiffio.h>

#include "CImages.h"

struct memory_file {
    const uint8_t *bytes;
    uint64_t count;
    uint64_t position;
};

static tmsize_t memory_read(thandle_t handle, void *buffer, tmsize_t wanted) {
    struct memory_file *file = handle;
    if (wanted <= 0 || file->position >= file->count) return 0;
    const uint64_t left = file->count - file->position;
    const uint64_t count = (uint64_t)wanted < left ? (uint64_t)wanted : left;
    memcpy(buffer, file->bytes + file->position, count);
    file->position += count;
    return (tmsize_t)count;
}

static tmsize_t memory_write(thandle_t handle, void *buffer, tmsize_t count) {
    (void)handle, (void)buffer, (void)count;
    return -1;
}

static toff_t memory_seek(thandle_t handle, toff_t offset, int whence) {
    struct memory_file *file = handle;
    switch (whence) {
    case SEEK_CUR: file->position += offset; break;
    case SEEK_END: file->position = file->count + offset; break;
    default: file->position = offset; break;
    }
    return file->position;
}

static int memory_close(thandle_t handle) {
    (void)handle;
    return 0;
}

static toff_t memory_size(thandle_t handle) {
    const struct memory_file *file = handle;
    return file->count;
}

// A "mapped" file is read in place; libtiff 4.5 also refuses some sound tiles of files that are not.
static int memory_map(thandle_t handle, void **base, toff_t *size) {
    const struct memory_file *file = handle;
    *base = (void *)(uintptr_t)file->bytes;
    *size = file->count;
    return 1;
}

static void memory_unmap(thandle_t handle, void *base, toff_t size) { (void)handle, (void)base, (void)size; }

// MARK: Complaints

static _Thread_local struct {
    int count;
    bool has_error;
    char words[200];
} complaints;

static void complain(bool is_error, const char *module, const char *format, va_list arguments) {
    char text[160], words[200];
    vsnprintf(text, sizeof text, format, arguments);
    // Both are what we and leptonica call every file.
    const bool is_named = module != NULL && strcmp(module, "image") != 0 && strcmp(module, "tifferror") != 0;
    snprintf(words, sizeof words, "%s%s%s", is_named ? module : "", is_named ? ": " : "", text);
    complaints.count += 1;
    // The first error tells most; of warnings that come before it the first.
    if (complaints.words[0] == 0 || (is_error && !complaints.has_error)) strcpy(complaints.words, words);
    complaints.has_error = complaints.has_error || is_error;
    fprintf(stderr, "%s%s\n", is_error ? "" : "warning: ", words);
}

static void note_error(thandle_t handle, const char *module, const char *format, va_list arguments) {
    (void)handle;
    complain(true, module, format, arguments);
}

// Most warnings are about tags. Decoders of faxes and JPEG warn of pixels that are not there.
static void note_warning(thandle_t handle, const char *module, const char *format, va_list arguments) {
    (void)handle;
    if (module == NULL || (strncmp(module, "Fax", 3) != 0 && strcmp(module, "JPEGLib") != 0)) return;
    // libjpeg gives its text as an argument.
    if (strcmp(module, "JPEGLib") == 0 && strcmp(format, "%s") == 0) {
        va_list copy;
        va_copy(copy, arguments);
        const char *text = va_arg(copy, const char *);
        const bool may_be_padding = text != NULL && strstr(text, "extraneous") != NULL;
        va_end(copy);
        if (may_be_padding) {
            // Printed, so that the page is examined, but not counted: `examine_jpeg` looks at the bytes.
            fprintf(stderr, "warning: %s\n", text);
            return;
        }
    }
    complain(false, module, format, arguments);
}

static void listen(void) {
    TIFFSetWarningHandler(NULL);
    TIFFSetErrorHandler(NULL);
    TIFFSetErrorHandlerExt(note_error);
    TIFFSetWarningHandlerExt(note_warning);
    memset(&complaints, 0, sizeof complaints);
}

static TIFF *open_directory(struct memory_file *file, uint64_t directory_offset) {
    listen();
    TIFF *tiff = TIFFClientOpen(
        "image", "r", file, memory_read, memory_write, memory_seek, memory_close, memory_size, memory_map,
        memory_unmap);
    if (tiff != NULL && !TIFFSetSubDirectory(tiff, directory_offset)) {
        TIFFClose(tiff);
        tiff = NULL;
    }
    return tiff;
}

// MARK: Decoding

bool ocr_tiff_has_codec(uint16_t compression) { return TIFFIsCODECConfigured(compression); }

ocr_image *ocr_image_decode_tiff(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset) {
    size_t offset = (size_t)directory_offset;
    listen();
    PIX *pix = pixReadMemFromMultipageTiff(bytes, byte_count, &offset);
    if (pix != NULL) pixSetInputFormat(pix, IFF_TIFF);
    return pix;
}

static int resolution_of(TIFF *tiff) {
    float resolution = 0;
    uint16_t unit = RESUNIT_INCH;
    if (!TIFFGetField(tiff, TIFFTAG_YRESOLUTION, &resolution)) return 0;
    TIFFGetFieldDefaulted(tiff, TIFFTAG_RESOLUTIONUNIT, &unit);
    if (unit == RESUNIT_CENTIMETER) resolution *= 2.54f;
    // Also false for a NaN.
    return resolution > 0 && resolution < 1e6f ? (int)(resolution + 0.5f) : 0;
}

// On white, where the colours were multiplied by the alpha channel already, as libtiff gives them.
static uint32_t on_white(uint32_t colour, uint32_t alpha) {
    const uint32_t sum = colour + 255 - alpha;
    return sum < 255 ? sum : 255;
}

ocr_image *ocr_image_decode_tiff_rgba(
    const uint8_t *bytes, size_t byte_count, uint64_t directory_offset, bool has_alpha, bool stops_at_damage) {
    struct memory_file file = {bytes, byte_count, 0};
    TIFF *tiff = open_directory(&file, directory_offset);
    if (tiff == NULL) return NULL;
    PIX *pix = NULL;
    uint32_t width = 0, height = 0;
    if (TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width) && TIFFGetField(tiff, TIFFTAG_IMAGELENGTH, &height) && width > 0
        && height > 0 && width < (1u << 30) && height < (1u << 30)) {
        pix = pixCreate((l_int32)width, (l_int32)height, 32);
    }
    if (pix != NULL) {
        // A 32-bit Pix has no padding, so that it can serve as the raster.
        uint32_t *pixels = pixGetData(pix);
        if (TIFFReadRGBAImageOriented(tiff, width, height, pixels, ORIENTATION_TOPLEFT, stops_at_damage)) {
            const size_t count = (size_t)width * height;
            for (size_t index = 0; index < count; index++) {
                const uint32_t pixel = pixels[index], alpha = has_alpha ? TIFFGetA(pixel) : 255;
                pixels[index] = on_white(TIFFGetR(pixel), alpha) << L_RED_SHIFT
                                | on_white(TIFFGetG(pixel), alpha) << L_GREEN_SHIFT
                                | on_white(TIFFGetB(pixel), alpha) << L_BLUE_SHIFT;
            }
            pixSetSpp(pix, 3);
            pixSetInputFormat(pix, IFF_TIFF);
            const int resolution = resolution_of(tiff);
            pixSetResolution(pix, resolution, resolution);
        } else {
            pixDestroy(&pix);
        }
    }
    TIFFClose(tiff);
    return pix;
}

// The sample with this index in a row, scaled to 8 bits.
static uint32_t packed_sample(const uint8_t *row, size_t index, unsigned depth) {
    const uint8_t *start = row + index * depth / 8;
    const uint32_t window = (uint32_t)start[0] << 16 | (uint32_t)start[1] << 8 | start[2], white = (1u << depth) - 1;
    return (window >> (24 - index * depth % 8 - depth) & white) * 255 / white;
}

ocr_image *ocr_image_decode_tiff_packed(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset) {
    struct memory_file file = {bytes, byte_count, 0};
    TIFF *tiff = open_directory(&file, directory_offset);
    if (tiff == NULL) return NULL;
    uint32_t width = 0, height = 0;
    uint16_t depth = 0, samples = 0, photometric = 0;
    TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width);
    TIFFGetField(tiff, TIFFTAG_IMAGELENGTH, &height);
    TIFFGetField(tiff, TIFFTAG_PHOTOMETRIC, &photometric);
    TIFFGetFieldDefaulted(tiff, TIFFTAG_BITSPERSAMPLE, &depth);
    TIFFGetFieldDefaulted(tiff, TIFFTAG_SAMPLESPERPIXEL, &samples);
    const uint64_t size = ((uint64_t)width * samples * depth + 7) / 8;
    // Separate planes have shorter rows.
    const bool fits = depth > 0 && depth < 16 && (samples == 1 || samples == 3) && size == TIFFScanlineSize64(tiff);
    uint8_t *row = fits ? calloc(size + 2, 1) : NULL;
    PIX *pix = row != NULL ? pixCreate((l_int32)width, (l_int32)height, samples == 1 ? 8 : 32) : NULL;
    for (uint32_t y = 0; pix != NULL && y < height; y++) {
        if (TIFFReadScanline(tiff, row, y, 0) < 0) pixDestroy(&pix);
        for (uint32_t x = 0; pix != NULL && x < width; x++) {
            uint32_t pixel = 0;
            for (size_t index = 0; index < samples; index++) {
                pixel = pixel << 8 | packed_sample(row, (size_t)x * samples + index, depth);
            }
            if (photometric == PHOTOMETRIC_MINISWHITE) pixel = 255 - pixel;
            pixSetPixel(pix, (l_int32)x, (l_int32)y, samples == 1 ? pixel : pixel << 8);
        }
    }
    if (pix != NULL) {
        pixSetInputFormat(pix, IFF_TIFF);
        pixSetResolution(pix, resolution_of(tiff), resolution_of(tiff));
    }
    free(row);
    TIFFClose(tiff);
    return pix;
}

// MARK: Damage

static void lose(ocr_damage *damage, uint64_t first, uint64_t end) {
    for (uint64_t row = first; row < end && row < (uint64_t)damage->row_count; row++) damage->lost_rows[row] = 1;
}

static void examine_tiles(TIFF *tiff, ocr_damage *damage) {
    uint32_t width = 0, tile_width = 0, tile_height = 0;
    if (!TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width) || !TIFFGetField(tiff, TIFFTAG_TILEWIDTH, &tile_width)
        || !TIFFGetField(tiff, TIFFTAG_TILELENGTH, &tile_height) || tile_width == 0 || tile_height == 0) {
        return;
    }
    const tmsize_t size = TIFFTileSize(tiff);
    void *tile = size > 0 ? malloc((size_t)size) : NULL;
    if (tile == NULL) return;
    const uint32_t across = (width + tile_width - 1) / tile_width;
    const uint32_t down = ((uint32_t)damage->row_count + tile_height - 1) / tile_height;
    const uint32_t count = TIFFNumberOfTiles(tiff);
    for (uint32_t index = 0; index < count; index++) {
        const int before = complaints.count;
        if (TIFFReadEncodedTile(tiff, index, tile, size) >= 0 && complaints.count == before) continue;
        const uint64_t first = (uint64_t)(index / across % down) * tile_height;
        lose(damage, first, first + tile_height);
    }
    free(tile);
}

// How much one bad row of a strip costs.
enum reach { ROW, REST_OF_STRIP, STRIP };

static enum reach reach_of(uint16_t compression) {
    switch (compression) {
    // Each line of these faxes begins anew.
    case COMPRESSION_CCITTRLE:
    case COMPRESSION_CCITTRLEW:
    case COMPRESSION_CCITTFAX3: return ROW;
    case COMPRESSION_NONE:
    case COMPRESSION_PACKBITS:
    case COMPRESSION_CCITTFAX4:
    case COMPRESSION_JPEG: return REST_OF_STRIP;
    // The others notice late that what they unpack is wrong.
    default: return STRIP;
    }
}

static void examine_strips(TIFF *tiff, uint16_t compression, ocr_damage *damage) {
    uint32_t rows_per_strip = 0;
    uint16_t planes = PLANARCONFIG_CONTIG, samples = 1, photometric = 0;
    TIFFGetFieldDefaulted(tiff, TIFFTAG_ROWSPERSTRIP, &rows_per_strip);
    TIFFGetFieldDefaulted(tiff, TIFFTAG_PLANARCONFIG, &planes);
    TIFFGetFieldDefaulted(tiff, TIFFTAG_SAMPLESPERPIXEL, &samples);
    TIFFGetField(tiff, TIFFTAG_PHOTOMETRIC, &photometric);
    // Rows of subsampled colours cannot be had one by one otherwise.
    if (compression == COMPRESSION_JPEG && photometric == PHOTOMETRIC_YCBCR) {
        TIFFSetField(tiff, TIFFTAG_JPEGCOLORMODE, JPEGCOLORMODE_RGB);
    }
    const uint64_t strip_rows = rows_per_strip > 0 ? rows_per_strip : UINT32_MAX;
    const uint64_t row_count = (uint64_t)damage->row_count;
    const tmsize_t size = TIFFScanlineSize(tiff);
    void *line = size > 0 ? malloc((size_t)size) : NULL;
    if (line == NULL) return;
    const enum reach reach = reach_of(compression);
    for (uint16_t plane = 0; plane < (planes == PLANARCONFIG_SEPARATE ? samples : 1); plane++) {
        for (uint64_t row = 0; row < row_count; row++) {
            const int before = complaints.count;
            const int result = TIFFReadScanline(tiff, line, (uint32_t)row, plane);
            if (result >= 0 && complaints.count == before) continue;
            const uint64_t first = row / strip_rows * strip_rows, end = first + strip_rows;
            if (result >= 0 && reach == ROW) {
                lose(damage, row, row + 1);
                continue;
            }
            lose(damage, reach == STRIP ? first : row, end);
            // Behind a warning there is mostly an error, which tells more.
            for (uint64_t next = row + 1; !complaints.has_error && next < end && next < row + 32; next++) {
                if (next >= row_count || TIFFReadScanline(tiff, line, (uint32_t)next, plane) < 0) break;
            }
            row = end - 1;
        }
    }
    free(line);
}

// libtiff passes on libjpeg's words, but not what tells padding from a decoder that went astray.
static void examine_jpeg(TIFF *tiff, const struct memory_file *file, ocr_damage *damage) {
    const bool is_tiled = TIFFIsTiled(tiff);
    uint32_t table_byte_count = 0, width = 0, height = UINT32_MAX;
    void *tables = NULL;
    TIFFGetField(tiff, TIFFTAG_JPEGTABLES, &table_byte_count, &tables);
    TIFFGetField(tiff, is_tiled ? TIFFTAG_TILEWIDTH : TIFFTAG_IMAGEWIDTH, &width);
    TIFFGetField(tiff, is_tiled ? TIFFTAG_TILELENGTH : TIFFTAG_ROWSPERSTRIP, &height);
    if (!is_tiled && height > (uint32_t)damage->row_count) height = (uint32_t)damage->row_count;
    const uint32_t count = is_tiled ? TIFFNumberOfTiles(tiff) : TIFFNumberOfStrips(tiff);
    for (uint32_t index = 0; index < count && damage->doubt == OCR_DOUBT_NONE; index++) {
        const uint64_t offset = TIFFGetStrileOffset(tiff, index), size = TIFFGetStrileByteCount(tiff, index);
        if (offset > file->count || size > file->count - offset) continue;
        ocr_damage part = {0};
        ocr_jpeg_examine_part(tables, table_byte_count, file->bytes + offset, size, (uint64_t)width * height, &part);
        damage->doubt = part.doubt;
        if (part.doubt != OCR_DOUBT_NONE && damage->words[0] == 0) strcpy(damage->words, part.words);
    }
}

void ocr_tiff_examine(const uint8_t *bytes, size_t byte_count, uint64_t directory_offset, ocr_damage *damage) {
    struct memory_file file = {bytes, byte_count, 0};
    TIFF *tiff = open_directory(&file, directory_offset);
    if (tiff == NULL) return;
    uint16_t compression = COMPRESSION_NONE;
    TIFFGetFieldDefaulted(tiff, TIFFTAG_COMPRESSION, &compression);
    // What is said of the directory is not about pixels.
    memset(&complaints, 0, sizeof complaints);
    // libtiff reads the old way of JPEG as a whole only, and says when it cannot.
    if (compression != COMPRESSION_OJPEG) {
        if (TIFFIsTiled(tiff)) {
            examine_tiles(tiff, damage);
        } else {
            examine_strips(tiff, compression, damage);
        }
    }
    snprintf(damage->words, sizeof damage->words, "%s", complaints.words);
    if (compression == COMPRESSION_JPEG) examine_jpeg(tiff, &file, damage);
    TIFFClose(tiff);
}
