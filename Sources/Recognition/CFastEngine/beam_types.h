// What the beam search assumes of libtesseract's private memory: the same conventions as in `library_types.h`.

#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

namespace fast::library {

constexpr int no_character = -1, space = 0;

// A character as the network writes it: one code or several.
struct CharacterCode {
    static constexpr int longest = 9;
    int8_t is_first;
    int32_t length;
    int32_t codes[longest];
};

// The codes of all characters, by the character's number.
struct Codes {
    std::vector<CharacterCode> characters;
    std::unordered_map<int, int> decoder;
    std::vector<bool> starts;
    std::unordered_map<int, int> next, last;
    int count;
};

struct Character {
    char text[31];
    struct alignas(8) Properties {
        bool kinds[6];
        bool is_enabled;
        uint8_t limits[4];
        float sizes[6];
        int script;
        int other_case, direction, mirror;
        std::vector<int> normal;
        std::string normal_text;
        void *fragment;

        // A letter of Hebrew or Arabic, say.
        bool is_right_to_left() const { return direction == 1 || direction == 13; }
    } properties;
};

struct Characters {
    std::vector<Character> all;
    void *map;
    char **scripts;
    int script_counts[2];
    bool flags[4];
    int no_script, common, latin, cyrillic, greek, han, hiragana, katakana, thai, hangul;

    bool is_between_spaces(int character) const {
        if (character == no_character) return true;
        const int script = all[static_cast<size_t>(character)].properties.script;
        return script != han && script != thai && script != hangul && script != hiragana && script != katakana;
    }
};

// A place in the dictionaries.
struct WordPlace {
    int64_t word_edge, punctuation_edge;
    int8_t word_list, punctuation_list;
    bool is_after_word;
};

// Asks a dictionary whether a character can follow.
struct WordStep {
    std::vector<WordPlace> *from, *to;
    int kind;
    bool is_end;
};

// One step of a path through what the network saw.
struct PathNode {
    int code = -1;
    int character = no_character;
    int kind = 2;
    bool starts_words = false, starts_word = false, ends_word = false, is_repeated = false;
    float certainty = 0, score = 0;
    const PathNode *previous = nullptr;
    void *places = nullptr;
    uint64_t hash = 0;
};

struct KeyedNode {
    PathNode node;
    double key;
};

// All paths that are kept of a step.
struct Beams {
    static constexpr int count = 2 * 3 * (CharacterCode::longest + 1);
    std::vector<KeyedNode> heaps[count];
    PathNode starts[3];
};

struct BeamSearch {
    std::vector<int> choices[5];
    const Codes *codes;
    std::vector<Beams *> steps, second_steps;
    int step_count;
    std::vector<int> ranks;
    int best, second;
    std::vector<int> best_heap;
    const void *dictionary;
    bool has_spaces, is_simple;
    int blank;
};

static_assert(sizeof(CharacterCode) == 44 && sizeof(Codes) == 240 && sizeof(Character) == 152);
static_assert(sizeof(WordPlace) == 24 && sizeof(PathNode) == 48 && sizeof(KeyedNode) == 56);

}  // namespace fast::library
