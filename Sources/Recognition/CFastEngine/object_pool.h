// Where the small objects of a page's analysis are allocated.

#pragma once

namespace fast {

/// While one exists, `operator new` takes this thread's small objects from the pool. They may outlive it, and any thread may
/// delete them. Only the first thread of a process that creates one gets the pool.
class PooledAllocation {
public:
    PooledAllocation();
    ~PooledAllocation();
    PooledAllocation(const PooledAllocation &) = delete;
    PooledAllocation &operator=(const PooledAllocation &) = delete;

private:
    const bool was_pooling_;
};

/// Whether an object was allocated from the pool.
bool is_pooled(const void *object);

}  // namespace fast
