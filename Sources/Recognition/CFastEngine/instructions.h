// Moving the first instructions of a function to another place.

#pragma once

#include <cstddef>
#include <cstdint>

namespace fast {

/// Bytes at a function's start that a jump to a place nearby takes.
#if defined(__x86_64__)
constexpr size_t jump_size = 5;
#else
constexpr size_t jump_size = 4;
#endif

/// Room for moved instructions and the jump behind them.
constexpr size_t moved_limit = 48;

/// Copies the instructions that a jump at the start of a function would overwrite to `place`, where they do the same,
/// and appends a jump to what follows them. `size` is the function's. False if one of them cannot be moved, or if the
/// function jumps back to what would be overwritten.
bool move_start(const uint8_t *code, size_t size, uint8_t *place);

/// Writes a jump at `place`, as if it stood at `address`, to `target`. False if that is too far away.
bool write_jump(uint8_t *place, const uint8_t *address, const uint8_t *target);

}  // namespace fast
