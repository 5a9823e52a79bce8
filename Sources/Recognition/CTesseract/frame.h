// Brings boxes that Tesseract found on a scaled copy of a page back to the page as it was scanned. Throws std::bad_alloc.

#ifndef OCR_FRAME_H
#define OCR_FRAME_H

#include <string>

namespace ocr {

// The page as it was scanned, and its copy that was recognised.
struct Frame {
    int width = 0, height = 0;
    int copy_width = 0, copy_height = 0;

    bool is_scaled() const { return width != copy_width || height != copy_height; }
    // Pixels of the copy as those of the page.
    int x(int pixels) const;
    int y(int pixels) const;
    // A length on the copy, of letters or between lines; pixels per inch.
    double length(double pixels) const { return pixels * height / copy_height; }

    // What Tesseract's renderers write of the copy, with the boxes that it has on the page.
    std::string hocr(const std::string &text) const;
    std::string alto(const std::string &text) const;
    std::string tsv(const std::string &text) const;
};

}  // namespace ocr

#endif
