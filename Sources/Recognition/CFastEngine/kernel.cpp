// One set of loops for each kind of processor that has one; on others the library does better than plain code.
//
// Each set is compiled for its own instructions, so it must not run before the processor was asked. Floats are
// multiplied and added as written: those targets know fused instructions, and compilers would use them.

#include "kernel.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "kernel_lanes.h"

#if defined(__x86_64__)
#include <cpuid.h>
// GCC 12 takes the undefined registers of its own AVX-512 header for mistakes.
#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#pragma GCC diagnostic ignored "-Wuninitialized"
#endif
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#include <sys/auxv.h>
#endif

#if defined(__clang__)
#pragma clang fp contract(off)
#else
#pragma GCC optimize("fp-contract=off")
#endif

namespace fast {

bool SparseMatrix::suits(const Matrix &matrix) {
    const int inputs = matrix.groups * group;
    return inputs >= least_inputs && inputs <= most_inputs && inputs % 16 == 0 && matrix.blocks * block_rows % tile_rows == 0;
}

void SparseMatrix::pack(const Matrix &matrix, int weight_offset, uint8_t *weights, int32_t *totals) {
    const int inputs = matrix.groups * group;
    for (int row = 0; row < matrix.blocks * block_rows; row++) {
        const int place = row % tile_rows / 64 * 64 + row / 4 % 4 * 16 + row / 16 % 4 * 4 + row % 4;
        for (int input = 0; input < inputs; input++) {
            const int in_group = row / block_rows * matrix.groups + input / group;
            const int8_t raised = matrix.weights[(in_group * block_rows + row % block_rows) * group + input % group];
            const auto weight = static_cast<int8_t>(raised - weight_offset);
            weights[(row / tile_rows * inputs + input) * tile_rows + place] = static_cast<uint8_t>(weight + 128);
            totals[row] += weight;
        }
    }
}

#if defined(__x86_64__)

#if defined(__clang__)
#pragma clang attribute push(__attribute__((target("avx2,fma,popcnt"))), apply_to = function)
#else
#pragma GCC push_options
#pragma GCC target("avx2,fma,popcnt")
#endif

namespace avx2 {
#include "kernel_x86.h"
#include "kernel_avx2.h"
#include "kernel_loops.h"
#include "kernel_avx2_renewal.h"
#include "kernel_word_products.h"
#include "kernel_word_sparse.h"
#include "kernel_word_memory.h"

constexpr Kernel kernel(const char *name) { return {name, offset, weight_offset, convolve, remember, multiply, normalise, true}; }
}  // namespace avx2

#if defined(__clang__)
#pragma clang attribute pop
#pragma clang attribute push(__attribute__((target("avx2,fma,popcnt,avx512f,avx512bw,avx512dq,avx512vl"))), apply_to = function)
#else
#pragma GCC pop_options
#pragma GCC push_options
#pragma GCC target("avx2,fma,popcnt,avx512f,avx512bw,avx512dq,avx512vl")
#endif

namespace avx512 {
using avx2::offset, avx2::weight_offset;
#include "kernel_avx512.h"
#include "kernel_avx512_words.h"
#include "kernel_word_products.h"
#include "kernel_word_sparse.h"
#include "kernel_word_memory.h"

void remember_any(const Memory &memory, const Curves &curves, const Sequence *sequences, int count, int steps, int32_t *sums) {
    (memory.states % lanes == 0 ? remember : avx2::remember)(memory, curves, sequences, count, steps, sums);
}

constexpr Kernel kernel(const char *name) {
    return {name, offset, weight_offset, convolve, remember_any, multiply, avx2::normalise, true};
}
}  // namespace avx512

#if defined(__clang__)
#pragma clang attribute pop
#pragma clang attribute push(__attribute__((target("avx2,popcnt,avx512f,avx512bw,avx512dq,avx512vl,avx512vnni"))), apply_to = function)
#else
#pragma GCC pop_options
#pragma GCC push_options
#pragma GCC target("avx2,popcnt,avx512f,avx512bw,avx512dq,avx512vl,avx512vnni")
#endif

namespace avx512_vnni {
namespace narrow {
constexpr int chains = 4;
inline __m256i multiply_bytes(__m256i sums, __m256i unsigned_bytes, __m256i signed_bytes) {
    return _mm256_dpbusd_epi32(sums, unsigned_bytes, signed_bytes);
}
#include "kernel_x86.h"
#include "kernel_vnni.h"
#include "kernel_loops.h"
#include "kernel_dot_products.h"
}  // namespace narrow

using narrow::offset, narrow::normalise;
inline __m512i multiply_bytes(__m512i sums, __m512i unsigned_bytes, __m512i signed_bytes) {
    return _mm512_dpbusd_epi32(sums, unsigned_bytes, signed_bytes);
}
#include "kernel_avx512.h"
#include "kernel_avx512_vnni_sparse.h"
#include "kernel_avx512_vnni.h"
}  // namespace avx512_vnni

#if defined(__clang__)
#pragma clang attribute pop
#pragma clang attribute push(__attribute__((target("avx2,avxvnni"))), apply_to = function)
#else
#pragma GCC pop_options
#pragma GCC push_options
#pragma GCC target("avx2,avxvnni")
#endif

namespace avx_vnni {
constexpr int chains = 2;
inline __m256i multiply_bytes(__m256i sums, __m256i unsigned_bytes, __m256i signed_bytes) {
    return _mm256_dpbusd_avx_epi32(sums, unsigned_bytes, signed_bytes);
}
#include "kernel_x86.h"
#include "kernel_vnni.h"
#include "kernel_loops.h"
#include "kernel_dot_products.h"
}  // namespace avx_vnni

#if defined(__clang__)
#pragma clang attribute pop
#else
#pragma GCC pop_options
#endif

namespace {

// Compilers' own question for it differs between their versions.
bool has_avx_vnni() {
    unsigned a = 0, b = 0, c = 0, d = 0;
    return __get_cpuid_count(7, 1, &a, &b, &c, &d) != 0 && (a >> 4 & 1) != 0;
}

}  // namespace

std::vector<const Kernel *> kernels() {
    static constexpr Kernel with_avx512_vnni = avx512_vnni::kernel("AVX-512 VNNI");
    static constexpr Kernel with_avx_vnni = avx_vnni::kernel("AVX-VNNI");
    static constexpr Kernel with_avx512 = avx512::kernel("AVX-512");
    static constexpr Kernel with_avx2 = avx2::kernel("AVX2");
    std::vector<const Kernel *> found;
    if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma")) return found;
    const bool has_avx512 =
        __builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl");
    if (has_avx512 && __builtin_cpu_supports("avx512vnni")) found.push_back(&with_avx512_vnni);
    if (has_avx_vnni()) found.push_back(&with_avx_vnni);
    if (has_avx512) found.push_back(&with_avx512);
    found.push_back(&with_avx2);
    return found;
}

#elif defined(__aarch64__)

namespace neon {
inline int32x4_t multiply_bytes(int32x4_t sums, int8x16_t weights, int8x16_t values) {
    const int16x8_t low = vmull_s8(vget_low_s8(weights), vget_low_s8(values));
    return vpadalq_s16(sums, vpaddq_s16(low, vmull_high_s8(weights, values)));
}
#include "kernel_neon.h"
#include "kernel_loops.h"
#include "kernel_dot_products.h"
}  // namespace neon

#if defined(__clang__)
#pragma clang attribute push(__attribute__((target("dotprod"))), apply_to = function)
#else
#pragma GCC push_options
#pragma GCC target("arch=armv8.2-a+dotprod")
#endif

namespace neon_dot {
inline int32x4_t multiply_bytes(int32x4_t sums, int8x16_t weights, int8x16_t values) {
    return vdotq_s32(sums, weights, values);
}
#include "kernel_neon.h"
#include "kernel_loops.h"
#include "kernel_dot_products.h"
}  // namespace neon_dot

#if defined(__clang__)
#pragma clang attribute pop
#else
#pragma GCC pop_options
#endif

std::vector<const Kernel *> kernels() {
    static constexpr Kernel with_dot_products = neon_dot::kernel("NEON dot products"), plain = neon::kernel("NEON");
    if ((getauxval(AT_HWCAP) & HWCAP_ASIMDDP) != 0) return {&with_dot_products, &plain};
    return {&plain};
}

#else

std::vector<const Kernel *> kernels() { return {}; }

#endif

const Kernel *best_kernel() {
    static const std::vector<const Kernel *> all = kernels();
    return all.empty() ? nullptr : all.front();
}

}  // namespace fast
