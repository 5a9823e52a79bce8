// Eight numbers that are worked on at once: one register or two, as the processor has them.

#pragma once

#include <cstdint>

namespace fast {

typedef float Floats __attribute__((vector_size(32)));
typedef int32_t Ints __attribute__((vector_size(32)));

}  // namespace fast
