// Text that a reading has passed over. Throws std::bad_alloc.

#pragma once

#include "images/pix.h"
#include "text/page_text.h"

namespace ocr {

// Whether much in `black` that looks like letters lies outside the legible words of `text`.
bool has_unread_letters(Pix *black, const PageText &text);

}  // namespace ocr
