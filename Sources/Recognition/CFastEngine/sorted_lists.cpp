// Putting a box into its place in a sorted list.
//
// Layout analysis keeps boxes in thousands of short rings. The library searches one through an iterator that keeps six
// values up to date; here the ring is followed by itself.

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using library::Link;
using library::List;
using Comparator = int(const void *, const void *);

bool add_sorted(List *list, Comparator *compare, bool is_unique, void *data) {
    Link *const last = list->last;
    if (last == nullptr) return original<add_sorted>(list, compare, is_unique, data);
    Link *before = last;
    bool is_end = compare(&last->data, &data) < 0;
    if (!is_end) {
        if (is_unique && last->data == data) return false;
        while (compare(&before->next->data, &data) <= 0) {
            before = before->next;
            if (is_unique && before->data == data) return false;
            if (before == last) {
                is_end = true;
                break;
            }
        }
    }
    before->next = new Link{before->next, data};
    if (is_end) list->last = before->next;
    return true;
}

// From 5.5.1 on, lists are templates, and this is part of its callers.
const Replaced<add_sorted> replaced_add_sorted("_ZN9tesseract5CLIST10add_sortedEPFiPKvS2_EbPv", Presence::depends_on_build);

}  // namespace

}  // namespace fast
