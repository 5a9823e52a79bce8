// bin/ocr-node of the portable archive: runs the program with the archive's own loader and libraries
// (docs/internals/portable-archive.md).
//
// It is C and statically linked, because it must start on a system that has no usable library at all. It passes the libraries'
// folder as an argument and sets no variable for it, so child programs never load them.

#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

static _Noreturn void fail(const char *path, const char *problem, const char *hint) {
    fprintf(stderr, "error: %s: %s\n  hint: %s\n", path, problem, hint);
    exit(EX_CONFIG);
}

static void *allocated(void *memory) {
    if (memory == NULL) fail("ocr-node", strerror(ENOMEM), "raise the memory limit");
    return memory;
}

static char *joined(const char *first, const char *second) {
    char *text = allocated(malloc(strlen(first) + strlen(second) + 1));
    strcpy(stpcpy(text, first), second);
    return text;
}

// The folder that has bin/ and lib/, however many symbolic links led here.
static const char *find_prefix(void) {
    static char path[PATH_MAX];
    if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) fail("/proc/self/exe", strerror(errno), "mount /proc");
    for (int level = 0; level < 2; level++) {
        char *slash = strrchr(path, '/');
        if (slash != NULL) *slash = '\0';
    }
    // The libraries take lists of folders from the environment, which are separated by colons.
    if (strchr(path, ':') != NULL) fail(path, "the path of the archive contains a colon", "rename the folder");
    return path;
}

// What the user preloads was built for the system's C library. Installation.swift restores the variable for child programs.
static void hide(const char *name) {
    const char *value = getenv(name);
    if (value == NULL) return;
    setenv(joined("OCR_HOST_", name), value, 1);
    unsetenv(name);
}

int main(int count, char *given[]) {
    if (count < 1) return EX_USAGE;
    const char *runtime = joined(find_prefix(), "/lib/ocr-cluster/runtime");
    // A link to ld.so, whose name becomes that of the process.
    char *loader = joined(runtime, "/loader/ocr-node");
    // --library-path also makes the loader ignore LD_LIBRARY_PATH.
    char *first[] = {given[0], "--library-path", "$ORIGIN", "--argv0", given[0], joined(runtime, "/ocr-node")};
    const size_t first_count = sizeof first / sizeof *first;
    char **arguments = allocated(calloc(first_count + (size_t)count, sizeof *arguments));
    memcpy(arguments, first, sizeof first);
    memcpy(arguments + first_count, given + 1, (size_t)(count - 1) * sizeof *given);
    hide("LD_PRELOAD");
    hide("LD_AUDIT");
    execv(loader, arguments);
    fail(loader, strerror(errno), "keep the unpacked archive together, and link to its bin/ocr-node instead of copying it");
}
