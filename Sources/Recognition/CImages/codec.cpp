// The optional formats behind C. No exception leaves this file.

#include "codec.h"

#include "images/guarded.h"

using ocr::guarded;

Pix *ocr::from_rgba(PixOwner page) {
    pixEndianByteSwap(page.get());
    ocr_image_note_alpha(page.get());
    return ocr_image_on_white(page.release(), false);
}

bool ocr_codec_load(ocr_codec codec) {
    return guarded([&] {
        if (codec == OCR_CODEC_JPEG_XL) return ocr::jpeg_xl_library().is_loaded();
        return (codec == OCR_CODEC_HEIF ? ocr::heif_library() : ocr::djvu_library()).is_loaded();
    });
}

ocr_coded *ocr_coded_open(ocr_codec codec, const uint8_t *bytes, size_t byte_count, char *error, size_t capacity) {
    const auto open = codec == OCR_CODEC_JPEG_XL ? ocr::open_jpeg_xl : codec == OCR_CODEC_HEIF ? ocr::open_heif : ocr::open_djvu;
    return guarded([&] { return open(bytes, byte_count).release(); }, error, capacity, "the file is damaged");
}

void ocr_coded_close(ocr_coded *file) { delete file; }

int ocr_coded_page_count(const ocr_coded *file) { return file->page_count; }

bool ocr_coded_has_more_frames(const ocr_coded *file) { return file->has_more_frames; }

bool ocr_coded_size(ocr_coded *file, int index, int *width, int *height) {
    return guarded([&] { return file->size(index, *width, *height), true; });
}

ocr_image *ocr_coded_decode(ocr_coded *file, int index, char *error, size_t capacity) {
    return guarded([&] { return file->decode(index); }, error, capacity, "the file is damaged");
}
