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
inline void look_up(const Curve &curve, Ints index, Floats &value, Floats &next) {
    const __m128i low = _mm256_castsi256_si128(as_register(index));
    const __m128i high = _mm256_extracti128_si256(as_register(index), 1);
    const auto pairs = [&](uint64_t two) {
        const auto *first = reinterpret_cast<const double *>(curve.values + static_cast<uint32_t>(two));
        const auto *second = reinterpret_cast<const double *>(curve.values + (two >> 32));
        return _mm_castpd_ps(_mm_loadh_pd(_mm_load_sd(first), second));
    };
    const __m128 pairs0 = pairs(_mm_cvtsi128_si64(low)), pairs2 = pairs(_mm_extract_epi64(low, 1));
    const __m128 pairs4 = pairs(_mm_cvtsi128_si64(high)), pairs6 = pairs(_mm_extract_epi64(high, 1));
    const __m256 outer = _mm256_insertf128_ps(_mm256_castps128_ps256(pairs0), pairs4, 1);
    const __m256 inner = _mm256_insertf128_ps(_mm256_castps128_ps256(pairs2), pairs6, 1);
    value = (Floats)_mm256_shuffle_ps(outer, inner, 0x88);
    next = (Floats)_mm256_shuffle_ps(outer, inner, 0xDD);
}

// Two roundings, as in the library for this kind of processor.
inline Floats multiply_add(Floats a, Floats b, Floats c) { return a * b + c; }
