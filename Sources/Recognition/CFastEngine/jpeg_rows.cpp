// JPEG files, decoded straight into the rows of an image. Leptonica moves each sample there by itself.
//
// Only grey and RGB files about which libjpeg has nothing to say; leptonica reads any other again, and reports it.

#include <cstdio>
// Needs FILE.
#include <jpeglib.h>
#include <leptonica/allheaders.h>

#include <csetjmp>
#include <cstddef>

#include "detour.h"

#if defined(JCS_EXTENSIONS) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__

namespace fast {

namespace {

struct Decoding {
    jpeg_decompress_struct decoder = {};
    jpeg_error_mgr errors = {};
    std::jmp_buf end;
    Pix *image = nullptr;

    ~Decoding() {
        jpeg_destroy_decompress(&decoder);
        pixDestroy(&image);
    }
};

void give_up(j_common_ptr decoder) { std::longjmp(static_cast<Decoding *>(decoder->client_data)->end, 1); }

bool decode(FILE *file, Decoding &decoding) {
    jpeg_decompress_struct &decoder = decoding.decoder;
    decoder.err = jpeg_std_error(&decoding.errors);
    decoder.client_data = &decoding;
    decoding.errors.error_exit = give_up;
    decoding.errors.emit_message = [](j_common_ptr decoder, int level) {
        if (level < 0) give_up(decoder);
    };
    if (setjmp(decoding.end) != 0) return false;
    jpeg_create_decompress(&decoder);
    std::rewind(file);
    jpeg_stdio_src(&decoder, file);
    jpeg_read_header(&decoder, TRUE);
    const bool is_grey = decoder.out_color_space == JCS_GRAYSCALE;
    if (!is_grey && decoder.out_color_space != JCS_RGB) return false;
    if (!is_grey) decoder.out_color_space = JCS_EXT_XBGR;
    // Leptonica would otherwise complain twice of an image that is too large.
    const int severity = setMsgSeverity(L_SEVERITY_NONE);
    decoding.image = pixCreateNoInit(decoder.image_width, decoder.image_height, is_grey ? 8 : 32);
    setMsgSeverity(severity);
    if (decoding.image == nullptr) return false;
    jpeg_start_decompress(&decoder);
    const int words = pixGetWpl(decoding.image);
    while (decoder.output_scanline < decoder.output_height) {
        l_uint32 *const row = pixGetData(decoding.image) + static_cast<ptrdiff_t>(decoder.output_scanline) * words;
        row[words - 1] = 0;
        auto samples = reinterpret_cast<JSAMPROW>(row);
        if (jpeg_read_scanlines(&decoder, &samples, 1) != 1) return false;
        // Words hold their first sample highest, and a colour has 0 for its fourth.
        for (int i = 0; is_grey && i < words; i++) row[i] = __builtin_bswap32(row[i]);
        for (int i = 0; !is_grey && i < words; i++) row[i] &= ~l_uint32{255};
    }
    const double inch = decoder.density_unit == 1 ? 1 : decoder.density_unit == 2 ? 2.54 : 0;
    pixSetResolution(decoding.image, static_cast<int>(decoder.X_density * inch + 0.5), static_cast<int>(decoder.Y_density * inch + 0.5));
    pixSetInputFormat(decoding.image, IFF_JFIF_JPEG);
    jpeg_finish_decompress(&decoder);
    return true;
}

Pix *read_jpeg(FILE *file, int has_palette, int reduction, int *warning_count, int hint) {
    if (file != nullptr && has_palette == 0 && reduction == 1 && hint == 0) {
        Decoding decoding;
        if (decode(file, decoding)) {
            if (warning_count != nullptr) *warning_count = 0;
            return pixClone(decoding.image);
        }
    }
    return original<read_jpeg>(file, has_palette, reduction, warning_count, hint);
}

const Replaced<read_jpeg> replaced_read_jpeg("pixReadStreamJpeg");

}  // namespace

}  // namespace fast

#endif
