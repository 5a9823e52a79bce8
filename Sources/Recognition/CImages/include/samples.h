// The pixels of an image for code that does not use Leptonica.
#ifndef OCR_SAMPLES_H
#define OCR_SAMPLES_H

#include "CImages.h"

// Writes `width` times `height` grey samples, row by row, scaling the image to that size. False if out of memory.
bool ocr_image_grey_samples(ocr_image *image, int width, int height, uint8_t *samples);

#endif
