// Recognises a page with a library that is not what the fast engine expects, and prints what the engine says of it in the
// first line, behind it the text.
//
//     engine-faults none|version|symbol|member|result TESSDATA LANGUAGE IMAGE
//
// version: the library says that it is another; symbol: one that is borrowed does not exist; member: networks hold other values
// where the engine looks; result: a replaced function does not do what the library's does.

#include <dlfcn.h>
#include <leptonica/allheaders.h>
#include <tesseract/baseapi.h>

#include <cstdio>
#include <cstring>
#include <memory>
#include <string>

#include "borrowed.h"
#include "detour.h"
#include "fast_engine.h"
#include "library_types.h"

namespace {

std::string fault;

// The library does not look at the kind of a group of layers any more, once it is read.
fast::library::Layer *create_network(void *file) {
    fast::library::Layer *network = fast::original<create_network>(file);
    constexpr int group = 9;
    if (network != nullptr && network->type == group) network->type = 99;
    return network;
}

char *read_table(tesseract::TessBaseAPI *, int) {
    auto *text = new char[6];
    std::strcpy(text, "wrong");
    return text;
}

}  // namespace

// Before that of the library, for all that is linked into this program.
const char *tesseract::TessBaseAPI::Version() {
    if (fault == "version") return "5.9.9";
    return reinterpret_cast<const char *(*)()>(dlsym(RTLD_NEXT, "_ZN9tesseract11TessBaseAPI7VersionEv"))();
}

int main(int argc, char **argv) {
    if (argc != 5) return 64;
    fault = argv[1];
    setMsgSeverity(L_SEVERITY_NONE);
    std::unique_ptr<fast::BorrowedSymbol> missing;
    std::unique_ptr<fast::Detour> wrong;
    if (fault == "symbol") missing = std::make_unique<fast::Borrowed<int>>("_ZN9tesseract10no_such_nameE");
    if (fault == "result") wrong = std::make_unique<fast::Replaced<read_table>>("_ZN9tesseract11TessBaseAPI10GetTSVTextEi");
    if (fault == "member")
        wrong = std::make_unique<fast::Replaced<create_network>>("_ZN9tesseract7Network14CreateFromFileEPNS_5TFileE");

    std::string reason = fast::prepare();
    if (reason.empty()) fast::use(true);
    tesseract::TessBaseAPI api;
    if (api.Init(argv[2], argv[3], tesseract::OEM_LSTM_ONLY) != 0) return 1;
    if (reason.empty()) reason = fast::start(api);
    Pix *image = pixRead(argv[4]);
    if (image == nullptr) return 1;
    api.SetPageSegMode(tesseract::PSM_AUTO);
    api.SetImage(image);
    if (api.Recognize(nullptr) != 0) return 1;
    const std::unique_ptr<const char[]> text(api.GetUTF8Text()), table(api.GetTSVText(0));
    std::printf("%s%s\n%s%s", reason.empty() ? "fast" : reason.c_str(),
        fast::has_refused_network() ? ", networks by the library" : "", text.get(), table.get());
    pixDestroy(&image);
    api.End();
    return 0;
}
