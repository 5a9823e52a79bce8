// Parts of a page: cut out, put together again, or painted over.

#include <leptonica/allheaders.h>

#include "CImages.h"

ocr_image *ocr_image_colour(int width, int height, uint32_t **pixels) {
    PIX *pix = pixCreateNoInit(width, height, 32);
    *pixels = pix != NULL ? pixGetData(pix) : NULL;
    return (ocr_image *)pix;
}

ocr_image *ocr_image_part(const ocr_image *image, int left, int top, int right, int bottom) {
    BOX *box = boxCreate(left, top, right - left, bottom - top);
    PIX *part = box != NULL ? pixClipRectangle((PIX *)image, box, NULL) : NULL;
    boxDestroy(&box);
    if (part == NULL || pixGetColormap(part) == NULL) return (ocr_image *)part;
    // Turning would give each half a palette of its own.
    PIX *plain = pixRemoveColormap(part, REMOVE_CMAP_TO_FULL_COLOR);
    pixDestroy(&part);
    return (ocr_image *)plain;
}

ocr_image *ocr_image_side_by_side(const ocr_image *left, const ocr_image *right) {
    PIX *halves[] = {(PIX *)left, (PIX *)right};
    const int height = L_MAX(pixGetHeight(halves[0]), pixGetHeight(halves[1]));
    const int depth = L_MAX(pixGetDepth(halves[0]), pixGetDepth(halves[1]));
    PIX *whole = pixCreate(pixGetWidth(halves[0]) + pixGetWidth(halves[1]), height, depth);
    if (whole == NULL) return NULL;
    pixSetBlackOrWhite(whole, L_SET_WHITE);
    pixCopyResolution(whole, halves[0]);
    for (int index = 0, x = 0; index < 2; x += pixGetWidth(halves[index++])) {
        // Turning makes samples of 2 and 4 bits deeper, and only one half may have been turned.
        PIX *half = pixGetDepth(halves[index]) == depth ? pixClone(halves[index]) : pixConvertTo8(halves[index], 0);
        const bool is_copied = half != NULL && pixRasterop(
            whole, x, (height - pixGetHeight(half)) / 2, pixGetWidth(half), pixGetHeight(half), PIX_SRC, half, 0, 0) == 0;
        pixDestroy(&half);
        if (!is_copied) {
            pixDestroy(&whole);
            break;
        }
    }
    return (ocr_image *)whole;
}
