// What the optional formats have in common. Their libraries are loaded at run time, and each file declares the few functions
// and structures of a stable ABI that it uses, so that building needs none of them.

#pragma once

#include <dlfcn.h>
#include <leptonica/allheaders.h>

#include <initializer_list>
#include <memory>
#include <stdexcept>
#include <string>

#include "CImages.h"
#include "images/pix.h"

// Its functions throw std::runtime_error and std::bad_alloc.
struct ocr_coded {
    virtual ~ocr_coded() = default;
    virtual void size(int index, int &width, int &height) = 0;
    // The caller owns the page.
    virtual Pix *decode(int index) = 0;

    int page_count = 1;
    bool has_more_frames = false;
};

namespace ocr {

class Library {
  public:
    // Loads the first of several versions that is installed. The portable archive has one beside the program, which must win
    // over a newer one of the system.
    Library(std::initializer_list<const char *> names) {
        for (const char *folder : {"$ORIGIN/", ""}) {
            for (const char *name : names) {
                if (handle == nullptr) handle = dlopen((std::string(folder) + name).c_str(), RTLD_NOW | RTLD_LOCAL);
            }
        }
    }

    bool is_loaded() const { return handle != nullptr; }
    bool has(const char *name) const { return dlsym(handle, name) != nullptr; }

    // The arguments must have the types of the function's parameters.
    template <typename Result = void, typename... Arguments> Result call(const char *name, Arguments... arguments) const {
        void *function = dlsym(handle, name);
        if (function == nullptr) throw std::runtime_error(std::string("the installed library lacks ") + name);
        return reinterpret_cast<Result (*)(Arguments...)>(function)(arguments...);
    }

    // An object of the library that a function of it releases.
    std::shared_ptr<void> owned(void *object, const char *release) const {
        if (object == nullptr) throw std::runtime_error("the file is damaged");
        return {object, [this, release](void *object) { call(release, object); }};
    }

  private:
    void *handle = nullptr;
};

// Finishes a page whose rows were filled with bytes in the order red, green, blue, alpha.
Pix *from_rgba(PixOwner page);

const Library &jpeg_xl_library();
const Library &heif_library();
const Library &djvu_library();
std::unique_ptr<ocr_coded> open_jpeg_xl(const uint8_t *bytes, size_t byte_count);
std::unique_ptr<ocr_coded> open_heif(const uint8_t *bytes, size_t byte_count);
std::unique_ptr<ocr_coded> open_djvu(const uint8_t *bytes, size_t byte_count);

}  // namespace ocr
