#include "forked_self_test.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <tesseract/baseapi.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <vector>

#include "fast_engine.h"
#include "self_test.h"

namespace accelerator {

namespace {

// The test takes a fraction of a second.
constexpr rlim_t cpu_seconds_limit = 30;
constexpr size_t answer_byte_limit = 256;

// Answers with the test's record, or with the reason of its failure.
[[noreturn]] void run_as_child(tesseract::TessBaseAPI &api, const fast::SelfTest &test, int answer) noexcept {
    const rlimit no_core = {0, 0}, cpu = {cpu_seconds_limit, cpu_seconds_limit};
    setrlimit(RLIMIT_CORE, &no_core);
    setrlimit(RLIMIT_CPU, &cpu);
    // The pipe may have the number of a standard stream that the caller has closed.
    answer = fcntl(answer, F_DUPFD, STDERR_FILENO + 1);
    const int nowhere = open("/dev/null", O_WRONLY);
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO})
        if (dup2(nowhere, stream) < 0) close(stream);
    api.SetVariable("debug_file", "/dev/null");
    // They could leave nothing to compare.
    api.SetVariable("tessedit_char_whitelist", "");
    api.SetVariable("tessedit_char_blacklist", "");
    const std::string reason = fast::start(api), text = reason.empty() ? test.record() : reason;
    _exit(write(answer, text.data(), text.size()) < 0);
}

std::string answer_of_child(tesseract::TessBaseAPI &api, const fast::SelfTest &test) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return std::string("it cannot start: ") + std::strerror(errno);
    const pid_t child = fork();
    if (child == 0) run_as_child(api, test, ends[1]);
    const std::string failure = child < 0 ? std::string("it cannot start: ") + std::strerror(errno) : "it has crashed";
    close(ends[1]);
    char text[answer_byte_limit];
    const ssize_t count = TEMP_FAILURE_RETRY(read(ends[0], text, sizeof text));
    close(ends[0]);
    if (child > 0) TEMP_FAILURE_RETRY(waitpid(child, nullptr, 0));
    return count > 0 ? std::string(text, count) : failure;
}

}  // namespace

Verdict test_once(tesseract::TessBaseAPI &api) {
    std::vector<std::string> languages;
    api.GetLoadedLanguagesAsVector(&languages);
    const fast::SelfTest test(api.GetDatapath(), languages);
    if (test.resume(fast::cached_self_tests())) return {true, "self-test cached"};
    const std::string answer = answer_of_child(api, test);
    if (!test.resume(answer)) return {false, "the self-test has failed: " + answer};
    return {true, fast::cache_self_test(answer) ? "self-test passed" : "self-test passed, but cannot be cached"};
}

}  // namespace accelerator
