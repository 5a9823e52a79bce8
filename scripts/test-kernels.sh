#!/usr/bin/env bash
# Compiles the kernels of the networks (Sources/Recognition/CFastEngine/kernel*) with each compiler that is here, and compares
# them with plain code: for this processor, and for 64-bit ARM with and without dot products where a cross compiler
# and QEMU are installed. Takes about half a minute, needs no package, and says what it left out.
#
#     scripts/test-kernels.sh [NETWORK_COUNT]
set -euo pipefail
cd "$(dirname "$0")/.."
PATH="$PATH:/opt/swift/usr/bin"

build=$(mktemp -d)
trap 'rm -rf "$build"' EXIT
status=0

# compile COMPILER [OPTION…]: makes $build/test
compile() {
    "$@" -std=c++17 -O2 -Wall -Wextra -Werror -Wno-psabi \
        Tests/kernels/main.cpp Sources/Recognition/CFastEngine/kernel.cpp -o "$build/test"
}

# run NAME COMMAND…
run() {
    echo "== $1"
    shift
    "$@" || status=1
}

found=no
# The other tests cover clang++, so CI leaves the native compilers to `make test-long`.
compilers=(clang++ g++)
if [ -n "${OCR_SYSTEM-}" ] && [ "$(uname -m)" != aarch64 ]; then compilers=() found=yes; fi
for compiler in "${compilers[@]}"; do
    command -v "$compiler" >/dev/null || continue
    found=yes
    if compile "$compiler"; then run "$compiler" "$build/test" "$@"; else status=1; fi
done
if [ "$found" = no ]; then echo "skipped: neither clang++ nor g++ is here"; fi

if [ "$(uname -m)" != aarch64 ]; then
    emulator=$(command -v qemu-aarch64-static || command -v qemu-aarch64 || true)
    if [ -z "$emulator" ] || ! command -v aarch64-linux-gnu-g++ >/dev/null; then
        echo "skipped: 64-bit ARM (apt-get install g++-aarch64-linux-gnu qemu-user-static)"
    elif compile aarch64-linux-gnu-g++ -static; then
        for processor in max cortex-a72; do
            run "64-bit ARM, $processor" "$emulator" -cpu "$processor" "$build/test" "$@"
        done
    else
        status=1
    fi
fi
exit "$status"
