#define _GNU_SOURCE
#include "CShims.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <unistd.h>

// The kernel refuses a mask that is shorter than its own, which has at most 8,192 bits (NR_CPUS).
enum { MASK_COUNT = 65536 / CPU_SETSIZE };

int path_only_flag(void) { return O_PATH; }

int affinity_core_count(void) {
    cpu_set_t masks[MASK_COUNT];
    if (sched_getaffinity(getpid(), sizeof masks, masks) != 0) return -1;
    return CPU_COUNT_S(sizeof masks, masks);
}

void name_this_thread(const char *name) { prctl(PR_SET_NAME, name); }
