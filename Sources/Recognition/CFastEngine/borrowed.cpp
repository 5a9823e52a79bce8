#include "borrowed.h"

#include <dlfcn.h>

namespace fast {

namespace {

std::vector<BorrowedSymbol *> &declared() {
    static std::vector<BorrowedSymbol *> symbols;
    return symbols;
}

}  // namespace

BorrowedSymbol::BorrowedSymbol(const char *symbol, Presence presence) : symbol_(symbol), presence_(presence) {
    declared().push_back(this);
}

std::string BorrowedSymbol::find_all() {
    for (BorrowedSymbol *symbol : declared()) {
        symbol->address_ = dlsym(RTLD_DEFAULT, symbol->symbol_);
        if (symbol->address_ == nullptr && symbol->presence_ == Presence::always)
            return std::string("the library has no ") + symbol->symbol_;
    }
    return "";
}

}  // namespace fast
