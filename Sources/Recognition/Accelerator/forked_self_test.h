// The engine's self-test for the `tesseract` command.
//
// It runs in a child process, so that its messages, its changes to the handle and even a crash leave the command as it was.

#pragma once

#include <string>

namespace tesseract {
class TessBaseAPI;
}

namespace accelerator {

struct Verdict {
    bool has_passed;
    /// For the log: where the verdict is from, or why the test has failed.
    std::string details;
};

/// Tests the engine with the models of a handle, unless the cache has that test. If it has passed, the engine is in use.
/// While the process has one thread.
Verdict test_once(tesseract::TessBaseAPI &);

}  // namespace accelerator
