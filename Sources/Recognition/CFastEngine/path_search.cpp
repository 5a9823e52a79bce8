#include "path_search.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "borrowed.h"

namespace fast {

namespace {

const Borrowed<float(float)> logarithm("_ZN9tesseract9NetworkIO15ProbToCertaintyEf");
const Borrowed<void(const void *, std::vector<library::WordPlace> *, bool)> start_words(
    "_ZNK9tesseract4Dict13default_dawgsEPNS_18DawgPositionVectorEb");
const Borrowed<int(const void *, library::WordStep *, const library::Characters &, int, bool)> continue_words(
    "_ZNK9tesseract4Dict18def_letter_is_okayEPvRKNS_10UNICHARSETEib");

// How many paths are kept, by the number of codes that they have of an unfinished character.
constexpr int widths[] = {5, 10, 16, 16, 16, 16, 16, 16, 16, 16};

constexpr float least_certainty = -20;

// The library's numbers for what a word is made of.
constexpr int no_word = 0, any_text = 2;

}  // namespace

void PathSearch::run(library::BeamSearch &search, const CodeTree &tree, const library::Characters &characters,
    const Settings &settings, const float *probabilities, int width, int code_count) {
    tree_ = &tree;
    characters_ = &characters;
    dictionary_ = search.dictionary;
    settings_ = settings;
    has_spaces_ = search.has_spaces;
    blank_ = search.blank;
    code_count_ = code_count;
    ranks_.assign(static_cast<size_t>(code_count), low);
    ranked_count_ = 0;
    alone_.resize(static_cast<size_t>(code_count));
    with_blank_.resize(static_cast<size_t>(code_count));
    node_count_ = places_count_ = 0;
    free_nodes_.clear();
    first_places_ = nullptr;
    if (dictionary_ != nullptr) {
        first_places_ = new_places();
        start_words(dictionary_, &first_places_->all, false);
    }

    for (int x = 0; x < width; x++) {
        probabilities_ = probabilities + static_cast<ptrdiff_t>(x) * code_count;
        rank_codes();
        std::swap(column_, column_before_);
        for (uint64_t used = column_->used; used != 0; used &= used - 1) column_->heaps[__builtin_ctzll(used)].clear();
        column_->used = 0;
        for (Node &start : column_->starts) start.code = -1;
        if (x == 0) {
            find_followers(top);
            extend(nullptr, beam(false, anything, 0), top);
            if (dictionary_ != nullptr) extend(nullptr, beam(true, anything, 0), top);
            continue;
        }
        // Less likely codes count only where no path goes on with likelier ones.
        for (int rank = top; rank < rank_count && kept_for_anything() == 0; rank++) {
            find_followers(static_cast<Rank>(rank));
            for (uint64_t used = column_before_->used; used != 0; used &= used - 1) {
                const int index = __builtin_ctzll(used);
                auto &heap = column_before_->heaps[index];
                for (int i = heap.count() - 1; i >= 0; i--)
                    extend(heap.items()[i].node, index, static_cast<Rank>(rank));
            }
        }
        for (int next = 0; next < next_count; next++) {
            const Node &start = column_->starts[next];
            const int index = beam(true, static_cast<Next>(next), 0);
            if (start.code >= 0 && has_room(index, start.score)) push(index, start);
        }
    }
    library::is_revised() ? hand_over<library::RevisedNode>(search) : hand_over<library::EarlierNode>(search);
}

float PathSearch::certainty(float probability) const {
    return static_cast<float>(logarithm(probability) + settings_.offset);
}

// Finds the few likeliest codes of a column, the likeliest first. Gives false if it depends on the library's heap which
// of two equal ones counts.
bool PathSearch::find_top_codes(TopCodes &found) const {
    typedef float Floats __attribute__((vector_size(16)));
    typedef int32_t Ints __attribute__((vector_size(16)));
    constexpr int lanes = 4, registers = 4, at_once = lanes * registers;
    if (code_count_ < at_once) return false;
    const auto four = [&](int code) {
        Floats values;
        std::memcpy(&values, probabilities_ + code, sizeof values);
        return values;
    };
    Floats greatest[registers];
    for (int r = 0; r < registers; r++) greatest[r] = four(r * lanes);
    int code = at_once;
    for (; code + at_once <= code_count_; code += at_once) {
        for (int r = 0; r < registers; r++) {
            const Floats next = four(code + r * lanes);
            greatest[r] = greatest[r] < next ? next : greatest[r];
        }
    }
    // Each of these stands for a code: no less likely one is among the top codes.
    Ints greater_counts[registers] = {};
    for (const Floats &others : greatest)
        for (int lane = 0; lane < lanes; lane++)
            for (int r = 0; r < registers; r++) greater_counts[r] -= others[lane] > greatest[r];
    Floats lowest = Floats{} + 1;
    for (int r = 0; r < registers; r++) {
        const Floats counted = greater_counts[r] < top_count ? greatest[r] : lowest;
        lowest = counted < lowest ? counted : lowest;
    }
    const float least = std::min({lowest[0], lowest[1], lowest[2], lowest[3]});

    for (code = 0; code < code_count_; code += at_once) {
        // The last codes may overlap those before them.
        const int first = std::min(code, code_count_ - at_once);
        Ints bits = {};
        for (int r = 0; r < registers; r++) bits |= (four(first + r * lanes) >= least) & Ints{1, 2, 4, 8} << r * lanes;
        for (int likely = (bits[0] | bits[1] | bits[2] | bits[3]) >> (code - first); likely != 0; likely &= likely - 1) {
            const int i = code + __builtin_ctz(likely);
            if (!found.add({probabilities_[i], i})) return false;
        }
    }
    return true;
}

void PathSearch::rank_codes() {
    for (int i = 0; i < ranked_count_; i++) ranks_[ranked_[i]] = low;
    TopCodes found;
    if (!find_top_codes(found)) {
        PathHeap<RankedCode, top_count + 1> heap;
        for (int code = 0; code < code_count_; code++) {
            if (heap.count() == top_count && probabilities_[code] <= heap.least().score) continue;
            heap.push({probabilities_[code], code});
            if (heap.count() > top_count) heap.pop();
        }
        found.count = heap.count();
        for (int i = found.count - 1; i >= 0; i--) found.codes[i] = heap.pop();
    }
    best_ = found.codes[0].code;
    second_ = found.count > 1 ? found.codes[1].code : -1;
    for (ranked_count_ = 0; ranked_count_ < found.count; ranked_count_++) {
        ranked_[ranked_count_] = found.codes[ranked_count_].code;
        ranks_[ranked_[ranked_count_]] = ranked_count_ < 2 ? top : high;
    }
    if (ranks_[blank_] == low) ranked_[ranked_count_++] = blank_;
    ranks_[blank_] = top;
    for (int i = 0; i < ranked_count_; i++) {
        const int code = ranked_[i];
        alone_[code] = certainty(probabilities_[code]);
        if (ranks_[code] == top && code != blank_)
            with_blank_[code] = certainty(probabilities_[code] + probabilities_[blank_]);
    }
}

// What can follow a whole character, of the codes of a rank.
void PathSearch::find_followers(Rank rank) {
    last_at_root_.clear();
    next_at_root_.clear();
    const CodeTree::Branches last = tree_->last(CodeTree::root), next = tree_->next(CodeTree::root);
    if (rank == low) {
        for (int code = 0; code < code_count_; code++)
            if (ranks_[code] == low) alone_[code] = certainty(probabilities_[code]);
        const auto is_low = [&](const CodeTree::Branch &branch) { return ranks_[branch.code] == low; };
        std::copy_if(last.begin(), last.end(), std::back_inserter(last_at_root_), is_low);
        std::copy_if(next.begin(), next.end(), std::back_inserter(next_at_root_), is_low);
        return;
    }
    std::array<int, top_count + 1> last_orders, next_orders;
    int last_count = 0, next_count = 0;
    for (int i = 0; i < ranked_count_; i++) {
        const int code = ranked_[i];
        if (ranks_[code] != rank) continue;
        const int in_last = tree_->order_in_last(code), in_next = tree_->order_in_next(code);
        if (in_last >= 0) last_orders[last_count++] = in_last;
        if (in_next >= 0) next_orders[next_count++] = in_next;
    }
    std::sort(last_orders.begin(), last_orders.begin() + last_count);
    std::sort(next_orders.begin(), next_orders.begin() + next_count);
    for (int i = 0; i < last_count; i++) last_at_root_.push_back(last.begin()[last_orders[i]]);
    for (int i = 0; i < next_count; i++) next_at_root_.push_back(next.begin()[next_orders[i]]);
}

int PathSearch::kept_for_anything() const {
    int count = 0;
    for (uint64_t used = column_->used; used != 0; used &= used - 1) {
        const int index = __builtin_ctzll(used);
        if (index / lengths % next_count == anything) count += column_->heaps[index].count();
    }
    return count;
}

// Continues a path, or begins one, with the codes of a rank.
void PathSearch::extend(const Node *previous, int beam_index, Rank rank) {
    const int length = beam_index % lengths;
    const auto allowed = static_cast<Next>(beam_index / lengths % next_count);
    const bool is_word = beam_index >= next_count * lengths;
    const int place = previous != nullptr ? previous->place : CodeTree::root;
    const int code_before = previous != nullptr ? previous->code : -1;
    if (previous != nullptr) {
        if (ranks_[code_before] == rank) {
            if (allowed != nothing_same)
                push_unread(length, true, code_before, previous->character, alone_[code_before], is_word, anything,
                    previous, place);
            if (allowed == anything && rank == top && code_before != blank_)
                push_unread(length, true, code_before, previous->character, with_blank_[code_before], is_word,
                    nothing_same, previous, place);
        }
        if (allowed == only_same) return;
        if (code_before != blank_ && length > 0 && ranks_[blank_] == rank)
            push_unread(
                length, false, blank_, library::no_character, alone_[blank_], is_word, anything, previous, place);
    }

    const auto certainty_with_blank = [&](int code) {
        if (allowed == anything && code_before >= 0 && code_before != blank_ &&
            ((code_before == best_ && code == second_) || (code == best_ && code_before == second_)))
            return certainty(probabilities_[code] + probabilities_[blank_] + probabilities_[code_before]);
        return with_blank_[code];
    };
    const auto complete = [&](const CodeTree::Branch &branch) {
        const int code = branch.code;
        if (code == code_before || (alone_[code] < least_certainty && code != blank_)) return;
        const int character = length == 0 && code == blank_ ? library::no_character : branch.value;
        if (character != library::no_character && !characters_->all[character].properties.is_enabled) return;
        read(code, character, alone_[code], is_word, anything, previous);
        if (rank == top && code != blank_)
            read(code, character, certainty_with_blank(code), is_word, only_same, previous);
    };
    const auto go_on = [&](const CodeTree::Branch &branch) {
        const int code = branch.code;
        if (code == code_before) return;
        push_unread(length + 1, false, code, library::no_character, alone_[code], is_word, anything, previous,
            branch.value);
        if (rank == top && code != blank_)
            push_unread(length + 1, false, code, library::no_character, certainty_with_blank(code), is_word, only_same,
                previous, branch.value);
    };
    if (place == CodeTree::root) {
        for (const CodeTree::Branch &branch : last_at_root_) complete(branch);
        for (const CodeTree::Branch &branch : next_at_root_) go_on(branch);
    } else {
        for (const CodeTree::Branch &branch : tree_->last(place))
            if (ranks_[branch.code] == rank) complete(branch);
        for (const CodeTree::Branch &branch : tree_->next(place))
            if (ranks_[branch.code] == rank) go_on(branch);
    }
}

// Adds a whole character, or the blank between two.
void PathSearch::read(
    int code, int character, float certainty, bool is_word, Next next, const Node *previous) {
    if (is_word) {
        if (certainty > settings_.least_in_word) read_in_word(code, character, certainty, next, previous);
        return;
    }
    const float weighted = certainty * settings_.other_factor;
    const int index = beam(false, next, 0);
    if (has_room(index, previous != nullptr ? weighted + previous->score : weighted))
        push(index, after(previous, code, character, any_text, weighted));
    if (dictionary_ == nullptr) return;
    // A word may begin here. The certainty of a space belongs to the word after it, so it has the words' weight.
    if (character == library::space && certainty > settings_.least_in_word) {
        push_start(code, character, no_word, false, false, certainty, next, previous);
    } else if (!characters_->is_between_spaces(character)) {
        push_start(code, character, any_text, false, false, weighted, next, previous);
    }
}

void PathSearch::read_in_word(int code, int character, float certainty, Next next, const Node *previous) {
    const int word_index = beam(true, next, 0), other_index = beam(false, next, 0);
    const float score = previous != nullptr ? certainty + previous->score : certainty;
    const bool has_word_room = has_room(word_index, score);
    if (character == library::no_character) {
        if (has_word_room) push(word_index, after(previous, code, character, no_word, certainty));
        return;
    }
    if (!has_word_room && !has_room(other_index, score)) return;

    const Node *before = last_read(previous);
    if (character == library::space) {
        if (before == nullptr || !before->ends_word) return;
        push_start(code, character, before->kind, false, false, certainty, next, previous);
        if (has_room(other_index, score)) push(other_index, after(previous, code, character, before->kind, certainty));
        return;
    }
    if (before != nullptr && before->starts_words && before->character != library::space &&
        characters_->is_between_spaces(before->character) && characters_->is_between_spaces(character))
        return;
    Places *places = before != nullptr ? static_cast<Places *>(before->places) : first_places_;
    if (places == nullptr) return;
    const Answer &answer = ask(*places, character);
    if (answer.kind == no_word) return;
    const bool starts_word = before == nullptr || before->starts_words;
    if (has_word_room) {
        Node node = after(previous, code, character, answer.kind, certainty);
        node.starts_word = starts_word;
        node.ends_word = answer.is_end;
        node.places = answer.places;
        push(word_index, node);
    }
    if (answer.is_end && !has_spaces_) {
        push_start(code, character, answer.kind, starts_word, true, certainty, next, previous);
        if (has_room(other_index, score)) {
            Node node = after(previous, code, character, answer.kind, certainty);
            node.starts_word = starts_word;
            node.ends_word = true;
            push(other_index, node);
        }
    }
}

// Adds a code that completes no character: the same again, the blank inside a character, or one of its first codes.
void PathSearch::push_unread(int length, bool is_repeated, int code, int character, float certainty, bool is_word,
    Next next, const Node *previous, int place) {
    if (is_word) {
        if (certainty <= settings_.least_in_word) return;
    } else {
        certainty *= settings_.other_factor;
        if (certainty < least_certainty && code != blank_) return;
    }
    const int index = beam(is_word, next, length);
    if (!has_room(index, previous != nullptr ? certainty + previous->score : certainty)) return;
    const int kind = previous != nullptr ? previous->kind : is_word ? no_word : any_text;
    Node node = after(previous, code, character, kind, certainty);
    node.place = place;
    if (is_repeated) {
        node.is_repeated = true;
        node.hash = previous->hash;
    }
    push(index, node);
}

// Remembers the best place of this column where words can begin.
void PathSearch::push_start(int code, int character, int kind, bool starts_word, bool ends_word, float certainty,
    Next next, const Node *previous) {
    Node &start = column_->starts[next];
    const float score = previous != nullptr ? certainty + previous->score : certainty;
    if (start.code >= 0 && score <= start.score) return;
    start = after(previous, code, character, kind, certainty);
    start.starts_words = true;
    start.starts_word = starts_word;
    start.ends_word = ends_word;
    start.places = first_places_;
}

bool PathSearch::has_room(int beam_index, float score) const {
    const auto &heap = column_->heaps[beam_index];
    return heap.count() < widths[beam_index % lengths] || score > heap.least().score;
}

// Adds a path for which there is room, or improves one with the same text.
void PathSearch::push(int beam_index, const Node &node) {
    auto &heap = column_->heaps[beam_index];
    for (int i = 0; i < heap.count(); i++) {
        if (heap.items()[i].hash != node.hash) continue;
        Node &kept = *heap.items()[i].node;
        if (kept.code != node.code || kept.kind != node.kind || kept.starts_words != node.starts_words) continue;
        if (node.score > kept.score) {
            kept = node;
            heap.items()[i].score = node.score;
            heap.reorder(i);
        }
        return;
    }
    Node *const added = new_node();
    *added = node;
    heap.push({node.score, node.hash, added});
    column_->used |= uint64_t{1} << beam_index;
    if (heap.count() > widths[beam_index % lengths]) free_nodes_.push_back(heap.pop().node);
}

// A path's next node, which completes a character.
PathSearch::Node PathSearch::after(const Node *previous, int code, int character, int kind, float certainty) const {
    Node node;
    node.code = code;
    node.character = character;
    node.kind = kind;
    node.certainty = node.score = certainty;
    if (previous != nullptr) {
        node.score += previous->score;
        node.previous = previous;
        node.read_before = last_read(previous);
        node.hash = previous->hash;
    }
    if (code != blank_) {
        const auto count = static_cast<uint64_t>(tree_->code_count());
        const uint64_t carry = ((node.hash >> 32) * count) >> 32;
        node.hash = node.hash * count + carry + static_cast<uint64_t>(code);
    }
    return node;
}

// Where a character leads in the dictionaries.
const PathSearch::Answer &PathSearch::ask(Places &places, int character) {
    for (const Answer &answer : places.answers)
        if (answer.character == character) return answer;
    Places *const next = new_places();
    library::WordStep step = {&places.all, &next->all, no_word, false};
    const int kind = continue_words(dictionary_, &step, *characters_, character, false);
    if (kind == no_word) places_count_--;
    places.answers.push_back({character, kind, step.is_end, kind == no_word ? nullptr : next});
    return places.answers.back();
}

PathSearch::Places *PathSearch::new_places() {
    if (places_count_ == places_.size()) places_.emplace_back();
    Places &places = places_[places_count_++];
    places.all.clear();
    places.answers.clear();
    return &places;
}

PathSearch::Node *PathSearch::new_node() {
    if (!free_nodes_.empty()) {
        Node *const node = free_nodes_.back();
        free_nodes_.pop_back();
        return node;
    }
    const size_t block = node_count_ / nodes_in_block;
    if (block == blocks_.size()) blocks_.push_back(std::make_unique<Node[]>(nodes_in_block));
    return &blocks_[block][node_count_++ % nodes_in_block];
}

// Of all columns the library reads only the last.
template <typename LibraryNode>
void PathSearch::hand_over(library::BeamSearch &search) const {
    using Beams = library::Beams<LibraryNode>;
    if (search.steps.empty()) search.steps.push_back(new Beams);
    Beams &beams = *static_cast<Beams *>(search.steps[0]);
    const auto forget = [](LibraryNode &node) {
        delete static_cast<std::vector<library::WordPlace> *>(node.places);
        node = {};
    };
    for (LibraryNode &start : beams.starts) forget(start);
    for (int i = 0; i < beam_count; i++) {
        for (auto &kept : beams.heaps[i]) forget(kept.node);
        beams.heaps[i].clear();
        auto &heap = column_->heaps[i];
        for (int n = 0; n < heap.count(); n++) {
            const Node &own = *heap.items()[n].node;
            LibraryNode node;
            static_cast<library::PathNode &>(node) = own;
            node.hash = own.hash;
            if constexpr (std::is_same_v<LibraryNode, library::RevisedNode>) node.read_before = own.read_before;
            beams.heaps[i].push_back({node, node.score});
        }
    }
    search.step_count = 1;
}

}  // namespace fast
