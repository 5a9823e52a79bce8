#include "code_tree.h"

#include <algorithm>
#include <map>
#include <utility>

namespace fast {

namespace {

// While the tree grows.
struct GrowingPlace {
    std::vector<CodeTree::Branch> last, next;
    std::map<int, int> below;
    int character = library::no_character;
};

bool has_code(const std::vector<CodeTree::Branch> &branches, int code) {
    return std::any_of(branches.begin(), branches.end(), [&](const auto &branch) { return branch.code == code; });
}

}  // namespace

CodeTree::CodeTree(const library::Codes &codes) : codes_(codes.characters) {
    std::vector<GrowingPlace> places(1);
    const auto below = [&](int place, int code) {
        const auto found = places[place].below.try_emplace(code, static_cast<int>(places.size()));
        const int next = found.first->second;
        if (found.second) places.emplace_back();
        return next;
    };
    for (size_t character = 0; character < codes_.size(); character++) {
        const library::CharacterCode &code = codes_[character];
        if (code.length <= 0) continue;
        std::vector<int> path = {root};
        for (int i = 0; i < code.length; i++) path.push_back(below(path.back(), code.codes[i]));
        // Of two characters with the same codes the later one is read.
        places[path.back()].character = static_cast<int>(character);

        // The order in which the library lists what can follow: it leaves off where something is known to follow.
        int length = code.length - 1;
        auto &last = places[path[length]].last;
        const bool is_new = last.empty();
        if (is_new || !has_code(last, code.codes[length])) last.push_back({code.codes[length], path[length + 1]});
        while (is_new && --length >= 0) {
            auto &next = places[path[length]].next;
            const bool is_known = !next.empty();
            if (!has_code(next, code.codes[length])) next.push_back({code.codes[length], path[length + 1]});
            if (is_known) break;
        }
    }

    const auto add = [&](const std::vector<Branch> &branches) {
        const int begin = static_cast<int>(branches_.size());
        branches_.insert(branches_.end(), branches.begin(), branches.end());
        return Range{begin, static_cast<int>(branches_.size())};
    };
    for (GrowingPlace &place : places) {
        for (Branch &branch : place.last) branch.value = places[branch.value].character;
        places_.push_back({add(place.last), add(place.next)});
    }
    orders_.resize(static_cast<size_t>(codes.count()));
    int order = 0;
    for (const Branch &branch : last(root)) orders_[branch.code].last = order++;
    order = 0;
    for (const Branch &branch : next(root)) orders_[branch.code].next = order++;
}

bool CodeTree::is_of(const library::Codes &codes) const {
    return orders_.size() == static_cast<size_t>(codes.count()) &&
        std::equal(codes_.begin(), codes_.end(), codes.characters.begin(), codes.characters.end(),
            [](const library::CharacterCode &one, const library::CharacterCode &other) {
                return one.length == other.length && std::equal(one.codes, one.codes + one.length, other.codes);
            });
}

bool CodeTree::has_inside(int code) const {
    return std::any_of(codes_.begin(), codes_.end(), [&](const library::CharacterCode &character) {
        const int *codes = character.codes;
        return character.length > 1 && std::find(codes, codes + character.length, code) != codes + character.length;
    });
}

}  // namespace fast
