// Landlock: the worker may read beneath the model directory and do nothing else with any file, whatever its user may do.
//
// The constants are written out because the installed kernel headers may be older than the running kernel. Rights are
// only ever taken from what the running kernel's ABI knows, so that an older kernel gets the most it can enforce.
#define _GNU_SOURCE
#include "CWorkerSandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/types.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset 444
#define SYS_landlock_add_rule 445
#define SYS_landlock_restrict_self 446
#endif

enum {
    ruleset_version_flag = 1,
    rule_path_beneath = 1,
};

#define ACCESS_EXECUTE (1ULL << 0)
#define ACCESS_WRITE_FILE (1ULL << 1)
#define ACCESS_READ_FILE (1ULL << 2)
#define ACCESS_READ_DIRECTORY (1ULL << 3)
#define ACCESS_REMOVE_FILE (1ULL << 5)
#define ACCESS_MAKE_FILE (1ULL << 8)
#define ACCESS_TRUNCATE (1ULL << 14)

struct path_beneath_attributes {
    __u64 allowed_access;
    __s32 parent_descriptor;
} __attribute__((packed));

static int create_ruleset(const uint64_t attributes[], size_t size) {
    long ruleset = syscall(SYS_landlock_create_ruleset, attributes, size, 0);
    return ruleset < 0 ? -errno : (int)ruleset;
}

static int create_ruleset_of_abi(int32_t version, worker_landlock_creator create) {
    uint64_t files = (1ULL << 13) - 1;     // ABI 1: execute, read, write, remove, make
    if (version >= 2) files |= 1ULL << 13; // refer
    if (version >= 3) files |= 1ULL << 14; // truncate
    if (version >= 5) files |= 1ULL << 15; // ioctl on devices
    const uint64_t network = version >= 4 ? 3 : 0; // TCP bind and connect
    const uint64_t scopes = version >= 6 ? 3 : 0;  // abstract Unix sockets and signals outside of the sandbox
    // The kernel's landlock_ruleset_attr, of which it is given the fields that its ABI knows.
    const uint64_t fields[] = {files, network, scopes};
    return create(fields, (version >= 6 ? 3 : version >= 4 ? 2 : 1) * sizeof fields[0]);
}

int worker_landlock_negotiate(int32_t *abi, worker_landlock_creator create) {
    // Some RHEL 9 kernels report ABI 6, but reject its signal scope.
    int ruleset = create_ruleset_of_abi(*abi, create);
    while (ruleset == -EINVAL && *abi > 1) ruleset = create_ruleset_of_abi(--*abi, create);
    return ruleset;
}

// Grants access beneath an open path, and closes it.
static int allow(int ruleset, int descriptor, __u64 access) {
    const struct path_beneath_attributes rule = {.allowed_access = access, .parent_descriptor = descriptor};
    const int error = syscall(SYS_landlock_add_rule, ruleset, rule_path_beneath, &rule, 0) == 0 ? 0 : -errno;
    close(descriptor);
    return error;
}

static int allow_writing(int ruleset, int32_t version, const char *folder) {
    const int descriptor = open(folder, O_PATH | O_CLOEXEC);
    if (descriptor < 0) return -errno;
    const __u64 access = ACCESS_READ_FILE | ACCESS_WRITE_FILE | ACCESS_REMOVE_FILE | ACCESS_MAKE_FILE;
    return allow(ruleset, descriptor, version >= 3 ? access | ACCESS_TRUNCATE : access);
}

int worker_landlock_enter(
    const char *const readable[], size_t readable_count, bool may_execute, const char *writable, int32_t *abi) {
    *abi = 0;
    int32_t version = (int32_t)syscall(SYS_landlock_create_ruleset, NULL, 0, ruleset_version_flag);
    if (version < 0) return -errno;
    int ruleset = worker_landlock_negotiate(&version, create_ruleset);
    if (ruleset < 0) return ruleset;

    int error = writable != NULL ? allow_writing(ruleset, version, writable) : 0;
    for (size_t index = 0; index < readable_count && error == 0; index++) {
        int descriptor = open(readable[index], O_PATH | O_CLOEXEC);
        // What is not there needs no permission; the recogniser says by itself that a model is missing.
        if (descriptor < 0) continue;
        struct stat status;
        __u64 access = may_execute ? ACCESS_READ_FILE | ACCESS_EXECUTE : ACCESS_READ_FILE;
        if (fstat(descriptor, &status) == 0) {
            if (S_ISDIR(status.st_mode)) access |= ACCESS_READ_DIRECTORY;
            // Of the devices that a program is given only /dev/null takes anything, and keeps nothing.
            if (S_ISCHR(status.st_mode)) access = ACCESS_READ_FILE | ACCESS_WRITE_FILE;
        }
        error = allow(ruleset, descriptor, access);
    }
    if (error == 0 && syscall(SYS_landlock_restrict_self, ruleset, 0) != 0) error = -errno;
    close(ruleset);
    if (error == 0) *abi = version;
    return error;
}
