#!/usr/bin/env bash
# Builds the folder `accelerate` beside a built `node`, unless it is up to date: scripts/build-accelerator.sh .build/release
#
# SwiftPM would link the libraries with the Swift runtime and with this distribution's Tesseract. These get loaded into
# whatever `tesseract` a machine has, and take Tesseract, leptonica and libjpeg from that process. The engine's objects are
# those that SwiftPM has compiled for `node`.
set -euo pipefail
build=$(realpath "$1")
cd "$(dirname "$0")/.."
sources=Sources/Recognition/Accelerator engine=Sources/Recognition/CFastEngine target=$build/accelerate

objects=()
for source in "$engine"/*.cpp; do objects+=("$build/CFastEngine.build/${source##*/}.o"); done
exec 9>"$build/accelerate.lock"
flock 9
if [ -f "$target/tesseract" ] &&
    [ -z "$(find "${objects[@]}" "$sources" scripts/build-accelerator.sh -newer "$target/tesseract" -print -quit)" ]; then
    exit 0
fi

toolchain=$("${SWIFT:-swift}" -print-target-info | awk -F'"' '$2 == "runtimeResourcePath" { print $4; exit }')/../../bin
work=$(mktemp -d "$build/accelerate.XXXXXX")
trap 'rm -rf "$work"' EXIT
flags=(-O2 -Wall -Wextra -fPIC -shared -fuse-ld=lld -s "-Wl,--build-id=sha1,-z,relro,-z,now")

# With no library that defines them, its symbols get no versions. libdl.so.2 is where glibc had dlopen before 2.34.
"$toolchain/clang" "${flags[@]}" -nostdlib -fno-stack-protector -U_FORTIFY_SOURCE "$sources/preload.c" \
    -Wl,--no-as-needed -l:libdl.so.2 -o "$work/preload.so"
echo '{ global: ocr_accelerate; _Znwm; _ZdlPv; _ZdlPvm; local: *; };' >"$work/exports"
"$toolchain/clang++" "${flags[@]}" -std=c++17 -I "$engine" -I "$engine/include" "$sources"/*.cpp "${objects[@]}" \
    -Wl,--version-script="$work/exports" -o "$work/engine.so"
install -m 755 "$sources/tesseract" "$work/"

# Running commands keep the files that they have loaded. The launcher comes last: its date stands for all.
mkdir -p "$target"
mv -f "$work"/{engine.so,preload.so,tesseract} "$target/"
