// Child side: the parent's death, niceness and resource limits.
#define _GNU_SOURCE
#include "CWorkerSandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

int worker_die_with_parent(pid_t parent) {
    if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0) != 0) return -errno;
    // The parent may have ended before the line above: then nobody will send the signal.
    return getppid() == parent ? 0 : -ESRCH;
}

void worker_set_name(const char *name) { (void)prctl(PR_SET_NAME, name, 0, 0, 0); }

static int limit(int resource, rlim_t value) {
    struct rlimit limits;
    if (getrlimit((__rlimit_resource_t)resource, &limits) != 0) return -errno;
    if (limits.rlim_max != RLIM_INFINITY && value > limits.rlim_max) value = limits.rlim_max;
    limits.rlim_cur = value;
    limits.rlim_max = value;
    return setrlimit((__rlimit_resource_t)resource, &limits) == 0 ? 0 : -errno;
}

void worker_raise_oom_score(void) {
    static const char score[] = "500";
    int file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (file < 0) return;
    (void)!write(file, score, sizeof score - 1);
    close(file);
}

// RLIMIT_NPROC is left alone: it counts all processes and threads of the user, so that any value but 0 depends on what
// else the user runs, and 0 would forbid a recogniser its threads; the filter refuses new processes instead.
int worker_limit_resources(uint64_t address_space_bytes, uint64_t descriptor_count, uint64_t file_bytes) {
    worker_raise_oom_score();
    // Each limit is tried, whether or not the others can be set.
    const int core = limit(RLIMIT_CORE, 0);
    const int file = limit(RLIMIT_FSIZE, (rlim_t)file_bytes);
    const int descriptors = limit(RLIMIT_NOFILE, (rlim_t)descriptor_count);
    const int memory = address_space_bytes > 0 ? limit(RLIMIT_AS, (rlim_t)address_space_bytes) : 0;
    return core != 0 ? core : file != 0 ? file : descriptors != 0 ? descriptors : memory;
}

int worker_change_address_space(int64_t byte_count) {
    struct rlimit limits;
    if (getrlimit(RLIMIT_AS, &limits) != 0) return -errno;
    if (limits.rlim_cur == RLIM_INFINITY) return 0;
    if (byte_count < 0 && (rlim_t)-byte_count >= limits.rlim_cur) return -EINVAL;
    limits.rlim_cur += (rlim_t)byte_count;
    return setrlimit(RLIMIT_AS, &limits) == 0 ? 0 : -errno;
}

int worker_limit_cpu_from_now(uint64_t seconds) {
    struct rlimit limits;
    if (getrlimit(RLIMIT_CPU, &limits) != 0) return -errno;
    if (seconds == 0) {
        limits.rlim_cur = limits.rlim_max;
    } else {
        struct rusage usage;
        if (getrusage(RUSAGE_SELF, &usage) != 0) return -errno;
        // Rounded up, so that a page never gets less than its budget.
        rlim_t used = (rlim_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) + 1;
        rlim_t wanted = used + (rlim_t)seconds;
        limits.rlim_cur = limits.rlim_max != RLIM_INFINITY && wanted > limits.rlim_max ? limits.rlim_max : wanted;
    }
    return setrlimit(RLIMIT_CPU, &limits) == 0 ? 0 : -errno;
}

static void out_of_memory(void) { _exit(WORKER_OUT_OF_MEMORY_STATUS); }

// std::set_new_handler by its symbol (the Itanium C++ ABI's name): the target stays C, and weak where no C++ runtime is
// linked.
extern void (*_ZSt15set_new_handlerPFvvE(void (*)(void)))(void) __attribute__((weak));

int worker_install_new_handler(void) {
    if (_ZSt15set_new_handlerPFvvE == NULL) return -ENOSYS;
    _ZSt15set_new_handlerPFvvE(out_of_memory);
    return 0;
}
