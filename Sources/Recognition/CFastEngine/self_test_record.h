// The form of a passed self-test's record: a digest, a mark and a line feed.

#pragma once

#include <cstddef>

namespace fast::record {

/// Hexadecimal digits of the digest.
constexpr size_t digest_size = 16;
constexpr size_t size = digest_size + 2;

/// The marks: who computes the model's network.
constexpr char engine_network = '+', library_network = '-';

}  // namespace fast::record
