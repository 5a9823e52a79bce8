// A new document of images and of pages from other PDFs. Each object is written as soon as it is reached, so that memory does
// not grow with the book.

#include <lcms2.h>

#include <deque>

#include "conformance.h"
#include "writing.h"

#include <qpdf/QPDFPageObjectHelper.hh>

using Object = QPDFObjectHandle;

namespace {

constexpr int catalogue = 1, page_tree = 2;
constexpr int field_depth_limit = 32;
// Of the widgets that wait for the end of the document. Beyond it they keep their appearances, which may be outdated.
constexpr size_t held_byte_limit = 64 << 20;

struct HeldWidget {
    QPDFObjGen id;
    std::string keys, appearance;
};

std::string reference(int number) { return std::to_string(number) + " 0 R"; }

std::string_view view(const uint8_t *bytes, size_t count) { return {reinterpret_cast<const char *>(bytes), count}; }

std::string srgb_profile() {
    const std::unique_ptr<void, cmsBool (*)(void *)> profile(cmsCreate_sRGBProfile(), cmsCloseProfile);
    cmsUInt32Number count = 0;
    if (profile == nullptr || !cmsSaveProfileToMem(profile.get(), nullptr, &count)) throw std::bad_alloc();
    std::string bytes(count, 0);
    cmsSaveProfileToMem(profile.get(), bytes.data(), &count);
    // 1 January 2000 in place of now: equal pages are equal bytes.
    return bytes.replace(24, 12, std::string("\x07\xD0\0\1\0\1\0\0\0\0\0\0", 12));
}

} // namespace

struct pdf_writer {
    explicit pdf_writer(pdf_sink sink) : output(sink) {}

    void add_image(const pdf_image &image, const pdf_layer &layer) {
        pdf_contents contents;
        contents.document.emptyPDF();
        conformance.add_image(image);
        use(contents);
        std::string resources, drawing;
        if (image.keys != nullptr) {
            Object stand_in = pdf::add_object(contents, "<< >>");
            numbers[stand_in.getObjGen()] = write_image(image);
            resources = "/XObject << /Scan " + stand_in.unparse() + " >>";
            QPDFMatrix place(image.page_width, 0, 0, image.page_height, 0, 0);
            const double *m = image.matrix;
            place.concat(QPDFMatrix(m[0], m[1], m[2], m[3], m[4], m[5]));
            drawing = "q " + pdf::matrix_text(place) + "cm /Scan Do Q\n";
        }
        contents.pages.push_back(pdf::add_object(
            contents,
            "<< /Type /Page /MediaBox [0 0 " + pdf::number_text(image.page_width) + " " + pdf::number_text(image.page_height)
                + "] /Resources << " + resources + " >> /Contents " + pdf::add_stream(contents, drawing).unparse() + " >>"));
        // All pages of images share the font of the first.
        if (font != 0) {
            contents.font = pdf::add_object(contents, "<< >>");
            numbers[contents.font.getObjGen()] = font;
        }
        pdf::add_layer(contents, 0, layer);
        write_page(contents.pages[0]);
        if (contents.font.isInitialized()) font = numbers[contents.font.getObjGen()];
    }

    void copy_page(pdf_contents &contents, int index) {
        const bool gives_intents = source != contents.document.getUniqueId() && conformance.add_document(contents.document, page_count);
        use(contents);
        Object page = contents.pages.at(static_cast<size_t>(index));
        // Some programs list the images of all pages in the resources of each.
        QPDFPageObjectHelper(page).removeUnreferencedResources();
        has_stale_form = pdf::needs_appearances(contents.document.getRoot().getKey("/AcroForm"));
        copy_fields(page, contents.document.getRoot().getKey("/AcroForm"));
        if (page_count == 0 || gives_intents) colour_intents = text_of(contents.document.getRoot().getKey("/OutputIntents"));
        write_page(page);
    }

    // Documents whose form fields were copied. They share the names of their fields and fonts.
    int form_count = 0;
    // Some fields were of a document without a form.
    bool has_loose_fields = false;

    // The only page of a document that is rendered and thrown away.
    void copy_excerpt(pdf_contents &contents, int index, unsigned removed_text) {
        use(contents);
        replaced = pdf::without_text(contents, index, removed_text);
        keeps_appearances = pdf::needs_appearances(contents.document.getRoot().getKey("/AcroForm"));
        substitutes_values = contents.findings.needs_substitutes;
        omitted = contents.findings.icons;
        Object page = contents.pages.at(static_cast<size_t>(index)), root = contents.document.getRoot();
        Object resources = QPDFPageObjectHelper(page).getAttribute("/Resources", false);
        // What a pattern draws is not followed.
        if (resources.isDictionary() && resources.getKey("/XObject").isDictionary() && !contents.findings.has_pattern) {
            for (auto [name, object] : resources.getKey("/XObject").ditems()) {
                if (contents.findings.drawn.count(object.getObjGen()) == 0) omitted.insert(object.getObjGen());
            }
        }
        if (page.getKey("/Thumb").isStream()) omitted.insert(page.getKey("/Thumb").getObjGen());
        write_page(page);
        // Colours, and the fields that a viewer draws itself, depend on these.
        if (root.hasKey("/OutputIntents")) catalogue_keys += " /OutputIntents " + text_of(root.getKey("/OutputIntents"));
        if (root.hasKey("/AcroForm") && page.hasKey("/Annots")) catalogue_keys += " /AcroForm " + text_of(root.getKey("/AcroForm"));
        write_waiting();
    }

    void finish() {
        if (page_count == 0) throw std::runtime_error("it has no pages");
        write_held_widgets();
        std::string keys = catalogue_keys;
        if (!layers.all.empty()) {
            keys += " /OCProperties << /OCGs [" + layers.all + " ] /D << /Name (Default) /Order [" + layers.all + " ] /OFF ["
                    + layers.off + " ]" + (layers.automatic.empty() ? "" : " /AS [" + layers.automatic + " ]") + " >> >>";
        }
        if (form_count > 0) keys += " /AcroForm " + form_text();
        const pdf::Claim claim = conformance.claim(page_count);
        if (claim.part != 0) {
            if (!conformance.has_intent()) colour_intents = claim.part == '1' ? "null" : write_srgb_intent();
            output.write_stream(QPDFObjGen(++last_number, 0), " /Type /Metadata /Subtype /XML", pdf::metadata_of(claim));
            keys += " /Metadata " + reference(last_number);
        }
        // They would change the colours of other documents' pages.
        if ((source_count == 1 || claim.part != 0) && colour_intents != "null") keys += " /OutputIntents " + colour_intents;
        output.write_object(
            QPDFObjGen(page_tree, 0), "<< /Type /Pages /Count " + std::to_string(page_count) + " /Kids [" + kids + " ] >>");
        output.write_object(QPDFObjGen(catalogue, 0), "<< /Type /Catalog /Pages " + reference(page_tree) + keys + " >>");
        const std::string id = "<" + output.identifier() + ">";
        output.finish(0, " /Root " + reference(catalogue) + " /ID [" + id + id + "]", false);
    }

    bool lacks_conformance() const { return conformance.is_wanted() && conformance.claim(page_count).part == 0; }

  private:
    std::string write_srgb_intent() {
        output.write_stream(QPDFObjGen(++last_number, 0), " /N 3", srgb_profile());
        return "[<< /Type /OutputIntent /S /GTS_PDFA1 /OutputConditionIdentifier (sRGB) /DestOutputProfile " + reference(last_number) + " >>]";
    }

    // Objects of one document are copied once, however many of its pages have them.
    void use(pdf_contents &contents) {
        if (source == contents.document.getUniqueId()) return;
        if (source_count == 0) output.write(conformance.claim(0).part == '4' ? "%PDF-2.0\n%\xE2\xE3\xCF\xD3\n" : "%PDF-1.7\n%\xE2\xE3\xCF\xD3\n");
        numbers.clear();
        source = contents.document.getUniqueId();
        source_count += 1;
        copy_layers(contents.document.getRoot().getKey("/OCProperties"));
    }

    // A viewer draws a field from its value only if the catalogue has a form.
    void copy_fields(Object page, Object own_form) {
        for (QPDFAnnotationObjectHelper &widget : QPDFPageObjectHelper(page).getAnnotations("/Widget")) {
            form.is_stale = form.is_stale && pdf::needs_appearances(own_form);
            has_loose_fields = has_loose_fields || !own_form.isDictionary();
            if (!own_form.isDictionary()) return;
            if (form.source != source_count) {
                for (const char *key : {"/DA", "/Q"}) {
                    if (form_count == 0 && own_form.hasKey(key)) form.defaults += std::string(" ") + key + " " + text_of(own_form.getKey(key));
                }
                add_resources(own_form.getKey("/DR"));
                form.source = source_count;
                form_count += 1;
            }
            Object field = widget.getObjectHandle();
            for (int depth = 0; depth < field_depth_limit && field.getKey("/Parent").isDictionary(); depth++) field = field.getKey("/Parent");
            if (!field.isIndirect()) continue;
            for (const char *key : {"/DA", "/DR", "/Q"}) {
                if (form_count > 1 && own_form.hasKey(key) && !field.hasKey(key)) field.replaceKey(key, own_form.getKey(key));
            }
            if (const std::string name = text_of(field); form.names.insert(name).second) form.fields += " " + name;
        }
    }

    // The first resource of each name stays.
    void add_resources(Object given) {
        if (!given.isDictionary()) return;
        for (auto [kind, named] : given.ditems()) {
            if (!named.isDictionary()) continue;
            for (auto [name, object] : named.ditems()) {
                if (form.resources[kind].count(name) == 0) form.resources[kind][name] = text_of(object);
            }
        }
    }

    // /NeedAppearances holds for all fields, and would discard the appearances of the forms that did not ask for it. Beside
    // those, a field is drawn anew because it has no appearance. Which case it is may show only on the last page.
    void hold_widget(QPDFObjGen id, Object widget) {
        Object rest = widget.shallowCopy();
        rest.removeKey("/AP");
        form.held.push_back({id, keys_of(rest, false), form.is_stale ? " /AP " + text_of(widget.getKey("/AP")) : ""});
        form.held_bytes += form.held.back().keys.size() + form.held.back().appearance.size();
        if (!form.is_stale || form.held_bytes > held_byte_limit) write_held_widgets();
    }

    void write_held_widgets() {
        for (const HeldWidget &widget : form.held) {
            output.write_object(widget.id, "<<" + widget.keys + (form.is_stale ? widget.appearance : "") + " >>");
        }
        form.held.clear();
        form.held_bytes = 0;
    }

    std::string form_text() {
        std::string text = "<< /Fields [" + form.fields + " ]" + form.defaults + (form.is_stale ? " /NeedAppearances true" : "") + " /DR <<";
        for (const auto &[kind, named] : form.resources) {
            text += " " + Object::newName(kind).unparse() + " <<";
            for (const auto &[name, value] : named) text += " " + Object::newName(name).unparse() + " " + value;
            text += " >>";
        }
        return text + " >> >>";
    }

    // Optional content is switched off by the catalogue. Without it, a viewer would show all of it.
    void copy_layers(Object properties) {
        if (!properties.isDictionary() || !properties.getKey("/D").isDictionary()) return;
        Object usual = properties.getKey("/D");
        const auto elements = [](Object array) { return array.isArray() ? array.getArrayAsVector() : std::vector<Object>(); };
        std::map<QPDFObjGen, bool> is_off;
        for (Object layer : elements(usual.getKey("/ON"))) is_off[layer.getObjGen()] = false;
        for (Object layer : elements(usual.getKey("/OFF"))) is_off[layer.getObjGen()] = true;
        const bool are_others_off = usual.getKey("/BaseState").isNameAndEquals("/OFF");
        for (Object layer : elements(properties.getKey("/OCGs"))) {
            layers.all += " " + text_of(layer);
            if (is_off.emplace(layer.getObjGen(), are_others_off).first->second) layers.off += " " + text_of(layer);
        }
        for (Object usage : elements(usual.getKey("/AS"))) layers.automatic += " " + text_of(usage);
    }

    int write_image(const pdf_image &image) {
        std::string keys = std::string(" /Type /XObject /Subtype /Image ") + image.keys;
        if (image.profile_component_count > 0) {
            const std::string profile(view(image.profile, image.profile_byte_count));
            if (profile != last_profile.first) {
                last_profile = {profile, ++last_number};
                const std::string facts = " /Filter /FlateDecode /N " + std::to_string(image.profile_component_count);
                output.write_stream(QPDFObjGen(last_number, 0), facts, pdf::deflated(profile));
            }
            keys += " /ColorSpace [/ICCBased " + reference(last_profile.second) + "]";
        }
        output.write_stream(QPDFObjGen(++last_number, 0), keys, view(image.bytes, image.byte_count));
        return last_number;
    }

    void write_form(QPDFObjGen id, Object form, const std::string &operators) {
        Object dictionary = form.getDict().shallowCopy();
        for (const char *key : {"/Filter", "/DecodeParms"}) dictionary.removeKey(key);
        output.write_stream(id, keys_of(dictionary, true), operators);
    }

    void write_page(Object page) {
        const int number = numbers[page.getObjGen()] = ++last_number;
        Object own = page.shallowCopy();
        for (const char *key : {"/Resources", "/MediaBox", "/CropBox", "/Rotate"}) {
            own.replaceKey(key, QPDFPageObjectHelper(page).getAttribute(key, false));
        }
        for (const char *key : {"/Parent", "/StructParents", "/B"}) own.removeKey(key);
        std::string keys = " /Parent " + reference(page_tree);
        if (replaced.count(QPDFObjGen()) != 0) {
            own.removeKey("/Contents");
            output.write_stream(QPDFObjGen(++last_number, 0), "", replaced[QPDFObjGen()]);
            keys += " /Contents " + reference(last_number);
        }
        output.write_object(QPDFObjGen(number, 0), "<<" + keys_of(own, false) + keys + " >>");
        kids += (page_count++ % 16 == 0 ? "\n" : " ") + reference(number);
        write_waiting();
    }

    void write_waiting() {
        for (; !waiting.empty(); waiting.pop_front()) {
            Object object = waiting.front();
            const QPDFObjGen id(numbers[object.getObjGen()], 0);
            if (replaced.count(object.getObjGen()) != 0) {
                write_form(id, object, replaced[object.getObjGen()]);
            } else if (object.isStream()) {
                const auto bytes = object.getRawStreamData();
                output.write_stream(id, keys_of(object.getDict(), true), view(bytes->getBuffer(), bytes->getSize()));
            } else if (has_stale_form && object.isDictionaryOfType("", "/Widget") && object.hasKey("/AP") && pdf::is_drawn_from_value(object)) {
                hold_widget(id, object);
            } else {
                output.write_object(id, value_of(object));
            }
        }
    }

    std::string keys_of(Object dictionary, bool is_of_stream) {
        std::string text;
        for (auto [key, value] : dictionary.ditems()) {
            if (keeps_appearances && key == "/Subtype" && value.isNameAndEquals("/Widget") && pdf::cannot_be_redrawn(dictionary)) {
                value = Object::newName("/Stamp");
            }
            const bool is_value = ((key == "/V" || key == "/DV" || key == "/Opt") && !value.isName())
                                  || ((key == "/Contents" || key == "/RC" || key == "/CA") && value.isString());
            // It may use schemas that only the metadata of its own document declares.
            if (key == "/Metadata" && value.isStream() && conformance.is_wanted()) continue;
            if (is_value && substitutes_values) value = pdf::drawable_value(value, dictionary);
            if (!is_of_stream || key != "/Length") text += " " + Object::newName(key).unparse() + " " + text_of(value);
        }
        return text;
    }

    std::string value_of(Object object) {
        conformance.add_object(object);
        if (object.isDictionary()) return "<<" + keys_of(object, false) + " >>";
        if (!object.isArray()) return object.unparseResolved();
        std::string text = "[";
        for (auto element : object.aitems()) text += " " + text_of(element);
        return text + " ]";
    }

    // A direct object, or the reference to an indirect one, which is then written too.
    std::string text_of(Object object) {
        if (!object.isIndirect()) return value_of(object);
        auto known = numbers.find(object.getObjGen());
        if (known == numbers.end()) {
            if (omitted.count(object.getObjGen()) != 0 || object.isNull() || object.isDictionaryOfType("/Page") || object.isDictionaryOfType("/Pages")
                || object.isDictionaryOfType("/Catalog")) {
                return "null";
            }
            known = numbers.emplace(object.getObjGen(), ++last_number).first;
            waiting.push_back(object);
        }
        return reference(known->second);
    }

    pdf::Output output;
    pdf::Conformance conformance;
    int last_number = page_tree, font = 0, page_count = 0;
    std::string kids;
    std::pair<std::string, int> last_profile;
    // The document that is being copied from, the new numbers of its objects, and those of them that are not written yet.
    unsigned long long source = ~0ULL;
    std::map<QPDFObjGen, int> numbers;
    std::deque<Object> waiting;
    // The elements of the arrays that describe optional content.
    struct {
        std::string all, off, automatic;
    } layers;
    int source_count = 0;
    std::string colour_intents = "null";
    // The entries of the form, and the last document that has added to it.
    struct {
        std::string fields, defaults;
        // As PDF text, by their kind and name.
        std::map<std::string, std::map<std::string, std::string>> resources;
        std::vector<HeldWidget> held;
        size_t held_bytes = 0;
        std::set<std::string> names;
        // All fields so far are of forms that ask a viewer to draw them anew.
        bool is_stale = true;
        int source = 0;
    } form;
    // Of the document that is being copied from.
    bool has_stale_form = false;
    // Of an excerpt.
    std::string catalogue_keys;
    pdf::Operators replaced;
    std::set<QPDFObjGen> omitted;
    bool keeps_appearances = false;
    bool substitutes_values = false;
};

pdf_writer *pdf_writer_create(pdf_sink sink) {
    pdf_writer *writer = nullptr;
    pdf::attempt([&] { writer = new pdf_writer(sink); });
    return writer;
}

int pdf_writer_form_count(const pdf_writer *writer) { return writer->form_count + (writer->has_loose_fields ? 1 : 0); }

bool pdf_writer_lacks_conformance(const pdf_writer *writer) { return writer->lacks_conformance(); }

void pdf_writer_free(pdf_writer *writer) { delete writer; }

bool pdf_writer_add_image(pdf_writer *writer, const pdf_image *image, pdf_layer layer) {
    return pdf::attempt([&] { writer->add_image(*image, layer); });
}

bool pdf_writer_copy_page(pdf_writer *writer, pdf_contents *contents, int index) {
    return pdf::attempt([&] { writer->copy_page(*contents, index); });
}

bool pdf_contents_write_excerpt(pdf_contents *contents, int index, unsigned removed_text, pdf_sink sink) {
    return pdf::attempt([&] {
        pdf_writer writer(sink);
        writer.copy_excerpt(*contents, index, removed_text);
        writer.finish();
    });
}

bool pdf_writer_finish(pdf_writer *writer) {
    return pdf::attempt([&] { writer->finish(); });
}
