// How a worker keeps its memory.

#include <cstdlib>

#include <malloc.h>

#include "CTesseract.h"

bool ocr_can_allocate(size_t byte_count) {
    // Volatile: the optimiser may otherwise drop the pair and answer yes.
    void *volatile block = std::malloc(byte_count);
    const bool possible = block != nullptr;
    std::free(block);
    return possible;
}

namespace {

// About what a colour page of 300 dpi needs for its copies.
constexpr int kept_byte_limit = 192 << 20;

}  // namespace

void ocr_keep_freed_memory(void) {
    // Every copy of a page would otherwise be mapped, cleared by the kernel and unmapped again.
    mallopt(M_MMAP_MAX, 0);
    mallopt(M_TRIM_THRESHOLD, kept_byte_limit);
    // Small blocks that merge as they are freed are handed out side by side, which suits the library's linked lists.
    mallopt(M_MXFAST, 0);
}

void ocr_release_spare_memory(void) {
    if (mallinfo2().fordblks > kept_byte_limit) malloc_trim(0);
}
