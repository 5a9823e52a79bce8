// Running the engine's self-test once per library, processor and model, instead of in every process.
//
// A test that has passed leaves a *record*: one short line with a digest of all that it depends on. The records of a user
// are in a cache file. A sandboxed worker cannot reach that file, so its node passes the records in and the new one out.

#pragma once

#include <string>
#include <vector>

namespace fast {

/// `start` with this build of the engine, the loaded libraries, this processor and some models.
class SelfTest {
public:
    /// Looks at the state of the models' files, and loads none. After `prepare`.
    SelfTest(const std::string &directory, const std::vector<std::string> &languages);

    /// Uses the engine from now on, as `start` would, if `records` has that of this test.
    bool resume(const std::string &records) const;

    /// The record to keep once `start` has succeeded.
    std::string record() const;

private:
    std::string digest_;
};

/// The records in this user's cache. Empty if there is none, or if another user could have written it.
std::string cached_self_tests();

/// Adds a record to the cache. False if it is malformed, or if no place for a cache is writable and private.
bool cache_self_test(const std::string &record);

}  // namespace fast
