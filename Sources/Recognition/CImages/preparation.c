// A page as Tesseract reads it best: in grey, and with letters of a height that it likes.

#include <stdlib.h>

#include "CImages.h"
#include "images/pix.h"

enum {
    // Fewer pieces that may be letters tell nothing.
    LEAST_LETTER_COUNT = 50,
    LEAST_LETTER_HEIGHT = 5,
    LEAST_LETTER_WIDTH = 2,
    // Every so many pixels, each way, decide a threshold. Odd, for patterns of dithering are even.
    THRESHOLD_STEP = 5,
};

// `pix` in grey of 8 bits, or as it is where it has two values; null if out of memory.
static PIX *grey(PIX *pix) {
    // pixConvertTo8 would take the palette of a two-valued image for granted.
    if (pixGetColormap(pix) != NULL) return pixRemoveColormap(pix, REMOVE_CMAP_TO_GRAYSCALE);
    return pixGetDepth(pix) == 1 ? pixClone(pix) : pixConvertTo8(pix, 0);
}

// Otsu's threshold of a sample of the pixels: counting all of them takes a quarter of the time of reading the page.
static bool find_threshold(PIX *pix, int *threshold) {
    SCOPED PIX *sample = pixScaleByIntSampling(pix, THRESHOLD_STEP);
    SCOPED PIX *values = sample != NULL ? grey(sample) : NULL;
    return values != NULL && pixSplitDistributionFgBg(values, 0, 1, threshold, NULL, NULL, NULL) == 0;
}

// The pixels of a colour image that `grey` would make darker than a threshold, without that copy; null if out of memory.
static PIX *darker_colours(PIX *pix, int threshold) {
    const int width = pixGetWidth(pix), height = pixGetHeight(pix);
    PIX *black = pixCreate(width, height, 1);
    for (int y = 0; black != NULL && y < height; y++) {
        const l_uint32 *colours = pixGetData(pix) + (size_t)y * pixGetWpl(pix);
        l_uint32 *bits = pixGetData(black) + (size_t)y * pixGetWpl(black);
        for (int x = 0; x < width; x++) {
            const int tenths = 3 * (colours[x] >> 24) + 5 * (colours[x] >> 16 & 255) + 2 * (colours[x] >> 8 & 255);
            if (tenths + 5 < 10 * threshold) bits[x / 32] |= 0x80000000u >> x % 32;
        }
    }
    return black;
}

// `pix` in black and white by one threshold; null if it has none, or out of memory.
static PIX *two_valued(PIX *pix) {
    if (pixGetDepth(pix) == 1 && pixGetColormap(pix) == NULL) return pixClone(pix);
    int threshold = 0;
    if (!find_threshold(pix, &threshold)) return NULL;
    if (pixGetDepth(pix) == 32) return darker_colours(pix, threshold);
    SCOPED PIX *page = pixGetDepth(pix) == 8 && pixGetColormap(pix) == NULL ? pixClone(pix) : grey(pix);
    return page != NULL ? pixThresholdToBinary(page, threshold) : NULL;
}

int ocr_image_letter_height(ocr_image *image) {
    SCOPED PIX *black = two_valued(image);
    if (black == NULL) return 0;
    const int limit = (pixGetHeight(black) + 9) / 10;
    BOXA *boxes = pixConnCompBB(black, 8);
    // How often each height occurs.
    int *heights = boxes != NULL ? calloc((size_t)limit + 1, sizeof *heights) : NULL;
    long long count = 0, sum = 0;
    for (int index = 0; heights != NULL && index < boxaGetCount(boxes); index++) {
        int width = 0, height = 0;
        boxaGetBoxGeometry(boxes, index, NULL, NULL, &width, &height);
        if (height < LEAST_LETTER_HEIGHT || width < LEAST_LETTER_WIDTH || height >= limit || width >= 6 * height
            || height >= 8 * width) {
            continue;
        }
        heights[height] += 1;
        count += 1;
        sum += height;
    }
    boxaDestroy(&boxes);
    // The median of all, each weighed by its height: dots and commas are many and small.
    int median = 0;
    if (count >= LEAST_LETTER_COUNT) {
        for (long long seen = 0; 2 * seen < sum;) {
            median += 1;
            seen += (long long)median * heights[median];
        }
    }
    free(heights);
    return median;
}

bool ocr_image_is_two_valued(ocr_image *image) { return pixGetDepth(image) == 1; }

ocr_image *ocr_image_prepared(ocr_image *image, float scale) {
    SCOPED PIX *page = grey(image);
    if (page == NULL) return NULL;
    PIX *result;
    if (scale == 1) {
        result = pixCopy(NULL, page);
    } else if (scale < 1 && pixGetDepth(page) == 1) {
        result = pixScaleToGray(page, scale);
    } else {
        SCOPED PIX *whole = pixConvertTo8(page, 0);
        result = whole != NULL ? pixScale(whole, scale, scale) : NULL;
    }
    // Tesseract treats what was a PNG differently.
    if (result != NULL) pixSetInputFormat(result, IFF_UNKNOWN);
    return result;
}

ocr_image *ocr_image_grey_copy(ocr_image *image) {
    SCOPED PIX *page = grey(image);
    return page != NULL ? pixConvertTo8(page, 0) : NULL;
}

bool ocr_image_grey_samples(ocr_image *image, int width, int height, uint8_t *samples) {
    SCOPED PIX *grey = pixConvertTo8(image, 0);
    SCOPED PIX *scaled = grey != NULL ? pixScaleToSize(grey, width, height) : NULL;
    const bool is_made = scaled != NULL && pixGetWidth(scaled) == width && pixGetHeight(scaled) == height;
    for (int y = 0; is_made && y < height; y++) {
        const l_uint32 *row = pixGetData(scaled) + ((size_t)y * (size_t)pixGetWpl(scaled));
        // Leptonica has the leftmost of four samples in the highest byte of a word.
        for (int x = 0; x < width; x++) *samples++ = (uint8_t)(row[x / 4] >> (24 - (8 * (x % 4))));
    }
    return is_made;
}

ocr_image *ocr_image_shared(ocr_image *image) { return pixClone(image); }
