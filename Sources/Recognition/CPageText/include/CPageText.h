// The words of a page and the writers of its outputs. Swift needs only the maps; text/ has the C++ interface.

#ifndef CPAGETEXT_H
#define CPAGETEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// An affine map: (u, v) goes to (a u + c v + x, b u + d v + y).
typedef struct ocr_map {
    double a, b, c, d, x, y;
} ocr_map;

// Where the pixels of a page that was prepared for recognition are in another picture of it.
typedef struct ocr_placement {
    // Of that picture.
    int width, height;
    // Facing pages are straightened separately: `right` holds where `side` maps a point to an x of 0 or more.
    ocr_map left, right, side;
    // Degrees by which the text of each side is turned counterclockwise in the file.
    double left_degrees, right_degrees;
} ocr_placement;

#ifdef __cplusplus
}
#endif

#endif
