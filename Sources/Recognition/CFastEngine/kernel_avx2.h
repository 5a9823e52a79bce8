// What `kernel_loops.h` needs from processors with AVX2 alone.
//
// The instruction that multiplies bytes wants one side unsigned: weights are raised by 128.

constexpr int offset = 0, weight_offset = 128;

inline void put(Ints values, uint8_t *output) {
    const __m256i all = as_register(values);
    const __m128i words = _mm_packs_epi32(_mm256_castsi256_si128(all), _mm256_extracti128_si256(all, 1));
    _mm_storel_epi64(reinterpret_cast<__m128i *>(output), _mm_packs_epi16(words, words));
}

// Both halves of each lane, times a factor.
inline Ints add_halves(__m256i halves, int16_t factor = 1) {
    return as_ints(_mm256_madd_epi16(halves, _mm256_set1_epi16(factor)));
}

// Pixels are large, so here their magnitudes are the unsigned side. Two products of at most 127 × 128 fit into 16 bits.
inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    const __m256i four = broadcast(pixels), lowered = _mm256_xor_si256(load_weights(weights), _mm256_set1_epi8(INT8_MIN));
    return sums + add_halves(_mm256_maddubs_epi16(_mm256_abs_epi8(four), _mm256_sign_epi8(lowered, four)));
}
