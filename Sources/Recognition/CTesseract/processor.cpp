// Which code Tesseract has chosen for this processor.

#include "CTesseract.h"

namespace tesseract {

// What Tesseract itself has found out when it was loaded. Its header is not installed; a version without one of these
// leaves the address null.
class SIMDDetect {
  public:
    __attribute__((weak)) static bool avx512F_available_;
    __attribute__((weak)) static bool avx2_available_;
    __attribute__((weak)) static bool avx_available_;
    __attribute__((weak)) static bool sse_available_;
    __attribute__((weak)) static bool neon_available_;
};

}  // namespace tesseract

const char *ocr_instruction_set(void) {
    using tesseract::SIMDDetect;
    const struct {
        const bool *is_available;
        const char *name;
    } sets[] = {
        // In the order in which Tesseract prefers them.
        {&SIMDDetect::avx512F_available_, "AVX512"}, {&SIMDDetect::avx2_available_, "AVX2"},
        {&SIMDDetect::avx_available_, "AVX"},        {&SIMDDetect::sse_available_, "SSE4.1"},
        {&SIMDDetect::neon_available_, "NEON"},
    };
    bool is_known = false;
    for (const auto &set : sets) {
        if (set.is_available == nullptr) continue;
        if (*set.is_available) return set.name;
        is_known = true;
    }
    return is_known ? "generic" : nullptr;
}
