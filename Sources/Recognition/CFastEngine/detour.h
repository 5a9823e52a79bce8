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

/// One replaced function. Declared as `Replaced`, at namespace scope, beside its replacement.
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
    Detour(const char *symbol, void *replacement, Presence);

    /// The way into the library's own function.
    void *own_ = nullptr;
    /// Whether a revised library keeps its own function.
    bool is_outdated_ = false;

private:
    const char *symbol_;
    void *replacement_;
    Presence presence_;
    bool is_kept_ = false;
    void **slot_ = nullptr;
};

template <typename Function>
class Replaced;

/// Puts a function in the place of the one that a library exports as `symbol`, and is that function of the library when
/// it is called. A member function takes its object as the first argument. Where a function is missing whose presence
/// depends on the build, nobody calls the replacement, and nothing but the replacement may call the library's.
template <typename Result, typename... Arguments>
class Replaced<Result(Arguments...)> : public Detour {
public:
    Replaced(const char *symbol, Result (*replacement)(Arguments...), Presence presence = Presence::always)
        : Detour(symbol, reinterpret_cast<void *>(replacement), presence) {}

    Result operator()(Arguments... arguments) const {
        return reinterpret_cast<Result (*)(Arguments...)>(own_)(arguments...);
    }
};

/// The same for a function whose behaviour or types the library has changed after 5.5.3. Later versions keep their own,
/// so only replacements of this kind may call it.
template <typename Function>
class ReplacedUntilRevised : public Replaced<Function> {
public:
    ReplacedUntilRevised(const char *symbol, Function *replacement, Presence presence = Presence::always)
        : Replaced<Function>(symbol, replacement, presence) {
        this->is_outdated_ = true;
    }
};

}  // namespace fast
