// A small copy of a page in black and white: enough to see how far the page is askew, and where its gutter is.
//
// Everything here takes time and memory in proportion to the sketch, whatever is on the page.

#include <stdlib.h>

#include "CLayout.h"
#include "images/pix.h"

struct ocr_sketch {
    PIX *pix;
    // Pixels of the page for one of the sketch, each way.
    int reduction;
};

// Pixels of the longer side of a sketch: print of 10 points on A4 is about 10 pixels high then.
static const int sketch_side = 1400;
// The grey level below which a pixel is ink. Strokes are greyer where several pixels became one.
static const int lightest_ink = 170, lightest_reduced_ink = 190;
// Per cent of the width on each side in which no gutter is sought.
static const int outer_percent = 35;
// An average column of pixels has at least so many times the ink of a gutter.
static const int gutter_contrast = 5;

static int longer_side(PIX *pix) { return L_MAX(pixGetWidth(pix), pixGetHeight(pix)); }

// `pix` in 8 bits of grey, halved until its longer side has at most `side` pixels; null if out of memory.
static PIX *reduced_grey(PIX *pix, int side, int *reduction) {
    *reduction = 1;
    PIX *grey = NULL;
    if (pixGetColormap(pix) != NULL) {
        // pixConvertTo8 would take the palette of a two-valued image for granted.
        grey = pixRemoveColormap(pix, REMOVE_CMAP_TO_GRAYSCALE);
    } else if (pixGetDepth(pix) == 1 && longer_side(pix) > side) {
        grey = pixScaleToGray2(pix);
        *reduction = 2;
    } else {
        grey = pixConvertTo8(pix, 0);
    }
    while (grey != NULL && longer_side(pix) / *reduction > side) {
        PIX *half = pixScaleAreaMap2(grey);
        pixDestroy(&grey);
        grey = half;
        *reduction *= 2;
    }
    return grey;
}

ocr_image *ocr_image_reduced(ocr_image *image, int side) {
    int reduction;
    return reduced_grey(image, side, &reduction);
}

ocr_image *ocr_image_straightened(ocr_image *image, float degrees) {
    SCOPED PIX *pix = image;
    PIX *turned = pixRotate(
        pix, degrees * 3.14159265f / 180, L_ROTATE_AREA_MAP, L_BRING_IN_WHITE, pixGetWidth(pix), pixGetHeight(pix));
    if (turned != NULL) {
        // Tesseract decides by the format whether an alpha channel is blended away.
        pixSetInputFormat(turned, pixGetInputFormat(pix));
        pixCopyResolution(turned, pix);
    }
    return turned;
}

ocr_sketch *ocr_sketch_create(ocr_image *image) {
    int reduction;
    SCOPED PIX *grey = reduced_grey(image, sketch_side, &reduction);
    if (grey == NULL) return NULL;
    // Paper that is dark at an edge would hide the lines there. Too small an image has no background to speak of.
    SCOPED PIX *even = pixBackgroundNormSimple(grey, NULL, NULL);
    SCOPED PIX *black = pixThresholdToBinary(even != NULL ? even : grey, reduction > 1 ? lightest_reduced_ink : lightest_ink);
    ocr_sketch *sketch = black != NULL ? malloc(sizeof *sketch) : NULL;
    if (sketch != NULL) *sketch = (ocr_sketch){pixClone(black), reduction};
    return sketch;
}

void ocr_sketch_free(ocr_sketch *sketch) {
    pixDestroy(&sketch->pix);
    free(sketch);
}

bool ocr_sketch_skew(const ocr_sketch *sketch, float *degrees, float *confidence) {
    *degrees = 0;
    *confidence = 0;
    // The sketch is small already: sweep at half of it, search at the whole.
    return pixFindSkewSweepAndSearch(sketch->pix, degrees, confidence, 2, 1, 7.0f, 1.0f, 0.01f) == 0;
}

int ocr_sketch_gutter(const ocr_sketch *sketch) {
    const int width = pixGetWidth(sketch->pix), height = pixGetHeight(sketch->pix), reach = width / 100 + 1;
    // How often ink begins down each column: rarely in a margin, and rarely in the solid shadow of a binding.
    int *starts = calloc((size_t)width, sizeof *starts);
    if (starts == NULL) return 0;
    long long sum = 0;
    for (int y = 1; y < height; y++) {
        const l_uint32 *row = pixGetData(sketch->pix) + (size_t)y * pixGetWpl(sketch->pix);
        for (int x = 0; x < width; x++) {
            if (!GET_DATA_BIT(row, x) || GET_DATA_BIT(row - pixGetWpl(sketch->pix), x)) continue;
            starts[x] += 1;
            sum += 1;
        }
    }
    int best = 0;
    long long least = -1;
    for (int x = width * outer_percent / 100 + reach; x + reach < width * (100 - outer_percent) / 100; x++) {
        long long count = 0;
        for (int near = x - reach; near <= x + reach; near++) count += starts[near];
        if (least < 0 || count < least || (count == least && abs(x - width / 2) < abs(best - width / 2))) {
            best = x;
            least = count;
        }
    }
    free(starts);
    const int window = 2 * reach + 1;
    return least >= 0 && gutter_contrast * least * width <= sum * window ? best * sketch->reduction : 0;
}
