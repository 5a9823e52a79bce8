// The best few of many, the least of them first. Equal ones lie where the library's heaps would have them, because the
// order in which paths are continued decides between equals.

#pragma once

namespace fast {

/// `Item` has a `score`. Room is for one more than are kept.
template <typename Item, int room>
class PathHeap {
public:
    int count() const { return count_; }
    void clear() { count_ = 0; }
    Item *items() { return items_; }
    const Item &least() const { return items_[0]; }

    void push(const Item &item) { items_[rise(count_++, item)] = item; }

    Item pop() {
        const Item least = items_[0];
        const Item moved = items_[--count_];
        if (count_ > 0) items_[sink(0, moved)] = moved;
        return least;
    }

    /// Finds the place of an item whose score has changed.
    void reorder(int index) {
        const Item item = items_[index];
        items_[rise(sink(index, item), item)] = item;
    }

private:
    int rise(int hole, const Item &item) {
        while (hole > 0) {
            const int parent = (hole + 1) / 2 - 1;
            if (!(item.score < items_[parent].score)) break;
            items_[hole] = items_[parent];
            hole = parent;
        }
        return hole;
    }

    int sink(int hole, const Item &item) {
        for (int child; (child = hole * 2 + 1) < count_; hole = child) {
            if (child + 1 < count_ && items_[child + 1].score < items_[child].score) child++;
            if (!(items_[child].score < item.score)) break;
            items_[hole] = items_[child];
        }
        return hole;
    }

    int count_ = 0;
    Item items_[room];
};

}  // namespace fast
