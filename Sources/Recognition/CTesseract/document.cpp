// A searchable PDF: Tesseract's renderer, written to memory.

#include <leptonica/allheaders.h>
#include <tesseract/renderer.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <memory>
#include <mutex>
#include <stdexcept>

#include "outputs.h"

struct ocr_document {
    std::string bytes;
    size_t byte_limit = 0;
    bool is_full = false;
    bool has_failed = false;
    std::unique_ptr<tesseract::TessPDFRenderer> renderer;
};

namespace {

ssize_t append(void *cookie, const char *bytes, size_t count) {
    auto &document = *static_cast<ocr_document *>(cookie);
    if (document.is_full || count > document.byte_limit - document.bytes.size()) {
        document.is_full = true;
        return 0;
    }
    try {
        document.bytes.append(bytes, count);
    } catch (...) {
        // The C library is between here and who could catch it.
        document.has_failed = true;
        return 0;
    }
    return static_cast<ssize_t>(count);
}

// The renderer writes to a file that it names and opens itself, or to `stdout` as it is when the renderer is made. glibc's
// `stdout` is a variable that may be set. The renderer closes the stream that is not `stdout` when it ends.
std::unique_ptr<tesseract::TessPDFRenderer> renderer_into(ocr_document &document, const char *directory) {
    static std::mutex lock;
    const std::lock_guard<std::mutex> guard(lock);
    const cookie_io_functions_t functions = {.read = nullptr, .write = append, .seek = nullptr, .close = nullptr};
    FILE *stream = fopencookie(&document, "w", functions);
    if (stream == nullptr) throw std::bad_alloc();
    FILE *usual = stdout;
    stdout = stream;
    try {
        auto renderer = std::make_unique<tesseract::TessPDFRenderer>("stdout", directory);
        stdout = usual;
        return renderer;
    } catch (...) {
        stdout = usual;
        std::fclose(stream);
        throw;
    }
}

// The renderer notes when it wrote. Blanks of the same length take the note's place: what stands behind it does not move,
// and the same pages are the same bytes.
bool forget_date(std::string &bytes) {
    const size_t begin = bytes.rfind("/CreationDate (");
    if (begin == std::string::npos) return false;
    const size_t end = bytes.find(')', begin);
    if (end == std::string::npos) return false;
    bytes.replace(begin, end + 1 - begin, end + 1 - begin, ' ');
    return true;
}

}  // namespace

namespace {

// 8 bits of grey from samples of 16, of which scanners use 12 or 10 and do not always say so.
Pix *grey_of_16_bits(Pix *image, int greatest) {
    const int width = pixGetWidth(image), height = pixGetHeight(image);
    l_uint32 most = 0;
    for (int row = 0; row < height; row++) {
        const l_uint32 *line = pixGetData(image) + static_cast<size_t>(row) * pixGetWpl(image);
        for (int column = 0; column < width; column++) most = std::max<l_uint32>(most, GET_DATA_TWO_BYTES(line, column));
    }
    const l_uint32 told = greatest > 0 ? static_cast<l_uint32>(greatest) : 0;
    const l_uint32 full = told >= most && told > 0 ? told : most < 1024 ? 1023 : most < 4096 ? 4095 : 65535;
    Pix *grey = pixCreate(width, height, 8);
    for (int row = 0; grey != nullptr && row < height; row++) {
        const l_uint32 *line = pixGetData(image) + static_cast<size_t>(row) * pixGetWpl(image);
        l_uint32 *to = pixGetData(grey) + static_cast<size_t>(row) * pixGetWpl(grey);
        for (int column = 0; column < width; column++) {
            SET_DATA_BYTE(to, column, GET_DATA_TWO_BYTES(line, column) * 255 / full);
        }
    }
    return grey;
}

// Where an image does not say its resolution, or one that makes a door of it, it is taken for a sheet of A4 or less, scanned
// as scanners do.
int sheet_resolution(int longer_side, int resolution) {
    const double longest_inches = 25, sheet_inches = 11.8;
    if (resolution > 0 && longer_side <= longest_inches * resolution) return 0;
    for (const int usual : {100, 150, 200, 300, 400, 600}) {
        if (longer_side <= sheet_inches * usual) return usual;
    }
    return static_cast<int>(longer_side / sheet_inches) + 1;
}

// What the renderer is to show in place of the page that Tesseract has read; for the time of one page.
thread_local Pix *shown_instead = nullptr;

}  // namespace

ocr::Sheet::Sheet(Pix *original, const ocr_picture &picture, int given_resolution, bool is_copied)
    : is_copied(is_copied) {
    if (original == nullptr) return;
    const int side = std::max(pixGetWidth(original), pixGetHeight(original));
    const int own_resolution = given_resolution > 0 ? given_resolution : pixGetYRes(original);
    resolution = sheet_resolution(side, own_resolution);
    // Tesseract's own is that of the copy.
    if (is_copied && resolution == 0) resolution = own_resolution;
    if (pixGetDepth(original) == 16) {
        image = grey_of_16_bits(original, picture.greatest_sample);
    } else if (picture.is_negative) {
        image = pixConvertTo8(original, 0);
    } else if (is_copied) {
        image = pixClone(original);
    }
    if (image != nullptr && picture.is_negative) pixInvert(image, image);
}

ocr::Sheet::~Sheet() { pixDestroy(&image); }

void ocr::add_page(tesseract::TessBaseAPI &api, ocr_document &document, Sheet &sheet, const Frame &frame) {
    const int recognised_at = api.GetSourceYResolution();
    if (sheet.is_copied) {
        // The renderer places words by the copy's size and resolution, and shows the page as it was scanned.
        shown_instead = sheet.image;
    } else if (sheet.image != nullptr) {
        // Tesseract owns it then.
        api.SetInputImage(sheet.image);
        sheet.image = nullptr;
    }
    if (sheet.resolution > 0) {
        const double scale = frame.is_scaled() ? static_cast<double>(frame.copy_height) / frame.height : 1;
        api.SetSourceResolution(std::max(static_cast<int>(std::lround(sheet.resolution * scale)), 1));
    }
    // "-": not the name of a file from which the image could be taken instead.
    api.SetInputName("-");
    const bool is_added = document.renderer != nullptr && document.renderer->AddImage(&api);
    shown_instead = nullptr;
    api.SetInputName("");
    api.SetSourceResolution(recognised_at);
    if (is_added && document.renderer->happy()) return;
    if (document.is_full) return;
    throw std::runtime_error("the page cannot be written as PDF");
}

extern "C" {

// Takes the place of leptonica's function of this name for Tesseract's renderer (the program's own symbols come before those
// of shared libraries). That one writes temporary files to compress a photograph as JPEG and two-valued pixels as a fax
// does, and the worker may write none: here both stay in memory, and two-valued pixels are deflated.
l_ok l_generateCIDataForPdf(const char *, PIX *pix, l_int32 quality, L_COMP_DATA **pcid) {
    *pcid = nullptr;
    if (shown_instead != nullptr) pix = shown_instead;
    if (pix == nullptr) return 1;
    const l_int32 depth = pixGetDepth(pix);
    const bool is_png = pixGetInputFormat(pix) == IFF_PNG;
    // The renderer takes a PNG as it is without asking here, but sees the copy only, which is none.
    const bool is_copied = shown_instead != nullptr;
    if (pixGetColormap(pix) == nullptr && depth == 1 && (is_copied || !is_png)) {
        // In leptonica 1 is black, in a PDF white. The renderer itself says so of what was a PNG.
        Pix *inverted = pixInvert(nullptr, pix);
        if (inverted == nullptr) return 1;
        const l_ok result = pixGenerateCIData(inverted, L_FLATE_ENCODE, 0, 0, pcid);
        pixDestroy(&inverted);
        return result;
    }
    if (pixGetColormap(pix) != nullptr || (depth != 8 && depth != 32) || (is_copied && is_png)) {
        return pixGenerateCIData(pix, L_FLATE_ENCODE, 0, 0, pcid);
    }
    l_uint8 *bytes = nullptr;
    size_t count = 0;
    if (pixWriteMemJpeg(&bytes, &count, pix, quality, 0) != 0) return 1;
    // Owns the bytes from here on.
    *pcid = l_generateJpegDataMem(bytes, count, 0);
    return *pcid == nullptr;
}

ocr_document *ocr_document_create(const char *directory, size_t byte_limit, char *error, size_t capacity) {
    const char *message = "no memory for a PDF";
    try {
        auto document = std::make_unique<ocr_document>();
        document->byte_limit = byte_limit;
        document->renderer = renderer_into(*document, directory);
        if (document->renderer->BeginDocument("")) return document.release();
        message = "the document cannot be begun";
    } catch (...) {
        // Only memory can be at fault.
    }
    if (capacity > 0) std::snprintf(error, capacity, "%s", message);
    return nullptr;
}

bool ocr_document_is_full(const ocr_document *document) { return document->is_full; }

const uint8_t *ocr_document_finish(ocr_document *document, size_t *byte_count) {
    *byte_count = 0;
    try {
        if (document->renderer == nullptr) return nullptr;
        const bool is_ended = document->renderer->EndDocument() && document->renderer->happy();
        // Only closing the stream gives the last bytes.
        document->renderer.reset();
        if (!is_ended || document->is_full || document->has_failed || !forget_date(document->bytes)) return nullptr;
    } catch (...) {
        return nullptr;
    }
    *byte_count = document->bytes.size();
    return reinterpret_cast<const uint8_t *>(document->bytes.data());
}

void ocr_document_free(ocr_document *document) {
    try {
        delete document;
    } catch (...) {
        // A destructor that throws has nothing to tell that the next job needs.
    }
}

}  // extern "C"
