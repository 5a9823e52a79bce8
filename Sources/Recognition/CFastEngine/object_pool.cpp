// A slab allocator for the millions of small objects that the library creates for a page.
//
// The library spends much of its time walking linked lists. Objects of one size that are allocated in a row lie next to each other
// here, without headers, so those walks miss the cache less often. Outside recognition and orientation detection, and when the pool
// is full, `operator new` is `malloc` as usual.

#include "object_pool.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

#include "detour.h"

namespace fast {

namespace {

constexpr size_t size_step = __STDCPP_DEFAULT_NEW_ALIGNMENT__, largest_object = 256, slab_size = 16 << 10;
// Enough for a newspaper page. Only what has been used is resident, and it is not given back.
constexpr size_t pool_size = 64 << 20;
// All of it counts towards a limit on address space. Under a lower limit than this, images need it more.
constexpr rlim_t least_address_space = 1 << 30;

struct FreeObject {
    FreeObject *next;
};

// Objects of one size.
struct Slab {
    FreeObject *free;
    // In the list of the slabs that have room, or of those that are empty.
    Slab *next, *previous;
    uint16_t object_size, used_bytes, touched_bytes;
    bool is_listed;
};

struct SizeClass {
    Slab *current, *with_room;
};

// The start of the pool; until there is one, an address at which no object can lie.
std::atomic<uintptr_t> pool_start{0 - pool_size};
// Deleted by other threads than the pool's own, which takes them back when it needs a slab.
std::atomic<FreeObject *> returned{nullptr};
thread_local bool is_owner = false, is_pooling = false;

// Only the owner touches these.
Slab slabs[pool_size / slab_size];
SizeClass size_classes[largest_object / size_step];
Slab *empty_slabs = nullptr;
size_t touched_slab_count = 0;

size_t offset_of(const void *object) {
    return reinterpret_cast<uintptr_t>(object) - pool_start.load(std::memory_order_relaxed);
}

void *take(Slab &slab) {
    void *object = slab.free;
    if (object != nullptr) {
        slab.free = slab.free->next;
    } else if (slab.touched_bytes + slab.object_size <= slab_size) {
        const uintptr_t start = pool_start.load(std::memory_order_relaxed) + (&slab - slabs) * slab_size;
        object = reinterpret_cast<void *>(start + slab.touched_bytes);
        slab.touched_bytes += slab.object_size;
    } else {
        return nullptr;
    }
    slab.used_bytes += slab.object_size;
    return object;
}

void unlist(Slab &slab, SizeClass &size_class) {
    (slab.previous != nullptr ? slab.previous->next : size_class.with_room) = slab.next;
    if (slab.next != nullptr) slab.next->previous = slab.previous;
    slab.is_listed = false;
}

void give_back(void *object) {
    Slab &slab = slabs[offset_of(object) / slab_size];
    SizeClass &size_class = size_classes[slab.object_size / size_step - 1];
    slab.free = new (object) FreeObject{slab.free};
    slab.used_bytes -= slab.object_size;
    if (slab.used_bytes == 0) {
        // From its beginning again, so that objects lie in the order of their allocation.
        slab.free = nullptr;
        slab.touched_bytes = 0;
        if (&slab == size_class.current) return;
        if (slab.is_listed) unlist(slab, size_class);
        slab.next = std::exchange(empty_slabs, &slab);
    } else if (!slab.is_listed && slab.used_bytes <= slab_size / 2 && &slab != size_class.current) {
        slab.is_listed = true;
        slab.previous = nullptr;
        slab.next = std::exchange(size_class.with_room, &slab);
        if (slab.next != nullptr) slab.next->previous = &slab;
    }
}

// Null if the pool is full.
[[gnu::noinline]] void *take_from_another_slab(SizeClass &size_class) {
    if (returned.load(std::memory_order_relaxed) != nullptr) {
        FreeObject *object = returned.exchange(nullptr, std::memory_order_acquire);
        while (object != nullptr) give_back(std::exchange(object, object->next));
        // A slab that is left behind must be full, or it might never be listed again.
        if (void *found = size_class.current != nullptr ? take(*size_class.current) : nullptr) return found;
    }
    Slab *slab = size_class.with_room;
    if (slab != nullptr) {
        unlist(*slab, size_class);
    } else if (empty_slabs != nullptr) {
        slab = std::exchange(empty_slabs, empty_slabs->next);
    } else if (touched_slab_count < pool_size / slab_size) {
        slab = &slabs[touched_slab_count++];
    } else {
        return nullptr;
    }
    slab->object_size = static_cast<uint16_t>((&size_class - size_classes + 1) * size_step);
    size_class.current = slab;
    return take(*slab);
}

void *allocate(size_t size) {
    if (size - 1 < largest_object && is_pooling) {
        SizeClass &size_class = size_classes[(size - 1) / size_step];
        void *object = size_class.current != nullptr ? take(*size_class.current) : nullptr;
        if (object == nullptr) object = take_from_another_slab(size_class);
        if (object != nullptr) return object;
    }
    for (;;) {
        if (void *object = std::malloc(size == 0 ? 1 : size)) return object;
        const std::new_handler handler = std::get_new_handler();
        if (handler == nullptr) throw std::bad_alloc();
        handler();
    }
}

void deallocate(void *object) {
    if (!is_pooled(object)) return std::free(object);
    if (is_owner) return give_back(object);
    FreeObject *const link = new (object) FreeObject{returned.load(std::memory_order_relaxed)};
    while (!returned.compare_exchange_weak(link->next, link, std::memory_order_release, std::memory_order_relaxed)) {}
}

int recognise(void *api, void *monitor) {
    const PooledAllocation pooled;
    return original<recognise>(api, monitor);
}

bool detect(void *api, void *results) {
    const PooledAllocation pooled;
    return original<detect>(api, results);
}

const Replaced<recognise> replaced_recognise("_ZN9tesseract11TessBaseAPI9RecognizeEPNS_10ETEXT_DESCE");
const Replaced<detect> replaced_detect("_ZN9tesseract11TessBaseAPI8DetectOSEPNS_9OSResultsE", Presence::depends_on_build);

}  // namespace

PooledAllocation::PooledAllocation() : was_pooling_(is_pooling) {
    static std::atomic<bool> is_claimed{false};
    rlimit limit;
    if (!is_claimed.exchange(true) && getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur >= least_address_space) {
        void *const start = mmap(nullptr, pool_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        is_owner = start != MAP_FAILED;
        if (is_owner) pool_start = reinterpret_cast<uintptr_t>(start);
    }
    is_pooling = is_owner;
}

PooledAllocation::~PooledAllocation() { is_pooling = was_pooling_; }

bool is_pooled(const void *object) { return offset_of(object) < pool_size; }

}  // namespace fast

// These replace the standard library's in the whole process. Its array and nothrow forms call them.
void *operator new(size_t size) { return fast::allocate(size); }
void operator delete(void *object) noexcept { fast::deallocate(object); }
void operator delete(void *object, size_t) noexcept { fast::deallocate(object); }
