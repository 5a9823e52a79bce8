// Compares the fast engine's functions with the library's own on random input, and prints for each how many results
// differed. Exit code 1 if any did.
//
//     engine-probes ROUNDS SEED [LANGUAGES IMAGE ...]

#include <leptonica/allheaders.h>

#include <cstdio>
#include <cstdlib>

#include "fast_engine.h"
#include "probes.h"

int main(int argc, char **argv) {
    if (argc < 3 || argc == 4) return 64;
    const int rounds = std::atoi(argv[1]);
    const auto seed = static_cast<unsigned>(std::atoi(argv[2]));
    setMsgSeverity(L_SEVERITY_NONE);
    const std::string reason = fast::prepare();
    if (!reason.empty()) {
        std::printf("the engine cannot be used: %s\n", reason.c_str());
        return 1;
    }
    constexpr struct {
        const char *name;
        int (*compare)(unsigned, int);
    } probes[] = {{"pool", check_pool},
        {"blending", compare_blending}, {"bricks", compare_bricks}, {"components", compare_components},
        {"counts", compare_counts}, {"edges", compare_edges}, {"enclosures", compare_enclosures}, {"grey", compare_grey},
        {"JPEG", compare_jpeg}, {"line images", compare_line_images}, {"local thresholds", compare_local_thresholds},
        {"moved starts", compare_moved_starts}, {"neighbours", compare_neighbours}, {"outlines", compare_outlines},
        {"pitches", compare_pitches}, {"projections", compare_projections}, {"scaling", compare_scaling},
        {"searches", compare_searches}, {"seeds", compare_seeds}, {"sharpening", compare_sharpening},
        {"stroke widths", compare_stroke_widths}, {"thresholds", compare_thresholds}, {"blurring", compare_blurring},
        {"rectangles", compare_rectangles}, {"rings", compare_rings}};
    bool is_equal = true;
    const auto tell = [&](const char *name, int differences) {
        std::printf("%s %d\n", name, differences);
        is_equal = is_equal && differences == 0;
    };
    for (const auto &probe : probes) tell(probe.name, probe.compare(seed, rounds));
    for (int i = 4; i < argc; i++) tell(argv[i], compare_results(argv[i], argv[3]));
    return is_equal ? 0 : 1;
}
