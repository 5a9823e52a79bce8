#include "fast_engine.h"

#include <dlfcn.h>
#include <leptonica/allheaders.h>
#include <link.h>
#include <tesseract/baseapi.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <memory>

#include "borrowed.h"
#include "class_sizes.h"
#include "detour.h"
#include "library_version.h"
#include "loading.h"
#include "one_thread.h"

namespace fast {

namespace {

// Those whose sources were compared with `library_types.h` and with the functions that are replaced.
constexpr const char *known_versions[] = {"5.3.0", "5.3.4", "5.5.0", "5.5.1", "5.5.2", "5.5.3", "5.5.7"};

std::string why_unknown() {
    const char *version = tesseract::TessBaseAPI::Version();
    const auto is_version = [&](const char *known) { return std::strcmp(known, version) == 0; };
    if (std::none_of(std::begin(known_versions), std::end(known_versions), is_version))
        return std::string("libtesseract ") + version + " is not known";
    // A build with double-precision networks has tables twice as large.
    Dl_info place;
    ElfW(Sym) *table = nullptr;
    void *values = dlsym(RTLD_DEFAULT, "_ZN9tesseract9TanhTableE");
    if (values == nullptr || dladdr1(values, &place, reinterpret_cast<void **>(&table), RTLD_DL_SYMENT) == 0 ||
        table == nullptr || table->st_size != 4096 * sizeof(float))
        return "libtesseract was built with other numbers";
    return "";
}

struct PixDeleter {
    void operator()(Pix *image) const { pixDestroy(&image); }
};

// Lines of text in leptonica's built-in letters, with a ruled line between them.
std::unique_ptr<Pix, PixDeleter> sample() {
    std::unique_ptr<Pix, PixDeleter> page(pixCreate(480, 220, 8));
    pixSetAllArbitrary(page.get(), 255);
    L_Bmf *letters = bmfCreate(nullptr, 20);
    int y = 60;
    for (const char *line : {"The quick brown fox,", "Sum  12.50   0.75"}) {
        int width, overflow;
        pixSetTextline(page.get(), letters, line, 0, 60, y, &width, &overflow);
        y += 100;
    }
    pixRenderLineArb(page.get(), 60, 100, 420, 100, 3, 0, 0, 0);
    bmfDestroy(&letters);
    return page;
}

std::string outputs(tesseract::TessBaseAPI &api, Pix *page) {
    // The older classifier learns from each page.
    api.ClearAdaptiveClassifier();
    api.SetImage(page);
    std::string all;
    if (api.Recognize(nullptr) != 0) return all;
    for (const char *output : {api.GetUTF8Text(), api.GetTSVText(0), api.GetHOCRText(0)}) {
        if (output != nullptr) all += output;
        delete[] output;
    }
    api.Clear();
    return all;
}

}  // namespace

bool library::is_revised() {
    static const bool is_later = strverscmp(tesseract::TessBaseAPI::Version(), "5.5.3") > 0;
    return is_later;
}

std::string prepare() {
    std::string reason = why_unknown();
    if (reason.empty()) reason = BorrowedSymbol::find_all();
    if (reason.empty()) reason = Detour::install();
    if (!reason.empty()) return reason;
    load_less();
    watch_prototypes();
    return "";
}

void use(bool is_fast) {
    for (Detour *detour : Detour::all()) detour->use(is_fast);
}

std::string start(tesseract::TessBaseAPI &api) {
    const OneThread one_thread;
    const auto page = sample();
    const auto mode = api.GetPageSegMode();
    api.SetPageSegMode(tesseract::PSM_AUTO);
    use(false);
    const std::string expected = outputs(api, page.get());
    use(true);
    const std::string found = outputs(api, page.get());
    api.SetPageSegMode(mode);
    if (!expected.empty() && found == expected) return "";
    use(false);
    return expected.empty() ? "the library does not read the sample" : "results differ from the library's";
}

}  // namespace fast
