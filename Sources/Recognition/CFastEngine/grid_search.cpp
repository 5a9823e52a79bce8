// Looking for what lies in a part of a page.
//
// Layout analysis keeps blobs and partitions in a grid of lists, most of them empty, and searches it some million times
// a page. The library sets up an iterator for every cell; here empty ones are passed by.

#include <cstddef>
#include <cstdint>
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

Blob *next_blob(Search<Blob> *search);
Blob *next_blob_within(Search<Blob> *search);
Blob *next_blob_beside(Search<Blob> *search, bool is_leftwards);
Partition *next_partition_beside(Search<Partition> *search, bool is_leftwards);
Blob *next_blob_above(Search<Blob> *search, bool is_downwards);
Partition *next_partition_above(Search<Partition> *search, bool is_downwards);
Partition *next_partition(Search<Partition> *search);
Partition *next_partition_within(Search<Partition> *search);

// All of them are made from a template.
const Replaced<Blob *(Search<Blob> *)> library_next_blob(
    "_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_13BLOBNBOX_C_ITEE14NextFullSearchEv", next_blob,
    Presence::depends_on_compiler);
const Replaced<Blob *(Search<Blob> *)> library_next_blob_within(
    "_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_13BLOBNBOX_C_ITEE14NextRectSearchEv",
    next_blob_within, Presence::depends_on_compiler);
const Replaced<Partition *(Search<Partition> *)> library_next_partition(
    "_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_17ColPartition_C_ITEE14NextFullSearchEv",
    next_partition, Presence::depends_on_compiler);
const Replaced<Partition *(Search<Partition> *)> library_next_partition_within(
    "_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_17ColPartition_C_ITEE14NextRectSearchEv",
    next_partition_within, Presence::depends_on_compiler);

const Replaced<Blob *(Search<Blob> *, bool)> library_next_blob_beside(
    "_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_13BLOBNBOX_C_ITEE14NextSideSearchEb",
    next_blob_beside, Presence::depends_on_compiler);
const Replaced<Partition *(Search<Partition> *, bool)> library_next_partition_beside(
    "_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_17ColPartition_C_ITEE14NextSideSearchEb",
    next_partition_beside, Presence::depends_on_compiler);
const Replaced<Blob *(Search<Blob> *, bool)> library_next_blob_above(
    "_ZN9tesseract10GridSearchINS_8BLOBNBOXENS_14BLOBNBOX_CLISTENS_13BLOBNBOX_C_ITEE18NextVerticalSearchEb",
    next_blob_above, Presence::depends_on_compiler);
const Replaced<Partition *(Search<Partition> *, bool)> library_next_partition_above(
    "_ZN9tesseract10GridSearchINS_12ColPartitionENS_18ColPartition_CLISTENS_17ColPartition_C_ITEE18NextVerticalSearchE"
    "b",
    next_partition_above, Presence::depends_on_compiler);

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
    do {
        if (++search.column > last_column) {
            search.column = first_column;
            if (--search.row < last_row) return end(search, last);
        }
        last = cell(search);
    } while (last->last == nullptr);
    search.place.start(last);
    return true;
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

Blob *next_blob(Search<Blob> *search) { return find_next(*search); }
Blob *next_blob_within(Search<Blob> *search) { return find_next_within(*search); }
Partition *next_partition(Search<Partition> *search) { return find_next(*search); }
Partition *next_partition_within(Search<Partition> *search) { return find_next_within(*search); }
Blob *next_blob_beside(Search<Blob> *search, bool is_leftwards) {
    return find_next_along(*search, true, is_leftwards ? -1 : 1);
}
Partition *next_partition_beside(Search<Partition> *search, bool is_leftwards) {
    return find_next_along(*search, true, is_leftwards ? -1 : 1);
}
Blob *next_blob_above(Search<Blob> *search, bool is_downwards) {
    return find_next_along(*search, false, is_downwards ? -1 : 1);
}
Partition *next_partition_above(Search<Partition> *search, bool is_downwards) {
    return find_next_along(*search, false, is_downwards ? -1 : 1);
}

}  // namespace

}  // namespace fast
