// Functions on pages in black and white. Each is called as the libraries call it.

#include "probes.h"

#include <leptonica/allheaders.h>

#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "library_types.h"
#include "random_input.h"

namespace {

using fast::library::Blob;
using fast::library::Bounds;
using fast::library::Image;
using fast::library::Outline;
using fast::library::Point;

}  // namespace

int compare_bricks(unsigned seed, int rounds) {
    return differences(seed, rounds, [](Source &source) {
        const auto functions = {pixOpenBrick, pixCloseBrick, pixErodeBrick, pixDilateBrick};
        const auto function = functions.begin()[source.number(0, 3)];
        const std::shared_ptr<Pix> page = source.page(300);
        const int kind = source.number(0, 2);
        const int width = kind == 0 ? 1 : source.number(1, 90), height = kind == 1 ? 1 : source.number(1, 90);
        return [=] { return Page(function(nullptr, page.get(), width, height)); };
    });
}

int compare_rings(unsigned seed, int rounds) {
    struct Step {
        Point place;
        Step *previous, *next;
    };
    const auto survey = library_function<int16_t(Step *&, Point &, Point &)>(
        "_ZN9tesseract17loop_bounding_boxERPNS_9CRACKEDGEERNS_6ICOORDES4_");
    if (survey == nullptr) return -1;
    return differences(seed, rounds, [=](Source &source) {
        const auto ring = std::make_shared<std::vector<Step>>(source.number(1, 60));
        for (size_t i = 0; i < ring->size(); i++) {
            const Point place = {static_cast<int16_t>(source.number(0, 9)), static_cast<int16_t>(source.number(0, 9))};
            (*ring)[i] = {place, nullptr, &(*ring)[(i + 1) % ring->size()]};
        }
        return [=] {
            Step *start = ring->data();
            Point least, greatest;
            const int length = survey(start, least, greatest);
            return std::vector<int>{static_cast<int>(start - ring->data()), length, least.x, least.y, greatest.x, greatest.y};
        };
    });
}

int compare_components(unsigned seed, int rounds) {
    return differences(seed, rounds, [](Source &source) {
        const std::shared_ptr<Pix> page = source.page(200);
        return [=] {
            Pixa *parts = nullptr;
            Boxa *boxes = pixConnComp(page.get(), &parts, 8);
            const int count = boxaGetCount(boxes);
            // All boxes and parts, one after another.
            std::vector<int> values;
            for (int i = 0; i < count; i++) {
                int geometry[4], black;
                boxaGetBoxGeometry(boxes, i, &geometry[0], &geometry[1], &geometry[2], &geometry[3]);
                values.insert(values.end(), geometry, geometry + 4);
                const Page part(pixaGetPix(parts, i, L_CLONE));
                pixCountPixels(part.get(), &black, nullptr);
                values.push_back(black);
            }
            boxaDestroy(&boxes);
            pixaDestroy(&parts);
            return values;
        };
    });
}

int compare_edges(unsigned seed, int rounds) {
    return differences(seed, rounds, [](Source &source) {
        const std::shared_ptr<Pix> page = source.page(200);
        const int x = source.number(-20, 200), y = source.number(-20, 200);
        const int width = source.number(1, 200), height = source.number(1, 200);
        const int from = source.number(L_FROM_LEFT, L_FROM_BOT);
        return [=] {
            Box *box = boxCreate(x, y, width, height);
            int place = -1;
            const int is_white = pixScanForForeground(page.get(), box, from, &place);
            boxDestroy(&box);
            return std::make_pair(is_white, place);
        };
    });
}

int compare_stroke_widths(unsigned seed, int rounds) {
    const auto set_widths = library_function<void(Image, Blob *)>(
        "_ZN9tesseract18SetBlobStrokeWidthENS_5ImageEPNS_8BLOBNBOXE");
    if (set_widths == nullptr) return -1;
    return differences(seed, rounds, [=](Source &source) {
        // The middle of a large black area is further from white than the library counts.
        const bool is_solid = source.number(0, 19) == 0;
        const std::shared_ptr<Pix> page = is_solid ? source.blot() : source.page(250);
        const int width = pixGetWidth(page.get()), height = pixGetHeight(page.get());
        const int left = source.number(0, is_solid ? 20 : width - 1), bottom = source.number(0, is_solid ? 20 : height - 1);
        Blob blob = {};
        blob.bounds.left = left;
        blob.bounds.bottom = bottom;
        blob.bounds.right = source.number(is_solid ? width - 20 : left + 1, width);
        blob.bounds.top = source.number(is_solid ? height - 20 : bottom + 1, height);
        return [=] {
            Blob measured = blob;
            set_widths({page.get()}, &measured);
            return std::make_pair(measured.horizontal_stroke, measured.vertical_stroke);
        };
    });
}

int compare_seeds(unsigned seed, int rounds) {
    return differences(seed, rounds, [](Source &source) {
        const std::shared_ptr<Pix> mask = source.page(300);
        const std::shared_ptr<Pix> seeds = source.number(0, 1) == 0 ? source.page(300) : source.seeds(mask.get());
        const int connectivity = source.number(0, 1) == 0 ? 4 : 8;
        return [=] { return Page(pixSeedfillBinary(nullptr, seeds.get(), mask.get(), connectivity)); };
    });
}

int compare_enclosures(unsigned seed, int rounds) {
    const auto count_turns = library_function<int16_t(const Outline *, Point)>(
        "_ZNK9tesseract9C_OUTLINE14winding_numberENS_6ICOORDE");
    if (count_turns == nullptr) return -1;
    return differences(seed, rounds, [=](Source &source) {
        // A random walk and its way back, between which lies an area.
        const auto outline = std::make_shared<Outline>();
        std::vector<int> steps;
        const int length = source.number(1, 400), width = source.number(1, 90);
        for (int i = 0; i < length; i++) steps.push_back(source.number(0, 9) < 7 ? 3 : source.number(0, 3));
        steps.insert(steps.end(), width, 2);
        for (int i = length - 1; i >= 0; i--) steps.push_back((steps[i] + 2) % 4);
        steps.insert(steps.end(), width, 0);
        outline->step_count = steps.size();
        outline->steps.resize((steps.size() + 3) / 4);
        for (size_t i = 0; i < steps.size(); i++) outline->steps[i / 4] |= steps[i] << i % 4 * 2;
        const Point point = {int16_t(source.number(-20, 100)), int16_t(source.number(-20, 300))};
        return [=] { return count_turns(outline.get(), point); };
    });
}

int compare_counts(unsigned seed, int rounds) {
    struct Direction {
        float x, y;
    };
    const auto count_black = library_function<int(Bounds, const Bounds &, const Direction &, Image)>(
        "_ZN9tesseract9ImageFind23CountPixelsInRotatedBoxENS_4TBOXERKS1_RKNS_6FCOORDENS_5ImageE");
    if (count_black == nullptr) return -1;
    return differences(seed, rounds, [=](Source &source) {
        const std::shared_ptr<Pix> image = source.page(200);
        const int16_t width = pixGetWidth(image.get()), height = pixGetHeight(image.get());
        const Direction directions[] = {{1, 0}, {0, 1}, {-1, 0}, {0, -1}, {0.8F, 0.6F}};
        const Direction rotation = directions[source.number(0, 4)];
        // Blobs of lines that run upwards lie on a page that is turned back.
        const Bounds page = rotation.x == 0 ? Bounds{0, 0, height, width} : Bounds{0, 0, width, height};
        const int left = source.number(-20, 200), bottom = source.number(-20, 200);
        const Bounds box = {int16_t(left), int16_t(bottom), int16_t(left + source.number(1, 150)),
            int16_t(bottom + source.number(1, 150))};
        return [=] { return count_black(box, page, rotation, {image.get()}); };
    });
}

int compare_pitches(unsigned seed, int rounds) {
    struct Histogram {
        int32_t first, last, total;
        const int32_t *counts;
    };
    struct Segment {
        Segment *next;
    };
    const auto check_row = library_function<double(
        short, short, short, short, short, Histogram *, float, short &, Segment *, short, short)>(
        "_ZN9tesseract17check_pitch_sync3EsssssPNS_5STATSEfRsPNS_12FPSEGPT_LISTEss");
    // A revised library has other arguments, and keeps its own function.
    if (check_row == nullptr) return fast::library::is_revised() ? 0 : -1;
    return differences(seed, rounds, [=](Source &source) {
        // Letters of a row, some of them touching.
        const int width = source.number(100, 900), letter = source.number(8, 40);
        std::vector<int32_t> ink(width + 200);
        for (int x = 100; x < width + 100; x += source.number(0, letter / 2))
            for (int end = x + source.number(letter / 2, letter); x < end && x < width + 100; x++)
                ink[x] = source.number(0, 30);
        const short pitch = source.number(6, source.number(0, 3) == 0 ? 200 : 60), tolerance = source.number(1, 12), zero = source.number(0, 3);
        const float scale = source.number(1, 40) / 4.0F;
        return [=] {
            Histogram histogram = {-100, width + 99, 0, ink.data()};
            Segment segments = {nullptr};
            short occupied = 0;
            const double quality =
                check_row(0, width, zero, pitch, tolerance, &histogram, scale, occupied, &segments, 0, 0);
            int count = 0;
            for (Segment *segment = segments.next; segment != nullptr; count++) {
                Segment *const next = segment->next == segments.next ? nullptr : segment->next;
                operator delete(segment);
                segment = next;
            }
            return std::make_tuple(quality, occupied, count);
        };
    });
}
