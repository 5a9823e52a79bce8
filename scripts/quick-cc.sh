#!/usr/bin/env bash
# The C compiler of the quick build: $OCR_CLANG, with precompiled headers for the two copies of BoringSSL.
#
# Their 500 small files spend most of their time in the same headers, and SwiftPM cannot give flags to one dependency. If
# the headers cannot be precompiled, the reason is in $OCR_HEADERS/*.log and the build only takes longer.
set -euo pipefail

# SwiftPM ends a compilation with `-c SOURCE -o OBJECT`.
[[ $# -gt 4 && ${*: -3:1} =~ ^(.*/(C[A-Za-z]+BoringSSL))/(crypto|ssl)/.*\.cc$ ]] || exec "$OCR_CLANG" "$@"
library=${BASH_REMATCH[1]} name=${BASH_REMATCH[2]} part=${BASH_REMATCH[3]}
header=$OCR_HEADERS/$name-$part

if [ ! -f "$header.pch" ]; then
    flags=()
    for ((index = 1; index <= $# - 4; index++)); do
        # Precompiled headers are not chained.
        if [ "${!index}" = -include-pch ]; then ((index++)); else flags+=("${!index}"); fi
    done
    (
        flock 9
        [ ! -f "$header.log" ] || exit 0
        printf '#include "%s"\n' algorithm array iterator "$library/include/$name.h" "$library/$part/internal.h" >"$header.h"
        # Objects depend on this file, which must not look newer in each build.
        touch -r "$library/$part/internal.h" "$header.h"
        "$OCR_CLANG" "${flags[@]}" -fpch-instantiate-templates -x c++-header "$header.h" -o "$header.pch" 2>"$header.log"
    ) 9>"$header.lock" || true
    [ -f "$header.pch" ] || exec "$OCR_CLANG" "$@"
fi
exec "$OCR_CLANG" "$@" -include-pch "$header.pch"
