#include "self_test.h"

#include <dlfcn.h>
#include <link.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#if defined(__x86_64__)
#include <cpuid.h>
#endif

#include <algorithm>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <cstring>

#include "fast_engine.h"
#include "network_calls.h"
#include "self_test_record.h"

namespace fast {

namespace {

// FNV-1a. It tells states of one machine apart; nobody gains anything from a collision.
struct Digest {
    uint64_t value = 0xCBF29CE484222325;

    void add(const void *bytes, size_t size) {
        for (size_t i = 0; i < size; i++) value = (value ^ static_cast<const uint8_t *>(bytes)[i]) * 0x100000001B3;
    }
    void add(uint64_t number) { add(&number, sizeof number); }
};

// No program can set the time of the last change of status back.
void add_file(Digest &digest, const std::string &path) {
    struct stat file = {};
    stat(path.c_str(), &file);
    for (const uint64_t fact : std::initializer_list<uint64_t>{file.st_dev, file.st_ino, uint64_t(file.st_size),
             uint64_t(file.st_ctim.tv_sec), uint64_t(file.st_ctim.tv_nsec)})
        digest.add(fact);
}

bool add_build_id(Digest &digest, const dl_phdr_info &object) {
    for (const ElfW(Phdr) *segment = object.dlpi_phdr; segment != object.dlpi_phdr + object.dlpi_phnum; segment++) {
        if (segment->p_type != PT_NOTE) continue;
        const size_t step = std::max<size_t>(segment->p_align, 4);
        const auto padded = [&](size_t size) { return (size + step - 1) / step * step; };
        const auto *const notes = reinterpret_cast<const char *>(object.dlpi_addr + segment->p_vaddr);
        for (size_t place = 0; place + sizeof(ElfW(Nhdr)) <= segment->p_memsz;) {
            const auto &note = *reinterpret_cast<const ElfW(Nhdr) *>(notes + place);
            const size_t name = place + sizeof note, content = padded(name + note.n_namesz);
            place = padded(content + note.n_descsz);
            if (place > segment->p_memsz || note.n_type != NT_GNU_BUILD_ID || note.n_namesz != sizeof "GNU" ||
                std::memcmp(notes + name, "GNU", sizeof "GNU") != 0)
                continue;
            digest.add(notes + content, note.n_descsz);
            return true;
        }
    }
    return false;
}

// The program or library that has some code. Its build ID is of what was loaded, even if the file is another by now.
void add_object(Digest &digest, const void *code) {
    struct Search {
        Digest &digest;
        uintptr_t address;
    } search = {digest, reinterpret_cast<uintptr_t>(code)};
    dl_iterate_phdr(
        [](dl_phdr_info *object, size_t, void *context) {
            const Search &search = *static_cast<Search *>(context);
            const auto has_code = [&](const ElfW(Phdr) &segment) {
                return segment.p_type == PT_LOAD && search.address - object->dlpi_addr - segment.p_vaddr < segment.p_memsz;
            };
            if (std::none_of(object->dlpi_phdr, object->dlpi_phdr + object->dlpi_phnum, has_code)) return 0;
            if (!add_build_id(search.digest, *object))
                add_file(search.digest, *object->dlpi_name != 0 ? object->dlpi_name : "/proc/self/exe");
            return 1;
        },
        &search);
}

void add_processor(Digest &digest) {
    const char *const kernel = instructions();
    if (kernel != nullptr) digest.add(kernel, std::strlen(kernel));
    digest.add(getauxval(AT_HWCAP));
    digest.add(getauxval(AT_HWCAP2));
#if defined(__x86_64__)
    unsigned a = 0, b = 0, c = 0, d = 0;
    // Family, model and stepping; then the extensions. Other fields differ from core to core.
    if (__get_cpuid(1, &a, &b, &c, &d) != 0) digest.add(uint64_t{a} << 32 | c);
    if (__get_cpuid_count(7, 0, &a, &b, &c, &d) != 0) digest.add(uint64_t{b} << 32 | c);
#endif
}

}  // namespace

SelfTest::SelfTest(const std::string &directory, const std::vector<std::string> &languages) {
    Digest digest;
    add_object(digest, reinterpret_cast<const void *>(add_processor));
    for (const char *symbol : {"_ZN9tesseract9TanhTableE", "pixRasterop", "expf"})
        add_object(digest, dlsym(RTLD_DEFAULT, symbol));
    add_processor(digest);
    for (const std::string &language : languages) add_file(digest, directory + "/" + language + ".traineddata");
    char text[record::digest_size + 1];
    std::snprintf(text, sizeof text, "%016" PRIx64, digest.value);
    digest_ = text;
}

bool SelfTest::resume(const std::string &records) const {
    const auto has = [&](char mark) { return records.find(digest_ + mark + '\n') != std::string::npos; };
    if (has(record::library_network)) {
        note_refused_network();
    } else if (!has(record::engine_network)) {
        return false;
    }
    use(true);
    return true;
}

std::string SelfTest::record() const {
    return digest_ + (has_refused_network() ? record::library_network : record::engine_network) + '\n';
}

}  // namespace fast
