// What a document says of itself: that it is a portfolio, signed, or PDF/A. No exception leaves this file.

#include "contents.h"

#include <qpdf/QPDFEmbeddedFileDocumentHelper.hh>

#include <cstdio>

namespace {

constexpr size_t field_limit = 100000;
constexpr size_t metadata_byte_limit = 4 << 20;

} // namespace

bool pdf_contents_is_portfolio(pdf_contents *contents, char *names, size_t capacity) {
    try {
        if (!contents->document.getRoot().getKey("/Collection").isDictionary()) return false;
        std::string list;
        for (const auto &[key, file] : QPDFEmbeddedFileDocumentHelper(contents->document).getEmbeddedFiles()) {
            const std::string name = file->getFilename();
            if (list.size() < capacity) list += (list.empty() ? "" : ", ") + (name.empty() ? key : name);
        }
        std::snprintf(names, capacity, "%s", list.c_str());
        return !list.empty();
    } catch (...) {
        return false;
    }
}

bool pdf_contents_is_signed(pdf_contents *contents) {
    try {
        auto root = contents->document.getRoot(), form = root.getKey("/AcroForm");
        if (root.getKey("/Perms").isDictionary()) return true;
        if (!form.isDictionary() || !form.getKey("/Fields").isArray()) return false;
        std::vector<QPDFObjectHandle> fields = form.getKey("/Fields").getArrayAsVector();
        for (size_t index = 0; index < fields.size() && fields.size() < field_limit; index++) {
            if (!fields[index].isDictionary()) continue;
            auto value = fields[index].getKey("/V"), kids = fields[index].getKey("/Kids");
            if (value.isDictionary() && value.hasKey("/ByteRange")) return true;
            if (!kids.isArray()) continue;
            for (const auto &kid : kids.getArrayAsVector()) fields.push_back(kid);
        }
    } catch (...) {
        // A form that cannot be read holds no signature that anybody could check.
    }
    return false;
}

bool pdf_contents_is_archival(pdf_contents *contents) {
    try {
        std::string metadata;
        pdf::Collector collector(metadata, metadata_byte_limit);
        auto stream = contents->document.getRoot().getKey("/Metadata");
        if (stream.isStream()) stream.pipeStreamData(&collector, nullptr, 0, qpdf_dl_specialized, true, false);
        return metadata.find("pdfaid:part") != std::string::npos;
    } catch (...) {
        return false;
    }
}
