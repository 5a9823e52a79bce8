#!/usr/bin/env bash
# Precompiles the C++ standard headers and prints the flags that use them: scripts/standard-headers.sh CLANG TRIPLE
#
# The two copies of BoringSSL have over 500 small files, and each parses these headers. If they cannot be precompiled, this
# prints nothing and the build only takes longer.
set -euo pipefail
cd "$(dirname "$0")/.."

# Only the compiler that wrote the file can read it, and these variables make SwiftPM use another.
[ -z "${CC:-}${CXX:-}" ] || exit 0
# From 24.05 on, Poppler's headers need another language standard than these would have (Package.swift).
! grep -qsE 'define POPPLER_VERSION "(24\.(0[5-9]|1)|2[5-9]|[3-9][0-9])' /usr/include/poppler/poppler-config.h || exit 0

folder=$PWD/.build/standard-headers
mkdir -p "$folder"
# Objects depend on this file, so a new date would recompile all C++.
[ -f "$folder/all.h" ] || printf '#include <%s>\n' algorithm array atomic cmath cstdio cstdlib cstring functional limits memory \
    optional string string_view type_traits utility variant vector >"$folder/all.h"
"$1" -target "$2" -O2 -fblocks -fPIC -std=c++17 -fpch-instantiate-templates \
    -x c++-header "$folder/all.h" -o "$folder/all.pch" || exit 0
# Versions of SwiftPM differ in flags that do not affect these headers.
echo "-Xcxx -include-pch -Xcxx .build/standard-headers/all.pch -Xcxx -Xclang -Xcxx -fno-validate-pch"
