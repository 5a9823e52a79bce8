// The syntax of a PDF file: objects, streams and cross-references (ISO 32000-1 §7.5).

#include <cmath>
#include <cstdio>

#include "writing.h"

void pdf::Output::write(std::string_view bytes) {
    const auto *start = reinterpret_cast<const uint8_t *>(bytes.data());
    if (bytes.empty()) return;
    // The ends of a piece tell documents apart well enough, and a scan is not read once more for it.
    const size_t sample = std::min<size_t>(bytes.size(), 4096);
    crc = crc32_z(crc, start, sample);
    adler = adler32_z(adler, start + bytes.size() - sample, sample);
    byte_count += static_cast<long long>(bytes.size());
    sink.take(sink.context, start, bytes.size());
}

std::string pdf::Output::identifier() const {
    char digits[40];
    std::snprintf(digits, sizeof digits, "%08lx%08lx%016llx", crc, adler, byte_count);
    return digits;
}

void pdf::Output::begin_object(QPDFObjGen id) {
    offsets[id] = byte_count;
    write(std::to_string(id.getObj()) + " " + std::to_string(id.getGen()) + " obj\n");
}

void pdf::Output::write_object(QPDFObjGen id, const std::string &text) {
    begin_object(id);
    write(text + "\nendobj\n");
}

void pdf::Output::write_stream(QPDFObjGen id, const std::string &keys, std::string_view bytes) {
    begin_object(id);
    write("<<" + keys + " /Length " + std::to_string(bytes.size()) + " >>\nstream\n");
    write(bytes);
    write("\nendstream\nendobj\n");
}

void pdf::Output::finish(int size, const std::string &keys, bool as_stream) {
    // A row of a table has ten digits.
    as_stream = as_stream || byte_count > 9'999'999'999;
    const long long start = byte_count;
    size = std::max(size, offsets.rbegin()->first.getObj() + 1);
    const QPDFObjGen own(size, 0);
    if (as_stream) offsets[own] = start;
    // Object 0 heads the list of free ones. Some readers take a table that does not begin with it for damaged.
    std::vector<std::pair<int, int>> sections = {{0, 1}};
    std::vector<std::string> rows = {as_stream ? std::string("\0\0\0\0\0\0\xFF\xFF", 8) : "0000000000 65535 f \n"};
    for (const auto &[id, offset] : offsets) {
        if (id.getObj() != sections.back().first + sections.back().second) {
            sections.emplace_back(id.getObj(), 0);
            rows.emplace_back();
        }
        sections.back().second += 1;
        if (as_stream) {
            const unsigned long long row = 1ULL << 56 | static_cast<unsigned long long>(offset) << 16 | (id.getGen() & 0xFFFF);
            for (int shift = 56; shift >= 0; shift -= 8) rows.back() += static_cast<char>(row >> shift);
        } else {
            char row[48];
            std::snprintf(row, sizeof row, "%010lld %05d n \n", offset, id.getGen());
            rows.back() += row;
        }
    }
    std::string index, body;
    for (size_t place = 0; place < sections.size(); place++) {
        const std::string range = std::to_string(sections[place].first) + " " + std::to_string(sections[place].second);
        index += " " + range;
        body += as_stream ? rows[place] : range + "\n" + rows[place];
    }
    if (as_stream) {
        write_stream(own, " /Type /XRef /W [1 5 2] /Index [" + index + " ] /Size " + std::to_string(size + 1) + keys, body);
    } else {
        write("xref\n" + body + "trailer\n<< /Size " + std::to_string(size) + keys + " >>\n");
    }
    write("startxref\n" + std::to_string(start) + "\n%%EOF\n");
}

std::string pdf::deflated(const std::string &bytes) {
    uLongf count = compressBound(bytes.size());
    std::string packed(count, 0);
    const auto *start = reinterpret_cast<const Bytef *>(bytes.data());
    if (compress(reinterpret_cast<Bytef *>(packed.data()), &count, start, bytes.size()) != Z_OK) throw std::bad_alloc();
    packed.resize(count);
    return packed;
}

std::string pdf::number_text(double value) {
    const long long unit = 1'000'000'000, parts = std::llround(std::min(std::fabs(value), 1e9) * unit);
    std::string text = std::to_string(parts / unit) + "." + std::to_string(unit + parts % unit).substr(1);
    text.erase(text.find_last_not_of('0') + 1);
    if (text.back() == '.') text.pop_back();
    return value < 0 && parts > 0 ? "-" + text : text;
}

std::string pdf::matrix_text(const QPDFMatrix &matrix) {
    std::string text;
    for (const double value : {matrix.a, matrix.b, matrix.c, matrix.d, matrix.e, matrix.f}) text += number_text(value) + " ";
    return text;
}

std::string &pdf::writing_error() {
    thread_local std::string reason;
    return reason;
}

const char *pdf_writing_error(void) { return pdf::writing_error().c_str(); }
