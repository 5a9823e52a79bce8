// DjVu, by DjVuLibre, which decodes on threads of its own and reports through a queue of messages.

#include "codec.h"

namespace {

enum { job_ok = 2, message_new_stream = 2, page_bitonal = 1, format_rgb_masks = 3, format_bits = 6, render_colour = 0 };

// ddjvu_message_newstream_s; every message begins so.
struct Message {
    int tag;
    void *context, *document, *page, *job;
    int stream;
};

// ddjvu_pageinfo_t and ddjvu_rect_t.
struct PageFacts {
    int width, height, resolution, rotation, version;
};
struct Area {
    int x, y;
    unsigned width, height;
};

class File : public ocr_coded {
  public:
    File(const uint8_t *bytes, size_t byte_count)
        : context(library.owned(library.call<void *>("ddjvu_context_create", "ocr-cluster"), "ddjvu_context_release")),
          document(library.call<void *>("ddjvu_document_create", context.get(), nullptr, 0)),
          job(library.owned(library.call<void *>("ddjvu_document_job", document), "ddjvu_job_release")) {
        library.call("ddjvu_stream_write", document, 0, bytes, static_cast<unsigned long>(byte_count));
        library.call("ddjvu_stream_close", document, 0, 0);
        await([&] { return library.call<int>("ddjvu_job_status", job.get()); });
        page_count = library.call<int>("ddjvu_document_get_pagenum", document);
    }

    void size(int index, int &width, int &height) override {
        PageFacts facts{};
        await([&] {
            return library.call<int>("ddjvu_document_get_pageinfo_imp", document, index, &facts, unsigned{sizeof facts});
        });
        width = facts.width;
        height = facts.height;
    }

    Pix *decode(int index) override {
        void *page = library.call<void *>("ddjvu_page_create_by_pageno", document, index);
        const auto page_job = library.owned(library.call<void *>("ddjvu_page_job", page), "ddjvu_job_release");
        await([&] { return library.call<int>("ddjvu_job_status", page_job.get()); });
        const int width = library.call<int>("ddjvu_page_get_width", page);
        const int height = library.call<int>("ddjvu_page_get_height", page);
        const bool is_bitonal = library.call<int>("ddjvu_page_get_type", page) == page_bitonal;
        unsigned masks[] = {0xFF000000, 0x00FF0000, 0x0000FF00};
        const int style = is_bitonal ? format_bits : format_rgb_masks;
        const auto format = library.owned(
            library.call<void *>("ddjvu_format_create", style, is_bitonal ? 0 : 3, is_bitonal ? nullptr : masks),
            "ddjvu_format_release");
        library.call("ddjvu_format_set_row_order", format.get(), 1);
        ocr::PixOwner image = ocr::owned(pixCreate(width, height, is_bitonal ? 1 : 32));
        const Area area{0, 0, static_cast<unsigned>(width), static_cast<unsigned>(height)};
        const unsigned long row_byte_count = 4ul * pixGetWpl(image.get());
        const bool has_picture = library.call<int>(
            "ddjvu_page_render", page, int{render_colour}, &area, &area, format.get(), row_byte_count, pixGetData(image.get()));
        if (!has_picture) pixSetBlackOrWhite(image.get(), L_SET_WHITE);
        if (is_bitonal) {
            pixEndianByteSwap(image.get());
            pixSetPadBits(image.get(), 0);
        }
        const int resolution = library.call<int>("ddjvu_page_get_resolution", page);
        pixSetResolution(image.get(), resolution, resolution);
        return image.release();
    }

  private:
    // Takes messages until `status` says that a job has ended; throws unless it ended well.
    template <typename Status> void await(const Status &status) {
        while (status() < job_ok) {
            const auto *message = library.call<const Message *>("ddjvu_message_wait", context.get());
            // An indirect document asks for the files of its pages, and would wait for them for ever.
            if (message->tag == message_new_stream && message->stream != 0) {
                is_indirect = true;
                library.call("ddjvu_stream_close", document, message->stream, 0);
            }
            library.call("ddjvu_message_pop", context.get());
        }
        if (status() == job_ok) return;
        throw std::runtime_error(
            is_indirect ? "its pages are in other files; bundle them with djvmcvt -b" : "the file is damaged or cut off");
    }

    const ocr::Library &library = ocr::djvu_library();
    const std::shared_ptr<void> context;
    void *const document;
    const std::shared_ptr<void> job;
    bool is_indirect = false;
};

}  // namespace

const ocr::Library &ocr::djvu_library() {
    static const Library library = [] {
        const Library loaded({"libdjvulibre.so.21"});
        // The first context reads the library's message files, which the sandbox would refuse later.
        if (loaded.is_loaded()) loaded.owned(loaded.call<void *>("ddjvu_context_create", ""), "ddjvu_context_release");
        return loaded;
    }();
    return library;
}

std::unique_ptr<ocr_coded> ocr::open_djvu(const uint8_t *bytes, size_t byte_count) {
    return std::make_unique<File>(bytes, byte_count);
}
