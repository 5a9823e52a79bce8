// Functions and values that the libraries export and their headers do not declare.
//
// They are looked up by name when the engine is prepared. Linking to them would keep the whole program from starting
// where a library lacks one.

#pragma once

#include <string>
#include <vector>

#include "detour.h"

namespace fast {

/// One of them. Declared as `Borrowed`, at namespace scope.
class BorrowedSymbol {
public:
    BorrowedSymbol(const BorrowedSymbol &) = delete;
    BorrowedSymbol &operator=(const BorrowedSymbol &) = delete;

    /// Looks up all that were declared. Gives the reason if one is missing that every build has.
    static std::string find_all();

    /// Whether the library has it. After `find_all`.
    bool is_there() const { return address_ != nullptr; }

protected:
    BorrowedSymbol(const char *symbol, Presence);
    void *address_ = nullptr;

private:
    const char *symbol_;
    Presence presence_;
};

/// A value of the library: `*value` after `find_all`.
template <typename Value>
class Borrowed : public BorrowedSymbol {
public:
    explicit Borrowed(const char *symbol, Presence presence = Presence::always) : BorrowedSymbol(symbol, presence) {}
    const Value &operator*() const { return *static_cast<const Value *>(address_); }
    const Value *operator->() const { return static_cast<const Value *>(address_); }
};

/// A function of the library, to be called after `find_all`. A member function takes its object as the first argument.
template <typename Result, typename... Arguments>
class Borrowed<Result(Arguments...)> : public BorrowedSymbol {
public:
    explicit Borrowed(const char *symbol, Presence presence = Presence::always) : BorrowedSymbol(symbol, presence) {}
    Result operator()(Arguments... arguments) const {
        return reinterpret_cast<Result (*)(Arguments...)>(address_)(arguments...);
    }
};

}  // namespace fast
