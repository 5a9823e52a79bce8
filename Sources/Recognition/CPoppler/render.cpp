// poppler's C++ interface behind C. No exception leaves this file.

#include <poppler/cpp/poppler-document.h>
#include <poppler/cpp/poppler-global.h>
#include <poppler/cpp/poppler-image.h>
#include <poppler/cpp/poppler-page-renderer.h>
#include <poppler/cpp/poppler-page.h>

#include <endian.h>
#include <iconv.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <new>
#include <string>
#include <vector>

#include "CPoppler.h"

struct pdf_document {
    std::unique_ptr<poppler::document> document;
    // Of the page whose text was asked for last.
    std::vector<std::vector<pdf_character>> characters;
    std::vector<pdf_word> words;
};

namespace {

thread_local std::string first_message;

// poppler prints to standard error unless it is given this.
void note(const std::string &message, void *) {
    // Of a bare code stream of JPEG 2000 it complains until it tries another way: that counts.
    if (message.find("trying as J") != std::string::npos) {
        first_message.clear();
        return;
    }
    // These mean that text is not drawn, which the caller must hear of.
    const bool loses_text = message.find("Missing language pack") != std::string::npos || message.find("Couldn't find a font") != std::string::npos;
    // OpenJPEG's own messages end a line. They may be mere warnings, so poppler's count before them.
    const bool follows_codec = first_message.size() >= 4 && first_message.compare(first_message.size() - 4, 4, "<0a>") == 0;
    if (first_message.empty() || loses_text || follows_codec) first_message = message.substr(0, 300);
}

void begin() {
    first_message.clear();
    poppler::set_debug_error_function(note, nullptr);
}

std::unique_ptr<poppler::page> page_of(pdf_document *document, int index) {
    if (index < 0 || index >= document->document->pages()) return nullptr;
    return std::unique_ptr<poppler::page>(document->document->create_page(index));
}

// Not valid if the page cannot be rendered.
poppler::image rendered(pdf_document *document, int index, const pdf_region &region, poppler::image::format_enum format) {
    begin();
    const auto page = page_of(document, index);
    if (page == nullptr || region.width <= 0 || region.height <= 0) return {};
    poppler::page_renderer renderer;
    renderer.set_image_format(format);
    renderer.set_paper_color(0xFFFFFFFF);
    renderer.set_render_hint(poppler::page_renderer::antialiasing, true);
    renderer.set_render_hint(poppler::page_renderer::text_antialiasing, true);
    const poppler::image image =
        renderer.render_page(page.get(), region.dpi, region.dpi, region.left, region.top, region.width, region.height);
    return image.format() == format ? image : poppler::image();
}

// `fonts` numbers the names of the page's fonts.
std::vector<pdf_character> characters_of(const poppler::text_box &word, std::map<std::string, int> &fonts) {
    const poppler::ustring units = word.text();
    std::vector<pdf_character> characters;
    for (size_t unit = 0; unit < units.size(); unit++) {
        uint32_t code = units[unit];
        if (code >> 10 == 0xD800 >> 10 && unit + 1 < units.size()) code = 0x10000 + ((code & 0x3FF) << 10) + (units[++unit] & 0x3FF);
        const poppler::rectf at = word.char_bbox(characters.size());
        // poppler does not check the index of a font.
        if (at.is_empty() && at.left() == 0 && at.top() == 0) break;
        const int font = fonts.emplace(word.get_font_name(static_cast<int>(characters.size())), fonts.size()).first->second;
        // poppler puts the box of vertical script beside the middle of its column, and one glyph too early.
        const bool is_vertical = word.get_wmode(static_cast<int>(characters.size())) == poppler::text_box::vertical_wmode;
        const double size = is_vertical ? word.get_font_size() : 0;
        const int turns = word.rotation() & 3;
        const double along_x = turns == 0 ? size : turns == 2 ? -size : 0, along_y = turns == 1 ? size : turns == 3 ? -size : 0;
        const double x = along_x - along_y / 2, y = along_y + along_x / 2;
        characters.push_back({code, font, {at.left() + x, at.top() + y, at.right() + x, at.bottom() + y}});
    }
    return characters;
}

} // namespace

pdf_document *pdf_open(const uint8_t *bytes, size_t byte_count, int *status) {
    begin();
    *status = PDF_DAMAGED;
    if (byte_count > INT_MAX) *status = PDF_TOO_LARGE;
    if (byte_count == 0 || byte_count > INT_MAX) return nullptr;
    try {
        std::unique_ptr<poppler::document> document(
            poppler::document::load_from_raw_data(reinterpret_cast<const char *>(bytes), static_cast<int>(byte_count)));
        if (document == nullptr) return nullptr;
        if (document->is_locked()) {
            *status = PDF_LOCKED;
            return nullptr;
        }
        auto *opened = new pdf_document{std::move(document), {}, {}};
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

int pdf_page_count(const pdf_document *document) { return document->document->pages(); }

bool pdf_page_size(pdf_document *document, int index, double *width, double *height) {
    try {
        const auto page = page_of(document, index);
        if (page == nullptr) return false;
        // The renderer turns the page by its own orientation; the box is that of the unturned one.
        const auto box = page->page_rect(poppler::crop_box);
        const auto turn = page->orientation();
        const bool is_sideways = turn == poppler::page::landscape || turn == poppler::page::seascape;
        *width = is_sideways ? box.height() : box.width();
        *height = is_sideways ? box.width() : box.height();
        return true;
    } catch (...) {
        return false;
    }
}

bool pdf_render_grey(pdf_document *document, int index, pdf_region region, uint32_t *pixels, size_t row_word_count) {
    try {
        const int width = region.width, height = region.height;
        const poppler::image image = rendered(document, index, region, poppler::image::format_gray8);
        if (!image.is_valid() || 4 * row_word_count < static_cast<size_t>(width)) return false;
        const int rows = std::min(height, image.height());
        const size_t count = static_cast<size_t>(std::min(width, image.width()));
        for (int row = 0; row < height; row++) {
            uint32_t *to = pixels + row_word_count * static_cast<size_t>(row);
            const size_t drawn = row < rows ? count : 0;
            if (drawn > 0) std::memcpy(to, image.const_data() + static_cast<ptrdiff_t>(image.bytes_per_row()) * row, drawn);
            std::memset(reinterpret_cast<uint8_t *>(to) + drawn, 0xFF, 4 * row_word_count - drawn);
            for (size_t word = 0; word < row_word_count; word++) to[word] = be32toh(to[word]);
        }
        return true;
    } catch (...) {
        return false;
    }
}

bool pdf_render_colour(pdf_document *document, int index, pdf_region region, uint32_t *pixels) {
    try {
        const poppler::image image = rendered(document, index, region, poppler::image::format_argb32);
        if (!image.is_valid()) return false;
        for (int row = 0; row < region.height; row++) {
            const int drawn = row < image.height() ? image.width() : 0;
            const char *from = image.const_data() + (drawn > 0 ? static_cast<ptrdiff_t>(image.bytes_per_row()) * row : 0);
            for (int column = 0; column < region.width; column++) {
                uint32_t pixel = 0xFFFFFF;
                if (column < drawn) std::memcpy(&pixel, from + 4 * column, 4);
                *pixels++ = pixel << 8;
            }
        }
        return true;
    } catch (...) {
        return false;
    }
}

void pdf_prepare(const char *data_directory) {
    if (data_directory != nullptr) poppler::set_data_dir(data_directory);
    // Never closed, so that the C library keeps its module for UTF-16.
    (void)iconv_open("UTF-16LE", "UTF-8");
    (void)iconv_open("UTF-8", "UTF-16LE");
}

size_t pdf_page_words(pdf_document *document, int index, const pdf_word **words) {
    try {
        const auto page = page_of(document, index);
        if (page == nullptr) return 0;
        document->characters.clear();
        document->words.clear();
        std::map<std::string, int> fonts;
        for (const poppler::text_box &box : page->text_list(poppler::page::text_list_include_font)) {
            const auto &characters = document->characters.emplace_back(characters_of(box, fonts));
            document->words.push_back({characters.data(), characters.size(), box.get_font_size(), box.rotation(), box.has_space_after()});
        }
        *words = document->words.data();
        return document->words.size();
    } catch (...) {
        return 0;
    }
}

void pdf_message(char *buffer, size_t capacity) {
    if (capacity > 0) std::snprintf(buffer, capacity, "%s", first_message.c_str());
}
