// JPEG XL, by libjxl 0.7 or later.

#include <algorithm>
#include <climits>

#include "codec.h"

namespace {

// JxlDecoderStatus.
enum { needs_input = 2, needs_buffer = 5, has_header = 0x40, has_image = 0x1000 };

// The beginning of JxlBasicInfo, and room for the rest.
struct Header {
    int32_t has_container;
    uint32_t width, height, unused[8];
    int32_t has_animation;
    uint32_t rest[128];
};

// JxlPixelFormat: four samples of JXL_TYPE_UINT8.
struct PixelFormat {
    uint32_t channel_count = 4;
    int type = 2, endianness = 0;
    size_t alignment = 0;
};

class File : public ocr_coded {
  public:
    File(const uint8_t *bytes, size_t byte_count) : bytes(bytes), byte_count(byte_count) {
        const auto decoder = start(has_header);
        require(decoder.get(), has_header);
        if (library.call<int>("JxlDecoderGetBasicInfo", decoder.get(), &header) != 0) throw std::runtime_error("no header");
        has_more_frames = header.has_animation != 0;
    }

    void size(int, int &width, int &height) override {
        width = static_cast<int>(std::min<uint32_t>(header.width, INT_MAX));
        height = static_cast<int>(std::min<uint32_t>(header.height, INT_MAX));
    }

    Pix *decode(int index) override {
        int width = 0, height = 0;
        size(index, width, height);
        ocr::PixOwner page = ocr::owned(pixCreate(width, height, 32));
        const auto decoder = start(has_image);
        require(decoder.get(), needs_buffer);
        const PixelFormat format;
        const size_t count = size_t{4} * header.width * header.height;
        if (library.call<int>("JxlDecoderSetImageOutBuffer", decoder.get(), &format, pixGetData(page.get()), count) != 0) {
            throw std::runtime_error("its samples cannot be converted");
        }
        require(decoder.get(), has_image);
        return ocr::from_rgba(std::move(page));
    }

  private:
    std::shared_ptr<void> start(int events) const {
        const auto decoder = library.owned(library.call<void *>("JxlDecoderCreate", nullptr), "JxlDecoderDestroy");
        library.call<int>("JxlDecoderSubscribeEvents", decoder.get(), events);
        library.call<int>("JxlDecoderSetInput", decoder.get(), bytes, byte_count);
        return decoder;
    }

    void require(void *decoder, int wanted) const {
        const int status = library.call<int>("JxlDecoderProcessInput", decoder);
        if (status != wanted) throw std::runtime_error(status == needs_input ? "the file is cut off" : "the file is damaged");
    }

    const ocr::Library &library = ocr::jpeg_xl_library();
    const uint8_t *bytes;
    size_t byte_count;
    Header header{};
};

}  // namespace

const ocr::Library &ocr::jpeg_xl_library() {
    static const Library library(
        {"libjxl.so.0.12", "libjxl.so.0.11", "libjxl.so.0.10", "libjxl.so.0.9", "libjxl.so.0.8", "libjxl.so.0.7"});
    return library;
}

std::unique_ptr<ocr_coded> ocr::open_jpeg_xl(const uint8_t *bytes, size_t byte_count) {
    return std::make_unique<File>(bytes, byte_count);
}
