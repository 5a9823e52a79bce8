// The likeliest code of each column, which tells the library how well a network reads a line.

#include <algorithm>
#include <cstddef>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

int find_best(const library::Activations *output, int column, int except, int or_except, float *certainty) {
    constexpr int lanes = 16;
    const int count = output->real().columns;
    if (certainty != nullptr || except >= 0 || or_except >= 0 || output->is_whole() || count < lanes)
        return original<find_best>(output, column, except, or_except, certainty);
    const float *const values = output->real().values + static_cast<ptrdiff_t>(column) * count;
    float greatest[lanes];
    std::copy(values, values + lanes, greatest);
    // The last lanes may overlap those before them.
    for (int i = lanes; i < count; i += lanes) {
        const float *const next = values + std::min(i, count - lanes);
        for (int lane = 0; lane < lanes; lane++) greatest[lane] = std::max(greatest[lane], next[lane]);
    }
    const float best = *std::max_element(greatest, greatest + lanes);
    const float *const place = std::find(values, values + count, best);
    return place != values + count ? static_cast<int>(place - values)
                                   : original<find_best>(output, column, except, or_except, certainty);
}

const Replaced<find_best> replaced_find_best("_ZNK9tesseract9NetworkIO9BestLabelEiiiPf");

}  // namespace

}  // namespace fast
