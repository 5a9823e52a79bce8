// HEIC and AVIF, by libheif. Each top-level image is a page.

#include <cstring>
#include <vector>

#include "codec.h"

namespace {

// heif_error.
struct Status {
    int code, subcode;
    const char *message;
};

enum { colourspace_rgb = 1, channel_interleaved = 10, chroma_rgba = 11 };
// Versions of libheif report a missing decoder with any of these codes.
enum { unsupported_feature = 4, decoder_error = 7, plugin_error = 11 };

void require(Status status) {
    if (status.code == 0) return;
    const bool may_lack_decoder = status.code == unsupported_feature || status.code == decoder_error || status.code == plugin_error;
    throw std::runtime_error(
        std::string(status.message != nullptr ? status.message : "the file is damaged")
        + (may_lack_decoder ? "; newer systems need libheif-plugin-libde265 for HEIC and libheif-plugin-dav1d for AVIF" : ""));
}

class File : public ocr_coded {
  public:
    File(const uint8_t *bytes, size_t byte_count)
        : context(library.owned(library.call<void *>("heif_context_alloc"), "heif_context_free")) {
        require(library.call<Status>("heif_context_read_from_memory_without_copy", context.get(), bytes, byte_count, nullptr));
        const char *const threads = "heif_context_set_max_decoding_threads";
        if (library.has(threads)) library.call(threads, context.get(), 0);
        page_count = library.call<int>("heif_context_get_number_of_top_level_images", context.get());
        ids.resize(static_cast<size_t>(page_count));
        library.call<int>("heif_context_get_list_of_top_level_image_IDs", context.get(), ids.data(), page_count);
    }

    void size(int index, int &width, int &height) override {
        const auto image = handle(index);
        width = library.call<int>("heif_image_handle_get_width", image.get());
        height = library.call<int>("heif_image_handle_get_height", image.get());
    }

    Pix *decode(int index) override {
        void *decoded = nullptr;
        require(library.call<Status>(
            "heif_decode_image", handle(index).get(), &decoded, int{colourspace_rgb}, int{chroma_rgba}, nullptr));
        const auto image = library.owned(decoded, "heif_image_release");
        const int channel = channel_interleaved;
        const int width = library.call<int>("heif_image_get_width", decoded, channel);
        const int height = library.call<int>("heif_image_get_height", decoded, channel);
        int stride = 0;
        const auto *rows = library.call<const uint8_t *>("heif_image_get_plane_readonly", decoded, channel, &stride);
        if (rows == nullptr || width <= 0 || stride / 4 < width) throw std::runtime_error("its samples cannot be converted");
        ocr::PixOwner page = ocr::owned(pixCreate(width, height, 32));
        for (size_t row = 0; row < static_cast<size_t>(height); row++) {
            std::memcpy(pixGetData(page.get()) + row * width, rows + row * stride, size_t{4} * width);
        }
        return ocr::from_rgba(std::move(page));
    }

  private:
    std::shared_ptr<void> handle(int index) const {
        void *image = nullptr;
        require(library.call<Status>("heif_context_get_image_handle", context.get(), ids.at(index), &image));
        return library.owned(image, "heif_image_handle_release");
    }

    const ocr::Library &library = ocr::heif_library();
    const std::shared_ptr<void> context;
    std::vector<uint32_t> ids;
};

}  // namespace

const ocr::Library &ocr::heif_library() {
    static const Library library = [] {
        const Library loaded({"libheif.so.1"});
        // Loads the decoders, where they are plug-ins.
        if (loaded.is_loaded() && loaded.has("heif_init")) loaded.call<Status>("heif_init", nullptr);
        return loaded;
    }();
    return library;
}

std::unique_ptr<ocr_coded> ocr::open_heif(const uint8_t *bytes, size_t byte_count) {
    return std::make_unique<File>(bytes, byte_count);
}
