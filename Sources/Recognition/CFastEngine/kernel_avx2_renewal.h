// The activation functions of LSTMs with AVX2.

inline Floats fused(Floats a, Floats b, Floats c) { return _mm256_fmadd_ps(a, b, c); }
inline Floats within(Floats x, float limit) { return _mm256_max_ps(_mm256_min_ps(x, Floats{} + limit), Floats{} - limit); }

// Two registers. Work on both alternates, so that long chains of instructions overlap.
struct Two {
    Floats of[2];
};

// 2 to the power of x, or of ±40 beyond these, with a relative error below 0.000004.
[[gnu::always_inline]] inline Two rough_powers(Two x) {
    Two shifted, power;
    for (int n = 0; n < 2; n++) x.of[n] = within(x.of[n], 40);
    for (int n = 0; n < 2; n++) shifted.of[n] = x.of[n] + 0x1.8p23f;
    for (int n = 0; n < 2; n++) x.of[n] -= shifted.of[n] - 0x1.8p23f;
    for (int n = 0; n < 2; n++) power.of[n] = Floats{} + 0.00957010f;
    for (const float term : {0.05591786f, 0.24024745f, 0.69312181f, 0.99999926f})
        for (int n = 0; n < 2; n++) power.of[n] = fused(power.of[n], x.of[n], Floats{} + term);
    for (int n = 0; n < 2; n++)
        power.of[n] = (Floats)_mm256_add_epi32((__m256i)power.of[n], _mm256_slli_epi32((__m256i)shifted.of[n], 23));
    return power;
}

// One step of a sequence, from the sums of all its gates: new states, and the output.
//
// Only an integer is left of an output, so 127 × tanh(cell) × logistic(gate) is first computed without lookups. That is within
// 127 × 0.000006 of the library's value: the powers account for (1/2 + 1/4) × 0.000004, the library's straight lines for
// 0.0000017, and roundings for the rest. So it tells the integer, unless it is close to a half.
inline void renew(const Memory &memory, const Curves &curves, const int32_t *sums, float *cells, uint8_t *output) {
    constexpr int most = Arguments::capacity / 3;
    constexpr float certain = 0.5f - 0.001f, log2_e = 1.44269504f;
    const float *scale = memory.input.scale;
    const auto gate = [&](int block, int r) {
        const int place = block * block_rows + r * lanes;
        return __builtin_convertvector(load(sums + place), Floats) * load(scale + place);
    };
    for (int left = memory.state.blocks; left > 0; left -= most) {
        const int count = std::min(most, left);
        Arguments arguments;
        Two powers[most];
        for (int n = 0; n < count; n++) {
            for (int r = 0; r < 3; r++) arguments.set(3 * n + r, gate(n, r));
            powers[n].of[1] = gate(n, 3) * -log2_e;
        }
        Floats gates[Arguments::capacity];
        for (int n = 0; n < 3 * count; n += 3) {
            gates[n] = arguments.tanh(curves, n);
            for (int r = 1; r < 3; r++) gates[n + r] = arguments.logistic(curves, n + r);
        }
        for (int n = 0; n < count; n++) {
            const Floats cell = multiply_add(gates[3 * n], gates[3 * n + 1], load(cells + n * lanes) * gates[3 * n + 2]);
            store(within(cell, 100), cells + n * lanes);
            powers[n].of[0] = cell * (2 * log2_e);
        }
        for (int n = 0; n < count; n++) powers[n] = rough_powers(powers[n]);
        for (int n = 0; n < count; n++) {
            const Floats divisor = powers[n].of[0] + 1.0f;
            const Floats rough = fused(divisor, Floats{} + 127.0f, Floats{} - 254.0f) / fused(divisor, powers[n].of[1], divisor);
            const Ints nearest = as_ints(_mm256_cvtps_epi32(rough));
            const auto distance = (Floats)((Ints)(rough - __builtin_convertvector(nearest, Floats)) & INT32_MAX);
            put(nearest, output + n * lanes);
            if (__builtin_expect(_mm256_movemask_ps((Floats)(distance > certain)) == 0, true)) continue;
            arguments.set(0, load(cells + n * lanes));
            arguments.set(1, gate(n, 3));
            put(arguments.tanh(curves, 0) * arguments.logistic(curves, 1), output + n * lanes);
        }
        sums += count * block_rows, scale += count * block_rows, cells += count * lanes, output += count * lanes;
    }
}

// Has the interface of the class in `kernel_avx512.h`. One sequence fills these narrower registers well enough, so nothing is deferred.
struct Renewal {
    const Memory &memory;
    const Curves &curves;

    void add(const int32_t *sums, float *cells, uint8_t *output) const { renew(memory, curves, sums, cells, output); }
    void finish() const {}
};
