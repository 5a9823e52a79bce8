// Bytes to leptonica images.

#include <stdio.h>

#include "CImages.h"
#include "images/pix.h"

void ocr_leptonica_version(char *buffer, size_t capacity) {
    char *version = getLeptonicaVersion();
    snprintf(buffer, capacity, "%s", version != NULL ? version : "leptonica");
    lept_free(version);
}

ocr_image *ocr_image_decode(const uint8_t *bytes, size_t byte_count) {
    // pixReadMem and not the reader of one format: it notes the format in the Pix, by which Tesseract decides whether
    // an alpha channel is blended away.
    return pixReadMem(bytes, byte_count);
}

// MARK: Pixels

ocr_image *ocr_image_grey(int width, int height, int resolution) {
    PIX *pix = pixCreateNoInit(width, height, 8);
    if (pix != NULL) pixSetResolution(pix, resolution, resolution);
    return pix;
}

uint8_t *ocr_image_grey_rows(ocr_image *image, size_t *row_byte_count) {
    *row_byte_count = 4 * (size_t)pixGetWpl(image);
    return (uint8_t *)pixGetData(image);
}

ocr_image *ocr_image_turned(ocr_image *image, int quarter_turns, bool mirrored) {
    if (quarter_turns % 4 != 0) {
        PIX *turned = pixRotateOrth(image, quarter_turns % 4);
        if (turned != NULL && quarter_turns % 2 != 0) {
            pixSetResolution(turned, pixGetYRes(image), pixGetXRes(image));
        }
        pixDestroy(&image);
        image = turned;
    }
    if (image != NULL && mirrored && pixFlipLR(image, image) == NULL) pixDestroy(&image);
    return image;
}

void ocr_image_note_alpha(ocr_image *image) {
    if (pixGetDepth(image) == 32) pixSetSpp(image, 4);
}

ocr_image *ocr_image_on_white(ocr_image *image, bool is_multiplied) {
    if (pixGetDepth(image) != 32 || pixGetSpp(image) != 4) return image;
    l_uint32 *pixels = pixGetData(image);
    const size_t count = (size_t)pixGetWidth(image) * (size_t)pixGetHeight(image);
    bool is_opaque = true, is_unused = true;
    for (size_t index = 0; index < count && (is_opaque || is_unused); index++) {
        is_opaque = is_opaque && (pixels[index] & 0xFF) == 0xFF;
        is_unused = is_unused && (pixels[index] & 0xFF) == 0;
    }
    if (is_opaque) return image;
    // A fourth channel of zeros is padding, not an invisible page.
    if (is_unused && !is_multiplied) return pixSetSpp(image, 3), image;
    for (size_t index = 0; index < count; index++) {
        const l_uint32 pixel = pixels[index], alpha = pixel & 0xFF;
        l_uint32 result = 0;
        for (int shift = 8; shift < 32; shift += 8) {
            const l_uint32 colour = pixel >> shift & 0xFF;
            const l_uint32 sum = (is_multiplied ? colour : colour * alpha / 255) + 255 - alpha;
            result |= (sum < 255 ? sum : 255) << shift;
        }
        pixels[index] = result;
    }
    pixSetSpp(image, 3);
    return image;
}

void ocr_image_whiten(ocr_image *image, const ocr_damage *damage) {
    // Of colours that are numbers of a palette nobody knows which is white.
    if (pixGetColormap(image) != NULL) return;
    const int width = pixGetWidth(image), height = pixGetHeight(image), operation = pixGetDepth(image) == 1 ? PIX_CLR : PIX_SET;
    for (int row = 0; row < height && row < damage->row_count; row++) {
        if (damage->lost_rows[row]) pixRasterop(image, 0, row, width, 1, operation, NULL, 0, 0);
    }
}

void ocr_image_whiten_colour(ocr_image *image, uint32_t colour) {
    const int width = pixGetWidth(image), height = pixGetHeight(image), depth = pixGetDepth(image);
    // Of two values the colour is either white already or all the ink there is.
    if (depth == 1 || pixGetColormap(image) != NULL) return;
    const int shift = depth == 32 ? 8 : 0;
    const l_uint32 white = (1u << (depth - shift)) - 1;
    if (colour == white) return;
    l_uint32 pixel = 0;
    bool has_other = false;
    for (int y = 0; y < height && !has_other; y++) {
        for (int x = 0; x < width && !has_other; x++) {
            pixGetPixel(image, x, y, &pixel);
            has_other = pixel >> shift != colour && pixel >> shift != white;
        }
    }
    if (!has_other) return;
    for (int y = 0; y < height; y++) {
        for (int x = 0; x < width; x++) {
            pixGetPixel(image, x, y, &pixel);
            if (pixel >> shift == colour) pixSetPixel(image, x, y, white << shift);
        }
    }
}

void ocr_image_free(ocr_image *image) { pixDestroy(&image); }

int ocr_image_width(ocr_image *image) { return pixGetWidth(image); }
int ocr_image_height(ocr_image *image) { return pixGetHeight(image); }
int ocr_image_resolution(ocr_image *image) { return pixGetYRes(image); }
void ocr_image_set_resolution(ocr_image *image, int across, int down) {
    pixSetResolution(image, across, down);
}

void ocr_image_squaring(ocr_image *image, float *x, float *y) {
    // Rounded resolutions make pixels a little oblong; beyond four times something else is wrong.
    const float least = 1.25f, greatest = 4.1f;
    const int across = pixGetXRes(image), down = pixGetYRes(image);
    *x = *y = 1;
    if (across < 70 || down < 70 || across > 2400 || down > 2400) return;
    const float ratio = across > down ? (float)across / (float)down : (float)down / (float)across;
    if (ratio < least || ratio > greatest) return;
    // A fax of 204 by 98 has rows that are meant to be doubled: whole numbers leave strokes as even as they were.
    const float whole = (float)(int)(ratio + 0.5f);
    const float scale = ratio > 0.9f * whole && ratio < 1.1f * whole ? whole : ratio;
    *x = across > down ? 1 : scale;
    *y = across > down ? scale : 1;
    // Of print as coarse as a fax more is read when it is enlarged a little.
    if (across <= 220 && down <= 220) {
        *x *= 1.25f;
        *y *= 1.25f;
    }
}

ocr_image *ocr_image_scaled(ocr_image *image, float x, float y) {
    SCOPED PIX *consumed = image;
    // Two-valued pixels would only be doubled: in grey strokes keep their shape.
    SCOPED PIX *grey = pixGetDepth(consumed) == 1 ? pixConvert1To8(NULL, consumed, 255, 0) : pixClone(consumed);
    PIX *scaled = grey != NULL ? pixScaleGeneral(grey, x, y, 0, 0) : NULL;
    if (scaled != NULL) pixSetInputFormat(scaled, pixGetInputFormat(consumed));
    return scaled;
}

uint32_t ocr_image_pixel(ocr_image *image, int x, int y) {
    l_uint32 value = 0;
    const int depth = pixGetDepth(image);
    if (pixGetColormap(image) == NULL && pixGetPixel(image, x, y, &value) == 0) {
        if (depth == 1) return value != 0 ? 0 : 0xFFFFFF;
        if (depth == 8) return value * 0x010101;
        if (depth == 32) return value >> 8;
    }
    BOX *box = boxCreate(x, y, 1, 1);
    SCOPED PIX *part = pixClipRectangle(image, box, NULL);
    SCOPED PIX *colour = part != NULL ? pixConvertTo32(part) : NULL;
    l_uint32 pixel = 0;
    if (colour != NULL) pixGetPixel(colour, 0, 0, &pixel);
    boxDestroy(&box);
    return pixel >> 8;
}
