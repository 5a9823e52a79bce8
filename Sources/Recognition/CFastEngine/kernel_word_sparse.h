// Products with a `SparseMatrix`, in 16 bits as in `kernel_word_products.h`. A third to a half of the outputs of a large LSTM are
// 0, and its weights come from the second cache or the third. Those of two inputs that are not 0 are interleaved as they arrive.

// For each byte, the numbers of its set bits.
struct SetBits {
    uint8_t numbers[256][8] = {};

    constexpr SetBits() {
        for (int byte = 0; byte < 256; byte++)
            for (int bit = 0, count = 0; bit < 8; bit++)
                if ((byte >> bit & 1) != 0) numbers[byte][count++] = static_cast<uint8_t>(bit);
    }
};

class SparseRow {
public:
    // Of `count` values, a multiple of 16.
    SparseRow(const uint8_t *row, int count) : inputs_(count) {
        uint16_t kept[SparseMatrix::most_inputs + 8];
        const int kept_count = find_nonzero(row, count, kept);
        int pair_count = 0, span_count = 0, magnitudes = 0, total = 0;
        for (int n = 0; n < kept_count; n++) {
            const int first = kept[n], second = kept[std::min(n + 1, kept_count - 1)];
            const int value = static_cast<int8_t>(row[first]);
            int other = static_cast<int8_t>(row[second]);
            if (__builtin_expect(first == second || std::abs(value + other) > largest_pair, false)) other = 0;
            else n++;
            const int added = std::abs(value) + std::abs(other);
            if (magnitudes + added > most_magnitudes) {
                spans_[span_count++] = {pair_count, static_cast<int16_t>(-weight_offset * total)};
                magnitudes = total = 0;
            }
            magnitudes += added;
            total += value + other;
            pairs_[pair_count++] = {first * tile_rows, second * tile_rows, ((value & 0xFFu) | (other & 0xFFu) << 8) * 0x10001u};
        }
        spans_[span_count++] = {pair_count, static_cast<int16_t>(-weight_offset * total)};
        span_count_ = span_count;
        std::fill_n(pairs_ + pair_count, ahead, Pair{});
    }

    void add_products(const SparseMatrix &matrix, int tile, int32_t *all_sums) const {
        for (int row = 0; row < tile_rows; row += rows_at_once)
            add_products(matrix.weights + tile * inputs_ * tile_rows + row, all_sums + tile * tile_rows + row);
    }

private:
    static constexpr int tile_rows = SparseMatrix::tile_rows, rows_at_once = 4 * sizeof(Register);
    // Processors cannot guess which weights come next. They are fetched so many pairs early.
    static constexpr int ahead = 8;

    // Two inputs: where their weights are, and both values, twice.
    struct Pair {
        int32_t first, second;
        uint32_t values;
    };
    // Pairs whose sum fits into 16 bits, and what takes back the 128 in their weights.
    struct Span {
        int end;
        int16_t correction;
    };

    static int find_nonzero(const uint8_t *row, int count, uint16_t *kept) {
        static constexpr SetBits set_bits;
        int kept_count = 0;
        __m128i start = {};
        for (int first = 0; first < count; first += 16) {
            const __m128i values = _mm_loadu_si128(reinterpret_cast<const __m128i *>(row + first));
            const unsigned bits = ~_mm_movemask_epi8(_mm_cmpeq_epi8(values, __m128i{}));
            for (const unsigned byte : {bits & 0xFF, bits >> 8 & 0xFF}) {
                const __m128i numbers = _mm_loadl_epi64(reinterpret_cast<const __m128i *>(set_bits.numbers[byte]));
                _mm_storeu_si128(reinterpret_cast<__m128i *>(kept + kept_count), _mm_add_epi16(start, _mm_cvtepu8_epi16(numbers)));
                kept_count += __builtin_popcount(byte);
                start = _mm_add_epi16(start, _mm_set1_epi16(8));
            }
        }
        return kept_count;
    }

    void add_products(const uint8_t *raised, int32_t *sums) const {
        const auto weights = reinterpret_cast<const int8_t *>(raised);
        constexpr int count = rows_at_once / (2 * lanes);
        const Pair *pair = pairs_;
        for (const Span *span = spans_; span != spans_ + span_count_; span++) {
            Words words[count];
#pragma GCC unroll 8
            for (int r = 0; r < count; r++) words[r] = Words{} + static_cast<uint16_t>(span->correction);
            for (const Pair *const end = pairs_ + span->end; pair != end; pair++) {
                for (int line = 0; line < rows_at_once; line += 64) {
                    __builtin_prefetch(weights + pair[ahead].first + line);
                    __builtin_prefetch(weights + pair[ahead].second + line);
                }
                const Register values = broadcast(&pair->values);
#pragma GCC unroll 4
                for (int r = 0; r < count; r += 2) {
                    const Register first = load_weights(weights + pair->first + 2 * lanes * r);
                    const Register second = load_weights(weights + pair->second + 2 * lanes * r);
                    words[r] += multiply_pairs(interleave_low(first, second), values);
                    words[r + 1] += multiply_pairs(interleave_high(first, second), values);
                }
            }
#pragma GCC unroll 8
            for (int r = 0; r < count; r++) {
                // Unpacking twice undoes the transposition of the weights.
                const int byte = r / 2 * sizeof(Register);
                int32_t *const place = sums + byte / 64 * 64 + byte % 64 / 4 + r % 2 * 32;
                store(load(place) + widen_low(words[r]), place);
                store(load(place + 16) + widen_high(words[r]), place + 16);
            }
        }
    }

    const int inputs_;
    int span_count_;
    Pair pairs_[SparseMatrix::most_inputs + ahead];
    Span spans_[SparseMatrix::most_inputs];
};
