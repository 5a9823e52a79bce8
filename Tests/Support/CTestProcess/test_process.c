// Prepares the test process, however it was started. Swift cannot run code before `main`, and afterwards other threads read
// the environment.

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

extern char **environ;

// Concurrent tests need more than the usual soft limit of 1,024.
static const rlim_t wanted_descriptor_count = 16384;

static int has_prefix(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

// The user's cloud credentials and node settings must not reach a test.
static void remove_user_settings(void) {
    char **kept = environ;
    for (char **entry = environ; *entry; entry++) {
        int is_setting = has_prefix(*entry, "AWS_") || has_prefix(*entry, "NODE_");
        if (!is_setting || has_prefix(*entry, "NODE_UNDER_TEST=")) *kept++ = *entry;
    }
    *kept = NULL;
}

static void raise_descriptor_limit(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted_descriptor_count) return;
    limit.rlim_cur = limit.rlim_max < wanted_descriptor_count ? limit.rlim_max : wanted_descriptor_count;
    setrlimit(RLIMIT_NOFILE, &limit);
}

// Tesseract's OpenMP threads multiply its CPU time. The library has already read their limit, so the process must restart.
static void limit_openmp(char **arguments) {
    const char *limit = getenv("OMP_THREAD_LIMIT");
    if (limit && strcmp(limit, "1") == 0) return;
    char program[PATH_MAX];
    if (setenv("OMP_THREAD_LIMIT", "1", 1) == 0 && realpath("/proc/self/exe", program)) execv(program, arguments);
    perror("cannot restart the tests; run them with OMP_THREAD_LIMIT=1");
    exit(1);
}

__attribute__((constructor)) static void prepare_test_process(int count, char **arguments) {
    (void)count;
    limit_openmp(arguments);
    remove_user_settings();
    raise_descriptor_limit();
}
