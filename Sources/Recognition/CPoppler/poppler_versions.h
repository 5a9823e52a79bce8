// poppler's core interface changes between releases. These adapters let the same code compile with 22.12 and with later
// ones.

#pragma once

#include <GfxFont.h>
#include <GfxState.h>
#include <OutputDev.h>
#include <PDFDoc.h>
#include <SplashOutputDev.h>

#include <memory>
#include <string>
#include <tuple>
#include <type_traits>

namespace pdf {

template <size_t Index, typename Result, typename Owner, typename... Parameters>
std::tuple_element_t<Index, std::tuple<Parameters...>> parameter_of(Result (Owner::*)(Parameters...));

using BoundsParameter = decltype(parameter_of<1>(&OutputDev::paintTransparencyGroup));
using MatrixParameter = decltype(parameter_of<4>(&OutputDev::tilingPatternFill));
using BackdropParameter = decltype(parameter_of<4>(&OutputDev::setSoftMask));
using TextParameter = decltype(parameter_of<1>(&OutputDev::beginActualText));

inline std::string bytes_of(const GooString *text) { return text->toStr(); }
inline std::string bytes_of(const std::string &text) { return text; }

// Converts to whichever of a reference and a pointer a function takes.
struct BoxArgument {
    const PDFRectangle &box;
    operator const PDFRectangle &() const { return box; }
    operator const PDFRectangle *() const { return &box; }
};

template <typename Value, typename = void> constexpr bool has_null = false;
template <typename Value> constexpr bool has_null<Value, std::void_t<decltype(Value::null())>> = true;

template <typename Value = Object> Value null_object() {
    if constexpr (has_null<Value>) {
        return Value::null();
    } else {
        return Value(objNull);
    }
}

template <typename Document = PDFDoc> std::unique_ptr<Document> make_document(std::unique_ptr<BaseStream> stream) {
    if constexpr (std::is_constructible_v<Document, BaseStream *>) {
        return std::make_unique<Document>(stream.release());
    } else {
        return std::make_unique<Document>(std::move(stream));
    }
}

// Draws on white paper, in rows from the top that are padded to four bytes.
template <typename Base = SplashOutputDev> class PaperDevice : public Base {
public:
    explicit PaperDevice(SplashColorMode mode)
        : PaperDevice(mode, std::is_constructible<Base, SplashColorMode, int, bool, SplashColorPtr>()) {}

private:
    static inline SplashColor white = {0xFF, 0xFF, 0xFF, 0xFF};

    PaperDevice(SplashColorMode mode, std::true_type /*has_reverse_video*/) : Base(mode, 4, false, white) {}
    PaperDevice(SplashColorMode mode, std::false_type /*has_reverse_video*/) : Base(mode, 4, white) {}
};

} // namespace pdf
