// Images of text lines, kept as they are.
//
// The library hands each line from the page to its network as a PNG file in memory: compressing and reading it back
// costs more than recognising it. Here the same bytes hold the pixels themselves. What has a palette stays with the
// library.

#include <leptonica/allheaders.h>

#include <cstring>
#include <vector>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

struct Header {
    char mark[8];
    int32_t width, height, depth, samples, words_per_row;
};

constexpr char mark[8] = {'r', 'a', 'w', ' ', 'l', 'i', 'n', 'e'};

void write_image(library::Image image, std::vector<char> *data);
library::Image read_image(const std::vector<char> &data);

const Replaced<void(library::Image, std::vector<char> *)> library_write_image(
    "_ZN9tesseract9ImageData14SetPixInternalENS_5ImageEPSt6vectorIcSaIcEE", write_image);
const Replaced<library::Image(const std::vector<char> &)> library_read_image(
    "_ZN9tesseract9ImageData14GetPixInternalERKSt6vectorIcSaIcEE", read_image);

void write_image(library::Image image, std::vector<char> *data) {
    Pix *pixels = image.pixels;
    if (pixels == nullptr || pixGetColormap(pixels) != nullptr) return library_write_image(image, data);
    Header header = {{}, pixGetWidth(pixels), pixGetHeight(pixels), pixGetDepth(pixels), pixGetSpp(pixels),
        pixGetWpl(pixels)};
    std::memcpy(header.mark, mark, sizeof mark);
    const auto *first = reinterpret_cast<const char *>(pixGetData(pixels));
    const size_t size = size_t{4} * header.words_per_row * header.height;
    data->clear();
    data->reserve(sizeof header + size);
    data->insert(data->end(), reinterpret_cast<char *>(&header), reinterpret_cast<char *>(&header + 1));
    data->insert(data->end(), first, first + size);
    pixDestroy(&pixels);
}

library::Image read_image(const std::vector<char> &data) {
    Header header;
    if (data.size() < sizeof header || std::memcmp(data.data(), mark, sizeof mark) != 0)
        return library_read_image(data);
    std::memcpy(&header, data.data(), sizeof header);
    Pix *pixels = pixCreateNoInit(header.width, header.height, header.depth);
    if (pixels == nullptr) return {nullptr};
    pixSetSpp(pixels, header.samples);
    std::memcpy(pixGetData(pixels), data.data() + sizeof header, data.size() - sizeof header);
    return {pixels};
}

}  // namespace

}  // namespace fast
