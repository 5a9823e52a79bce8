// What the files that write PDFs share. Their functions throw std::exception.

#pragma once

#include <zlib.h>

#include <exception>
#include <string_view>

#include "contents.h"

namespace pdf {

// The bytes of a file on their way to a sink, and where its objects begin.
class Output {
  public:
    explicit Output(pdf_sink sink) : sink(sink) {}

    void write(std::string_view bytes);
    void write_object(QPDFObjGen id, const std::string &text);
    // `keys` are those of the dictionary, without /Length.
    void write_stream(QPDFObjGen id, const std::string &keys, std::string_view bytes);
    // Ends the file with a cross-reference table, or a stream, of the objects that were written. `size` is above the number
    // of every object that the file had before, and `keys` are the trailer's others.
    void finish(int size, const std::string &keys, bool as_stream);
    // 32 hexadecimal digits that follow from the bytes so far.
    std::string identifier() const;

  private:
    void begin_object(QPDFObjGen id);

    pdf_sink sink;
    long long byte_count = 0;
    uLong crc = 0, adler = 1;
    std::map<QPDFObjGen, long long> offsets;
};

std::string deflated(const std::string &bytes);

// A number with at most nine decimals, and the six of a matrix. qpdf's own have five, too few for a layer.
std::string number_text(double value);
std::string matrix_text(const QPDFMatrix &matrix);

// Adds the font of layers to `contents`.
QPDFObjectHandle make_font(pdf_contents &contents);

// Add an object to `contents`, as one of its changes.
QPDFObjectHandle add_object(pdf_contents &contents, const std::string &text);
QPDFObjectHandle add_stream(pdf_contents &contents, const std::string &bytes);

// Unpacked operators by their form; those of the page itself under 0 0.
using Operators = std::map<QPDFObjGen, std::string>;

// What changes when a page, from 0, loses the text of some kinds (PDF_TEXT_*).
Operators without_text(pdf_contents &contents, int index, unsigned kinds);

void add_layer(pdf_contents &contents, int index, const pdf_layer &layer);

// The reason of this thread's latest failure.
std::string &writing_error();

// Runs `body`; false, with the reason kept, if it throws.
template <typename Body> bool attempt(const Body &body) {
    try {
        body();
        return true;
    } catch (const std::exception &exception) {
        writing_error() = exception.what();
    } catch (...) {
        writing_error() = "unknown exception";
    }
    return false;
}

} // namespace pdf
