// What the loops of `kernel_loops.h` need from processors with AVX2, to be included where this target is on.

inline Ints as_ints(__m256i lanes) { return (Ints)lanes; }
inline __m256i as_register(Ints lanes) { return (__m256i)lanes; }

// The same four bytes for each row.
inline __m256i broadcast(const void *bytes) {
    int32_t four;
    __builtin_memcpy(&four, bytes, sizeof four);
    return _mm256_set1_epi32(four);
}

inline __m256i load_weights(const int8_t *weights) {
    return _mm256_loadu_si256(reinterpret_cast<const __m256i *>(weights));
}

// Loads pairs one by one: the processors' own way to gather them takes twice as long, and far longer where it was
// mended against spying.
inline void look_up(const Curve &curve, const int32_t *indices, Floats &value, Floats &next) {
    const auto pair = [&](int lane) {
        double both;
        __builtin_memcpy(&both, curve.values + static_cast<uint32_t>(indices[lane]), sizeof both);
        __m256d everywhere = _mm256_set1_pd(both);
        // Or compilers turn the blends into shuffles, which fewer units can execute.
        __asm__("" : "+x"(everywhere));
        return everywhere;
    };
    const auto pairs = [&](int lane) {
        const __m256d low = _mm256_blend_pd(pair(lane), pair(lane + 1), 2);
        return _mm256_castpd_ps(_mm256_blend_pd(low, _mm256_blend_pd(pair(lane + 4), pair(lane + 5), 8), 12));
    };
    const __m256 outer = pairs(0), inner = pairs(2);
    value = (Floats)_mm256_shuffle_ps(outer, inner, 0x88);
    next = (Floats)_mm256_shuffle_ps(outer, inner, 0xDD);
}

// Two roundings, as in the library for this kind of processor.
inline Floats multiply_add(Floats a, Floats b, Floats c) { return a * b + c; }
