// What a document says of itself: what it holds besides its pages, and whether it is signed or PDF/A.
// No exception leaves this file.

#include "conformance.h"

#include <qpdf/QPDFEmbeddedFileDocumentHelper.hh>

#include <cstdio>

namespace {

constexpr size_t field_limit = 100000;

} // namespace

int pdf_contents_attachments(pdf_contents *contents, char *names, size_t capacity) {
    std::string list;
    int count = 0;
    const auto add = [&](const std::string &name) {
        if (list.size() < capacity) list += (count == 0 ? "" : ", ") + (name.empty() ? "a file without a name" : name);
        count += 1;
    };
    try {
        for (const auto &[key, file] : QPDFEmbeddedFileDocumentHelper(contents->document).getEmbeddedFiles()) {
            add(file->getFilename().empty() ? key : file->getFilename());
        }
        for (QPDFObjectHandle page : contents->pages) {
            if (!page.isDictionary() || !page.getKey("/Annots").isArray()) continue;
            for (QPDFObjectHandle note : page.getKey("/Annots").getArrayAsVector()) {
                if (!note.isDictionary() || !note.getKey("/Subtype").isNameAndEquals("/FileAttachment")) continue;
                add(note.getKey("/FS").isDictionary() ? QPDFFileSpecObjectHelper(note.getKey("/FS")).getFilename() : "");
            }
        }
    } catch (...) {
        add("others, whose list is damaged");
    }
    std::snprintf(names, capacity, "%s", list.c_str());
    return count;
}

bool pdf_contents_is_portfolio(pdf_contents *contents) {
    return pdf::answer_or(false, [&] { return contents->document.getRoot().getKey("/Collection").isDictionary(); });
}

bool pdf_contents_has_bookmarks(pdf_contents *contents) {
    return pdf::answer_or(false, [&] {
        auto outline = contents->document.getRoot().getKey("/Outlines");
        return outline.isDictionary() && outline.getKey("/First").isDictionary();
    });
}

pdf_xfa pdf_contents_xfa(pdf_contents *contents) {
    return pdf::answer_or(PDF_XFA_NONE, [&] {
        auto root = contents->document.getRoot(), form = root.getKey("/AcroForm"), needs = root.getKey("/NeedsRendering");
        if (!form.isDictionary() || form.getKey("/XFA").isNull()) return PDF_XFA_NONE;
        return pdf::is_true(needs) ? PDF_XFA_DYNAMIC : PDF_XFA_STATIC;
    });
}

bool pdf_contents_is_signed(pdf_contents *contents) {
    try {
        auto root = contents->document.getRoot(), form = root.getKey("/AcroForm");
        // The other permissions are usage rights for Adobe Reader, which vouch for no content.
        if (root.getKey("/Perms").isDictionary() && root.getKey("/Perms").hasKey("/DocMDP")) return true;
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

bool pdf_contents_is_archival(pdf_contents *contents) { return pdf::claim_of(contents->document).part != 0; }
