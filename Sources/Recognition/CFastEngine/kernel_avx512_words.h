// What the files `kernel_word_*.h` need from processors with AVX-512 but no VNNI: the functions of `kernel_avx2.h`, twice as wide.
// To be included after `kernel_avx512.h`.

using Register = __m512i;
typedef int8_t Bytes __attribute__((vector_size(64)));
typedef uint16_t Words __attribute__((vector_size(64)));

inline Ints load(const int32_t *values) { return (Ints)_mm512_loadu_si512(values); }
inline void store(Ints sums, int32_t *values) { _mm512_storeu_si512(values, (Register)sums); }
inline void store(Floats scores, float *values) { _mm512_storeu_ps(values, scores); }
inline Register load_weights(const int8_t *weights) { return load(weights); }
inline Register broadcast(const void *bytes) { return spread(bytes); }

inline Words multiply_pairs(Register unsigned_bytes, Register signed_bytes) {
    return (Words)_mm512_maddubs_epi16(unsigned_bytes, signed_bytes);
}

inline Ints add_halves(Words halves, int16_t factor = 1) {
    return (Ints)_mm512_madd_epi16((Register)halves, _mm512_set1_epi16(factor));
}

inline Register interleave_low(Register a, Register b) { return _mm512_unpacklo_epi8(a, b); }
inline Register interleave_high(Register a, Register b) { return _mm512_unpackhi_epi8(a, b); }
inline Ints widen_low(Words x) { return (Ints)_mm512_unpacklo_epi16((Register)x, _mm512_srai_epi16((Register)x, 15)); }
inline Ints widen_high(Words x) { return (Ints)_mm512_unpackhi_epi16((Register)x, _mm512_srai_epi16((Register)x, 15)); }

inline Words settled(Words lanes) {
    __asm__("" : "+v"(lanes));
    return lanes;
}

// As with AVX2, the magnitudes of pixels are the unsigned side.
inline __m512i add_pixels(__m512i sums, __m512i weights, __m512i pixels) {
    const __m512i lowered = _mm512_xor_si512(weights, _mm512_set1_epi8(INT8_MIN));
    const __m512i with_signs = _mm512_mask_sub_epi8(lowered, _mm512_movepi8_mask(pixels), __m512i{}, lowered);
    return (__m512i)((Ints)sums + add_halves(multiply_pairs(_mm512_abs_epi8(pixels), with_signs)));
}
