// A faster libtesseract with the same results, to the byte.
//
// Some functions of the distribution's libtesseract and leptonica, in the memory of this process, get others in their place
// that do the same with less work. Nothing of them is used before both have recognised a small page alike; whatever is not
// known stays with the library.

#pragma once

#include <string>

namespace tesseract {
class TessBaseAPI;
}

namespace fast {

/// Redirects the library's functions; they still do their own work, but for the loading of languages, which leaves out what
/// only the old character classifier reads. To be called once, while the process has one thread and
/// may make memory executable. Gives the reason if that cannot be done; then nothing is changed.
std::string prepare();

/// Recognises a small drawn page with the library alone and with the engine, and uses the engine from then on if all
/// outputs are the same bytes. Gives the reason if not. After `prepare`, with a handle that has a language loaded.
std::string start(tesseract::TessBaseAPI &);

/// Whether the engine is known to give the library's results with a variable set so. That holds for those that the tests
/// compare, and for an assignment that changes nothing in the handle. The handle must have its variables, which
/// `SetPageSegMode` creates.
bool is_verified(const tesseract::TessBaseAPI &, const char *name, const char *value);

/// Uses the engine, or leaves all to the library, from now on. After `start` or `SelfTest::resume`, between two pages.
///
/// With the engine, `SetImage` may share the caller's pixels. The caller may destroy its image, but not change it before `Clear`.
void use(bool is_fast);

/// The instructions that networks are computed with, such as "AVX2"; null where the processor has none that are used, and
/// networks stay with the library.
const char *instructions();

/// Whether a network was seen that stays with the library: of another kind, or one whose first line differed.
bool has_refused_network();

}  // namespace fast
