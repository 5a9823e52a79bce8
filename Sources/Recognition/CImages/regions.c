// Parts of a page: cut out, put together again, or painted over.

#include "CImages.h"
#include "images/pix.h"

ocr_image *ocr_image_colour(int width, int height, uint32_t **pixels) {
    PIX *pix = pixCreateNoInit(width, height, 32);
    *pixels = pix != NULL ? pixGetData(pix) : NULL;
    return pix;
}

ocr_image *ocr_image_part(ocr_image *image, int left, int top, int right, int bottom) {
    BOX *box = boxCreate(left, top, right - left, bottom - top);
    SCOPED PIX *part = box != NULL ? pixClipRectangle(image, box, NULL) : NULL;
    boxDestroy(&box);
    // Turning would give each half a palette of its own. An image without one is only cloned.
    return part != NULL ? pixRemoveColormap(part, REMOVE_CMAP_TO_FULL_COLOR) : NULL;
}

ocr_image *ocr_image_side_by_side(ocr_image *left, ocr_image *right) {
    PIX *halves[] = {left, right};
    const int height = L_MAX(pixGetHeight(halves[0]), pixGetHeight(halves[1]));
    const int depth = L_MAX(pixGetDepth(halves[0]), pixGetDepth(halves[1]));
    SCOPED PIX *whole = pixCreate(pixGetWidth(halves[0]) + pixGetWidth(halves[1]), height, depth);
    if (whole == NULL) return NULL;
    pixSetBlackOrWhite(whole, L_SET_WHITE);
    pixCopyResolution(whole, halves[0]);
    for (int index = 0, x = 0; index < 2; x += pixGetWidth(halves[index++])) {
        // Turning makes samples of 2 and 4 bits deeper, and only one half may have been turned.
        SCOPED PIX *half = pixGetDepth(halves[index]) == depth ? pixClone(halves[index]) : pixConvertTo8(halves[index], 0);
        const bool is_copied = half != NULL && pixRasterop(
            whole, x, (height - pixGetHeight(half)) / 2, pixGetWidth(half), pixGetHeight(half), PIX_SRC, half, 0, 0) == 0;
        if (!is_copied) return NULL;
    }
    return pixClone(whole);
}
