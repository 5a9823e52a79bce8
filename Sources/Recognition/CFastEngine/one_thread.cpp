#include "one_thread.h"

#include "borrowed.h"

namespace fast {

namespace {

// The loops name their number of threads themselves, which only these overrule.
const Borrowed<int()> get_levels("omp_get_max_active_levels", Presence::depends_on_build);
const Borrowed<void(int)> set_levels("omp_set_max_active_levels", Presence::depends_on_build);

}  // namespace

OneThread::OneThread() {
    if (!get_levels.is_there() || !set_levels.is_there()) return;
    levels_ = get_levels();
    set_levels(0);
}

OneThread::~OneThread() {
    if (levels_ > 0) set_levels(levels_);
}

}  // namespace fast
