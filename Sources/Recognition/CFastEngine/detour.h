// Functions of shared libraries with functions of ours in their place.
//
// The first bytes of such a function become a jump to a *gate* of ours nearby, and a gate goes where its slot in
// memory says: to the replacement, or to the library's own code. So it does not matter how the library calls its
// functions (through the dynamic linker, as Debian builds it, or directly, as Ubuntu does), and a replacement is
// switched on and off by writing a pointer, which a process may do whose code can no longer be changed.

#pragma once

#include <string>
#include <vector>

namespace fast {

/// Whether every build of a library exports a function. Compilers put those of templates and of headers into their
/// callers where they see fit, some names change between versions, and the legacy classifier can be left out.
enum class Presence { always, depends_on_build };

/// One replaced function. Declared as `Replaced`, at namespace scope, after its replacement.
class Detour {
public:
    Detour(const Detour &) = delete;
    Detour &operator=(const Detour &) = delete;

    /// All that were declared.
    static const std::vector<Detour *> &all();

    /// Redirects every function that was declared; until `use`, calls go on to the library. To be called once, while
    /// the process has one thread and may still make memory executable. Gives the reason if it cannot be done for one
    /// of them; then none is redirected.
    static std::string install();

    /// Whether calls go to the replacement from now on. After `install`.
    void use(bool is_replaced) {
        if (slot_ != nullptr) *slot_ = is_replaced || is_kept_ ? replacement_ : own_;
    }

    /// Sends calls to the replacement from now on, whatever `use` says. For one that only watches. After `install`.
    void keep() {
        is_kept_ = true;
        use(true);
    }

    const char *symbol() const { return symbol_; }

protected:
    /// `original` is the address of a function pointer, which `install` points to the library's own function.
    Detour(const char *symbol, void *replacement, void *original, Presence);

    /// Whether a revised library keeps its own function.
    bool is_outdated_ = false;

private:
    const char *symbol_;
    void *replacement_, *original_;
    /// The way into the library's own function.
    void *own_ = nullptr;
    Presence presence_;
    bool is_kept_ = false;
    void **slot_ = nullptr;
};

/// The library's own function, in whose place `replacement` is. Where a function is missing whose presence depends on the
/// build, nobody calls the replacement, and nothing but the replacement may call the library's.
template <auto replacement>
inline decltype(replacement) original = nullptr;

/// Puts a function in the place of the one that a library exports as `symbol`. A member function takes its object as the
/// first argument.
template <auto replacement>
class Replaced : public Detour {
public:
    explicit Replaced(const char *symbol, Presence presence = Presence::always)
        : Detour(symbol, reinterpret_cast<void *>(replacement), &original<replacement>, presence) {}
};

/// The same for a function whose behaviour or types the library has changed after 5.5.3. Later versions keep their own,
/// so only replacements of this kind may call it.
template <auto replacement>
class ReplacedUntilRevised : public Replaced<replacement> {
public:
    explicit ReplacedUntilRevised(const char *symbol, Presence presence = Presence::always)
        : Replaced<replacement>(symbol, presence) {
        this->is_outdated_ = true;
    }
};

}  // namespace fast
