// Copies of pages, as they are and in grey. leptonica clears the memory of each before it writes to it.

#include <leptonica/allheaders.h>

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

// The thresholder only reads the grey and coloured copies that it makes, so they can share the pixels of their originals.
thread_local bool is_in_thresholder = false;

struct InThresholder {
    InThresholder() { is_in_thresholder = true; }
    ~InThresholder() { is_in_thresholder = false; }
};

void set_page(void *thresholder, library::Image page) {
    const InThresholder scope;
    original<set_page>(thresholder, page);
}

bool binarise(void *thresholder, library::Image *result) {
    const InThresholder scope;
    return original<binarise>(thresholder, result);
}

Pix *copy(Pix *target, const Pix *image) {
    if (target != nullptr || image == nullptr) return original<copy>(target, image);
    if (is_in_thresholder && pixGetDepth(image) >= 8) return pixClone(const_cast<Pix *>(image));
    target = pixCreateTemplateNoInit(image);
    if (target == nullptr) return nullptr;
    const size_t size = size_t{4} * static_cast<size_t>(pixGetWpl(image)) * static_cast<size_t>(pixGetHeight(image));
    std::memcpy(pixGetData(target), pixGetData(const_cast<Pix *>(image)), size);
    return target;
}

// An alpha channel of a scan is nearly always opaque.
Pix *blend(Pix *image, l_uint32 background) {
    if (image == nullptr || pixGetDepth(image) != 32 || pixGetSpp(image) != 4) return original<blend>(image, background);
    Pix *result = pixCreateTemplateNoInit(image);
    if (result == nullptr) return nullptr;
    const l_uint32 *const from = pixGetData(image);
    l_uint32 *const to = pixGetData(result);
    l_uint32 common = 255;
    for (size_t i = 0, count = static_cast<size_t>(pixGetWpl(image)) * pixGetHeight(image); i < count; i++) {
        common &= from[i];
        to[i] = from[i] & ~l_uint32{255};
    }
    pixSetSpp(result, 3);
    if (common == 255) return result;
    pixDestroy(&result);
    return original<blend>(image, background);
}

const Replaced<copy> replaced_copy("pixCopy");
const Replaced<set_page> replaced_set_page("_ZN9tesseract16ImageThresholder8SetImageENS_5ImageE");
const Replaced<binarise> replaced_binarise(
    "_ZN9tesseract16ImageThresholder14ThresholdToPixEPNS_5ImageE", Presence::depends_on_build);
const Replaced<blend> replaced_blend("pixAlphaBlendUniform");

// Elsewhere the library's compiler may have fused additions with multiplications, and ours may do so at other places.
#if defined(__x86_64__)

Pix *make_grey(Pix *image, float red, float green, float blue) {
    if (image != nullptr && red == 0 && green == 0 && blue == 0) {
        red = L_RED_WEIGHT;
        green = L_GREEN_WEIGHT;
        blue = L_BLUE_WEIGHT;
    }
    if (image == nullptr || pixGetDepth(image) != 32 || red < 0 || green < 0 || blue < 0 ||
        !(std::fabs(red + green + blue - 1) < 0.00005f))
        return original<make_grey>(image, red, green, blue);
    const int width = pixGetWidth(image), height = pixGetHeight(image);
    Pix *result = pixCreateNoInit(width, height, 8);
    if (result == nullptr) return nullptr;
    pixCopyResolution(result, image);
    pixCopyInputFormat(result, image);
    std::vector<uint8_t> greys(static_cast<size_t>(pixGetWpl(result)) * 4);
    for (int y = 0; y < height; y++) {
        const l_uint32 *const colours = pixGetData(image) + static_cast<ptrdiff_t>(y) * pixGetWpl(image);
        for (int x = 0; x < width; x++) {
            const auto part = [&](int shift) {
                return static_cast<float>(static_cast<int>(colours[x] >> shift & 255));
            };
            const float value = red * part(L_RED_SHIFT) + green * part(L_GREEN_SHIFT) + blue * part(L_BLUE_SHIFT);
            const int whole = static_cast<int>(value);
            // Rounded as the library does with more digits.
            greys[x] = static_cast<uint8_t>(whole + (value - static_cast<float>(whole) >= 0.5f));
        }
        // Words hold their first pixel highest.
        l_uint32 *const row = pixGetData(result) + static_cast<ptrdiff_t>(y) * pixGetWpl(result);
        for (size_t i = 0; i < greys.size() / 4; i++) {
            uint32_t four;
            __builtin_memcpy(&four, &greys[i * 4], sizeof four);
            row[i] = __builtin_bswap32(four);
        }
    }
    return result;
}

const Replaced<make_grey> replaced_make_grey("pixConvertRGBToGray");

#endif

}  // namespace

}  // namespace fast
