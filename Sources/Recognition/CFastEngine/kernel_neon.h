// What `kernel_loops.h` needs from 64-bit ARM processors. Whoever includes this provides, for four rows of four
// weights, `int32x4_t multiply_bytes(int32x4_t sums, int8x16_t weights, int8x16_t values)`.

constexpr int offset = 0, chains = 1;

typedef int8_t Bytes __attribute__((vector_size(8)));

inline void put(Ints values, uint8_t *output) {
    const Bytes bytes = __builtin_convertvector(values, Bytes);
    __builtin_memcpy(output, &bytes, sizeof bytes);
}

using FourInputs = int8x16_t;

inline FourInputs spread(const void *values) {
    int32_t four;
    __builtin_memcpy(&four, values, sizeof four);
    return vreinterpretq_s8_s32(vdupq_n_s32(four));
}

inline Ints add_products(Ints sums, const int8_t *weights, FourInputs inputs) {
    int32x4_t halves[2];
    __builtin_memcpy(halves, &sums, sizeof halves);
    for (int half = 0; half < 2; half++)
        halves[half] = multiply_bytes(halves[half], vld1q_s8(weights + 16 * half), inputs);
    __builtin_memcpy(&sums, halves, sizeof sums);
    return sums;
}

inline Ints add_pixels(Ints sums, const int8_t *weights, const int8_t *pixels) {
    return add_products(sums, weights, spread(pixels));
}

inline void look_up(const Curve &curve, const int32_t *index, Floats &value, Floats &next) {
    float32x4_t values[2], nexts[2];
    for (int half = 0; half < 2; half++) {
        const auto pairs = [&](int lane) {
            const float *first = curve.values + index[4 * half + lane];
            const float *second = curve.values + index[4 * half + lane + 1];
            return vcombine_f32(vld1_f32(first), vld1_f32(second));
        };
        values[half] = vuzp1q_f32(pairs(0), pairs(2));
        nexts[half] = vuzp2q_f32(pairs(0), pairs(2));
    }
    __builtin_memcpy(&value, values, sizeof value);
    __builtin_memcpy(&next, nexts, sizeof next);
}

// One rounding: compilers for this kind of processor make one instruction of both operations, and the library's did.
inline Floats multiply_add(Floats a, Floats b, Floats c) {
    float32x4_t factors[2], others[2], sums[2];
    __builtin_memcpy(factors, &a, sizeof factors);
    __builtin_memcpy(others, &b, sizeof others);
    __builtin_memcpy(sums, &c, sizeof sums);
    for (int half = 0; half < 2; half++) sums[half] = vfmaq_f32(sums[half], factors[half], others[half]);
    __builtin_memcpy(&c, sums, sizeof c);
    return c;
}
