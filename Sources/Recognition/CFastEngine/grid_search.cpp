// Looking for what lies in a part of a page.
//
// Layout analysis keeps blobs and partitions in a grid of lists, most of them empty, and searches it some million times
// a page. The library sets up an iterator for every cell; here empty ones are passed by.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_set>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Blob;
using library::Bounds;
using library::Grid;
using library::Link;
using library::List;
using library::Partition;

// A place in a list, and where the way around it began.
struct Place {
    const List *list;
    Link *before, *current, *next, *first;
    bool was_last, was_first, has_moved;

    bool is_around() const { return list->last == nullptr || (current == first && has_moved); }

    void start(const List *ring) {
        list = ring;
        before = ring->last;
        current = before != nullptr ? before->next : nullptr;
        next = current != nullptr ? current->next : nullptr;
        first = current;
        was_last = has_moved = false;
        was_first = current == nullptr;
    }

    void advance() {
        before = current;
        has_moved = true;
        current = current->next;
        next = current->next;
    }
};

template <typename Item>
struct Search {
    const Grid *grid;
    int first_column, last_row, last_column;
    int radius, index, direction;
    Bounds bounds;
    int column, row;
    bool finds_once;
    Item *found, *following;
    Place place;
    std::unordered_set<Item *> all_found;
};

static_assert(offsetof(Search<Blob>, place) == 72 && offsetof(Search<Blob>, all_found) == 120);

template <typename Item>
const List *cell(const Search<Item> &search) {
    return search.grid->lists + static_cast<ptrdiff_t>(search.row) * search.grid->columns + search.column;
}

// Ends a search in the last cell that it came to.
template <typename Item>
bool end(Search<Item> &search, const List *last) {
    if (last != search.place.list) search.place.start(last);
    search.found = search.following = nullptr;
    return false;
}

// Goes on to the next cell that has anything: to the right, then a row down. False behind the last one.
template <typename Item>
bool move_on(Search<Item> &search, int first_column, int last_column, int last_row) {
    const List *last = search.place.list;
    for (int column = search.column + 1;; column = first_column) {
        const List *const cells = search.grid->lists + static_cast<ptrdiff_t>(search.row) * search.grid->columns;
        // The first cell of a row is read even if the box is inside out.
        const int limit = column == first_column ? std::max(first_column, last_column) : last_column;
        if (column <= limit) last = cells + limit;
        for (; column + 3 <= limit; column += 4) {
            uintptr_t any = 0;
            for (int i = 0; i < 4; i++) any |= reinterpret_cast<uintptr_t>(cells[column + i].last);
            if (any != 0) break;
        }
        for (; column <= limit; column++) {
            if (cells[column].last == nullptr) continue;
            search.column = column;
            search.place.start(cells + column);
            return true;
        }
        search.column = first_column;
        if (--search.row < last_row) return end(search, last);
    }
}

// Goes on to the next cell that has anything, in a strip that is `radius` cells and one more wide: across it, from its
// beginning to the right or down, then a step along it.
template <typename Item>
bool move_along(Search<Item> &search, bool is_sideways, int step) {
    const Grid &grid = *search.grid;
    int &along = is_sideways ? search.column : search.row, &across = is_sideways ? search.row : search.column;
    const int length = is_sideways ? grid.columns : grid.rows, width = is_sideways ? grid.rows : grid.columns;
    const List *last = search.place.list;
    for (;;) {
        if (++search.index > search.radius) {
            along += step;
            search.index = 0;
            if (along < 0 || along >= length) return end(search, last);
        }
        across = is_sideways ? search.last_row - search.index : search.first_column + search.index;
        if (across < 0 || across >= width) continue;
        last = cell(search);
        if (last->last == nullptr) continue;
        search.place.start(last);
        return true;
    }
}

template <typename Item>
Item *take(Search<Item> &search) {
    search.found = static_cast<Item *>(search.place.current->data);
    search.place.advance();
    search.following = search.place.is_around() ? nullptr : static_cast<Item *>(search.place.current->data);
    return search.found;
}

// Whether a cell is the one that a coordinate falls into; the outermost have all beyond them.
bool is_in_cell(int place, int cell, int cells, int size) {
    return (cell == 0 || place >= cell * size) && (cell == cells - 1 || place < (cell + 1) * size);
}

// The next of all, each in the cell of its lower left corner.
template <typename Item>
Item *find_next(Search<Item> &search) {
    const Grid &grid = *search.grid;
    for (;;) {
        // At the end, the column stays behind the last one.
        if (search.place.is_around() && !move_on(search, 0, grid.columns - 1, 0)) {
            search.column = grid.columns;
            return nullptr;
        }
        const Bounds &bounds = take(search)->bounds;
        if (is_in_cell(bounds.left - grid.left, search.column, grid.columns, grid.cell_size) &&
            is_in_cell(bounds.bottom - grid.bottom, search.row, grid.rows, grid.cell_size))
            return search.found;
    }
}

// The next that touches the bounds.
template <typename Item>
Item *find_next_within(Search<Item> &search) {
    for (;;) {
        if (search.place.is_around() &&
            !move_on(search, search.first_column, search.last_column, search.last_row))
            return nullptr;
        const Bounds &bounds = take(search)->bounds, &wanted = search.bounds;
        const bool touches = bounds.left <= wanted.right && bounds.right >= wanted.left &&
                             bounds.bottom <= wanted.top && bounds.top >= wanted.bottom;
        if (touches && (!search.finds_once || search.all_found.insert(search.found).second)) return search.found;
    }
}

template <typename Item>
Item *find_next_along(Search<Item> &search, bool is_sideways, int step) {
    do {
        if (search.place.is_around() && !move_along(search, is_sideways, step)) return nullptr;
        take(search);
    } while (search.finds_once && !search.all_found.insert(search.found).second);
    return search.found;
}

template <typename Item>
Item *find_next_beside(Search<Item> &search, bool is_leftwards) {
    return find_next_along(search, true, is_leftwards ? -1 : 1);
}

template <typename Item>
Item *find_next_above(Search<Item> &search, bool is_downwards) {
    return find_next_along(search, false, is_downwards ? -1 : 1);
}

// The searches that one instance of the library's template has, if its compiler kept them.
template <typename Item>
class Searches {
public:
    explicit Searches(const std::string &instance)
        : symbols_{instance + "14NextFullSearchEv", instance + "14NextRectSearchEv", instance + "14NextSideSearchEb",
              instance + "18NextVerticalSearchEb"} {}

private:
    static constexpr Presence presence = Presence::depends_on_build;
    const std::string symbols_[4];
    const Replaced<find_next<Item>> all_{symbols_[0].c_str(), presence};
    const Replaced<find_next_within<Item>> within_{symbols_[1].c_str(), presence};
    const Replaced<find_next_beside<Item>> beside_{symbols_[2].c_str(), presence};
    const Replaced<find_next_above<Item>> above_{symbols_[3].c_str(), presence};
};

// Up to 5.5.0, and from 5.5.1 on.
const Searches<Blob> blob_searches[] = {
    Searches<Blob>("_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_13BLOBNBOX_C_ITEE"),
    Searches<Blob>("_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_8ConsListIS1_E8IteratorEE")};
const Searches<Partition> partition_searches[] = {
    Searches<Partition>("_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_17ColPartition_C_ITEE"),
    Searches<Partition>(
        "_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_8ConsListIS1_E8IteratorEE")};

}  // namespace

}  // namespace fast
