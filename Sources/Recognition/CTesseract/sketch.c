// A small copy of a page in black and white: enough to see how far the page is askew, and where its lines of text are.
//
// Everything here takes time and memory in proportion to the sketch, whatever is on the page.

#include <leptonica/allheaders.h>
#include <stdlib.h>

#include "CTesseract.h"

struct ocr_sketch {
    PIX *pix;
    // Pixels of the page for one of the sketch, each way.
    int reduction;
};

enum {
    // Longer side of a sketch: print of 10 points on A4 is about 10 pixels high then.
    SKETCH_SIDE = 1400,
    // Letters are neither smaller nor larger than that in a sketch.
    LEAST_LETTER = 5,
    GREATEST_LETTER = 60,
};

static int longer_side(PIX *pix) {
    const int width = pixGetWidth(pix), height = pixGetHeight(pix);
    return width > height ? width : height;
}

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

ocr_image *ocr_image_reduced(const ocr_image *image, int side) {
    int reduction;
    return (ocr_image *)reduced_grey((PIX *)image, side, &reduction);
}

ocr_image *ocr_image_straightened(ocr_image *image, float degrees) {
    PIX *pix = (PIX *)image;
    PIX *turned = pixRotate(
        pix, degrees * 3.14159265f / 180, L_ROTATE_AREA_MAP, L_BRING_IN_WHITE, pixGetWidth(pix), pixGetHeight(pix));
    if (turned != NULL) {
        // Tesseract decides by the format whether an alpha channel is blended away.
        pixSetInputFormat(turned, pixGetInputFormat(pix));
        pixCopyResolution(turned, pix);
    }
    pixDestroy(&pix);
    return (ocr_image *)turned;
}

ocr_sketch *ocr_sketch_create(const ocr_image *image) {
    ocr_sketch *sketch = calloc(1, sizeof *sketch);
    if (sketch == NULL) return NULL;
    PIX *grey = reduced_grey((PIX *)image, SKETCH_SIDE, &sketch->reduction);
    if (grey != NULL) {
        // Paper that is dark at an edge would hide the lines there. Too small an image has no background to speak of.
        PIX *even = pixBackgroundNormSimple(grey, NULL, NULL);
        // Strokes are greyer where several pixels became one.
        sketch->pix = pixThresholdToBinary(even != NULL ? even : grey, sketch->reduction > 1 ? 190 : 170);
        pixDestroy(&even);
        pixDestroy(&grey);
    }
    if (sketch->pix == NULL) {
        free(sketch);
        return NULL;
    }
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

// Height of half of the letters: of the pieces that may be some, weighed by nothing.
static int letter_height(PIX *pix) {
    BOXA *boxes = pixConnCompBB(pix, 8);
    if (boxes == NULL) return 0;
    int heights[GREATEST_LETTER + 1] = {0}, total = 0;
    for (int index = 0; index < boxaGetCount(boxes); index++) {
        int width = 0, height = 0;
        boxaGetBoxGeometry(boxes, index, NULL, NULL, &width, &height);
        if (height < LEAST_LETTER || height > GREATEST_LETTER || width > 4 * height) continue;
        heights[height] += 1;
        total += 1;
    }
    boxaDestroy(&boxes);
    int seen = 0, height = 0;
    while (total > 0 && 2 * seen < total) seen += heights[++height];
    return height;
}

struct line {
    int x, y, width, height;
};

// Longest first; a total order, so that the choice does not depend on the sort.
static int by_width(const void *left, const void *right) {
    const struct line *a = left, *b = right;
    if (a->width != b->width) return a->width > b->width ? -1 : 1;
    if (a->y != b->y) return a->y < b->y ? -1 : 1;
    return (a->x > b->x) - (a->x < b->x);
}

// The part of `image` where `line` is in a sketch of it that was turned; turned likewise.
static PIX *cut_out(const ocr_sketch *sketch, PIX *image, int quarter_turns, struct line line, int margin) {
    const bool lies = quarter_turns % 2 != 0;
    const int width = lies ? pixGetHeight(sketch->pix) : pixGetWidth(sketch->pix);
    const int height = lies ? pixGetWidth(sketch->pix) : pixGetHeight(sketch->pix);
    BOX *turned = boxCreate(line.x, line.y, line.width, line.height);
    BOX *upright = turned != NULL ? boxRotateOrth(turned, width, height, (4 - quarter_turns) % 4) : NULL;
    boxDestroy(&turned);
    if (upright == NULL) return NULL;
    int x, y, box_width, box_height;
    boxGetGeometry(upright, &x, &y, &box_width, &box_height);
    boxDestroy(&upright);
    const int scale = sketch->reduction;
    BOX *box = boxCreate(
        (x - margin) * scale, (y - margin) * scale, (box_width + 2 * margin) * scale,
        (box_height + 2 * margin) * scale);
    // What reaches beyond the page is cut off.
    PIX *part = box != NULL ? pixClipRectangle(image, box, NULL) : NULL;
    boxDestroy(&box);
    if (part == NULL || quarter_turns == 0) return part;
    PIX *result = pixRotateOrth(part, quarter_turns);
    pixDestroy(&part);
    return result;
}

int ocr_sketch_lines(
    const ocr_sketch *sketch, const ocr_image *image, int quarter_turns, ocr_image **lines, int capacity) {
    const int letter = letter_height(sketch->pix);
    if (letter == 0) return 0;
    // Words grow together to lines, and what is no line goes.
    PIX *turned = pixRotateOrth(sketch->pix, quarter_turns);
    PIX *closed = turned != NULL ? pixCloseSafeBrick(NULL, turned, 5 * letter / 2, 1) : NULL;
    PIX *opened = closed != NULL ? pixOpenBrick(NULL, closed, letter, 1) : NULL;
    BOXA *boxes = opened != NULL ? pixConnCompBB(opened, 8) : NULL;
    const int box_count = boxes != NULL ? boxaGetCount(boxes) : 0;
    struct line *found = malloc((size_t)(box_count > 0 ? box_count : 1) * sizeof *found);
    int found_count = 0, count = 0;
    for (int index = 0; found != NULL && index < box_count; index++) {
        struct line line;
        boxaGetBoxGeometry(boxes, index, &line.x, &line.y, &line.width, &line.height);
        if (line.height >= letter && line.height <= 4 * letter && line.width >= 4 * line.height) {
            found[found_count++] = line;
        }
    }
    if (found != NULL) qsort(found, (size_t)found_count, sizeof *found, by_width);
    const int margin = letter / 2 > 2 ? letter / 2 : 2;
    for (int index = 0; index < found_count && count < capacity; index++) {
        PIX *part = cut_out(sketch, (PIX *)image, quarter_turns, found[index], margin);
        if (part != NULL) lines[count++] = (ocr_image *)part;
    }
    free(found);
    boxaDestroy(&boxes);
    pixDestroy(&opened);
    pixDestroy(&closed);
    pixDestroy(&turned);
    return count;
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
    for (int x = width * 35 / 100 + reach; x + reach < width * 65 / 100; x++) {
        long long count = 0;
        for (int near = x - reach; near <= x + reach; near++) count += starts[near];
        if (least < 0 || count < least || (count == least && abs(2 * x - width) < abs(2 * best - width))) {
            best = x;
            least = count;
        }
    }
    free(starts);
    // At most a fifth of what an average column has.
    return least >= 0 && 5 * least * width <= sum * (2 * reach + 1) ? best * sketch->reduction : 0;
}
