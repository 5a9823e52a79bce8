// A document with its layers: the original, and behind it an incremental update (ISO 32000-1 §7.5.6). qpdf writes none itself.

#include <cstdlib>

#include "writing.h"

#include <qpdf/QPDFWriter.hh>

namespace {

class SinkPipeline : public Pipeline {
  public:
    explicit SinkPipeline(pdf_sink sink) : Pipeline("output", nullptr), sink(sink) {}
    void write(unsigned char const *data, size_t count) override { sink.take(sink.context, data, count); }
    void finish() override {}

  private:
    pdf_sink sink;
};

// Where the latest cross-reference section begins; -1 if the file does not say, or counts from another place than its start.
long long last_section(std::string_view file) {
    const std::string end(file.substr(file.size() - std::min<size_t>(file.size(), 1100)));
    const size_t mark = end.rfind("startxref");
    return file.substr(0, 5) == "%PDF-" && mark != std::string::npos ? std::atoll(end.c_str() + mark + 9) : -1;
}

void rewrite(pdf_contents &contents, pdf_sink sink) {
    if (pdf_contents_is_signed(&contents)) {
        throw std::runtime_error("it is signed, and encrypted or damaged: a text layer would destroy the signature");
    }
    SinkPipeline pipeline(sink);
    QPDFWriter writer(contents.document);
    writer.setOutputPipeline(&pipeline);
    writer.setStreamDataMode(qpdf_s_preserve);
    writer.setNewlineBeforeEndstream(true);
    if (contents.document.isEncrypted()) {
        writer.setStaticID(true);
    } else {
        writer.setDeterministicID(true);
    }
    writer.write();
}

void append_update(pdf_contents &contents, pdf::Output &output, long long previous) {
    output.write("\n");
    for (auto &[id, object] : contents.changes) {
        if (!object.isStream()) {
            output.write_object(id, object.unparseResolved());
            continue;
        }
        std::string keys;
        for (auto [key, value] : object.getDict().ditems()) {
            if (key != "/Length") keys += " " + QPDFObjectHandle::newName(key).unparse() + " " + value.unparse();
        }
        const auto bytes = object.getRawStreamData();
        output.write_stream(id, keys, {reinterpret_cast<const char *>(bytes->getBuffer()), bytes->getSize()});
    }
    auto trailer = contents.document.getTrailer();
    std::string keys = " /Prev " + std::to_string(previous);
    for (const std::string key : {"/Root", "/Info", "/ID"}) {
        if (trailer.hasKey(key)) keys += " " + key + " " + trailer.getKey(key).unparse();
    }
    output.finish(trailer.getKey("/Size").getIntValueAsInt(), keys, trailer.getKey("/Type").isNameAndEquals("/XRef"));
}

} // namespace

bool pdf_contents_write(pdf_contents *contents, const uint8_t *bytes, size_t byte_count, pdf_sink sink) {
    return pdf::attempt([&] {
        const std::string_view file(reinterpret_cast<const char *>(bytes), byte_count);
        const long long previous = last_section(file);
        const bool can_append = previous > 0 && !contents->is_damaged && !contents->document.isEncrypted();
        if (!contents->changes.empty() && !can_append) return rewrite(*contents, sink);
        pdf::Output output(sink);
        output.write(file);
        if (!contents->changes.empty()) append_update(*contents, output, previous);
    });
}
