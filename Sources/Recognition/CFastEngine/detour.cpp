#include "detour.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "instructions.h"
#include "library_version.h"

#ifndef MAP_FIXED_NOREPLACE
#define MAP_FIXED_NOREPLACE 0x100000
#endif

namespace fast {

namespace {

// Where a redirected function arrives, and the way into the library's own.
struct Gate {
    uint8_t entry[16];
    uint8_t start[moved_limit];
};

struct Function {
    uint8_t *code = nullptr;
    size_t size = 0;
    const char *file = nullptr;
};

std::vector<Detour *> &declared() {
    static std::vector<Detour *> detours;
    return detours;
}

size_t page_size() { return static_cast<size_t>(sysconf(_SC_PAGESIZE)); }

size_t whole_pages(size_t size) { return (size + page_size() - 1) / page_size() * page_size(); }

// Jumps to where `slot` points.
void write_entry(uint8_t *entry, void **slot) {
#if defined(__x86_64__)
    // jmp *slot(%rip)
    const auto distance = static_cast<int32_t>(reinterpret_cast<uint8_t *>(slot) - (entry + 6));
    entry[0] = 0xFF;
    entry[1] = 0x25;
    std::memcpy(entry + 2, &distance, sizeof distance);
#elif defined(__aarch64__)
    // ldr x16, slot; br x16: the register that linkers use between functions
    const auto distance = static_cast<uint32_t>(reinterpret_cast<uint8_t *>(slot) - entry) / 4;
    const uint32_t instructions[] = {0x58000010 | distance << 5, 0xD61F0200};
    std::memcpy(entry, instructions, sizeof instructions);
#else
    (void)entry, (void)slot;
#endif
}

// Free memory from which a jump reaches all of `functions`; null if there is none.
uint8_t *map_near(const std::vector<Function> &functions, size_t size) {
    // The largest pages there are; and less than the 128 MiB that a jump of ARM covers.
    constexpr uintptr_t step = uintptr_t{64} << 10, reach = uintptr_t{120} << 20;
    uintptr_t lowest = UINTPTR_MAX, highest = 0;
    for (const Function &function : functions) {
        lowest = std::min(lowest, reinterpret_cast<uintptr_t>(function.code) & ~(step - 1));
        highest = std::max(highest, reinterpret_cast<uintptr_t>(function.code) & ~(step - 1));
    }
    for (uintptr_t distance = step; highest - lowest + distance < reach; distance += step) {
        for (const uintptr_t place : {lowest - distance, highest + distance}) {
            auto *const wanted = reinterpret_cast<uint8_t *>(place);
            void *const found = mmap(
                wanted, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
            if (found == wanted) return wanted;
            if (found != MAP_FAILED) munmap(found, size);
        }
    }
    return nullptr;
}

// Null code if no library exports it.
Function find_function(const char *symbol) {
    void *const code = dlsym(RTLD_DEFAULT, symbol);
    Dl_info place;
    ElfW(Sym) *entry = nullptr;
    if (code == nullptr || dladdr1(code, &place, reinterpret_cast<void **>(&entry), RTLD_DL_SYMENT) == 0 ||
        entry == nullptr)
        return {};
    return {static_cast<uint8_t *>(code), entry->st_size, place.dli_fname};
}

// Whether code of a file may be changed in memory, tried on a copy of the file's first page. SELinux forbids it on some
// systems, and would do so when the library's own page is writable and no code any more.
bool may_change(const char *file) {
    const int descriptor = open(file, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return false;
    void *const page = mmap(nullptr, page_size(), PROT_READ | PROT_WRITE, MAP_PRIVATE, descriptor, 0);
    int error = errno;
    close(descriptor);
    bool is_allowed = false;
    if (page != MAP_FAILED) {
        auto *const byte = static_cast<volatile uint8_t *>(page);
        *byte = *byte;
        is_allowed = mprotect(page, page_size(), PROT_READ | PROT_EXEC) == 0;
        error = errno;
        munmap(page, page_size());
    }
    errno = error;
    return is_allowed;
}

// Writes over code. Another thread must not be running it. The page loses ARM's guard of branch targets: a jump is
// none.
bool overwrite(uint8_t *code, const uint8_t *bytes, size_t size) {
    const uintptr_t first = reinterpret_cast<uintptr_t>(code) & ~uintptr_t(page_size() - 1);
    const size_t length = whole_pages(reinterpret_cast<uintptr_t>(code) + size - first);
    auto *const pages = reinterpret_cast<void *>(first);
    if (mprotect(pages, length, PROT_READ | PROT_WRITE) != 0) return false;
    std::memcpy(code, bytes, size);
    const bool is_code_again = mprotect(pages, length, PROT_READ | PROT_EXEC) == 0;
    __builtin___clear_cache(reinterpret_cast<char *>(code), reinterpret_cast<char *>(code + size));
    return is_code_again;
}

}  // namespace

Detour::Detour(const char *symbol, void *replacement, void *original, Presence presence)
    : symbol_(symbol), replacement_(replacement), original_(original), presence_(presence) {
    declared().push_back(this);
}

const std::vector<Detour *> &Detour::all() { return declared(); }

std::string Detour::install() {
    std::vector<Detour *> detours;
    std::vector<Function> functions;
    for (Detour *detour : all()) {
        if (detour->is_outdated_ && library::is_revised()) continue;
        const Function function = find_function(detour->symbol_);
        if (function.code == nullptr && detour->presence_ == Presence::depends_on_build) continue;
        if (function.code == nullptr) return std::string("the library has no ") + detour->symbol_;
        const auto is_in_file = [&](const Function &other) { return other.file == function.file; };
        if (std::none_of(functions.begin(), functions.end(), is_in_file) && !may_change(function.file))
            return std::string("this system lets no program change a library's code: ") + std::strerror(errno);
        detours.push_back(detour);
        functions.push_back(function);
    }
    if (functions.empty()) return "";

    // Gates become code and stay so; slots behind them stay data.
    const size_t code_size = whole_pages(detours.size() * sizeof(Gate));
    const size_t size = code_size + whole_pages(detours.size() * sizeof(void *));
    uint8_t *const memory = map_near(functions, size);
    if (memory == nullptr) return "no memory is free beside the library";
    auto *const gates = reinterpret_cast<Gate *>(memory);
    auto *const slots = reinterpret_cast<void **>(memory + code_size);

    std::vector<uint8_t> jumps(detours.size() * jump_size);
    for (size_t i = 0; i < detours.size(); i++) {
        write_entry(gates[i].entry, &slots[i]);
        const Function &function = functions[i];
        if (!move_start(function.code, function.size, gates[i].start) ||
            !write_jump(&jumps[i * jump_size], function.code, gates[i].entry)) {
            munmap(memory, size);
            return std::string("the library's code is not as expected in ") + detours[i]->symbol_;
        }
        slots[i] = gates[i].start;
    }
    if (mprotect(memory, code_size, PROT_READ | PROT_EXEC) != 0) {
        const int error = errno;
        munmap(memory, size);
        return std::string("this system lets no program make code: ") + std::strerror(error);
    }
    __builtin___clear_cache(reinterpret_cast<char *>(memory), reinterpret_cast<char *>(memory + code_size));

    for (size_t i = 0; i < detours.size(); i++) {
        detours[i]->own_ = gates[i].start;
        std::memcpy(detours[i]->original_, &detours[i]->own_, sizeof(void *));
        detours[i]->slot_ = &slots[i];
        // Those before it go on working: their slots lead to the library.
        if (!overwrite(functions[i].code, &jumps[i * jump_size], jump_size))
            return std::string("this system lets no program change a library's code: ") + std::strerror(errno);
    }
    return "";
}

}  // namespace fast
