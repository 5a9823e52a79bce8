#include "instructions.h"

#include <algorithm>
#include <cstring>
#include <initializer_list>
#include <iterator>

namespace fast {

#if defined(__x86_64__)

namespace {

// Where the processor goes on after an instruction.
enum class Next { following, branch, jump, call, elsewhere };

struct Instruction {
    size_t size = 0;  // 0: not known
    Next next = Next::following;
    // Where the 32-bit distance of an operand stands that is counted from the next instruction; 0: there is none.
    size_t operand = 0;
    int32_t distance = 0;  // of a branch, a jump or a call, from the next instruction
};

template <size_t count>
bool is_among(const uint8_t (&codes)[count], uint8_t code) {
    return std::find(std::begin(codes), std::end(codes), code) != std::end(codes);
}

// The tables of operations: of one byte; behind 0F; behind 0F 38; behind 0F 3A.
enum Table { single = 0, second = 1, third = 2, third_with_number = 3 };

bool has_operands(int table, uint8_t code) {
    static constexpr uint8_t singles[] = {0x63, 0x69, 0x6B, 0xC0, 0xC1, 0xC6, 0xC7, 0xF6, 0xF7, 0xFE, 0xFF};
    static constexpr uint8_t bare_seconds[] = {
        0x05, 0x06, 0x07, 0x08, 0x09, 0x0B, 0x77, 0xA0, 0xA1, 0xA2, 0xA8, 0xA9, 0xAA};
    if (table == single)
        return (code < 0x40 && (code & 7) < 4) || (code & 0xF0) == 0x80 || (code & 0xFC) == 0xD0 ||
               (code & 0xF8) == 0xD8 || is_among(singles, code);
    if (table == second)
        return (code & 0xF8) != 0x30 && (code & 0xF0) != 0x80 && (code & 0xF8) != 0xC8 && !is_among(bare_seconds, code);
    return true;
}

// Bytes of the number at an instruction's end, with one of `word` bytes where the operand size tells. `extension` are
// the three bits that tell apart the operations of one code.
size_t number_size(int table, uint8_t code, uint8_t extension, size_t word, bool is_wide) {
    static constexpr uint8_t bytes[] = {0x6A, 0x6B, 0x80, 0x82, 0x83, 0xA8, 0xC0, 0xC1, 0xC6, 0xCD, 0xEB};
    static constexpr uint8_t words[] = {0x68, 0x69, 0x81, 0xA9, 0xC7};
    static constexpr uint8_t second_bytes[] = {0x70, 0x71, 0x72, 0x73, 0xA4, 0xAC, 0xBA, 0xC2, 0xC4, 0xC5, 0xC6};
    if (table == third_with_number) return 1;
    if (table == third) return 0;
    if (table == second) return (code & 0xF0) == 0x80 ? 4 : is_among(second_bytes, code);
    if (is_among(bytes, code) || (code & 0xF0) == 0x70 || (code & 0xF8) == 0xB0 || (code & 0xF8) == 0xE0) return 1;
    if (is_among(words, code)) return word;
    if (code < 0x40) return (code & 7) == 4 ? 1 : (code & 7) == 5 ? word : 0;
    if ((code & 0xF8) == 0xB8) return is_wide ? 8 : word;
    if ((code & 0xFC) == 0xA0) return 8;
    if (code == 0xE8 || code == 0xE9) return 4;
    if (code == 0xC2) return 2;
    if (code == 0xC8) return 3;
    if (code == 0xF6 || code == 0xF7) return extension > 1 ? 0 : code == 0xF6 ? 1 : word;
    return 0;
}

Next next_of(int table, uint8_t code, uint8_t extension) {
    if (table == second) return (code & 0xF0) == 0x80 ? Next::branch : code == 0x0B ? Next::elsewhere : Next::following;
    if (table != single) return Next::following;
    if ((code & 0xF0) == 0x70 || (code & 0xFC) == 0xE0) return Next::branch;
    if (code == 0xE9 || code == 0xEB) return Next::jump;
    if (code == 0xE8) return Next::call;
    if (code == 0xFF && (extension == 2 || extension == 3)) return Next::call;
    if (code == 0xFF && (extension == 4 || extension == 5)) return Next::elsewhere;
    return (code & 0xF6) == 0xC2 || code == 0xF4 ? Next::elsewhere : Next::following;
}

// Any instruction of 64-bit code.
Instruction read(const uint8_t *code) {
    static constexpr uint8_t prefixes[] = {0x26, 0x2E, 0x36, 0x3E, 0x64, 0x65, 0x66, 0x67, 0xF0, 0xF2, 0xF3};
    static constexpr uint8_t unknown[] = {0x06, 0x07, 0x0E, 0x16, 0x17, 0x1E, 0x1F, 0x27, 0x2F, 0x37, 0x3F, 0x60, 0x61,
        0x82, 0x9A, 0xCE, 0xD4, 0xD5, 0xD6, 0xEA};
    size_t at = 0;
    bool has_short_numbers = false, is_wide = false;
    for (; is_among(prefixes, code[at]); at++) {
        has_short_numbers = has_short_numbers || code[at] == 0x66;
        if (at > 4) return {};
    }
    if ((code[at] & 0xF0) == 0x40) is_wide = (code[at++] & 8) != 0;
    const size_t word = has_short_numbers && !is_wide ? 2 : 4;

    int table = single;
    uint8_t operation = code[at++];
    if (operation == 0x0F) {
        operation = code[at++];
        table = operation == 0x38 ? third : operation == 0x3A ? third_with_number : second;
        if (table != second) operation = code[at++];
    } else if (operation == 0xC5 || operation == 0xC4 || operation == 0x62) {
        // AVX and AVX-512 name the table in the bytes between.
        table = operation == 0xC5 ? second : code[at] & 7;
        at += operation == 0xC5 ? 1 : operation == 0xC4 ? 2 : 3;
        operation = code[at++];
        if (table < second || table > third_with_number) return {};
    } else if (is_among(unknown, operation)) {
        return {};
    }

    Instruction instruction;
    uint8_t extension = 0;
    if (has_operands(table, operation)) {
        // A register, or a place in memory.
        const uint8_t mode = code[at] >> 6, base = code[at] & 7;
        extension = code[at] >> 3 & 7;
        at++;
        if (mode == 0 && base == 5) {
            instruction.operand = at;
            at += 4;
        } else if (mode != 3) {
            const bool has_address = mode == 0 && base == 4 && (code[at] & 7) == 5;
            at += (base == 4) + (mode == 1 ? 1 : mode == 2 || has_address ? 4 : 0);
        }
    }
    const size_t number = number_size(table, operation, extension, word, is_wide);
    instruction.next = next_of(table, operation, extension);
    if (number == 1) instruction.distance = static_cast<int8_t>(code[at]);
    if (number == 4) std::memcpy(&instruction.distance, code + at, sizeof instruction.distance);
    instruction.size = at + number;
    return instruction;
}

// Whether the function jumps to one of its bytes from the second to the last that a jump at its start takes, or
// cannot be read.
bool jumps_back(const uint8_t *code, size_t size) {
    for (size_t at = 0; at < size;) {
        const Instruction instruction = read(code + at);
        if (instruction.size == 0) return true;
        at += instruction.size;
        if (instruction.next != Next::branch && instruction.next != Next::jump) continue;
        const int64_t target = static_cast<int64_t>(at) + instruction.distance;
        if (target > 0 && target < static_cast<int64_t>(jump_size)) return true;
    }
    return false;
}

// Writes a distance from `next` to `target`, if it is not too far.
bool write_distance(uint8_t *place, const uint8_t *next, const uint8_t *target) {
    const int64_t distance = target - next;
    const auto near = static_cast<int32_t>(distance);
    std::memcpy(place, &near, sizeof near);
    return near == distance;
}

}  // namespace

bool write_jump(uint8_t *place, const uint8_t *address, const uint8_t *target) {
    place[0] = 0xE9;
    return write_distance(place + 1, address + jump_size, target);
}

bool move_start(const uint8_t *code, size_t size, uint8_t *place) {
    if (size < jump_size || jumps_back(code, size)) return false;
    const uint8_t *const end = place + moved_limit;
    size_t at = 0;
    while (at < jump_size) {
        const Instruction instruction = read(code + at);
        const uint8_t *const start = code + at;
        at += instruction.size;
        if (at > size || place + instruction.size + 2 * jump_size > end) return false;
        if (instruction.next == Next::branch) {
            // The long form of the same condition; loop instructions have none.
            const uint8_t condition = start[0] == 0x0F ? start[1] : start[0];
            if (start[0] != 0x0F && (start[0] & 0xF0) != 0x70) return false;
            place[0] = 0x0F;
            place[1] = 0x80 | (condition & 0x0F);
            if (!write_distance(place + 2, place + 6, code + at + instruction.distance)) return false;
            place += 6;
        } else if (instruction.next == Next::following) {
            std::memcpy(place, start, instruction.size);
            if (instruction.operand != 0) {
                int32_t distance;
                std::memcpy(&distance, start + instruction.operand, sizeof distance);
                if (!write_distance(place + instruction.operand, place, start + distance)) return false;
            }
            place += instruction.size;
        } else if (instruction.next == Next::jump) {
            return write_jump(place, place, code + at + instruction.distance);
        } else if (instruction.next == Next::elsewhere && instruction.operand == 0) {
            std::memcpy(place, start, instruction.size);
            return true;
        } else {
            // An exception that passes a moved call would find no way on.
            return false;
        }
    }
    return write_jump(place, place, code + at);
}

#elif defined(__aarch64__)

bool write_jump(uint8_t *place, const uint8_t *address, const uint8_t *target) {
    const int64_t distance = target - address, limit = int64_t{1} << 27;
    if (distance % 4 != 0 || distance < -limit || distance >= limit) return false;
    const uint32_t jump = 0x14000000 | (static_cast<uint32_t>(distance / 4) & 0x03FFFFFF);
    std::memcpy(place, &jump, sizeof jump);
    return true;
}

bool move_start(const uint8_t *code, size_t size, uint8_t *place) {
    if (size < jump_size) return false;
    uint32_t instruction;
    std::memcpy(&instruction, code, sizeof instruction);
    struct Kind {
        uint32_t mask, value;
    };
    const auto is_among = [&](std::initializer_list<Kind> kinds) {
        return std::any_of(
            kinds.begin(), kinds.end(), [&](const Kind &kind) { return (instruction & kind.mask) == kind.value; });
    };
    const auto distance = [&](int lowest_bit, int count) {
        return static_cast<int32_t>(instruction << (32 - lowest_bit - count)) >> (32 - count);
    };
    const uint8_t *const following = code + jump_size;
    if (is_among({{0xFC000000, 0x14000000}})) return write_jump(place, place, code + 4 * distance(0, 26));
    // Calls, which an exception could not pass here; addresses and values beside the code.
    if (is_among({{0xFC000000, 0x94000000}, {0x9F000000, 0x10000000}, {0x3B000000, 0x18000000}})) return false;
    const bool has_long_distance = is_among({{0xFE000000, 0x54000000}, {0x7E000000, 0x34000000}});
    if (has_long_distance || is_among({{0x7E000000, 0x36000000}})) {
        // A conditional jump: the same one, two instructions ahead, to a jump that goes on to its target.
        const int count = has_long_distance ? 19 : 14;
        const uint32_t there = ((1u << count) - 1) << 5;
        const uint8_t *const target = code + 4 * distance(5, count);
        instruction = (instruction & ~there) | 2 << 5;
        std::memcpy(place, &instruction, sizeof instruction);
        return write_jump(place + 4, place + 4, following) && write_jump(place + 8, place + 8, target);
    }
    if (is_among({{0x9F000000, 0x90000000}})) {
        // The address of a page: loaded from behind the jump.
        const int64_t pages = int64_t{distance(5, 19)} * 4 + (instruction >> 29 & 3);
        const uint64_t page = (reinterpret_cast<uint64_t>(code) & ~uint64_t{4095}) + pages * 4096;
        instruction = 0x58000000 | 2 << 5 | (instruction & 31);
        std::memcpy(place + 8, &page, sizeof page);
    }
    std::memcpy(place, &instruction, sizeof instruction);
    return write_jump(place + 4, place + 4, following);
}

#else

bool write_jump(uint8_t *, const uint8_t *, const uint8_t *) { return false; }
bool move_start(const uint8_t *, size_t, uint8_t *) { return false; }

#endif

}  // namespace fast
