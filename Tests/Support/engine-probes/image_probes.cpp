#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <random>
#include <vector>

#include "fast_engine.h"
#include "library_types.h"
#include "probes.h"
#include "random_input.h"

namespace {

using Image = std::unique_ptr<Pix, PixDeleter>;

int number(std::mt19937 &random, int least, int greatest) {
    return std::uniform_int_distribution<int>(least, greatest)(random);
}

float fraction(std::mt19937 &random, float least, float greatest) {
    return std::uniform_real_distribution<float>(least, greatest)(random);
}

// Noise, strokes on paper, or one value.
Image draw(std::mt19937 &random, int depth, int margin = 0) {
    const int width = margin + number(random, 1, 300), height = margin + number(random, 1, 120), kind = number(random, 0, 2);
    Image image(pixCreate(width, height, depth));
    const int ground = number(random, 0, 255), stroke = number(random, 0, 255);
    for (int y = 0; y < height; y++) {
        for (int x = 0; x < width; x++) {
            const bool is_stroke = kind == 1 && x / 5 % 2 == y / 9 % 2;
            const int value = kind == 0 ? number(random, 0, 255) : is_stroke ? stroke : ground;
            const int other = depth == 32 ? number(random, 0, 255) : 0;
            pixSetPixel(image.get(), x, y,
                static_cast<l_uint32>(depth == 32 ? value << 24 | other << 16 | (value ^ other) << 8 : value));
        }
    }
    return image;
}

bool are_equal(Pix *one, Pix *other) {
    if (one == nullptr || other == nullptr) return one == other;
    const auto size = static_cast<ptrdiff_t>(pixGetWpl(one)) * pixGetHeight(one);
    return pixGetWidth(one) == pixGetWidth(other) && pixGetHeight(one) == pixGetHeight(other) &&
        pixGetDepth(one) == pixGetDepth(other) && pixGetSpp(one) == pixGetSpp(other) &&
        pixGetXRes(one) == pixGetXRes(other) && pixGetYRes(one) == pixGetYRes(other) &&
        std::equal(pixGetData(one), pixGetData(one) + size, pixGetData(other));
}

bool agree(const std::function<Pix *()> &make) {
    fast::use(false);
    const Image expected(make());
    fast::use(true);
    const Image found(make());
    fast::use(false);
    return are_equal(expected.get(), found.get());
}

}  // namespace

int compare_scaling(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, number(random, 0, 2) == 0 ? 32 : 8);
        const float factor = number(random, 0, 1) == 0 ? fraction(random, 0.02f, 0.7f) : fraction(random, 0.7f, 5);
        differences += !agree([&] { return pixScale(image.get(), factor, factor); });
    }
    return differences;
}

int compare_sharpening(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, number(random, 0, 1) == 0 ? 8 : 32);
        const int reach = number(random, 1, 2);
        const float strength = number(random, 0, 1) == 0 ? 0.2f : fraction(random, 0.01f, 1);
        differences += !agree([&] { return pixUnsharpMasking(image.get(), reach, strength); });
    }
    return differences;
}

int compare_grey(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, 32);
        const bool is_usual = number(random, 0, 1) == 0;
        const float red = is_usual ? 0 : fraction(random, 0, 1);
        const float green = is_usual ? 0 : (1 - red) * fraction(random, 0, 1);
        const float blue = is_usual ? 0 : 1 - red - green;
        differences += !agree([&] { return pixConvertRGBToGray(image.get(), red, green, blue); });
    }
    return differences;
}

int compare_thresholds(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    tesseract::TessBaseAPI api;
    api.InitForAnalysePage();
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, number(random, 0, 1) == 0 ? 8 : 32);
        const int width = pixGetWidth(image.get()), height = pixGetHeight(image.get());
        if (pixGetDepth(image.get()) == 32 && number(random, 0, 3) == 0)
            for (int x = 0; x < width * height; x += number(random, 1, 3)) pixGetData(image.get())[x] |= 0xFF;
        const int left = number(random, 0, width - 1), top = number(random, 0, height - 1);
        const int part_width = number(random, 1, width - left), part_height = number(random, 1, height - top);
        differences += !agree([&] {
            api.SetImage(image.get());
            api.SetRectangle(left, top, part_width, part_height);
            return api.GetThresholdedImage();
        });
    }
    return differences;
}

int compare_local_thresholds(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        // In the widest windows, sums of squares need all 32 bits.
        const bool is_wide = round % 10 == 0;
        const Image image = draw(random, 8, is_wide ? 400 : 0);
        const int limit = number(random, 0, 256), reach = is_wide ? number(random, 91, 127) : number(random, 2, 25), tiles = number(random, 2, 3);
        const float factor = fraction(random, 0, 1);
        differences += !agree([&] { return pixThresholdToBinary(image.get(), limit); });
        if (std::min(pixGetWidth(image.get()), pixGetHeight(image.get())) < tiles * (reach + 2)) continue;
        Image results[2][2];
        for (bool is_fast : {true, false}) {
            fast::use(is_fast);
            Pix *thresholds = nullptr, *binary = nullptr;
            pixSauvolaBinarizeTiled(image.get(), reach, factor, tiles, tiles, &thresholds, &binary);
            results[is_fast][0].reset(thresholds);
            results[is_fast][1].reset(binary);
        }
        differences += results[0][1] == nullptr || !is_equal(results[0][0], results[1][0]) || !is_equal(results[0][1], results[1][1]);
    }
    return differences;
}

int compare_blending(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, 32);
        const int count = pixGetWidth(image.get()) * pixGetHeight(image.get());
        pixSetComponentArbitrary(image.get(), L_ALPHA_CHANNEL, 255);
        pixSetSpp(image.get(), 4);
        if (number(random, 0, 1) == 0) pixGetData(image.get())[number(random, 0, count - 1)] -= number(random, 1, 255);
        differences += !agree([&] { return pixAlphaBlendUniform(image.get(), 0xFFFFFF00); });
    }
    return differences;
}

int compare_rectangles(unsigned seed, int rounds) {
    constexpr int depths[] = {1, 1, 4, 8, 32};
    constexpr int operations[] = {PIX_SRC, PIX_PAINT, PIX_MASK, PIX_SUBTRACT, PIX_XOR};
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const int depth = depths[number(random, 0, 4)];
        const auto noise = [&] {
            Image image(pixCreate(number(random, 1, 1500), number(random, 1, 40), depth));
            std::generate_n(pixGetData(image.get()), pixGetWpl(image.get()) * pixGetHeight(image.get()), std::ref(random));
            return image;
        };
        const Image target = noise(), source = noise();
        for (const int operation : operations) {
            const auto across = [&] { return number(random, 0, 2) == 0 ? 32 * number(random, 0, 3) : number(random, -70, 200); };
            const int left = across(), source_left = across(), top = number(random, -5, 9), source_top = number(random, -5, 9);
            const int width = number(random, 0, 1600), height = number(random, 0, 45);
            differences += !agree([&] {
                Pix *result = pixCopy(nullptr, target.get());
                pixRasterop(result, left, top, width, height, operation, source.get(), source_left, source_top);
                return result;
            });
        }
    }
    return differences;
}

int compare_blurring(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, 8);
        differences += !agree([&] { return pixBlockconv(image.get(), 1, 1); });
    }
    return differences;
}

int compare_jpeg(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const Image image = draw(random, number(random, 0, 1) == 0 ? 8 : 32);
        pixSetResolution(image.get(), number(random, 0, 600), number(random, 0, 600));
        l_uint8 *bytes = nullptr;
        size_t size = 0;
        if (pixWriteMemJpeg(&bytes, &size, image.get(), number(random, 10, 100), number(random, 0, 1)) != 0) return -1;
        if (round % 50 == 0) size -= number(random, 1, static_cast<int>(size / 2));
        differences += !agree([&] { return pixReadMem(bytes, size); });
        lept_free(bytes);
    }
    return differences;
}

int compare_line_images(unsigned seed, int rounds) {
    using Handle = fast::library::Image;
    const auto write = library_function<void(Handle, std::vector<char> *)>(
        "_ZN9tesseract9ImageData14SetPixInternalENS_5ImageEPSt6vectorIcSaIcEE");
    const auto read = library_function<Handle(const std::vector<char> &)>(
        "_ZN9tesseract9ImageData14GetPixInternalERKSt6vectorIcSaIcEE");
    if (write == nullptr || read == nullptr) return -1;
    return differences(seed, rounds, [=](Source &source) {
        std::mt19937 random(source.number(0, 1'000'000));
        const int kind = number(random, 0, 3);
        const std::shared_ptr<Pix> image = draw(random, kind == 0 ? 32 : 8);
        if (kind > 1) {
            PixColormap *const palette = pixcmapCreate(8);
            for (int i = 0; i < 256; i++) pixcmapAddRGBA(palette, number(random, 0, 255), i, 255 - i, kind == 2 ? 255 : i);
            pixSetColormap(image.get(), palette);
        }
        return [=] {
            std::vector<char> bytes;
            write({pixCopy(nullptr, image.get())}, &bytes);
            return Page(read(bytes).pixels);
        };
    });
}
