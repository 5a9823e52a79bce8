// Pages as pictures: for browsers and PDFs as people look at them, for other readers than Tesseract as they are.

#include <leptonica/allheaders.h>

#include <algorithm>

#include "CImages.h"

namespace {

// 8 bits of grey from samples of 16, of which scanners use 12 or 10 and do not always say so.
Pix *grey_of_16_bits(Pix *image, int greatest) {
    const int width = pixGetWidth(image), height = pixGetHeight(image);
    l_uint32 most = 0;
    for (int row = 0; row < height; row++) {
        const l_uint32 *line = pixGetData(image) + static_cast<size_t>(row) * pixGetWpl(image);
        for (int column = 0; column < width; column++) most = std::max<l_uint32>(most, GET_DATA_TWO_BYTES(line, column));
    }
    const l_uint32 told = greatest > 0 ? static_cast<l_uint32>(greatest) : 0;
    const l_uint32 full = told >= most && told > 0 ? told : most < 1024 ? 1023 : most < 4096 ? 4095 : 65535;
    Pix *grey = pixCreate(width, height, 8);
    for (int row = 0; grey != nullptr && row < height; row++) {
        const l_uint32 *line = pixGetData(image) + static_cast<size_t>(row) * pixGetWpl(image);
        l_uint32 *to = pixGetData(grey) + static_cast<size_t>(row) * pixGetWpl(grey);
        for (int column = 0; column < width; column++) {
            SET_DATA_BYTE(to, column, GET_DATA_TWO_BYTES(line, column) * 255 / full);
        }
    }
    return grey;
}

// The one channel of a colour image whose pixels are all grey and opaque, as rendered pages often are; else null.
Pix *grey_of_colour(Pix *image) {
    if (pixGetDepth(image) != 32) return nullptr;
    const int width = pixGetWidth(image), height = pixGetHeight(image);
    const l_uint32 alpha = pixGetSpp(image) == 4 ? 0xFF : 0;
    for (int row = 0; row < height; row++) {
        const l_uint32 *line = pixGetData(image) + static_cast<size_t>(row) * pixGetWpl(image);
        l_uint32 differences = 0;
        for (int column = 0; column < width; column++) {
            differences |= ((line[column] ^ (line[column] >> 8)) & 0x00FFFF00) | (~line[column] & alpha);
        }
        if (differences != 0) return nullptr;
    }
    return pixGetRGBComponent(image, COLOR_GREEN);
}

// With the samples that can be written, on white, at most `side` pixels long; null if out of memory.
Pix *shown(Pix *original, const ocr_picture &picture, int side) {
    Pix *plain = pixGetDepth(original) == 16 ? grey_of_16_bits(original, picture.greatest_sample)
                 : picture.is_negative       ? pixConvertTo8(original, 0)
                                             : pixRemoveColormap(original, REMOVE_CMAP_BASED_ON_SRC);
    if (plain != nullptr && picture.is_negative) pixInvert(plain, plain);
    if (plain != nullptr && pixGetDepth(plain) != 1) {
        Pix *even = pixConvertTo8Or32(plain, L_CLONE, 0);
        pixDestroy(&plain);
        plain = even;
    }
    if (plain != nullptr && pixGetDepth(plain) == 32 && pixGetSpp(plain) == 4) {
        Pix *opaque = pixAlphaBlendUniform(plain, 0xFFFFFF00);
        pixDestroy(&plain);
        plain = opaque;
        if (plain != nullptr) pixSetSpp(plain, 3);
    }
    if (plain == nullptr) return nullptr;
    const int longer = std::max(pixGetWidth(plain), pixGetHeight(plain));
    if (longer <= side) return plain;
    const float scale = static_cast<float>(side) / static_cast<float>(longer);
    // Black and white alone would lose thin strokes.
    Pix *small = pixGetDepth(plain) == 1 ? pixScaleToGray(plain, scale) : pixScale(plain, scale, scale);
    pixDestroy(&plain);
    return small;
}

}  // namespace

extern "C" {

uint8_t *ocr_picture_encoded(const ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count) {
    *byte_count = 0;
    Pix *original = reinterpret_cast<Pix *>(const_cast<ocr_image *>(image));
    Pix *pix = original != nullptr ? shown(original, picture, side) : nullptr;
    if (pix == nullptr) return nullptr;
    l_uint8 *bytes = nullptr;
    const l_ok failed = pixGetDepth(pix) == 1 ? pixWriteMemPng(&bytes, byte_count, pix, 0)
                                              : pixWriteMemJpeg(&bytes, byte_count, pix, quality, 0);
    pixDestroy(&pix);
    if (failed == 0) return bytes;
    lept_free(bytes);
    return nullptr;
}

uint8_t *ocr_picture_for_document(const ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count) {
    *byte_count = 0;
    Pix *original = reinterpret_cast<Pix *>(const_cast<ocr_image *>(image));
    Pix *grey = grey_of_colour(original);
    Pix *pix = shown(grey != nullptr ? grey : original, picture, side);
    pixDestroy(&grey);
    if (pix == nullptr) return nullptr;
    // At zlib's default level, packing a page costs as much as recognising it.
    pixSetZlibCompression(pix, 2);
    l_uint8 *bytes = nullptr;
    const l_ok failed = pixGetDepth(pix) == 1 ? pixWriteMemTiff(&bytes, byte_count, pix, IFF_TIFF_G4)
                        : quality == 0        ? pixWriteMemPng(&bytes, byte_count, pix, 0)
                                              : pixWriteMemJpeg(&bytes, byte_count, pix, quality, 0);
    pixDestroy(&pix);
    if (failed == 0) return bytes;
    lept_free(bytes);
    return nullptr;
}

uint8_t *ocr_image_png(ocr_image *image, size_t byte_limit, size_t *byte_count) {
    // The least that saves most: other readers have the picture for a moment only.
    const int compression = 1;
    Pix *pix = pixClone(reinterpret_cast<Pix *>(image));
    l_uint8 *bytes = nullptr;
    size_t count = 0;
    while (pix != nullptr) {
        pixSetZlibCompression(pix, compression);
        if (pixWriteMemPng(&bytes, &count, pix, 0) == 0 && bytes != nullptr && count <= byte_limit) break;
        if (bytes != nullptr) lept_free(bytes);
        bytes = nullptr;
        // Too large, or of a depth that PNG does not have.
        Pix *grey = pixGetWidth(pix) > 1 && pixGetHeight(pix) > 1 ? pixConvertTo8(pix, 0) : nullptr;
        pixDestroy(&pix);
        pix = grey != nullptr ? pixScaleAreaMap2(grey) : nullptr;
        pixDestroy(&grey);
    }
    pixDestroy(&pix);
    *byte_count = bytes != nullptr ? count : 0;
    return bytes;
}

void ocr_picture_free(uint8_t *bytes) { lept_free(bytes); }

}  // extern "C"
