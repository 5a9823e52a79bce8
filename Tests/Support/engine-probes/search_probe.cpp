#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "beam_types.h"
#include "borrowed.h"
#include "library_types.h"
#include "fast_engine.h"
#include "probes.h"

namespace {

using fast::Borrowed;
using fast::library::Activations;
using fast::library::CharacterCode;
using Object = std::vector<std::max_align_t>;

const Borrowed<void(void *)> make_codes("_ZN9tesseract15UnicharCompressC1Ev");
const Borrowed<void(void *)> end_codes("_ZN9tesseract15UnicharCompressD1Ev");
const Borrowed<void(void *, const std::vector<CharacterCode> &)> set_codes(
    "_ZN9tesseract15UnicharCompress11SetupDirectERKSt6vectorINS_13RecodedCharIDESaIS2_EE");
const Borrowed<void(void *)> make_characters("_ZN9tesseract10UNICHARSETC1Ev");
const Borrowed<void(void *)> end_characters("_ZN9tesseract10UNICHARSETD1Ev");
const Borrowed<void(void *, const char *, int)> add_character(
    "_ZN9tesseract10UNICHARSET14unichar_insertEPKcNS_18OldUncleanUnicharsE");
const Borrowed<void(void *, const void *, int, bool, void *)> make_search(
    "_ZN9tesseract16RecodeBeamSearchC1ERKNS_15UnicharCompressEibPNS_4DictE");
const Borrowed<void(void *)> end_search("_ZN9tesseract16RecodeBeamSearchD1Ev");
const Borrowed<void(void *, const Activations &, double, double, double, const void *, int)> decode(
    "_ZN9tesseract16RecodeBeamSearch6DecodeERKNS_9NetworkIOEdddPKNS_10UNICHARSETEi");
const Borrowed<void(const void *, bool, const void *, std::vector<int> *, std::vector<float> *, std::vector<float> *,
    std::vector<int> *)>
    read_path("_ZNK9tesseract16RecodeBeamSearch27ExtractBestPathAsUnicharIdsEbPKNS_10UNICHARSETEPSt6vectorIiSaIiEEPS4_"
              "IfSaIfEESA_S7_");

// Memory of an object of the library, made and ended by it.
Object room(size_t size) { return Object(size / sizeof(std::max_align_t) + 1); }

int number(std::mt19937 &random, int least, int greatest) {
    return std::uniform_int_distribution<int>(least, greatest)(random);
}

// A script whose characters have up to `longest` codes. The last character is the blank.
std::vector<CharacterCode> draw_codes(std::mt19937 &random, int characters, int longest, int code_count) {
    std::vector<CharacterCode> codes;
    for (int i = 0; i < characters; i++) {
        CharacterCode code = {};
        code.length = longest == 1 ? 1 : number(random, 1, longest);
        for (int n = 0; n < code.length; n++) code.codes[n] = longest == 1 ? i : number(random, 0, code_count - 2);
        codes.push_back(code);
    }
    codes.push_back({0, 1, {code_count - 1}});
    return codes;
}

// What a network might see: one code after another, with doubts and equals.
std::vector<float> draw_columns(std::mt19937 &random, int width, int code_count) {
    std::vector<float> columns;
    const int blank = code_count - 1;
    int likely = 0;
    for (int x = 0; x < width; x++) {
        if (number(random, 0, 2) == 0) likely = number(random, 0, 1) == 0 ? blank : number(random, 0, blank);
        std::vector<float> column;
        for (int code = 0; code < code_count; code++) {
            const int exponent = number(random, 0, 3) == 0 ? -30 : -number(random, 2, 12);
            column.push_back(std::exp(static_cast<float>(exponent)) * static_cast<float>(number(random, 1, 4)));
        }
        column[static_cast<size_t>(likely)] = static_cast<float>(number(random, 1, 16));
        float sum = 0;
        for (const float value : column) sum += value;
        for (const float value : column) columns.push_back(value / sum);
    }
    return columns;
}

struct Path {
    std::vector<int> characters, places;
    std::vector<float> certainties, ratings;

    bool operator==(const Path &other) const {
        return characters == other.characters && places == other.places && certainties == other.certainties &&
            ratings == other.ratings;
    }
};

}  // namespace

int compare_searches(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int differences = 0;
    for (int round = 0; round < rounds; round++) {
        const int longest = number(random, 0, 1) == 0 ? 1 : number(random, 2, 4);
        const int characters = number(random, 6, 80);
        const int code_count = longest == 1 ? characters + 1 : number(random, 8, 40);
        Object codes = room(2 * sizeof(fast::library::CodesOf<std::map<int, int>>));
        Object set = room(2 * sizeof(fast::library::CharactersOf<fast::library::RevisedCharacterMap>));
        make_codes(codes.data());
        set_codes(codes.data(), draw_codes(random, characters, longest, code_count));
        make_characters(set.data());
        for (int i = 0; i <= characters; i++) add_character(set.data(), ("c" + std::to_string(i)).c_str(), 0);

        const int width = number(random, 1, 60);
        std::vector<float> columns = draw_columns(random, width, code_count);
        Object output = room(sizeof(Activations::Of<fast::library::RevisedTable>));
        // Both forms begin alike, and the rest is empty.
        auto *const seen = reinterpret_cast<Activations::Of<fast::library::Table> *>(output.data());
        seen->floats.values = columns.data();
        seen->floats.rows = width;
        seen->floats.columns = code_count;

        Path paths[2];
        for (const bool is_fast : {false, true}) {
            fast::use(is_fast);
            Object search = room(sizeof(fast::library::BeamSearch));
            make_search(search.data(), codes.data(), code_count - 1, false, nullptr);
            decode(search.data(), *seen, 2.25, -0.085, -1.25, set.data(), 0);
            Path &path = paths[is_fast];
            read_path(search.data(), false, nullptr, &path.characters, &path.certainties, &path.ratings, &path.places);
            end_search(search.data());
        }
        fast::use(false);
        differences += !(paths[0] == paths[1]);
        end_characters(set.data());
        end_codes(codes.data());
    }
    return differences;
}
