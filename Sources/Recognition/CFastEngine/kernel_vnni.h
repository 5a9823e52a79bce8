// Integer products with VNNI, for `kernel_dot_products.h`. Whoever includes this provides the instruction, which has two
// encodings, as `__m256i multiply_bytes(__m256i sums, __m256i unsigned_bytes, __m256i signed_bytes)`. It takes four or
// five cycles, and two can begin in each: `chains` says how many sums of a row the registers have room for.
//
// One side is unsigned: values are raised by 128.

constexpr int offset = 128;

inline void put(Ints values, uint8_t *output) {
    const __m256i raised = as_register(values + offset);
    const __m128i words = _mm_packus_epi32(_mm256_castsi256_si128(raised), _mm256_extracti128_si256(raised, 1));
    _mm_storel_epi64(reinterpret_cast<__m128i *>(output), _mm_packus_epi16(words, words));
}

using FourInputs = __m256i;

inline FourInputs spread(const uint8_t *values) { return broadcast(values); }

inline Ints add_products(Ints sums, const int8_t *weights, FourInputs inputs) {
    return as_ints(multiply_bytes(as_register(sums), inputs, load_weights(weights)));
}

inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    return add_products(sums, weights, broadcast(pixels));
}
