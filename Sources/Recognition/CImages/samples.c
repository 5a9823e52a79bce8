// The pixels of an image for code that does not use Leptonica.

#include "samples.h"

#include <leptonica/allheaders.h>

bool ocr_image_grey_samples(ocr_image *image, int width, int height, uint8_t *samples) {
    PIX *grey = pixConvertTo8((PIX *)image, 0);
    PIX *scaled = grey != NULL ? pixScaleToSize(grey, width, height) : NULL;
    const bool is_made = scaled != NULL && pixGetWidth(scaled) == width && pixGetHeight(scaled) == height;
    for (int y = 0; is_made && y < height; y++) {
        const l_uint32 *row = pixGetData(scaled) + ((size_t)y * (size_t)pixGetWpl(scaled));
        // Leptonica has the leftmost of four samples in the highest byte of a word.
        for (int x = 0; x < width; x++) *samples++ = (uint8_t)(row[x / 4] >> (24 - (8 * (x % 4))));
    }
    pixDestroy(&scaled);
    pixDestroy(&grey);
    return is_made;
}
