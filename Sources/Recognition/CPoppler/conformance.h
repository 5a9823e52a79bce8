// Whether a new document may claim to be PDF/A, and which part and level of it (ISO 19005).
//
// Nothing is validated or converted. A claim is inherited from the documents whose pages are copied, as long as they
// agree and joining them breaks no rule.

#pragma once

// It configures qpdf's headers.
#include "contents.h"

namespace pdf {

// As in PDF/A-2b: '2' and 'B'. Each is 0 where there is none.
struct Claim {
    char part = 0;
    char level = 0;
};

// What the metadata of a document claims.
Claim claim_of(QPDF &document);

class Conformance {
public:
    // Before a document is copied behind `page_count` pages. Returns whether the result is to have its output intents.
    bool add_document(QPDF &document, int page_count);
    // For each object that is copied.
    void add_object(QPDFObjectHandle object);
    void add_image(const pdf_image &image);

    // Whether a document claimed PDF/A, or an image asked for it.
    [[nodiscard]] bool is_wanted() const { return has_request || inherited.part != 0; }
    // What the result may claim so far.
    [[nodiscard]] Claim claim(int page_count) const;
    [[nodiscard]] bool has_intent() const { return is_intent_copied; }

private:
    void require_components(int count);

    Claim inherited;
    bool has_request = false;
    bool is_broken = false;
    bool has_image = false;
    // JPEG 2000 or 16 bits, which PDF/A-1 does not know.
    bool has_newer_image = false;
    bool is_intent_copied = false;
    // Of the colour space that the pages' device colours need as output intent; 0 for any.
    int component_count = 0;
    // The definition of each spot colour, which must be the same throughout a file.
    std::map<std::string, std::string> separations;
};

// The XMP packet of a claim.
std::string metadata_of(Claim claim);

} // namespace pdf
