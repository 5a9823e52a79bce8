// Ownership of Leptonica's images.

#pragma once

#include <leptonica/allheaders.h>

#ifndef __cplusplus

// In C, `SCOPED PIX *pix` is destroyed at the end of its scope, as a `PixOwner` is.
#define SCOPED __attribute__((cleanup(pixDestroy)))

#else

#include <memory>
#include <new>

namespace ocr {

struct PixDeleter {
    void operator()(Pix *pix) const { pixDestroy(&pix); }
};
using PixOwner = std::unique_ptr<Pix, PixDeleter>;

// Takes the result of a Leptonica function. Throws std::bad_alloc if it is null.
inline PixOwner owned(Pix *pix) {
    if (pix == nullptr) throw std::bad_alloc();
    return PixOwner(pix);
}

// The pixels of row `y`.
inline l_uint32 *row_of(Pix *pix, int y) { return pixGetData(pix) + static_cast<size_t>(y) * pixGetWpl(pix); }

}  // namespace ocr

#endif
