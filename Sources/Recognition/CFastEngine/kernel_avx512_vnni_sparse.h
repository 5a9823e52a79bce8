// Products with a `SparseMatrix`. A third to a half of the outputs of a large LSTM are 0, and its time goes into fetching
// weights from the second cache. Interleaving the weights of four inputs that are not 0 costs less than fetching the others.

class SparseRow {
public:
    // Of `count` values, a multiple of 16, that are raised by `offset`.
    SparseRow(const uint8_t *row, int count) : inputs_(count) {
        const __m512i ascending = _mm512_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
        __m512i places = _mm512_mullo_epi32(ascending, _mm512_set1_epi32(tile_rows)), total = {};
        for (int first = 0; first < count; first += 16) {
            const __m512i raised = _mm512_cvtepu8_epi32(_mm_loadu_si128(reinterpret_cast<const __m128i *>(row + first)));
            const __m512i values = _mm512_sub_epi32(raised, _mm512_set1_epi32(offset));
            const __mmask16 is_kept = _mm512_test_epi32_mask(values, values);
            _mm512_storeu_si512(places_ + count_, _mm512_maskz_compress_epi32(is_kept, places));
            _mm_storeu_si128(reinterpret_cast<__m128i *>(values_ + count_),
                _mm512_cvtepi32_epi8(_mm512_maskz_compress_epi32(is_kept, values)));
            count_ += __builtin_popcount(is_kept);
            places = _mm512_add_epi32(places, _mm512_set1_epi32(16 * tile_rows));
            total = _mm512_add_epi32(total, values);
        }
        std::fill_n(places_ + count_, group, 0);
        std::fill_n(values_ + count_, group, 0);
        total_ = _mm512_reduce_add_epi32(total);
    }

    // Adds to the sums of a tile what the dense matrix would, whose values are raised instead of its weights.
    void add_products(const SparseMatrix &matrix, int tile, int32_t *all_sums) const {
        constexpr int count = tile_rows / 16;
        const uint8_t *const weights = matrix.weights + tile * inputs_ * tile_rows;
        int32_t *const place = all_sums + tile * tile_rows;
        __m512i sums[count];
#pragma GCC unroll 16
        for (int r = 0; r < count; r++) {
            const __m512i totals = _mm512_loadu_si512(matrix.totals + tile * tile_rows + 16 * r);
            const __m512i correction = _mm512_slli_epi32(_mm512_sub_epi32(totals, _mm512_set1_epi32(total_)), 7);
            sums[r] = _mm512_add_epi32(_mm512_loadu_si512(place + 16 * r), correction);
        }
        for (int n = 0; n < count_; n += group) {
            int32_t bytes;
            __builtin_memcpy(&bytes, values_ + n, sizeof bytes);
            const __m512i four = _mm512_set1_epi32(bytes);
#pragma GCC unroll 4
            for (int r = 0; r < count; r += 4) {
                __m512i loaded[group];
                for (int i = 0; i < group; i++) loaded[i] = _mm512_loadu_si512(weights + places_[n + i] + 16 * r);
                const __m512i first[2] = {_mm512_unpacklo_epi8(loaded[0], loaded[1]), _mm512_unpackhi_epi8(loaded[0], loaded[1])};
                const __m512i second[2] = {_mm512_unpacklo_epi8(loaded[2], loaded[3]), _mm512_unpackhi_epi8(loaded[2], loaded[3])};
                for (int half = 0; half < 2; half++) {
                    __m512i *const two = sums + r + 2 * half;
                    two[0] = multiply_bytes(two[0], _mm512_unpacklo_epi16(first[half], second[half]), four);
                    two[1] = multiply_bytes(two[1], _mm512_unpackhi_epi16(first[half], second[half]), four);
                }
            }
        }
#pragma GCC unroll 16
        for (int r = 0; r < count; r++) _mm512_storeu_si512(place + 16 * r, sums[r]);
    }

private:
    static constexpr int tile_rows = SparseMatrix::tile_rows;
    const int inputs_;
    int count_ = 0, total_;
    // Of the values that are not 0, and zeros up to a whole group.
    uint32_t places_[SparseMatrix::most_inputs + group];
    int8_t values_[SparseMatrix::most_inputs + group];
};
