// Background flattening: shadows, stains and the scanner's dark surround are removed, so that one threshold fits a page.

#pragma once

#include "images/pix.h"

namespace ocr {

// `page` in grey, each pixel relative to the paper around it. A bitonal page stays bitonal. Light letters on a dark ground
// are taken for paper, and `has_light_letters` warns of them. Throws std::bad_alloc.
PixOwner flattened(Pix *page, bool &has_light_letters);

}  // namespace ocr
