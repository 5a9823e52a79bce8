// Opens documents with poppler, and keeps its complaints. No exception leaves this file.

#include "document.h"

#include <Error.h>
#include <ErrorCodes.h>
#include <GlobalParams.h>
#include <Page.h>

#include <climits>
#include <cstdio>
#include <mutex>

namespace {

constexpr size_t message_byte_limit = 300;

thread_local std::string first_message;

// poppler prints to standard error unless it is given this.
void note(ErrorCategory /*category*/, Goffset position, const char *text) {
    const std::string message = (position >= 0 ? "error (" + std::to_string(position) + "): " : "error: ") + text;
    const auto has = [&](const char *part) { return message.find(part) != std::string::npos; };
    // Of a bare code stream of JPEG 2000 it complains until it tries another way: that counts.
    if (has("trying as J")) return first_message.clear();
    const bool loses_text = has("Missing language pack") || has("Couldn't find a font");
    // OpenJPEG's own messages end a line. They may be mere warnings, so poppler's count before them.
    const bool follows_codec = first_message.ends_with("<0a>");
    if (first_message.empty() || loses_text || follows_codec) first_message = message.substr(0, message_byte_limit);
}

} // namespace

void pdf::begin_pass() { first_message.clear(); }

void pdf_prepare(const char *data_directory) {
    static std::once_flag once;
    std::call_once(once, [&] {
        setErrorCallback(note);
        globalParams = data_directory != nullptr ? std::make_unique<GlobalParams>(data_directory)
                                                 : std::make_unique<GlobalParams>();
    });
}

pdf_document *pdf_open(const uint8_t *bytes, size_t byte_count, int *status) {
    *status = byte_count > INT_MAX ? PDF_TOO_LARGE : PDF_DAMAGED;
    if (byte_count == 0 || byte_count > INT_MAX) return nullptr;
    try {
        pdf_prepare(nullptr);
        pdf::begin_pass();
        const auto *start = reinterpret_cast<const char *>(bytes);
        auto document = pdf::make_document(std::make_unique<MemStream>(start, 0, byte_count, pdf::null_object()));
        if (document->getErrorCode() == errEncrypted) *status = PDF_LOCKED;
        if (!document->isOk()) return nullptr;
        auto *opened = new pdf_document{std::move(document), {}};
        *status = PDF_OPENED;
        return opened;
    } catch (const std::bad_alloc &) {
        *status = PDF_OUT_OF_MEMORY;
    } catch (...) {
        *status = PDF_DAMAGED;
    }
    return nullptr;
}

void pdf_close(pdf_document *document) { delete document; }

int pdf_page_count(const pdf_document *document) { return document->document->getNumPages(); }

bool pdf_page_size(pdf_document *document, int index, double *width, double *height) {
    try {
        Page *page = index >= 0 && index < pdf_page_count(document) ? document->document->getPage(index + 1) : nullptr;
        if (page == nullptr) return false;
        const bool is_sideways = page->getRotate() == 90 || page->getRotate() == 270;
        *width = is_sideways ? page->getCropHeight() : page->getCropWidth();
        *height = is_sideways ? page->getCropWidth() : page->getCropHeight();
        return true;
    } catch (...) {
        return false;
    }
}

void pdf_message(char *buffer, size_t capacity) {
    if (capacity > 0) std::snprintf(buffer, capacity, "%s", first_message.c_str());
}
