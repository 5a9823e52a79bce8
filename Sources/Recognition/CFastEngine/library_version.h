// The two generations of libtesseract's private memory and functions that the engine knows.

#pragma once

namespace fast::library {

/// Whether the library is later than 5.5.3. `fast_engine.cpp` admits only those that were compared.
bool is_revised();

} // namespace fast::library
