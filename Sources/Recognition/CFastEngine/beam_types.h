// What the beam search assumes of libtesseract's private memory: the same conventions as in `library_types.h`.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "library_version.h"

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

    int count() const;
};

template <typename Map>
struct CodesOf : Codes {
    Map decoder;
    std::vector<bool> starts;
    Map next, last;
    int code_count;
};

inline int Codes::count() const {
    return is_revised() ? static_cast<const CodesOf<std::map<int, int>> *>(this)->code_count
                        : static_cast<const CodesOf<std::unordered_map<int, int>> *>(this)->code_count;
}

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

    bool is_between_spaces(int character) const;
};

template <typename Map>
struct CharactersOf : Characters {
    Map map;
    char **scripts;
    int script_counts[2];
    bool flags[4];
    int no_script, common, latin, cyrillic, greek, han, hiragana, katakana, thai, hangul;

    bool has_spaces(int script) const {
        return script != han && script != thai && script != hangul && script != hiragana && script != katakana;
    }
};

struct RevisedCharacterMap {
    std::unordered_map<std::string, int> numbers;
    size_t longest;
};

inline bool Characters::is_between_spaces(int character) const {
    if (character == no_character) return true;
    const int script = all[static_cast<size_t>(character)].properties.script;
    if (!is_revised()) return static_cast<const CharactersOf<void *> *>(this)->has_spaces(script);
    const auto *own = static_cast<const CharactersOf<RevisedCharacterMap> *>(this);
    return script == own->no_script || own->has_spaces(script);
}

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
};

struct EarlierNode : PathNode {
    void *places = nullptr;
    uint64_t hash = 0;
};

// The library follows `read_before` of all nodes of a path, to the last one that completed a character.
struct RevisedNode : PathNode {
    const PathNode *read_before = nullptr;
    void *places = nullptr;
    uint64_t hash = 0;
};

constexpr int beam_count = 2 * 3 * (CharacterCode::longest + 1);

// All paths that are kept of a step.
template <typename Node>
struct Beams {
    struct KeyedNode {
        Node node;
        double key;
    };

    std::vector<KeyedNode> heaps[beam_count];
    Node starts[3];
};

struct BeamSearch {
    std::vector<int> choices[5];
    const Codes *codes;
    std::vector<void *> steps, second_steps;
    int step_count;
    std::vector<int> ranks;
    int best, second;
    std::vector<int> best_heap;
    const void *dictionary;
    bool has_spaces, is_simple;
    int blank;
};

static_assert(sizeof(CharacterCode) == 44 && sizeof(Character) == 152 && sizeof(WordPlace) == 24);
static_assert(sizeof(CodesOf<std::unordered_map<int, int>>) == 240 && sizeof(CodesOf<std::map<int, int>>) == 216);
static_assert(sizeof(EarlierNode) == 48 && sizeof(RevisedNode) == 56);

}  // namespace fast::library
