#include "conformance.h"

#include <cstring>
#include <utility>

using Object = QPDFObjectHandle;

namespace {

constexpr size_t metadata_byte_limit = 4 << 20;
// The longest array of PDF/A-1. All pages of a new document are in one.
constexpr int first_part_page_limit = 8191;
// Of the objects that define one spot colour.
constexpr size_t definition_object_limit = 10000;

// The first character of an XMP property, which is an attribute or an element; 0 if it is missing.
char property(const std::string &metadata, const std::string &name) {
    size_t position = metadata.find(name);
    if (position == std::string::npos || position == 0) return 0;
    position = metadata[position - 1] == '<' ? metadata.find('>', position) : position + name.size();
    position = metadata.find_first_not_of("=\"'> \t\r\n", position);
    return position == std::string::npos ? '\0' : metadata[position];
}

// A text that is equal for equal objects, whichever documents they are in.
std::string definition_of(const Object &root) {
    std::string text;
    std::vector<Object> objects = {root};
    for (size_t index = 0; index < objects.size() && objects.size() < definition_object_limit; index++) {
        Object object = objects[index];
        if (object.isStream()) {
            const auto bytes = object.getRawStreamData();
            text +=
                std::to_string(std::hash<std::string>()({bytes->getBuffer(), bytes->getBuffer() + bytes->getSize()}));
            objects.push_back(object.getDict());
        } else if (object.isDictionary()) {
            for (const auto &[key, value] : object.getDictAsMap())
                objects.insert(objects.end(), {Object::newName(key), value});
        } else if (object.isArray()) {
            for (const Object &element : object.getArrayAsVector()) objects.push_back(element);
        } else {
            text += " " + object.unparseResolved();
        }
    }
    return text;
}

// The number of components of a document's PDF/A output intent; 0 if it has none.
int intent_components(QPDF &document) {
    Object intents = document.getRoot().getKey("/OutputIntents");
    for (Object intent : intents.isArray() ? intents.getArrayAsVector() : std::vector<Object>()) {
        if (!intent.isDictionary() || !intent.getKey("/S").isNameAndEquals("/GTS_PDFA1")) continue;
        Object profile = intent.getKey("/DestOutputProfile");
        if (profile.isStream()) return profile.getDict().getKey("/N").getIntValueAsInt();
    }
    return 0;
}

} // namespace

pdf::Claim pdf::claim_of(QPDF &document) {
    std::string metadata;
    try {
        Collector collector(metadata, metadata_byte_limit);
        Object stream = document.getRoot().getKey("/Metadata");
        if (stream.isStream()) stream.pipeStreamData(&collector, nullptr, 0, qpdf_dl_specialized, true, false);
    } catch (const std::exception &) {
        return {};
    }
    const char part = property(metadata, "pdfaid:part");
    return part >= '1' && part <= '4' ? Claim{part, property(metadata, "pdfaid:conformance")} : Claim{};
}

bool pdf::Conformance::add_document(QPDF &document, int page_count) {
    const Claim own = claim_of(document);
    // A file that began with another page has the header of PDF 1.7, and part 4 needs 2.0.
    is_broken = is_broken || (own.part == '4' && inherited.part == 0 && page_count > 0);
    if (inherited.part == 0) inherited = own;
    // Part 3 only adds attachments to part 2. Each of the others allows something that the rest forbids.
    const auto family = [](char part) { return part == '3' ? '2' : part; };
    is_broken = is_broken || own.part == 0 || family(own.part) != family(inherited.part);
    inherited.part = std::max(inherited.part, own.part);
    if (own.level == 'B' || own.level == 'E') inherited.level = own.level;
    const int count = intent_components(document);
    if (count == 0) return false;
    require_components(count);
    return !is_broken && !std::exchange(is_intent_copied, true);
}

void pdf::Conformance::add_object(Object object) {
    if (is_broken || inherited.part == 0) return;
    // An attachment needs entries in the catalogue, and a signature covers the bytes of another file.
    if (object.isDictionary()) is_broken = object.hasKey("/EF") || object.hasKey("/ByteRange");
    if (!object.isArray() || object.getArrayNItems() != 4 || !object.getArrayItem(0).isNameAndEquals("/Separation"))
        return;
    const std::string definition = definition_of(object);
    const std::string &first = separations.emplace(object.getArrayItem(1).unparseResolved(), definition).first->second;
    is_broken = inherited.part != '1' && first != definition;
}

void pdf::Conformance::add_image(const pdf_image &image) {
    has_request = has_request || image.is_archival;
    if (image.keys == nullptr) return;
    has_image = true;
    is_broken = is_broken || !image.is_archival;
    for (const char *entry : {"/JPXDecode", "/BitsPerComponent 16"}) {
        has_newer_image = has_newer_image || std::strstr(image.keys, entry) != nullptr;
    }
    require_components(3);
}

void pdf::Conformance::require_components(int count) {
    is_broken = is_broken || (component_count != 0 && component_count != count);
    component_count = count;
}

pdf::Claim pdf::Conformance::claim(int page_count) const {
    if (is_broken || !is_wanted()) return {};
    // Level A needs the structure tree and level F attachments, neither of which is copied.
    switch (inherited.part) {
    case 0: return {'2', 'B'};
    case '1':
        // Our own sRGB profile is of a later version than this part allows.
        if (has_newer_image || (has_image && !is_intent_copied) || page_count > first_part_page_limit) return {};
        return {'1', 'B'};
    case '4': return {'4', inherited.level == 'E' ? 'E' : '\0'};
    default: return {inherited.part, inherited.level == 'B' ? 'B' : 'U'};
    }
}

std::string pdf::metadata_of(Claim claim) {
    std::string properties = std::string("<pdfaid:part>") + claim.part + "</pdfaid:part>";
    if (claim.level != 0) properties += std::string("<pdfaid:conformance>") + claim.level + "</pdfaid:conformance>";
    if (claim.part == '4') properties += "<pdfaid:rev>2020</pdfaid:rev>";
    return "<?xpacket begin=\"\xEF\xBB\xBF\" id=\"W5M0MpCehiHzreSzNTczkc9d\"?>\n"
           "<x:xmpmeta xmlns:x=\"adobe:ns:meta/\"><rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\">\n"
           "<rdf:Description rdf:about=\"\" xmlns:pdfaid=\"http://www.aiim.org/pdfa/ns/id/\">\n" +
           properties + "\n</rdf:Description></rdf:RDF></x:xmpmeta>\n<?xpacket end=\"w\"?>";
}
