// The library that the launcher preloads into `tesseract`. It loads engine.so, if this system can.
//
// A preloaded library that lacks a symbol or a version ends the process before `main`, whereas `dlopen` only fails. So this
// one needs nothing but old functions of the C library, without versions (scripts/build-accelerator.sh), and is harmless
// in any program: `tesseract` may be a script, or a build of another distribution.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "accelerator.h"

// `operator new` and `operator delete` can be replaced only by a preloaded library. The engine's pool needs that.
static void *(*allocate)(size_t);
static void (*deallocate)(void *);

void *_Znwm(size_t size) {
    if (allocate == NULL) allocate = dlsym(RTLD_NEXT, "_Znwm");
    return allocate != NULL ? allocate(size) : malloc(size);
}

void _ZdlPv(void *object) {
    if (deallocate == NULL) deallocate = dlsym(RTLD_NEXT, "_ZdlPv");
    (deallocate != NULL ? deallocate : free)(object);
}

void _ZdlPvm(void *object, size_t size) {
    (void)size;
    _ZdlPv(object);
}

// The command keeps its own messages, so the outcome is written only where it is asked for.
static void report(const char *outcome, const char *details) {
    const char *const path = getenv("NODE_ACCELERATE_LOG");
    if (path == NULL || *path == 0) return;
    FILE *const log = strcmp(path, "-") == 0 ? stderr : fopen(path, "ae");
    if (log == NULL) return;
    fprintf(log, "accelerate: %s: %s\n", outcome, details);
    if (log != stderr) fclose(log);
}

// Keeps this library from the programs that this one starts. Not by `setenv`: bash has its own, which does not work yet.
static void leave_environment(const char *own_path) {
    static const char name[] = "LD_PRELOAD=";
    const size_t length = strlen(own_path);
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++) {
        if (strncmp(*entry, name, sizeof name - 1) != 0) continue;
        char *const value = *entry + sizeof name - 1;
        if (strncmp(value, own_path, length) != 0) return;
        if (value[length] == ':') {
            memmove(value, value + length + 1, strlen(value + length));
        } else if (value[length] == 0) {
            for (; *entry != NULL; entry++) entry[0] = entry[1];
        }
        return;
    }
}

// glibc gives constructors the arguments of `main`; engine.so loads with no other C library.
__attribute__((constructor)) static void start(int argc, char **argv) {
    (void)argc;
    Dl_info own;
    if (dladdr(&allocate, &own) == 0) return;
    leave_environment(own.dli_fname);
    const char *(*const version)(void) = dlsym(RTLD_DEFAULT, "_ZN9tesseract11TessBaseAPI7VersionEv");
    if (version == NULL) {
        report("unmodified", "the command is a script, or does not load libtesseract as a shared library");
        return;
    }
    char path[PATH_MAX];
    const char *const slash = strrchr(own.dli_fname, '/');
    snprintf(path, sizeof path, "%.*sengine.so", slash != NULL ? (int)(slash + 1 - own.dli_fname) : 0, own.dli_fname);
    void *const engine = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    __typeof__(ocr_accelerate) *const accelerate = engine != NULL ? dlsym(engine, "ocr_accelerate") : NULL;
    if (accelerate == NULL) {
        char reason[PATH_MAX];
        snprintf(reason, sizeof reason, "the engine cannot be loaded into Tesseract %s here: %s", version(), dlerror());
        report("unmodified", reason);
    } else if (accelerate(argv, report)) {
        // The engine frees what was allocated before, too.
        deallocate = dlsym(engine, "_ZdlPv");
        allocate = dlsym(engine, "_Znwm");
    }
}
