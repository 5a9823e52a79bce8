// Integer products with AVX2, for `kernel_loops.h`.
//
// The instruction that multiplies bytes wants one side unsigned. So a row keeps magnitudes and signs (0 or -1) apart,
// four of each in turns. Weights w take over the sign s by w ^ s, which is one less than -w where s is -1: the sums
// lack the magnitude of every negative value then. That is the same for all weights, and stands at the row's start.

constexpr int header = sizeof(int32_t), value_size = 2, offset = 0, chains = 1;

class RowWriter {
public:
    explicit RowWriter(uint8_t *row) : row_(row), next_(row + header) {}

    void put(Ints magnitudes, Ints signs) {
        missing_ += magnitudes & signs;
        const __m256i words = _mm256_packs_epi32(as_register(magnitudes), as_register(signs));
        const __m256i bytes = _mm256_packs_epi16(words, words);
        const __m128i both = _mm_unpacklo_epi64(_mm256_castsi256_si128(bytes), _mm256_extracti128_si256(bytes, 1));
        _mm_storeu_si128(reinterpret_cast<__m128i *>(next_), both);
        next_ += lanes * value_size;
    }

    void finish() {
        const __m256i all = as_register(missing_);
        __m128i sum = _mm_add_epi32(_mm256_castsi256_si128(all), _mm256_extracti128_si256(all, 1));
        sum = _mm_add_epi32(sum, _mm_shuffle_epi32(sum, 0x4E));
        sum = _mm_add_epi32(sum, _mm_shuffle_epi32(sum, 0xB1));
        const int32_t total = _mm_cvtsi128_si32(sum);
        __builtin_memcpy(row_, &total, sizeof total);
    }

private:
    uint8_t *row_, *next_;
    Ints missing_ = {};
};

inline Ints opening(const uint8_t *row) { return as_ints(broadcast(row)); }

// Two cache lines, from further ahead than processors look by themselves.
inline void look_ahead(const int8_t *weights) {
    __builtin_prefetch(weights + 8 * group * block_rows);
    __builtin_prefetch(weights + 8 * group * block_rows + group * block_rows / 2);
}

struct FourInputs {
    __m256i magnitudes, signs;
};

inline FourInputs spread(const uint8_t *values) { return {broadcast(values), broadcast(values + group)}; }

// Two products of at most 127 × 128 fit into 16 bits.
inline Ints add_pairs(Ints sums, __m256i magnitudes, __m256i weights) {
    const __m256i pairs = _mm256_maddubs_epi16(magnitudes, weights);
    return sums + as_ints(_mm256_madd_epi16(pairs, _mm256_set1_epi16(1)));
}

inline Ints add_products(Ints sums, const int8_t *weights, FourInputs inputs) {
    return add_pairs(sums, inputs.magnitudes, _mm256_xor_si256(inputs.signs, load_weights(weights)));
}

inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    const __m256i four = broadcast(pixels);
    return add_pairs(sums, _mm256_abs_epi8(four), _mm256_sign_epi8(load_weights(weights), four));
}
