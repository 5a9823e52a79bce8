// Images of text lines, kept as they are.
//
// The library hands each line from the page to its network as a PNG file in memory: compressing and reading it back
// costs more than recognising it. Here the same bytes hold the pixels themselves. A palette with transparency, which PNG
// would turn into colours, stays with the library.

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
    // Their values lie behind the pixels, a word each.
    int32_t colour_count;
};

constexpr char mark[8] = {'r', 'a', 'w', ' ', 'l', 'i', 'n', 'e'};

void write_image(library::Image image, std::vector<char> *data) {
    Pix *pixels = image.pixels;
    if (pixels == nullptr) return original<write_image>(image, data);
    std::vector<l_uint32> colours;
    if (PixColormap *const palette = pixGetColormap(pixels)) {
        int is_opaque = 0;
        pixcmapIsOpaque(palette, &is_opaque);
        colours.resize(pixcmapGetCount(palette));
        if (is_opaque == 0 || colours.empty() || pixGetDepth(pixels) != 8) return original<write_image>(image, data);
        for (size_t i = 0; i < colours.size(); i++) pixcmapGetColor32(palette, static_cast<int>(i), &colours[i]);
    }
    Header header = {{}, pixGetWidth(pixels), pixGetHeight(pixels), pixGetDepth(pixels), pixGetSpp(pixels),
        pixGetWpl(pixels), static_cast<int32_t>(colours.size())};
    std::memcpy(header.mark, mark, sizeof mark);
    const auto *first = reinterpret_cast<const char *>(pixGetData(pixels));
    const size_t size = size_t{4} * header.words_per_row * header.height;
    data->clear();
    data->reserve(sizeof header + size + 4 * colours.size());
    data->insert(data->end(), reinterpret_cast<char *>(&header), reinterpret_cast<char *>(&header + 1));
    data->insert(data->end(), first, first + size);
    const auto *first_colour = reinterpret_cast<const char *>(colours.data());
    data->insert(data->end(), first_colour, first_colour + 4 * colours.size());
    pixDestroy(&pixels);
}

library::Image read_image(const std::vector<char> &data) {
    Header header;
    if (data.size() < sizeof header || std::memcmp(data.data(), mark, sizeof mark) != 0)
        return original<read_image>(data);
    std::memcpy(&header, data.data(), sizeof header);
    Pix *pixels = pixCreateNoInit(header.width, header.height, header.depth);
    if (pixels == nullptr) return {nullptr};
    pixSetSpp(pixels, header.samples);
    const size_t size = size_t{4} * header.words_per_row * header.height;
    std::memcpy(pixGetData(pixels), data.data() + sizeof header, size);
    if (header.colour_count > 0) {
        PixColormap *const palette = pixcmapCreate(8);
        for (int i = 0; i < header.colour_count; i++) {
            l_uint32 colour;
            std::memcpy(&colour, data.data() + sizeof header + size + sizeof colour * i, sizeof colour);
            pixcmapAddColor(palette, colour >> L_RED_SHIFT & 255, colour >> L_GREEN_SHIFT & 255, colour >> L_BLUE_SHIFT & 255);
        }
        pixSetColormap(pixels, palette);
    }
    return {pixels};
}

const Replaced<write_image> replaced_write_image("_ZN9tesseract9ImageData14SetPixInternalENS_5ImageEPSt6vectorIcSaIcEE");
const Replaced<read_image> replaced_read_image("_ZN9tesseract9ImageData14GetPixInternalERKSt6vectorIcSaIcEE");

}  // namespace

}  // namespace fast
