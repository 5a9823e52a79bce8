#!/usr/bin/env bash
# Runs `swift build` with this project's flags, and condenses its progress: scripts/build.sh quick|release FLAG…
#
#   quick     .build/quick/debug, for the demo, tests and checks; only the targets that Package.swift names are optimised
#   release   .build/release
#
# Beside `node` it builds the folder `accelerate`. Warnings and errors pass through. VERBOSE=1 shows every line.
# `quick --resolve` only fetches the dependencies.
set -euo pipefail
cd "$(dirname "$0")/.."
swift=${SWIFT:-swift}
# When the output is not a terminal, a line of progress is printed at most this often.
interval_seconds=20

facts=$("$swift" -print-target-info)
fact() { awk -F'"' -v key="$1" '$2 == key { print $4; exit }' <<<"$facts"; }
triple=$(fact triple) clang=$(fact runtimeResourcePath)/../../bin/clang
read -ra headers <<<"$(scripts/standard-headers.sh "$clang" "$triple")"
# SwiftPM compiles all manifests and plans again, for a minute, whenever the environment differs.
unset "${!MAKE@}" "${!OCR_@}" "${!NODE_@}" MFLAGS FILTER SCANS LANGUAGE OLD OLDPWD SWIFT UPDATE_SCENARIOS
export -n VERBOSE
case "${1:-}" in
quick)
    # One compiler run per module avoids the work that SwiftPM repeats per batch of files. With a folder of its own, this
    # build and a plain `swift build` do not invalidate each other.
    flags=(--scratch-path .build/quick --disable-index-store -debug-info-format none
        -Xswiftc -whole-module-optimization -Xswiftc -disable-batch-mode -Xswiftc -num-threads -Xswiftc 2
        -Xswiftc -no-emit-module-separately-wmo -Xlinker --no-export-dynamic)
    products=.build/quick/debug
    export OCR_TEST_INDEX=$PWD/.build/quick/$triple/debug/index/store OCR_CLANG=$clang
    export OCR_HEADERS=$PWD/.build/quick/headers CC=${CC:-$PWD/scripts/quick-cc.sh}
    # They may be from another compiler or another version of a package.
    mkdir -p "$OCR_HEADERS" && rm -f "$OCR_HEADERS"/*.{pch,log}
    ;;
release)
    # Optimising for size compiles faster; Package.swift keeps the targets that do much work per job at full optimisation.
    # Line tables are all that a backtrace needs. SwiftPM puts a -g for C++ behind the flags of -Xcc.
    # The commit for --version enters at link time, so a new commit recompiles nothing.
    flags=(-c release -Xswiftc -gline-tables-only -Xswiftc -Osize -Xcc -gline-tables-only -Xcxx -gline-tables-only
        -Xlinker "$(scripts/commit-object.sh)")
    products=.build/release
    ;;
*)
    echo "usage: scripts/build.sh quick|release FLAG…" >&2
    exit 64
    ;;
esac
# Swift 6.4 defaults to another build system, which builds no single test bundle and cannot link Foundation statically.
flags+=(--build-system native -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify -Xswiftc -Xfrontend -Xswiftc -sil-verify-none)

condense() {
    local line due=$interval_seconds erase=''
    local progress='^(\[[0-9]+/[0-9]+\] |Fetch(ing|ed) |Comput(ing|ed) |Updat(ing|ed) |Creating working copy|Working copy of|Building for )'
    # SwiftPM always asks for incremental compilation, and some dependencies do not declare their CMake files or documents.
    local harmless="^remark: Incremental compilation has been disabled|^warning: 'swift-[a-z-]+': found .* unhandled"
    harmless+='|^ .*/checkouts/.*(/CMakeLists.txt|\.md)$'
    if [ -n "${VERBOSE:-}" ]; then exec cat; fi
    if [ -t 1 ]; then erase=$'\r\e[K'; fi
    while IFS= read -r line || [ -n "$line" ]; do
        if [[ $line =~ $harmless ]]; then
            continue
        elif ! [[ $line =~ $progress ]]; then
            printf '%s%s\n' "$erase" "$line"
        elif [ -t 1 ] || ((SECONDS >= due)); then
            printf '%s%3d:%02d  %.70s' "$erase" $((SECONDS / 60)) $((SECONDS % 60)) "$line"
            [ -t 1 ] || echo
            due=$((SECONDS + interval_seconds))
        fi
    done
    printf '%s' "$erase"
}

# The compilers allocate much and briefly. Huge pages and larger caches save them about a fifth of their time.
malloc=glibc.malloc
export GLIBC_TUNABLES=$malloc.hugetlb=1:$malloc.top_pad=$((64 << 20)):$malloc.mmap_threshold=$((32 << 20)):$malloc.tcache_count=2000
if [ "$*" = "quick --resolve" ]; then
    # In the environment of the build, which can then use the compiled manifests.
    env -u SHLVL SWIFT_DETERMINISTIC_HASHING=1 "$swift" package --scratch-path .build/quick resolve 2>&1 | condense
    exit
fi
# SwiftPM passes some flags in the order of a set, and another order would rebuild their target.
env -u SHLVL SWIFT_DETERMINISTIC_HASHING=1 "$swift" build "${flags[@]}" "${headers[@]}" "${@:2}" 2>&1 | condense
if [[ ! " ${*:2} " =~ " --"(product|target)" " || " ${*:2} " =~ " --product "(node|ocr-clusterPackageTests)" " ]]; then
    SWIFT=$swift scripts/build-accelerator.sh "$products"
fi
