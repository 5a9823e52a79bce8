// Pages as pictures: for browsers and PDFs as people look at them, for other readers than Tesseract as they are.

#include <leptonica/allheaders.h>

#include <algorithm>

#include "CImages.h"
#include "images/pix.h"

using ocr::PixOwner;

namespace {

// 8 bits of grey from samples of 16, of which scanners use 12 or 10 and do not always say so.
Pix *grey_of_16_bits(Pix *image, int greatest) {
    const int width = pixGetWidth(image), height = pixGetHeight(image);
    l_uint32 most = 0;
    for (int row = 0; row < height; row++) {
        const l_uint32 *line = ocr::row_of(image, row);
        for (int column = 0; column < width; column++) most = std::max<l_uint32>(most, GET_DATA_TWO_BYTES(line, column));
    }
    const l_uint32 told = greatest > 0 ? static_cast<l_uint32>(greatest) : 0;
    const l_uint32 full = told >= most && told > 0 ? told : most < 1024 ? 1023 : most < 4096 ? 4095 : 65535;
    Pix *grey = pixCreate(width, height, 8);
    for (int row = 0; grey != nullptr && row < height; row++) {
        const l_uint32 *line = ocr::row_of(image, row);
        l_uint32 *to = ocr::row_of(grey, row);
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
        const l_uint32 *line = ocr::row_of(image, row);
        l_uint32 differences = 0;
        for (int column = 0; column < width; column++) {
            differences |= ((line[column] ^ (line[column] >> 8)) & 0x00FFFF00) | (~line[column] & alpha);
        }
        if (differences != 0) return nullptr;
    }
    return pixGetRGBComponent(image, COLOR_GREEN);
}

// With the samples that can be written, on white, at most `side` pixels long; null if out of memory.
PixOwner shown(Pix *original, const ocr_picture &picture, int side) {
    PixOwner plain(pixGetDepth(original) == 16 ? grey_of_16_bits(original, picture.greatest_sample)
                   : picture.is_negative       ? pixConvertTo8(original, 0)
                                               : pixRemoveColormap(original, REMOVE_CMAP_BASED_ON_SRC));
    if (plain != nullptr && picture.is_negative) pixInvert(plain.get(), plain.get());
    if (plain != nullptr && pixGetDepth(plain.get()) != 1) plain.reset(pixConvertTo8Or32(plain.get(), L_CLONE, 0));
    if (plain != nullptr && pixGetDepth(plain.get()) == 32 && pixGetSpp(plain.get()) == 4) {
        plain.reset(pixAlphaBlendUniform(plain.get(), 0xFFFFFF00));
        if (plain != nullptr) pixSetSpp(plain.get(), 3);
    }
    if (plain == nullptr) return nullptr;
    const int longer = std::max(pixGetWidth(plain.get()), pixGetHeight(plain.get()));
    if (longer <= side) return plain;
    const float scale = static_cast<float>(side) / static_cast<float>(longer);
    // Black and white alone would lose thin strokes.
    return PixOwner(pixGetDepth(plain.get()) == 1 ? pixScaleToGray(plain.get(), scale) : pixScale(plain.get(), scale, scale));
}

// A file of the format IFF_TIFF_G4, IFF_PNG or IFF_JFIF_JPEG; null if out of memory.
uint8_t *written(Pix *pix, int format, int quality, size_t *byte_count) {
    l_uint8 *bytes = nullptr;
    const l_ok failed = format == IFF_TIFF_G4 ? pixWriteMemTiff(&bytes, byte_count, pix, IFF_TIFF_G4)
                        : format == IFF_PNG   ? pixWriteMemPng(&bytes, byte_count, pix, 0)
                                              : pixWriteMemJpeg(&bytes, byte_count, pix, quality, 0);
    if (failed == 0) return bytes;
    lept_free(bytes);
    return nullptr;
}

}  // namespace

uint8_t *ocr_picture_encoded(ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count) {
    const PixOwner pix = image != nullptr ? shown(image, picture, side) : nullptr;
    if (pix == nullptr) return nullptr;
    return written(pix.get(), pixGetDepth(pix.get()) == 1 ? IFF_PNG : IFF_JFIF_JPEG, quality, byte_count);
}

uint8_t *ocr_picture_for_document(ocr_image *image, ocr_picture picture, int side, int quality, size_t *byte_count) {
    PixOwner pix(grey_of_colour(image));
    pix = shown(pix != nullptr ? pix.get() : image, picture, side);
    if (pix == nullptr) return nullptr;
    // At zlib's default level, packing a page costs as much as recognising it.
    pixSetZlibCompression(pix.get(), 2);
    const int format = pixGetDepth(pix.get()) == 1 ? IFF_TIFF_G4 : quality == 0 ? IFF_PNG : IFF_JFIF_JPEG;
    return written(pix.get(), format, quality, byte_count);
}

uint8_t *ocr_image_png(ocr_image *image, size_t byte_limit, size_t *byte_count) {
    // The least that saves most: other readers have the picture for a moment only.
    const int compression = 1;
    PixOwner pix(pixClone(image));
    while (pix != nullptr) {
        pixSetZlibCompression(pix.get(), compression);
        uint8_t *bytes = written(pix.get(), IFF_PNG, 0, byte_count);
        if (bytes != nullptr && *byte_count <= byte_limit) return bytes;
        lept_free(bytes);
        // Too large, or of a depth that PNG does not have.
        pix.reset(pixGetWidth(pix.get()) > 1 && pixGetHeight(pix.get()) > 1 ? pixConvertTo8(pix.get(), 0) : nullptr);
        if (pix != nullptr) pix.reset(pixScaleAreaMap2(pix.get()));
    }
    return nullptr;
}

void ocr_picture_free(uint8_t *bytes) { lept_free(bytes); }
