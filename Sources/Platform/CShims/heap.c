#include "CShims.h"

#include <malloc.h>

void use_one_heap(void) {
#ifdef M_ARENA_MAX
    // Fails only for values that are out of range.
    mallopt(M_ARENA_MAX, 1);
#endif
}

void trim_heap(void) {
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}
