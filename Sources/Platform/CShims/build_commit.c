#include "CShims.h"

// Defined by an object file that the Makefile passes to the linker (scripts/commit-object.sh). A generated source file would
// make SwiftPM recompile every module above this one after each commit.
extern const char ocr_build_commit[] __attribute__((weak));

const char *build_commit(void) { return ocr_build_commit ? ocr_build_commit : ""; }
