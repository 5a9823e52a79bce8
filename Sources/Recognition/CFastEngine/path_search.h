// The search for the likeliest text in what a network saw of a line, with the library's results to the bit.
//
// For every column of the line the network gives a probability to each code. Paths through the columns are kept in
// heaps of a few: those in a word of the dictionary apart from others, by what may follow, and by how many codes of an
// unfinished character they have. Here a column looks up its few likely codes once instead of for each path, and a path
// asks the dictionary once for each character that might follow, however long that character takes.

#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "beam_types.h"
#include "code_tree.h"
#include "path_heap.h"

namespace fast {

class PathSearch {
public:
    struct Settings {
        /// What the logarithm of a probability is multiplied with outside the dictionary's words.
        float other_factor;
        double offset;
        /// Less likely characters do not make words.
        float least_in_word;
    };

    /// Finds the best paths through `width` columns of `probabilities`, one for each code. Leaves them in `search` as
    /// the library's last column; they lead back through memory that is used again by the next run.
    void run(library::BeamSearch &search, const CodeTree &, const library::Characters &, const Settings &,
        const float *probabilities, int width, int code_count);

private:
    enum Rank : uint8_t { top, high, low, rank_count };
    // What may follow a code: see the library's comment on CTC.
    enum Next { anything, only_same, nothing_same, next_count };

    struct Places;
    struct Answer {
        int character, kind;
        bool is_end;
        Places *places;
    };
    // In the dictionaries, with the answers that were given there.
    struct Places {
        std::vector<library::WordPlace> all;
        std::vector<Answer> answers;
    };

    struct Node : library::RevisedNode {
        // In the code tree.
        int place = CodeTree::root;
    };
    struct KeptNode {
        float score;
        uint64_t hash;
        Node *node;
    };
    struct RankedCode {
        float score;
        int code;
    };

    static constexpr int top_count = 5;

    // In falling order.
    struct TopCodes {
        RankedCode codes[top_count];
        int count = 0;

        // Says whether its place is sure.
        bool add(const RankedCode &code) {
            int place = count;
            while (place > 0 && codes[place - 1].score < code.score) place--;
            const bool is_sure = place == 0 || codes[place - 1].score > code.score;
            if (place == top_count) return is_sure;
            if (count < top_count) count++;
            for (int i = count - 1; i > place; i--) codes[i] = codes[i - 1];
            codes[place] = code;
            return is_sure;
        }
    };

    static constexpr int lengths = library::CharacterCode::longest + 1;
    static constexpr int beam_count = library::beam_count;
    static constexpr int widest = 16;
    static_assert(beam_count == 2 * next_count * lengths && beam_count <= 64);

    struct Column {
        PathHeap<KeptNode, widest + 1> heaps[beam_count];
        // A bit for each heap that is not empty.
        uint64_t used = 0;
        // The best place for a word of the dictionary to begin.
        Node starts[next_count];
    };

    static int beam(bool is_word, Next next, int length) { return (is_word * next_count + next) * lengths + length; }
    static bool has_read(const Node &node) { return node.character != library::no_character && !node.is_repeated; }
    static const Node *last_read(const Node *node) {
        return node == nullptr || has_read(*node) ? node : static_cast<const Node *>(node->read_before);
    }

    float certainty(float probability) const;
    bool find_top_codes(TopCodes &) const;
    void rank_codes();
    void find_followers(Rank);
    int kept_for_anything() const;
    void extend(const Node *previous, int beam_index, Rank);
    void read(int code, int character, float certainty, bool is_word, Next, const Node *previous);
    void read_in_word(int code, int character, float certainty, Next, const Node *previous);
    void push_unread(int length, bool is_repeated, int code, int character, float certainty, bool is_word, Next,
        const Node *previous, int place);
    void push_start(int code, int character, int kind, bool starts_word, bool ends_word, float certainty, Next,
        const Node *previous);
    bool has_room(int beam_index, float score) const;
    void push(int beam_index, const Node &);
    Node after(const Node *previous, int code, int character, int kind, float certainty) const;
    const Answer &ask(Places &, int character);
    Places *new_places();
    Node *new_node();
    template <typename LibraryNode>
    void hand_over(library::BeamSearch &) const;

    // Of the current run.
    const CodeTree *tree_ = nullptr;
    const library::Characters *characters_ = nullptr;
    const void *dictionary_ = nullptr;
    Settings settings_ = {};
    bool has_spaces_ = true;
    int blank_ = 0, code_count_ = 0;
    Places *first_places_ = nullptr;

    // Of the current column.
    const float *probabilities_ = nullptr;
    std::array<int, top_count + 1> ranked_ = {};
    int ranked_count_ = 0, best_ = -1, second_ = -1;
    std::vector<uint8_t> ranks_;
    // Logarithms, of a code alone and together with the blank.
    std::vector<float> alone_, with_blank_;
    std::vector<CodeTree::Branch> last_at_root_, next_at_root_;

    std::unique_ptr<Column> column_ = std::make_unique<Column>(), column_before_ = std::make_unique<Column>();

    static constexpr size_t nodes_in_block = 1024;
    std::vector<std::unique_ptr<Node[]>> blocks_;
    size_t node_count_ = 0;
    std::vector<Node *> free_nodes_;
    std::deque<Places> places_;
    size_t places_count_ = 0;
};

}  // namespace fast
