// Functions on the structures of layout analysis, which are built here as the library builds them.

#include <algorithm>
#include <deque>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "library_types.h"
#include "probes.h"
#include "random_input.h"

namespace {

using namespace fast::library;

Bounds random_box(Source &source, int field, int size) {
    const int left = source.number(0, field - 1), bottom = source.number(0, field - 1);
    return {int16_t(left), int16_t(bottom), int16_t(left + source.number(1, size)), int16_t(bottom + source.number(1, size))};
}

// The edge of columns that stand side by side on both sides of a line. It starts anywhere and runs either way round.
void draw_outline(Source &source, Outline &outline) {
    constexpr int left = 0, down = 1, right = 2, up = 3;
    std::vector<int> steps;
    int y = 0;
    const auto move_to = [&](int height) {
        steps.insert(steps.end(), std::abs(height - y), height > y ? up : down);
        y = height;
    };
    const int width = source.number(1, 40), reach = source.number(1, 12);
    for (int side : {-1, 1}) {
        for (int column = 0; column < width; column++) {
            move_to(side * source.number(1, reach));
            steps.push_back(side < 0 ? right : left);
        }
    }
    move_to(0);
    std::rotate(steps.begin(), steps.begin() + source.number(0, steps.size() - 1), steps.end());
    if (source.number(0, 1) == 0) std::reverse(steps.begin(), steps.end());
    outline.next = &outline;
    outline.bounds = random_box(source, 100, 40);
    outline.x = source.number(-50, 50);
    outline.y = source.number(-50, 50);
    outline.step_count = steps.size();
    outline.steps.resize((steps.size() + 3) / 4);
    for (size_t i = 0; i < steps.size(); i++) outline.steps[i / 4] |= steps[i] << i % 4 * 2;
}

// Blobs of like and unlike sizes, each in all cells that it touches.
struct Crowd {
    static constexpr int field = 160;

    explicit Crowd(Source &source) : blobs(source.number(1, 60)) {
        const int cell_size = source.number(8, 30), count = field / cell_size + 1, size = source.number(3, 25);
        lists.resize(count * count);
        grid = {nullptr, cell_size, count, count, count * count, 0, 0, field, field, lists.data()};
        const auto cell = [&](int place) { return std::min(place / cell_size, count - 1); };
        for (Blob &blob : blobs) {
            const Bounds box = blob.bounds = random_box(source, field, source.number(0, 5) == 0 ? 6 * size : size);
            blob.left_rule = source.number(0, 3) == 0 ? source.number(0, field) : 0;
            blob.right_rule = source.number(0, 3) == 0 ? source.number(0, field) : 2 * field;
            for (float *stroke : {&blob.horizontal_stroke, &blob.vertical_stroke, &blob.area_stroke}) *stroke = source.number(0, 4);
            for (int y = cell(box.bottom); y <= cell(box.top); y++)
                for (int x = cell(box.left); x <= cell(box.right); x++) append(lists[y * count + x], blob);
        }
    }

    void append(List &list, Blob &blob) {
        Link &link = links.emplace_back(Link{nullptr, &blob});
        link.next = list.last == nullptr ? &link : std::exchange(list.last->next, &link);
        list.last = &link;
    }

    std::vector<Blob> blobs;
    std::deque<Link> links;
    std::vector<List> lists;
    Grid grid;
};

}  // namespace

int compare_outlines(unsigned seed, int rounds) {
    const auto outer_area = library_function<int32_t(const Outline *)>("_ZNK9tesseract9C_OUTLINE10outer_areaEv");
    const auto area = library_function<int32_t(const Outline *)>("_ZNK9tesseract9C_OUTLINE4areaEv");
    const auto turning = library_function<int16_t(const Outline *)>("_ZNK9tesseract9C_OUTLINE14turn_directionEv");
    const auto bounds = library_function<Bounds(const OutlinedBlob *)>("_ZNK9tesseract6C_BLOB12bounding_boxEv");
    const auto find_extent = library_function<void(const OutlinedBlob *, float, float, float &, float &)>(
        "_ZN9tesseract18find_cblob_hlimitsEPNS_6C_BLOBEffRfS2_");
    if (!outer_area || !area || !turning || !bounds || !find_extent) return -1;
    return differences(seed, rounds, [=](Source &source) {
        // Two outlines of a blob, and a hole in the first.
        const auto outlines = std::make_shared<std::vector<Outline>>(3);
        Outline *const first = outlines->data();
        for (Outline &outline : *outlines) draw_outline(source, outline);
        std::swap(first[0].next, first[1].next);
        first->last_child = &first[2];
        const float bottom = source.number(-240, 200) / 4.0f, top = bottom + source.number(0, 160) / 4.0f;
        return [=] {
            const OutlinedBlob blob = {nullptr, &outlines->at(1)};
            const Bounds box = bounds(&blob);
            float left = 0, right = 0;
            find_extent(&blob, bottom, top, left, right);
            return std::make_tuple(outer_area(first), area(first), turning(first), box.left, box.bottom, box.right, box.top, left, right);
        };
    });
}

int compare_projections(unsigned seed, int rounds) {
    const auto cover = library_function<void(Projection *, const Bounds &)>(
        "_ZN9tesseract18TextlineProjection22IncrementRectangle8BitERKNS_4TBOXE");
    const auto mean_along = library_function<int(const Projection *, const void *, int, Point, Point)>(
        "_ZNK9tesseract18TextlineProjection23MeanPixelsInLineSegmentEPKNS_6DENORMEiNS_6TPOINTES4_");
    if ((!cover && !fast::library::is_revised()) || !mean_along) return -1;
    return differences(seed, rounds, [=](Source &source) {
        const int scale = source.number(1, 4), size = 120 / scale, offset = source.number(-3, 3);
        // With the most boxes, some places reach the greatest count.
        std::vector<Bounds> boxes(source.number(0, 3) == 0 ? 1500 : 30);
        for (Bounds &box : boxes) box = random_box(source, 100, 100);
        return [=] {
            const Page image(pixCreate(size, size, 8));
            Projection projection = {scale, 5, 130, image.get()};
            for (const Bounds &box : boxes) {
                // A revised library covers all boxes at once, which is not replaced.
                if (cover) cover(&projection, box);
                else pixSetPixel(image.get(), box.left % size, box.bottom % size, box.right);
            }
            std::vector<l_uint32> values(pixGetData(image.get()), pixGetData(image.get()) + size * pixGetWpl(image.get()));
            for (int i = 0; i < 30; i++) {
                const Bounds &box = boxes[i];
                const Point corners[] = {{box.left, box.bottom}, {box.right, box.bottom}, {box.right, box.top}, {box.left, box.top}};
                for (Point from : corners)
                    for (Point to : corners) values.push_back(mean_along(&projection, nullptr, offset, from, to));
            }
            return values;
        };
    });
}

int compare_neighbours(unsigned seed, int rounds) {
    const auto find_neighbour = library_function<int(const Grid *, int, bool, Blob *)>(
        "_ZN9tesseract11StrokeWidth17FindGoodNeighbourENS_16BlobNeighbourDirEbPNS_8BLOBNBOXE");
    if (!find_neighbour) return -1;
    return differences(seed, rounds, [=](Source &source) {
        const auto crowd = std::make_shared<Crowd>(source);
        const bool is_leader = source.number(0, 3) == 0;
        return [=] {
            std::vector<std::tuple<int, Blob *, bool>> found;
            for (Blob &blob : crowd->blobs) {
                for (int side = 0; side < 4; side++) {
                    const int crossed_count = find_neighbour(&crowd->grid, side, is_leader, &blob);
                    found.emplace_back(crossed_count, std::exchange(blob.neighbours[side], nullptr),
                        std::exchange(blob.has_good_neighbour[side], false));
                }
            }
            return found;
        };
    });
}
