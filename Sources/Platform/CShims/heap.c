#include "CShims.h"

#include <malloc.h>

void use_one_heap(void) {
    // Fails only for values that are out of range.
    mallopt(M_ARENA_MAX, 1);
}

void trim_heap(void) {
    malloc_trim(0);
}
