#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <new>
#include <random>
#include <thread>
#include <vector>

#include "object_pool.h"
#include "probes.h"

namespace {

struct Object {
    uint8_t *bytes;
    size_t size;
    uint8_t value;
};

// Deletes the objects from `first` on, and counts those that were overwritten.
int delete_from(std::vector<Object> &objects, size_t first) {
    int overwritten = 0;
    for (; objects.size() > first; objects.pop_back()) {
        const Object &object = objects.back();
        overwritten += std::count(object.bytes, object.bytes + object.size, object.value) != static_cast<ptrdiff_t>(object.size);
        delete[] object.bytes;
    }
    return overwritten;
}

// How many objects of the largest size the pool has room for.
size_t room() {
    std::vector<Object> objects;
    const fast::PooledAllocation pooled;
    while (objects.empty() || fast::is_pooled(objects.back().bytes)) objects.push_back({new uint8_t[256], 0, 0});
    const size_t count = objects.size() - 1;
    delete_from(objects, 0);
    return count;
}

// Whether a process with little address space leaves all of it to images. To be asked before this one has a pool.
bool has_no_pool_in_little_memory() {
    const pid_t child = fork();
    if (child == 0) {
        const rlimit little = {900 << 20, 900 << 20};
        _exit(setrlimit(RLIMIT_AS, &little) != 0 || room() != 0);
    }
    int status = -1;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

}  // namespace

int check_pool(unsigned seed, int rounds) {
    std::mt19937 random(seed);
    int faults = !has_no_pool_in_little_memory();
    const size_t room_before = room();
    faults += room_before == 0;
    std::vector<Object> objects;
    for (int round = 0; round < rounds; round++) {
        {
            const fast::PooledAllocation pooled;
            for (size_t count = random() % 5000; count > 0; count--) {
                const size_t size = random() % 300;
                const Object object = {new (std::nothrow) uint8_t[size], size, static_cast<uint8_t>(random())};
                std::fill_n(object.bytes, size, object.value);
                faults += reinterpret_cast<uintptr_t>(object.bytes) % alignof(std::max_align_t) != 0;
                faults += fast::is_pooled(object.bytes) != (size > 0 && size <= 256);
                objects.push_back(object);
            }
        }
        std::shuffle(objects.begin(), objects.end(), random);
        const auto delete_some = [&] { faults += delete_from(objects, random() % (objects.size() + 1)); };
        if (round % 3 == 0) {
            std::thread(delete_some).join();
        } else {
            delete_some();
        }
    }
    faults += delete_from(objects, 0);
    // Each of the other sizes keeps one slab.
    constexpr size_t kept = 15 * 64;
    return faults + (room() + kept < room_before);
}
