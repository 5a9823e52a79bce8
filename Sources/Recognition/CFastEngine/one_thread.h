// The library without its OpenMP threads, for the short comparisons with it.
//
// Its threads spin while they wait, and then cost more than the comparison does. Their number changes no result.

#pragma once

namespace fast {

/// While one exists, the library's parallel loops run on the calling thread alone. After `BorrowedSymbol::find_all`.
class OneThread {
public:
    OneThread();
    ~OneThread();
    OneThread(const OneThread &) = delete;
    OneThread &operator=(const OneThread &) = delete;

private:
    int levels_ = 0;
};

}  // namespace fast
