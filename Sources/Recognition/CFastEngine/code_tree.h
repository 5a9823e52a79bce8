// The codes that a network writes characters with, as a tree: most characters have one code, others several in a row.

#pragma once

#include <vector>

#include "beam_types.h"

namespace fast {

class CodeTree {
public:
    /// A code that can come next. `value` is the character that it completes, or the place in the tree that it leads
    /// to.
    struct Branch {
        int code, value;
    };

    struct Branches {
        const Branch *first, *end_;
        const Branch *begin() const { return first; }
        const Branch *end() const { return end_; }
    };

    /// Where every character begins.
    static constexpr int root = 0;

    explicit CodeTree(const library::Codes &);

    /// Whether it was made from the same codes.
    bool is_of(const library::Codes &) const;

    /// How many codes there are.
    int code_count() const { return static_cast<int>(orders_.size()); }

    /// The codes that complete a character at a place, and those that do not, both in the library's order.
    Branches last(int place) const { return branches(places_[static_cast<size_t>(place)].last); }
    Branches next(int place) const { return branches(places_[static_cast<size_t>(place)].next); }

    /// Where a code stands in `last(root)` and `next(root)`; -1 if it does not.
    int order_in_last(int code) const { return orders_[static_cast<size_t>(code)].last; }
    int order_in_next(int code) const { return orders_[static_cast<size_t>(code)].next; }

    /// Whether a code follows others in some character.
    bool has_inside(int code) const;

private:
    struct Range {
        int begin, end;
    };
    struct Place {
        Range last, next;
    };
    struct Order {
        int last = -1, next = -1;
    };

    Branches branches(Range range) const { return {branches_.data() + range.begin, branches_.data() + range.end}; }

    std::vector<library::CharacterCode> codes_;
    std::vector<Place> places_;
    std::vector<Branch> branches_;
    std::vector<Order> orders_;
};

}  // namespace fast
