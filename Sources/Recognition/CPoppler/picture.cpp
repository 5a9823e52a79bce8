// An image inside a PDF as a file that decoders of images read: the same pixels as poppler would draw, none of them scaled.

#include "contents.h"

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace {

void put(std::string &to, uint32_t value, int size) {
    for (int shift = 0; shift < size; shift++) to += static_cast<char>(value >> (8 * shift));
}

using pdf::Collector;

// Bytes before the pixels of a TIFF: they are unpacked behind them, so that no copy is needed.
constexpr size_t tiff_head = 8;

// The parts of a TIFF of one page, little-endian.
class TIFFWriter {
  public:
    // With the tags that every page has. `depths` has the bits of each sample of a pixel.
    TIFFWriter(uint32_t width, uint32_t height, const std::vector<uint32_t> &depths, uint32_t compression, uint32_t photometric) {
        add(256, 4, {width});
        add(257, 4, {height});
        add(258, 3, depths);
        add(259, 3, {compression});
        add(262, 3, {photometric});
        add(277, 3, {static_cast<uint32_t>(depths.size())});
    }

    void add(uint16_t tag, uint16_t type, std::vector<uint32_t> values) { entries.push_back({tag, type, std::move(values)}); }

    // The file around `tiff_head` bytes and the pixels behind them, in strips of `strip_size` bytes, whose tags are added here.
    std::string file(std::string file, size_t strip_size) {
        const size_t end = file.size();
        std::vector<uint32_t> offsets, counts;
        for (size_t start = tiff_head; start < end || start == tiff_head; start += strip_size) {
            offsets.push_back(static_cast<uint32_t>(start));
            counts.push_back(static_cast<uint32_t>(std::min(strip_size, end - start)));
        }
        // Strips that are missing begin where the pixels end.
        while (offsets.size() < strip_count) {
            offsets.push_back(static_cast<uint32_t>(end));
            counts.push_back(0);
        }
        add(273, 4, offsets);
        add(279, 4, counts);
        std::sort(entries.begin(), entries.end(), [](const Entry &a, const Entry &b) { return a.tag < b.tag; });
        if (file.size() % 2 != 0) file += '\0';
        std::string head("II*\0", 4);
        put(head, static_cast<uint32_t>(file.size()), 4);
        file.replace(0, tiff_head, head);
        const size_t behind = file.size() + 2 + 12 * entries.size() + 4;
        std::string directory, more;
        put(directory, static_cast<uint32_t>(entries.size()), 2);
        for (const Entry &entry : entries) {
            put(directory, entry.tag, 2);
            put(directory, entry.type, 2);
            put(directory, static_cast<uint32_t>(entry.values.size()), 4);
            std::string value;
            for (const uint32_t number : entry.values) put(value, number, entry.type == 3 ? 2 : 4);
            if (value.size() > 4) {
                put(directory, static_cast<uint32_t>(behind + more.size()), 4);
                more += value;
            } else {
                value.resize(4);
                directory += value;
            }
        }
        put(directory, 0, 4);
        file += directory;
        file += more;
        return file;
    }

    size_t strip_count = 1;

  private:
    struct Entry {
        uint16_t tag, type;
        std::vector<uint32_t> values;
    };
    std::vector<Entry> entries;
};

// What the samples of an image mean.
struct Colours {
    // Samples of a pixel; 0 for colours that are left to poppler.
    int count = 0;
    // Red, green and blue of each number, where the samples are such.
    std::string palette;
};

Colours colours_of(QPDFObjectHandle space) {
    if (space.isName()) {
        const std::string name = space.getName();
        if (name == "/DeviceGray" || name == "/G" || name == "/CalGray") return {1, ""};
        if (name == "/DeviceRGB" || name == "/RGB" || name == "/CalRGB") return {3, ""};
        return {};
    }
    if (!space.isArray() || space.getArrayNItems() < 2 || !space.getArrayItem(0).isName()) return {};
    const std::string name = space.getArrayItem(0).getName();
    if (name == "/CalGray") return {1, ""};
    if (name == "/CalRGB") return {3, ""};
    if (name == "/ICCBased" && space.getArrayItem(1).isStream()) {
        auto count = space.getArrayItem(1).getDict().getKey("/N");
        if (count.isInteger() && (count.getIntValue() == 1 || count.getIntValue() == 3)) {
            return {static_cast<int>(count.getIntValue()), ""};
        }
    }
    if ((name == "/Indexed" || name == "/I") && space.getArrayNItems() == 4) {
        const Colours base = colours_of(space.getArrayItem(1));
        auto table = space.getArrayItem(3);
        std::string bytes;
        if (table.isString()) bytes = table.getStringValue();
        if (table.isStream()) {
            Collector collector(bytes, 768);
            QPDFObjectHandle(table).pipeStreamData(&collector, nullptr, 0, qpdf_dl_specialized, true, false);
        }
        if ((base.count != 1 && base.count != 3) || !base.palette.empty() || bytes.empty()) return {};
        std::string palette;
        for (size_t index = 0; index + base.count <= bytes.size() && palette.size() < 768; index += base.count) {
            for (int part = 0; part < 3; part++) palette += bytes[index + (base.count == 3 ? part : 0)];
        }
        return {1, palette};
    }
    return {};
}

// Whether the samples are as they are, turned round, or neither.
enum class Order { usual, inverted, other };

Order order_of(QPDFObjectHandle decode, int count, bool has_palette) {
    if (decode.isNull()) return Order::usual;
    if (!decode.isArray() || decode.getArrayNItems() != 2 * count || has_palette) return Order::other;
    int usual = 0, inverted = 0;
    for (int index = 0; index < count; index++) {
        const double from = decode.getArrayItem(2 * index).getNumericValue();
        const double to = decode.getArrayItem(2 * index + 1).getNumericValue();
        usual += from == 0 && to == 1;
        inverted += from == 1 && to == 0;
    }
    return usual == count ? Order::usual : inverted == count ? Order::inverted : Order::other;
}

uint32_t size_of(QPDFObjectHandle dictionary, const char *key) {
    auto value = dictionary.getKey(key);
    const long long number = value.isInteger() ? value.getIntValue() : 0;
    return number > 0 && number < 1 << 20 ? static_cast<uint32_t>(number) : 0;
}

std::string raw_bytes(QPDFObjectHandle image) {
    auto buffer = image.getRawStreamData();
    return std::string(reinterpret_cast<const char *>(buffer->getBuffer()), buffer->getSize());
}

std::string fax(QPDFObjectHandle image, QPDFObjectHandle parameters, Order order, uint32_t width, uint32_t height) {
    if (!parameters.isDictionary()) return "";
    auto kind = parameters.getKey("/K"), aligned = parameters.getKey("/EncodedByteAlign");
    auto columns = parameters.getKey("/Columns"), black = parameters.getKey("/BlackIs1");
    // Only group 4 is written in one way.
    if (!kind.isInteger() || kind.getIntValue() >= 0 || pdf::is_true(aligned)) return "";
    if ((columns.isInteger() ? columns.getIntValue() : 1728) != width || order == Order::other) return "";
    const bool is_inverted = pdf::is_true(black) != (order == Order::inverted);
    TIFFWriter writer(width, height, {1}, 4, is_inverted ? 1 : 0);
    writer.add(278, 4, {height});
    const std::string bytes = std::string(tiff_head, '\0') + raw_bytes(image);
    return writer.file(bytes, bytes.size());
}

// Undoes a filter of PNG over a row, from the row above (ISO/IEC 15948 §9).
void unfilter(uint8_t filter, uint8_t *row, const uint8_t *above, size_t count, size_t step) {
    for (size_t index = 0; index < count; index++) {
        const int left = index >= step ? row[index - step] : 0, up = above[index];
        const int corner = index >= step ? above[index - step] : 0;
        int guess = 0;
        if (filter == 1) guess = left;
        if (filter == 2) guess = up;
        if (filter == 3) guess = (left + up) / 2;
        if (filter == 4) {
            const int to_left = std::abs(up - corner), to_up = std::abs(left - corner);
            const int to_corner = std::abs(left + up - 2 * corner);
            guess = to_left <= to_up && to_left <= to_corner ? left : to_up <= to_corner ? up : corner;
        }
        row[index] = static_cast<uint8_t>(row[index] + guess);
    }
}

// How a deflated image is packed; none where it has other filters, or a predictor that is not PNG's.
struct Deflated {
    bool is_one = false;
    bool has_predictor = false;
};

Deflated deflated(QPDFObjectHandle image) {
    auto dictionary = image.getDict();
    auto filter = dictionary.getKey("/Filter"), parameters = dictionary.getKey("/DecodeParms");
    if (filter.isArray() && filter.getArrayNItems() == 1) filter = filter.getArrayItem(0);
    if (parameters.isArray() && parameters.getArrayNItems() == 1) parameters = parameters.getArrayItem(0);
    if (!filter.isNameAndEquals("/FlateDecode") && !filter.isNameAndEquals("/Fl")) return {};
    auto predictor = parameters.isDictionary() ? parameters.getKey("/Predictor") : QPDFObjectHandle::newNull();
    const long long kind = predictor.isInteger() ? predictor.getIntValue() : 1;
    return {kind == 1 || kind >= 10, kind >= 10};
}

// Unpacks into `room` bytes at `to`, and up to `excess` more nowhere: behind them stands the checksum. Gives how many there are;
// `words` says what is wrong.
size_t unpack(const std::string &packed, uint8_t *to, size_t room, size_t excess, std::string &words) {
    z_stream stream{};
    if (packed.size() > UINT32_MAX || room > UINT32_MAX || inflateInit(&stream) != Z_OK) return 0;
    stream.next_in = reinterpret_cast<Bytef *>(const_cast<char *>(packed.data()));
    stream.avail_in = static_cast<uInt>(packed.size());
    stream.next_out = to;
    stream.avail_out = static_cast<uInt>(room);
    int result = inflate(&stream, Z_NO_FLUSH);
    while (result == Z_OK && stream.avail_out > 0 && stream.avail_in > 0) result = inflate(&stream, Z_NO_FLUSH);
    const size_t count = room - stream.avail_out;
    uint8_t rest[1 << 15];
    for (size_t sum = 0; sum < excess && (result == Z_OK || result == Z_BUF_ERROR) && stream.avail_in > 0; sum += sizeof rest) {
        stream.next_out = rest;
        stream.avail_out = sizeof rest;
        result = inflate(&stream, Z_NO_FLUSH);
    }
    if (result == Z_DATA_ERROR) words = stream.msg != nullptr ? stream.msg : "the image is damaged";
    inflateEnd(&stream);
    return count;
}

// The rows of a deflated image behind the head of a file, as far as they can be unpacked.
std::string deflated_rows(QPDFObjectHandle image, bool has_predictor, uint32_t pixel_bits, size_t row, size_t height, std::string &words) {
    const size_t stored = row + (has_predictor ? 1 : 0);
    std::string file(tiff_head + stored * height, '\0');
    auto *rows = reinterpret_cast<uint8_t *>(file.data()) + tiff_head;
    const size_t size = unpack(raw_bytes(image), rows, stored * height, 1 << 20, words);
    // Pixels that are too few and end in a wrong checksum have lost their places; of the right number some may be wrong. Behind any
    // other error there are none.
    const bool is_displaced = words == "incorrect data check" && size < stored * height;
    const size_t count = is_displaced ? 0 : size / stored;
    if (has_predictor) {
        const std::vector<uint8_t> nothing(row, 0);
        const uint8_t *above = nothing.data();
        for (size_t index = 0; index < count; index++) {
            const uint8_t filter = rows[index * stored];
            uint8_t *line = rows + index * row;
            std::memmove(line, rows + index * stored + 1, row);
            unfilter(filter, line, above, row, std::max<size_t>(pixel_bits / 8, 1));
            above = line;
        }
    }
    file.resize(tiff_head + row * count);
    return file;
}

std::string plain(
    QPDFObjectHandle image, const Colours &colours, Order order, uint32_t width, uint32_t height, std::string &words) {
    const uint32_t depth = size_of(image.getDict(), "/BitsPerComponent");
    if (depth != 1 && depth != 2 && depth != 4 && depth != 8 && depth != 16) return "";
    if (colours.count == 0 || order == Order::other || (colours.count == 3 && (depth < 8 || order != Order::usual))) return "";
    if (!colours.palette.empty() && depth > 8) return "";
    const size_t row = (static_cast<size_t>(width) * colours.count * depth + 7) / 8;
    // Offsets in the file have 32 bits; the directory comes last.
    if (row * height > UINT32_MAX - (64 << 20)) return "";
    std::string pixels(tiff_head, '\0');
    Collector collector(pixels, tiff_head + row * height);
    const Deflated packing = deflated(image);
    if (packing.is_one) {
        // qpdf gives nothing of such a stream that is damaged, and takes wrong checksums.
        pixels = deflated_rows(image, packing.has_predictor, colours.count * depth, row, height, words);
    } else {
        bool is_unpacked = false;
        const bool is_sound = image.pipeStreamData(&collector, &is_unpacked, 0, qpdf_dl_specialized, true, false);
        if (!is_unpacked) return "";
        if (!is_sound) words = "the image cannot be unpacked";
    }
    // TIFF has its 16 bits in the order of the file, PDF the high byte first.
    if (depth == 16) {
        for (size_t index = tiff_head; index + 1 < pixels.size(); index += 2) std::swap(pixels[index], pixels[index + 1]);
    }
    const bool has_palette = !colours.palette.empty();
    const uint32_t photometric = has_palette ? 3 : colours.count == 3 ? 2 : order == Order::inverted ? 0 : 1;
    TIFFWriter writer(width, height, std::vector<uint32_t>(colours.count, depth), 1, photometric);
    const uint32_t strip_rows = 16;
    writer.add(278, 4, {strip_rows});
    writer.strip_count = (height + strip_rows - 1) / strip_rows;
    if (has_palette) {
        std::vector<uint32_t> table(3u << depth, 0);
        for (size_t index = 0; index < colours.palette.size() / 3 && index < 1u << depth; index++) {
            for (size_t part = 0; part < 3; part++) {
                table[(part << depth) + index] = static_cast<uint8_t>(colours.palette[3 * index + part]) * 257u;
            }
        }
        writer.add(320, 3, table);
    }
    return writer.file(std::move(pixels), row * strip_rows);
}

// Whether the bytes of an image are a JPEG file.
bool is_jpeg(QPDFObjectHandle image) {
    auto filter = image.getDict().getKey("/Filter");
    if (filter.isArray() && filter.getArrayNItems() == 1) filter = filter.getArrayItem(0);
    return filter.isNameAndEquals("/DCTDecode") || filter.isNameAndEquals("/DCT");
}

// Whether an image is damaged in a way that poppler does not tell, as far as can be seen quickly.
bool is_doubtful(QPDFObjectHandle image) {
    if (is_jpeg(image)) {
        const std::string bytes = raw_bytes(image);
        const size_t end = bytes.rfind("\xFF\xD9");
        // Some writers put a few bytes behind it.
        return end == std::string::npos || end + 64 < bytes.size();
    }
    if (!deflated(image).is_one) return false;
    std::string words;
    uint8_t none = 0;
    const size_t most = 512 << 20;
    unpack(raw_bytes(image), &none, 0, most, words);
    return !words.empty();
}

// An image of a document as a file of its own, JPEG, JPEG 2000 or TIFF; "" where it has no such form. `words` says what cannot
// be unpacked. Throws what qpdf throws.
std::string picture(QPDFObjectHandle image, size_t pixel_limit, std::string &words) {
    auto dictionary = image.getDict();
    const uint32_t width = size_of(dictionary, "/Width"), height = size_of(dictionary, "/Height");
    if (width == 0 || height == 0 || static_cast<size_t>(width) * height > pixel_limit) return "";
    auto filter = dictionary.getKey("/Filter"), parameters = dictionary.getKey("/DecodeParms");
    if (filter.isArray() && filter.getArrayNItems() == 1) {
        filter = filter.getArrayItem(0);
        if (parameters.isArray() && parameters.getArrayNItems() > 0) parameters = parameters.getArrayItem(0);
    }
    const std::string name = filter.isName() ? filter.getName() : "";
    const Colours colours = colours_of(dictionary.getKey("/ColorSpace"));
    const Order order = order_of(dictionary.getKey("/Decode"), std::max(colours.count, 1), !colours.palette.empty());
    if (name == "/JPXDecode") {
        // It brings its own colours, unless the document has others for it.
        const bool has_own = dictionary.getKey("/ColorSpace").isNull();
        return order == Order::usual && (has_own || (colours.count > 0 && colours.palette.empty())) ? raw_bytes(image) : "";
    }
    if (is_jpeg(image)) {
        return order == Order::usual && colours.count > 0 && colours.palette.empty() ? raw_bytes(image) : "";
    }
    if (name == "/CCITTFaxDecode" || name == "/CCF") {
        return colours.count == 1 && colours.palette.empty() ? fax(image, parameters, order, width, height) : "";
    }
    return plain(image, colours, order, width, height, words);
}

// An image of a page, both from 0; null if there is none. Throws what qpdf throws.
const pdf::Image *image_at(pdf_contents &contents, size_t page_index, size_t image_index) {
    if (page_index >= contents.pages.size() || !pdf::follow(contents, static_cast<int>(page_index))) return nullptr;
    return image_index < contents.findings.images.size() ? &contents.findings.images[image_index] : nullptr;
}

} // namespace

bool pdf_contents_image(
    pdf_contents *contents, int page_index, int image_index, double *share, bool *is_doubtful, bool *is_jpeg) {
    return pdf::answer_or(false, [&] {
        const pdf::Image *image = image_at(*contents, page_index, image_index);
        if (image == nullptr) return false;
        const pdf::Box &sheet = contents->findings.sheet;
        *share = sheet.area() > 0 ? image->box.common(sheet).area() / sheet.area() : 0;
        *is_doubtful = ::is_doubtful(image->object);
        *is_jpeg = ::is_jpeg(image->object);
        return true;
    });
}

const uint8_t *pdf_contents_picture(
    pdf_contents *contents, int page_index, int image_index, size_t pixel_limit, size_t *byte_count, char *words,
    size_t capacity) {
    std::string said;
    contents->file = pdf::answer_or(std::string(), [&] {
        const pdf::Image *image = image_at(*contents, page_index, image_index);
        return image != nullptr ? picture(image->object, pixel_limit, said) : "";
    });
    std::snprintf(words, capacity, "%s", said.c_str());
    *byte_count = contents->file.size();
    return contents->file.empty() ? nullptr : reinterpret_cast<const uint8_t *>(contents->file.data());
}
