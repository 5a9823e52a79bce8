// Starts of functions that can be moved to another place, and some that must be left alone.

#include <algorithm>
#include <cstring>
#include <initializer_list>
#include <vector>

#include "instructions.h"
#include "probes.h"

namespace {

using Bytes = std::vector<uint8_t>;

struct Case {
    Bytes function;
    // What stands in the new place before the jump back; empty: the function is refused.
    Bytes moved;
};

// The function and its new place lie side by side, 64 bytes apart.
constexpr size_t distance = 64;

#if defined(__x86_64__)
const std::initializer_list<Case> cases = {
    // push rbp; mov rbp, rsp; sub rsp, 16; ret
    {{0x55, 0x48, 0x89, 0xE5, 0x48, 0x83, 0xEC, 0x10, 0xC3}, {0x55, 0x48, 0x89, 0xE5, 0x48, 0x83, 0xEC, 0x10}},
    // endbr64; push rbx; pop rbx; ret
    {{0xF3, 0x0F, 0x1E, 0xFA, 0x53, 0x5B, 0xC3}, {0xF3, 0x0F, 0x1E, 0xFA, 0x53}},
    // cmp dword [rip + 0x100], 7; ret: the distance grows smaller by that of the two places
    {{0x83, 0x3D, 0x00, 0x01, 0x00, 0x00, 0x07, 0xC3}, {0x83, 0x3D, 0xC0, 0x00, 0x00, 0x00, 0x07}},
    // endbr64; dec edi; jne to the dec, which a jump at the start would cover
    {{0xF3, 0x0F, 0x1E, 0xFA, 0xFF, 0xCF, 0x75, 0xFC, 0xC3}, {}},
    // call; ret
    {{0xE8, 0x00, 0x01, 0x00, 0x00, 0xC3}, {}},
    // xor eax, eax; ret: no room for a jump
    {{0x31, 0xC0, 0xC3}, {}},
};
#elif defined(__aarch64__)
const std::initializer_list<Case> cases = {
    // stp x29, x30, [sp, #-16]!; ret
    {{0xFD, 0x7B, 0xBF, 0xA9, 0xC0, 0x03, 0x5F, 0xD6}, {0xFD, 0x7B, 0xBF, 0xA9}},
    // bl; ret
    {{0x40, 0x00, 0x00, 0x94, 0xC0, 0x03, 0x5F, 0xD6}, {}},
};
#else
const std::initializer_list<Case> cases = {};
#endif

}  // namespace

int compare_moved_starts(unsigned, int) {
    int wrong = 0;
    for (const Case &one : cases) {
        alignas(8) uint8_t memory[2 * distance] = {};
        std::copy(one.function.begin(), one.function.end(), memory);
        uint8_t *const place = memory + distance;
        const bool is_moved = fast::move_start(memory, one.function.size(), place);
        uint8_t back[fast::jump_size] = {};
        const size_t size = one.moved.size();
        fast::write_jump(back, place + size, memory + size);
        wrong += is_moved != !one.moved.empty() ||
                 (is_moved && (std::memcmp(place, one.moved.data(), size) != 0 ||
                                  std::memcmp(place + size, back, sizeof back) != 0));
    }
    return wrong;
}
