// The pixels of a line as a network's input.
//
// The library computes each pixel's value by itself, though an image has only 256 greys. Here it is asked for each grey
// once.

#include <leptonica/allheaders.h>

#include <cstddef>
#include <cstdint>

#include "borrowed.h"
#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Activations;

const Borrowed<void(Activations *, int, int, int, float, float)> set_pixel("_ZN9tesseract9NetworkIO8SetPixelEiiiff");

void copy_image(Activations *input, int batch, library::Image image, float black, float contrast, void *random) {
    Pix *const pixels = image.pixels;
    const int width = pixGetWidth(pixels), height = pixGetHeight(pixels);
    const int *const size = input->shape().size;
    const auto copy = [&](const auto &table) {
        if (batch != 0 || table.columns != 1 || pixGetDepth(pixels) != 8 || size[0] != 1 || size[1] != height ||
            size[2] != width || table.rows < width * height || width * height < 256)
            return original<copy_image>(input, batch, image, black, contrast, random);

        decltype(table.empty) values[256];
        for (int grey = 0; grey < 256; grey++) {
            set_pixel(input, 0, 0, grey, black, contrast);
            values[grey] = table.values[0];
        }
        auto *output = table.values;
        for (int y = 0; y < height; y++) {
            const l_uint32 *row = pixGetData(pixels) + static_cast<ptrdiff_t>(y) * pixGetWpl(pixels);
            for (int x = 0; x < width; x++) *output++ = values[GET_DATA_BYTE(row, x)];
        }
    };
    input->is_whole() ? copy(input->whole()) : copy(input->real());
}

const Replaced<copy_image> replaced_copy_image("_ZN9tesseract9NetworkIO11Copy2DImageEiNS_5ImageEffPNS_5TRandE");

}  // namespace

}  // namespace fast
