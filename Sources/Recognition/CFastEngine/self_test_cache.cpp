// The file with the records of passed self-tests (docs/internals/fast-engine.md#the-self-test-cache).
//
// It counts only if it and its folder belong to this user and nobody else may write to them. Records are appended without a
// lock: one that is lost or torn matches no test, which then runs again.

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "self_test.h"
#include "self_test_record.h"

namespace fast {

namespace {

// A full cache starts again. The records must fit into a node's first message to a worker.
constexpr size_t record_limit = 512, byte_limit = record_limit * record::size;

std::string absolute_path_in(const char *variable) {
    const char *const path = std::getenv(variable);
    return path != nullptr && *path == '/' ? path : "";
}

bool is_own(const std::string &path) {
    struct stat status;
    return stat(path.c_str(), &status) == 0 && status.st_uid == geteuid();
}

bool is_private(int descriptor, mode_t type) {
    struct stat status;
    return fstat(descriptor, &status) == 0 && (status.st_mode & S_IFMT) == type && status.st_uid == geteuid() &&
           (status.st_mode & (S_IWGRP | S_IWOTH)) == 0 && (type == S_IFDIR || status.st_nlink == 1);
}

// The user's cache folder, and one for services without a writable home. Under sudo the home may be somebody else's.
std::vector<std::string> folders(bool creates) {
    std::vector<std::string> all;
    const std::string home = absolute_path_in("HOME"), temporary = absolute_path_in("TMPDIR");
    std::string caches = absolute_path_in("XDG_CACHE_HOME");
    if (caches.empty() && !home.empty()) caches = home + "/.cache";
    if (!caches.empty()) {
        if (creates && is_own(caches.substr(0, caches.rfind('/')))) mkdir(caches.c_str(), 0700);
        if (is_own(caches)) all.push_back(caches + "/ocr-cluster");
    }
    all.push_back((temporary.empty() ? "/tmp" : temporary) + "/ocr-cluster-cache-" + std::to_string(geteuid()));
    return all;
}

// -1 unless it is private.
int open_cache(const std::string &path, int flags) {
    if ((flags & O_CREAT) != 0) mkdir(path.c_str(), 0700);
    const int folder = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (folder < 0) return -1;
    const int file =
        is_private(folder, S_IFDIR) ? openat(folder, "self-tests", flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600) : -1;
    close(folder);
    if (file < 0 || is_private(file, S_IFREG)) return file;
    close(file);
    return -1;
}

bool is_record(const std::string &text) {
    return text.size() == record::size && text.find_first_not_of("0123456789abcdef") == record::digest_size &&
           (text[record::digest_size] == record::engine_network || text[record::digest_size] == record::library_network) &&
           text.back() == '\n';
}

}  // namespace

std::string cached_self_tests() {
    std::string records;
    for (const std::string &folder : folders(false)) {
        const int file = open_cache(folder, O_RDONLY);
        if (file < 0) continue;
        std::string text(byte_limit, 0);
        const ssize_t count = read(file, text.data(), text.size());
        close(file);
        text.resize(count > 0 ? count : 0);
        for (size_t end = text.find('\n', record::size - 1); end != std::string::npos; end = text.find('\n', end + 1)) {
            const std::string line = text.substr(end + 1 - record::size, record::size);
            if (is_record(line)) records += line;
        }
    }
    return records;
}

bool cache_self_test(const std::string &record) {
    // Writing beyond this limit would kill the process.
    rlimit file_size;
    if (!is_record(record) || getrlimit(RLIMIT_FSIZE, &file_size) != 0 || file_size.rlim_cur < 2 * byte_limit) return false;
    // Workers that start together pass the same test.
    if (cached_self_tests().find(record) != std::string::npos) return true;
    for (const std::string &folder : folders(true)) {
        const int file = open_cache(folder, O_WRONLY | O_CREAT | O_APPEND);
        if (file < 0) continue;
        const bool has_room = lseek(file, 0, SEEK_END) + record.size() <= byte_limit || ftruncate(file, 0) == 0;
        const bool is_written = has_room && write(file, record.data(), record.size()) == ssize_t(record.size());
        close(file);
        if (is_written) return true;
    }
    return false;
}

}  // namespace fast
