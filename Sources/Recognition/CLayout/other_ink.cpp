// Edges are looked at instead of ink, so that light marks on a dark ground count too. Lengths are in points.

#include "layout/other_ink.h"

#include <cstring>

#include "layout/ink.h"

using namespace ocr;

namespace {

// Grey levels between two pixels that make an edge.
constexpr int least_step = 10;
// Lower marks are dots, dashes and rules.
constexpr double least_height = 2.2;
// Dots, dashes and bullets are no larger.
constexpr double small_width = 18, small_height = 6;
// Straight edges of this length may belong to a rule or frame, which is thin, or larger than letters are.
constexpr double straight_length = 5, thin_width = 2.5, thin_length = 14, frame_length = 72;
// More curved edge than this in a frame is something inside it.
constexpr double curve_length = 4;
// Bullets, check boxes and fills are even in this share of their sides, and are not as slim as letters.
constexpr double hollow_share = 0.55, least_aspect = 0.9;

// At half the size. A row that equals the one before it has that row's edges.
PixOwner edges_of(Pix *grey) {
    const int width = pixGetWidth(grey) / 2, height = pixGetHeight(grey) / 2;
    const size_t row_bytes = 4 * static_cast<size_t>(pixGetWpl(grey));
    PixOwner edges = owned(pixCreate(std::max(width, 1), std::max(height, 1), 1));
    const size_t edge_bytes = 4 * static_cast<size_t>(pixGetWpl(edges.get()));
    bool was_repeated = false;
    for (int y = 0; y + 1 < height; y++) {
        const l_uint32 *row = row_of(grey, 2 * y), *between = row_of(grey, 2 * y + 1), *next = row_of(grey, 2 * y + 2);
        l_uint32 *marks = row_of(edges.get(), y);
        const bool is_repeated = std::memcmp(row, between, row_bytes) == 0 && std::memcmp(row, next, row_bytes) == 0;
        if (is_repeated && was_repeated) {
            std::memcpy(marks, row_of(edges.get(), y - 1), edge_bytes);
            continue;
        }
        was_repeated = is_repeated;
        for (int x = 0; x + 1 < width; x++) {
            const int own = GET_DATA_BYTE(row, 2 * x);
            const auto differs = [own](int other) { return std::abs(other - own) >= least_step; };
            if (differs(GET_DATA_BYTE(row, 2 * x + 1)) || differs(GET_DATA_BYTE(row, 2 * x + 2))
                || differs(GET_DATA_BYTE(between, 2 * x)) || differs(GET_DATA_BYTE(next, 2 * x))) {
                SET_DATA_BIT(marks, x);
            }
        }
    }
    return edges;
}

PixOwner part_of(Pix *pix, int left, int top, int width, int height) {
    Box *box = boxCreate(left, top, std::max(width, 1), std::max(height, 1));
    Pix *part = pixClipRectangle(pix, box, nullptr);
    boxDestroy(&box);
    return owned(part);
}

int count_of(Pix *pix) {
    l_int32 count = 0;
    pixCountPixels(pix, &count, nullptr);
    return count;
}

// The pixels of `edges` that are neither on a straight edge nor next to one.
int curved_count(Pix *edges, int length) {
    const PixOwner straight = owned(pixOpenBrick(nullptr, edges, length, 1));
    pixOr(straight.get(), straight.get(), owned(pixOpenBrick(nullptr, edges, 1, length)).get());
    return count_of(owned(pixSubtract(nullptr, edges, owned(pixDilateBrick(nullptr, straight.get(), 5, 5)).get())).get());
}

// `mark` is in the pixels of the edges.
bool has_even_middle(Pix *grey, const Rectangle &mark) {
    const int across = static_cast<int>(mark.width() * (1 - hollow_share)) + 1, down = static_cast<int>(mark.height() * (1 - hollow_share)) + 1;
    int darkest = 255, lightest = 0;
    for (int y = 2 * mark.top + down + 1; y < 2 * mark.bottom - down && lightest - darkest < least_step; y++) {
        for (int x = 2 * mark.left + across + 1; x < 2 * mark.right - across; x++) {
            const int value = GET_DATA_BYTE(row_of(grey, y), x);
            darkest = std::min(darkest, value);
            lightest = std::max(lightest, value);
        }
    }
    return lightest >= darkest && lightest - darkest < least_step;
}

// `point` is the pixels of `edges` in a point.
bool may_be_text(Pix *grey, Pix *edges, const Rectangle &mark, double point) {
    const double width = mark.width() / point, height = mark.height() / point;
    if (height < least_height || (width <= thin_width && height >= thin_length)) return false;
    if (std::max(width, height) >= frame_length) {
        const PixOwner inside = part_of(edges, mark.left, mark.top, mark.width(), mark.height());
        return curved_count(inside.get(), static_cast<int>(straight_length * point) + 2) > curve_length * point;
    }
    return width < least_aspect * height || !has_even_middle(grey, mark);
}

}  // namespace

std::vector<Rectangle> ocr::possible_text(Pix *grey, size_t limit, std::vector<Rectangle> &small_marks, std::vector<Rectangle> &shapes) {
    const double point = std::max(pixGetYRes(grey), 1) / 144.0;
    const PixOwner edges = edges_of(grey);
    std::vector<Rectangle> marks;
    for (const Rectangle &mark : components(edges.get())) {
        if (marks.size() == limit) break;
        const Rectangle whole{2 * mark.left, 2 * mark.top, 2 * mark.right, 2 * mark.bottom};
        if (may_be_text(grey, edges.get(), mark, point)) {
            marks.push_back(whole);
        } else if (mark.width() <= small_width * point && mark.height() <= small_height * point && small_marks.size() < limit) {
            small_marks.push_back(whole);
        } else if (shapes.size() < limit) {
            shapes.push_back(whole);
        }
    }
    return marks;
}
