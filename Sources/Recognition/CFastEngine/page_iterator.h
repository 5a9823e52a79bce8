// The library's walk over the words of a page: lists of blocks, rows and words, and an iterator with a place in each.

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "beam_types.h"
#include "borrowed.h"
#include "library_types.h"

namespace fast::walk {

struct Link {
    Link *next;
};

// A ring, known by its end.
struct List {
    Link *last;

    Link *first() const { return last != nullptr ? last->next : nullptr; }
};

// The elements of a ring, each once.
template <typename Element>
class Elements {
public:
    explicit Elements(const List &list) : last_(list.last) {}

    class Iterator {
    public:
        Iterator(Link *link, const Link *last) : link_(link), last_(last) {}
        Element &operator*() const { return *static_cast<Element *>(link_); }
        bool operator!=(const Iterator &other) const { return link_ != other.link_; }
        Iterator &operator++() {
            link_ = link_ != last_ ? link_->next : nullptr;
            return *this;
        }

    private:
        Link *link_;
        const Link *last_;
    };

    Iterator begin() const { return {last_ != nullptr ? last_->next : nullptr, last_}; }
    Iterator end() const { return {nullptr, last_}; }

private:
    Link *last_;
};

// The element before another; the last one before the first.
inline Link *before(const List &list, const Link *element) {
    Link *link = list.last;
    while (link->next != element) link = link->next;
    return link;
}

// What was recognised of a word.
struct Text {
    void *next;
    const void *character_set;
    std::vector<int> characters;
    std::vector<int> details[3];
    unsigned capacity, length;
};

struct Word : Link {
    void *word;
    char geometry[96];
    const library::Characters *characters;
    char results[168];
    const Text *text;
    char state[169];
    // Joined with others to a word that stands before them in the list.
    bool is_part;
};

struct TextRow {
    char lines[16];
    library::Bounds box;
    char geometry[56];
    const void *paragraph;
};

struct TextBlock {
    char geometry[136];
    // From here to the image.
    float cosine, sine;
};

struct Block : Link {
    const TextBlock *block;
    int counts[2];
    short font, row_count;
    float x_height;
    bool has_font;
    List rows;
};

struct Row : Link {
    const TextRow *row;
    int counts[3];
    List words;
};

struct Page {
    int counts[2];
    List blocks;
};

struct ListIterator {
    List *list;
    Link *previous, *current, *next, *round;
    bool took_last, took_round, has_started;

    // As the library's iterator after a round was begun at the first element and has come to another.
    void start(List &all, Link *element) {
        list = &all;
        round = all.last->next;
        has_started = element != round;
        previous = before(all, element);
        current = element;
        next = element->next;
        took_last = took_round = false;
    }
};

struct Place {
    Word *word;
    Row *row;
    Block *block;
};

struct Iterator {
    Page *page;
    Place previous, current, next;
    ListIterator blocks, rows, words, words_at_current, words_at_next;
};

// tesseract::ResultIterator
struct Reader {
    const void *methods;
    Page *page;
    void *engine;
    Iterator *place;
    void *word;
    // Characters of the word, and which of them is read.
    int length, index;
    void *outlines;
    bool has_upper_dots, has_lower_dots;
    int scale, resolution, left, top, width, height;
    const char *separators[2];
    bool is_left_to_right, begins_other_direction, is_other_direction, keeps_spaces;
};

static_assert(sizeof(ListIterator) == 48 && sizeof(Iterator) == 8 + 72 + 5 * 48);
static_assert(offsetof(Text, length) == 116 && offsetof(TextRow, paragraph) == 80);
static_assert(sizeof(Word) == 472 && sizeof(Reader) == 112);

// Whether a new block begins, and whether blocks without words count.
inline const Borrowed<void *(Iterator *, bool, bool)> forward("_ZN9tesseract11PAGE_RES_IT16internal_forwardEbb");
inline const Borrowed<void(Reader *, int)> begin_word("_ZN9tesseract12PageIterator9BeginWordEi");

}  // namespace fast::walk
