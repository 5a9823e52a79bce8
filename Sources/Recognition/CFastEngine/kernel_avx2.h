// What `kernel_loops.h` and the files `kernel_word_*.h` need from processors with AVX2 alone.
//
// The instruction that multiplies bytes wants one side unsigned: weights are raised by 128.

constexpr int offset = 0, weight_offset = 128;

inline void put(Ints values, uint8_t *output) {
    const __m256i all = as_register(values);
    const __m128i words = _mm_packs_epi32(_mm256_castsi256_si128(all), _mm256_extracti128_si256(all, 1));
    _mm_storel_epi64(reinterpret_cast<__m128i *>(output), _mm_packs_epi16(words, words));
}

using Register = __m256i;
typedef int8_t Bytes __attribute__((vector_size(32)));
// Signed numbers, in a type that may wrap around.
typedef uint16_t Words __attribute__((vector_size(32)));

// The sum of each two neighbouring products.
inline Words multiply_pairs(Register unsigned_bytes, Register signed_bytes) {
    return (Words)_mm256_maddubs_epi16(unsigned_bytes, signed_bytes);
}

// Both halves of each lane, times a factor.
inline Ints add_halves(Words halves, int16_t factor = 1) {
    return as_ints(_mm256_madd_epi16((Register)halves, _mm256_set1_epi16(factor)));
}

// Of the lower or upper half of every 16 bytes.
inline Register interleave_low(Register a, Register b) { return _mm256_unpacklo_epi8(a, b); }
inline Register interleave_high(Register a, Register b) { return _mm256_unpackhi_epi8(a, b); }
inline Ints widen_low(Words x) { return as_ints(_mm256_unpacklo_epi16((Register)x, _mm256_srai_epi16((Register)x, 15))); }
inline Ints widen_high(Words x) { return as_ints(_mm256_unpackhi_epi16((Register)x, _mm256_srai_epi16((Register)x, 15))); }

// Keeps compilers from regrouping sums, for which there are too few registers.
inline Words settled(Words lanes) {
    __asm__("" : "+x"(lanes));
    return lanes;
}

// Pixels are large, so here their magnitudes are the unsigned side. Two products of at most 127 × 128 fit into 16 bits.
inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    const __m256i four = broadcast(pixels), lowered = _mm256_xor_si256(load_weights(weights), _mm256_set1_epi8(INT8_MIN));
    return sums + add_halves(multiply_pairs(_mm256_abs_epi8(four), _mm256_sign_epi8(lowered, four)));
}
