// Finds the size of a page's letters, the direction and skew of its lines, and its rules. Lengths are in capital heights.

#include "layout/ink.h"

#include <cmath>

#include "measures.h"

using namespace ocr;

namespace {

// Fewer letters show no size.
constexpr size_t least_letter_count = 12;
// Halftones and noise beyond this make the analysis too slow to be worth it.
constexpr size_t piece_limit = 150'000;
// Letters that vote on direction and skew.
constexpr size_t voter_limit = 1'200;
// Of those votes. A level page is more likely, and its tables have close neighbours above and below too.
constexpr double sideways_share = 0.6;
// Degrees. `--deskew` corrects more.
constexpr double skew_limit_degrees = 6;
// A grey level. Paper grain on a flattened page is lighter.
constexpr int lightest_ink = 215;
// Letters of the body are no larger than this share of the page, or than so many pixels.
constexpr int largest_body_share = 30, largest_body_letter = 60;
// Their longer side is less than so many times the shorter, and between these multiples of the usual one.
constexpr double letter_slenderness = 3, smallest_typical = 0.6, largest_typical = 2;
// Pixels. From these heights of capitals, rules are sought in a copy of half and of a quarter the size, which is faster.
constexpr double half_copy_size = 20, quarter_copy_size = 48;
// Smaller pieces are dust, and wider ones are frames or pictures.
constexpr double smallest_piece = 0.09, widest_piece = 14;
// Shorter lines may be the serifs of a word, or a dash.
constexpr double least_horizontal_rule = 5;
// A thin line of this length is a rule, even if it bends away from a straight one.
constexpr double surest_rule = 36;
// Of the length of a rule, so much has ink, and so much paper on one side and on both. Stems that line up have less.
constexpr double inked_share = 0.92, clear_side_share = 0.7, clear_share = 0.6;
// Parts of one broken rule are at most this far apart.
constexpr double rule_gap = 3;
// Strokes are longer than letters that touch, and at most this thick, a horizontal one twice. A part of this length is straight.
constexpr double least_stroke = 8, thickest_stroke = 0.6, stroke_part = 4;
// Of their length, so much is black.
constexpr double solid_share = 0.98;

int threshold_of(Pix *grey) {
    if (pixGetDepth(grey) == 1) return 0;
    int threshold = 0;
    // An odd step, because dithering patterns are even.
    const int step = 5;
    return pixSplitDistributionFgBg(grey, 0, step, &threshold, nullptr, nullptr, nullptr) == 0 ? std::min(threshold, lightest_ink) : 128;
}

PixOwner darker_than(Pix *flat, int threshold) {
    return owned(pixGetDepth(flat) == 1 ? pixClone(flat) : pixThresholdToBinary(flat, threshold));
}

int longer_side(const Rectangle &box) { return std::max(box.width(), box.height()); }
int shorter_side(const Rectangle &box) { return std::min(box.width(), box.height()); }

// A quantile of sizes that are weighted by a power of themselves, so that thousands of dots do not decide.
double weighted_size(std::vector<int> sizes, int power, double share) {
    std::sort(sizes.begin(), sizes.end());
    double rest = 0;
    for (const int size : sizes) rest += share * std::pow(size, power);
    for (const int size : sizes) {
        if ((rest -= std::pow(size, power)) <= 0) return size;
    }
    return 0;
}

// The components of about the size that most ink has, whichever way the page lies.
std::vector<Rectangle> typical_letters(const std::vector<Rectangle> &boxes, int page_side) {
    std::vector<int> sizes;
    for (const Rectangle &box : boxes) {
        const int side = longer_side(box);
        const bool has_body_size = side >= least_letter && side <= std::max(page_side / largest_body_share, largest_body_letter);
        if (has_body_size && side < letter_slenderness * shorter_side(box)) sizes.push_back(side);
    }
    const double size = weighted_size(std::move(sizes), 2, 0.4);
    std::vector<Rectangle> letters;
    for (const Rectangle &box : boxes) {
        const bool has_typical_size = longer_side(box) > smallest_typical * size && longer_side(box) < largest_typical * size;
        if (has_typical_size && shorter_side(box) > few * size) letters.push_back(box);
    }
    return letters;
}

bool is_sideways(const std::vector<Rectangle> &letters) {
    std::vector<Axis> votes;
    for (size_t index = 0; index < letters.size(); index += letters.size() / voter_limit + 1) {
        if (const Axis axis = axis_of(letters[index], letters); axis != Axis::none) votes.push_back(axis);
    }
    return std::count(votes.begin(), votes.end(), Axis::vertical) > sideways_share * votes.size();
}

// The direction in which the upper and lower edges of letters line up best.
Point line_direction(const std::vector<Rectangle> &letters, double size, int page_side) {
    const double bin = std::max(size / 6, 1.0);
    std::vector<float> counts(static_cast<size_t>(2 * page_side / bin) + 2);
    const auto sharpness = [&](double degrees) {
        const double slope = std::tan(degrees * M_PI / 180);
        double sum = 0;
        for (const int Rectangle::*edge : {&Rectangle::top, &Rectangle::bottom}) {
            std::fill(counts.begin(), counts.end(), 0);
            for (size_t index = 0; index < letters.size(); index += letters.size() / (2 * voter_limit) + 1) {
                const double place = (letters[index].*edge - slope * letters[index].middle().x + page_side / 2.0) / bin;
                const auto whole = static_cast<size_t>(place);
                counts[whole] += static_cast<float>(1 - (place - static_cast<double>(whole)));
                counts[whole + 1] += static_cast<float>(place - static_cast<double>(whole));
            }
            for (size_t index = 1; index < counts.size(); index++) sum += std::pow(counts[index - 1] + counts[index], 2);
        }
        return sum;
    };
    double best = 0, sharpest = sharpness(0);
    for (const auto &[reach, step] : {std::pair{skew_limit_degrees, 0.25}, std::pair{0.2, 0.05}}) {
        for (double middle = best, degrees = middle - reach; degrees <= middle + reach; degrees += step) {
            if (const double value = sharpness(degrees); value > sharpest) std::tie(best, sharpest) = std::pair{degrees, value};
        }
    }
    return {std::cos(best * M_PI / 180), std::sin(best * M_PI / 180)};
}

// The line through the centres of gravity of both halves of a component, which lies at `box` of a copy `factor` times smaller.
Rule fitted(Pix *pixels, const Rectangle &box, int factor, bool is_vertical, const Ink &ink) {
    Point sums[2];
    double counts[2] = {};
    for (int y = 0; y < box.height(); y++) {
        for (int x = 0; x < box.width(); x++) {
            if (!GET_DATA_BIT(row_of(pixels, y), x)) continue;
            const int half = is_vertical ? 2 * y / box.height() : 2 * x / box.width();
            sums[half] = {sums[half].x + box.left + x + 0.5, sums[half].y + box.top + y + 0.5};
            counts[half] += 1;
        }
    }
    Point ends[2];
    for (const int half : {0, 1}) {
        ends[half] = ink.level({factor * sums[half].x / counts[half], factor * sums[half].y / counts[half]});
        if (is_vertical) std::swap(ends[half].x, ends[half].y);
    }
    const Rule inner{ends[0].x, ends[1].x, ends[0].y, ends[1].y};
    const double begin = inner.begin - inner.length() / 2, end = inner.end + inner.length() / 2;
    return {begin, end, inner.at(begin), inner.at(end)};
}

// Whether a line of a thickness in pixels is drawn as such, and is no chance alignment of letters or hatching.
bool is_drawn(const Rule &rule, double thickness, bool is_vertical, Pix *faint, const Ink &ink) {
    const int core = static_cast<int>(thickness / 2 + 1), flank = core + std::max(static_cast<int>(rule_margin * ink.size), 2);
    const auto has_ink = [&](Pix *pix, Point middle, int from, int to) {
        for (int offset = from; offset <= to; offset++) {
            const int x = static_cast<int>(middle.x) + (is_vertical ? offset : 0), y = static_cast<int>(middle.y) + (is_vertical ? 0 : offset);
            if (x >= 0 && y >= 0 && x < pixGetWidth(pix) && y < pixGetHeight(pix) && GET_DATA_BIT(row_of(pix, y), x)) return true;
        }
        return false;
    };
    if (rule.length() > surest_rule * ink.size && thickness < thickest_rule * ink.size / 2) return true;
    double inked = 0, clear[2] = {};
    for (double along = rule.begin; along < rule.end; along++) {
        const Point middle = ink.on_page(is_vertical ? Point{rule.at(along), along} : Point{along, rule.at(along)});
        inked += has_ink(faint, middle, -core, core);
        clear[0] += !has_ink(ink.black.get(), middle, -flank, -core - 1);
        clear[1] += !has_ink(ink.black.get(), middle, core + 1, flank);
    }
    const bool has_clear_side = std::max(clear[0], clear[1]) >= clear_side_share * rule.length();
    const bool is_clear = has_clear_side && (clear[0] + clear[1]) / 2 >= clear_share * rule.length();
    return is_clear && inked >= inked_share * rule.length();
}

std::vector<Rule> merged(std::vector<Rule> parts, double size) {
    std::sort(parts.begin(), parts.end(), [](const Rule &a, const Rule &b) { return a.begin < b.begin; });
    std::vector<Rule> rules;
    for (const Rule &part : parts) {
        const auto continued = std::find_if(rules.begin(), rules.end(), [&](const Rule &rule) {
            return part.begin - rule.end < rule_gap * size
                && std::fabs(rule.at(std::min(part.begin, rule.end)) - part.at_begin) < level_tolerance * size;
        });
        if (continued == rules.end()) {
            rules.push_back(part);
        } else if (part.end > continued->end) {
            *continued = {continued->begin, part.end, continued->at_begin, part.at_end};
        }
    }
    return rules;
}

// Whether a component of the smaller copy has black along all its length. Letters that line up have paper between them.
bool is_solid(Pix *pixels, const Rectangle &box, int factor, bool is_vertical, const Ink &ink) {
    const PixOwner black = owned(pixExpandBinaryPower2(pixels, factor));
    const int width = pixGetWidth(black.get()), height = pixGetHeight(black.get());
    pixRasterop(black.get(), 0, 0, width, height, PIX_SRC & PIX_DST, ink.black.get(), factor * box.left, factor * box.top);
    std::vector<bool> inked(is_vertical ? height : width);
    for (int y = 0; y < height; y++) {
        for (int x = 0; x < width; x++) {
            if (GET_DATA_BIT(row_of(black.get(), y), x)) inked[is_vertical ? y : x] = true;
        }
    }
    return std::count(inked.begin(), inked.end(), true) >= solid_share * inked.size();
}

void add_vertical_stroke(Pix *pixels, const Rectangle &box, int factor, Ink &ink) {
    const int count = std::max(static_cast<int>(box.height() * factor / (stroke_part * ink.size)), 1);
    for (int part = 0; part < count; part++) {
        const int top = box.height() * part / count, bottom = box.height() * (part + 1) / count;
        const PixOwner rows = owned(pixCreate(box.width(), bottom - top, 1));
        pixRasterop(rows.get(), 0, 0, box.width(), bottom - top, PIX_SRC, pixels, 0, top);
        ink.vertical_strokes.push_back(fitted(rows.get(), {box.left, box.top + top, box.right, box.top + bottom}, factor, true, ink));
    }
}

// The rules of one direction in `small`, which is `factor` times smaller than `faint`. Paints them into `mask`.
// Adds the strokes to `ink`.
std::vector<Rule> rules_in(Pix *faint, Pix *small, int factor, bool is_vertical, Ink &ink, Pix *mask) {
    const double size = ink.size / factor;
    const int length = static_cast<int>((is_vertical ? highest_letter : least_horizontal_rule) * size);
    const auto sheared = [&](Pix *pix, double sign) {
        const auto radians = static_cast<float>(sign * std::asin(ink.along.y));
        if (std::lround(radians * length) == 0) return owned(pixClone(pix));
        return owned((is_vertical ? pixHShearCenter : pixVShearCenter)(nullptr, pix, radians, L_BRING_IN_WHITE));
    };
    // Widening bridges dropouts, and lets a rule that is not quite straight contain a straight run.
    const int width = is_vertical ? 3 : 2;
    const PixOwner wide = owned(pixDilateBrick(nullptr, sheared(small, -1).get(), is_vertical ? width : 1, 2));
    const PixOwner opened = sheared(owned(pixOpenCompBrick(nullptr, wide.get(), is_vertical ? 1 : length, is_vertical ? length : 1)).get(), 1);
    Pixa *found = nullptr;
    Boxa *boxes = pixConnComp(opened.get(), &found, 8);
    boxaDestroy(&boxes);
    if (found == nullptr) throw std::bad_alloc();
    const std::unique_ptr<Pixa, void (*)(Pixa *)> owner(found, [](Pixa *images) { pixaDestroy(&images); });
    std::vector<Rule> parts;
    for (int index = 0; index < pixaGetCount(found); index++) {
        const PixOwner pixels = owned(pixaGetPix(found, index, L_CLONE));
        int x = 0, y = 0, across = 0, down = 0, count = 0;
        pixaGetBoxGeometry(found, index, &x, &y, &across, &down);
        pixCountPixels(pixels.get(), &count, nullptr);
        const int extent = is_vertical ? down : across;
        const double thickness = std::max(static_cast<double>(count) / extent - (width - 1), 1.0);
        // Long rules may be twice as thick.
        const bool is_thin = thickness <= (extent > longest_word * size ? 2 * thickest_rule : thickest_rule) * size;
        const bool may_be_stroke = extent >= least_stroke * size && thickness <= (is_vertical ? thickest_stroke : 2 * thickest_stroke) * size;
        if (extent < most * length || !(is_thin || may_be_stroke)) continue;
        const Rectangle box{x, y, x + across, y + down};
        const Rule rule = fitted(pixels.get(), box, factor, is_vertical, ink);
        if (rule.length() < 1) continue;
        const bool is_rule = is_thin && is_drawn(rule, factor * thickness, is_vertical, faint, ink);
        const bool is_stroke = is_rule || (may_be_stroke && is_solid(pixels.get(), box, factor, is_vertical, ink));
        if (is_stroke && is_vertical) {
            add_vertical_stroke(pixels.get(), box, factor, ink);
        } else if (is_stroke) {
            ink.horizontal_strokes.push_back(rule);
        }
        if (!is_rule) continue;
        parts.push_back(rule);
        pixRasterop(mask, x, y, across, down, PIX_PAINT, pixels.get(), 0, 0);
    }
    return merged(std::move(parts), ink.size);
}

int copy_factor(double size) {
    if (size < half_copy_size) return 1;
    if (size < quarter_copy_size) return 2;
    return 4;
}

void find_rules(Pix *faint, Ink &ink) {
    const int factor = copy_factor(ink.size);
    const PixOwner small = owned(factor == 1 ? pixClone(faint) : pixReduceRankBinaryCascade(faint, 1, factor == 4 ? 1 : 0, 0, 0));
    const PixOwner mask = owned(pixCreateTemplate(small.get()));
    ink.vertical_rules = rules_in(faint, small.get(), factor, true, ink, mask.get());
    ink.horizontal_rules = rules_in(faint, small.get(), factor, false, ink, mask.get());
    ink.horizontal_strokes = merged(std::move(ink.horizontal_strokes), ink.size);
    if (ink.vertical_rules.empty() && ink.horizontal_rules.empty()) return;
    ink.rule_pixels = owned(pixExpandBinaryPower2(mask.get(), factor));
    pixAnd(ink.rule_pixels.get(), ink.rule_pixels.get(), faint);
}

void add_pieces(const std::vector<Rectangle> &boxes, Ink &ink) {
    for (const Rectangle &box : boxes) {
        const double width = box.width(), height = box.height();
        if (std::max(width, height) < smallest_piece * ink.size) continue;
        const Point middle = ink.level(box.middle());
        const Area area{middle.x - width / 2, middle.y - height / 2, middle.x + width / 2, middle.y + height / 2};
        if (height > highest_letter * ink.size || width > widest_piece * ink.size) {
            ink.large_pieces.push_back(area);
        } else {
            ink.pieces.push_back({area, box, height < lowest_letter * ink.size});
        }
    }
}

}  // namespace

std::vector<Rectangle> ocr::components(Pix *black) {
    Boxa *found = pixConnCompBB(black, 8);
    if (found == nullptr) throw std::bad_alloc();
    const std::unique_ptr<Boxa, void (*)(Boxa *)> owner(found, [](Boxa *boxes) { boxaDestroy(&boxes); });
    std::vector<Rectangle> boxes;
    for (int index = 0; index < boxaGetCount(found); index++) {
        int x = 0, y = 0, width = 0, height = 0;
        boxaGetBoxGeometry(found, index, &x, &y, &width, &height);
        if (width * height > 1) boxes.push_back({x, y, x + width, y + height});
    }
    return boxes;
}

Axis ocr::axis_of(const Rectangle &letter, const std::vector<Rectangle> &letters) {
    const int reach = longer_side(letter);
    int nearest = reach;
    Axis axis = Axis::none;
    const auto is_above = [](const Rectangle &box, int top) { return box.top < top; };
    auto other = std::lower_bound(letters.begin(), letters.end(), letter.top - 2 * reach, is_above);
    for (; other != letters.end() && other->top < letter.bottom + reach; ++other) {
        const int across = std::max(other->left - letter.right, letter.left - other->right);
        const int down = std::max(other->top - letter.bottom, letter.top - other->bottom);
        const bool is_itself = other->left == letter.left && other->top == letter.top;
        if (is_itself || std::min(across, down) >= 0 || std::max(across, down) >= nearest) continue;
        nearest = std::max(across, down);
        axis = down > across ? Axis::vertical : Axis::horizontal;
    }
    return axis;
}

Ink ocr::ink_of(Pix *flat) {
    Ink ink;
    const int threshold = threshold_of(flat);
    const int page_side = std::max(pixGetWidth(flat), pixGetHeight(flat));
    ink.black = darker_than(flat, threshold);
    std::vector<Rectangle> boxes = components(ink.black.get());
    const std::vector<Rectangle> letters = typical_letters(boxes, page_side);
    if (letters.size() < least_letter_count || boxes.size() > piece_limit) return ink;
    ink.is_sideways = is_sideways(letters);
    std::vector<int> heights;
    for (const Rectangle &letter : letters) heights.push_back(ink.is_sideways ? letter.width() : letter.height());
    ink.size = std::max<double>(weighted_size(std::move(heights), 1, 0.72), least_letter);
    if (!ink.is_sideways) {
        ink.along = line_direction(letters, ink.size, page_side);
        // Rules are often thinner, and therefore lighter, than letters.
        find_rules(darker_than(flat, (threshold + 255) / 2 - 4).get(), ink);
    }
    if (ink.rule_pixels != nullptr) boxes = components(owned(pixSubtract(nullptr, ink.black.get(), ink.rule_pixels.get())).get());
    add_pieces(boxes, ink);
    return ink;
}
