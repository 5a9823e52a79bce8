#!/usr/bin/env bash
# Makes an installation independent of the system: packaging/portable/make-portable.sh PREFIX CHECKOUTS
#
# PREFIX is what packaging/install-files.sh has filled. This adds this machine's libraries, models, fonts and certificates with
# their licences (docs/internals/portable-archive.md). CHECKOUTS has the Swift packages that the program was built from.
set -euo pipefail
shopt -s inherit_errexit nullglob
export LC_ALL=C
umask 022
# Only the program's own search path may decide which libraries are carried.
unset LD_LIBRARY_PATH LD_PRELOAD
here=$(cd "$(dirname "$0")" && pwd)
prefix=$(realpath "$1")
checkouts=$2
runtime=$prefix/lib/ocr-cluster/runtime
data=$prefix/share/ocr-cluster
licences=$prefix/share/doc/ocr-cluster/licences
program=$runtime/ocr-node
trainer=$runtime/lstmtraining

fail() {
    echo "package: $*" >&2
    exit 1
}
missing() { fail "$1 is missing: run scripts/install-packages.sh package"; }

# Every file that is copied from the system, for its licence.
sources=()
# carry FOLDER FILE…
carry() {
    local file
    [ $# -gt 1 ] || missing "what belongs into ${1#"$prefix/"}"
    for file in "${@:2}"; do [ -e "$file" ] || missing "$file"; done
    mkdir -p "$1"
    cp -RL --no-preserve=mode -t "$1" "${@:2}"
    sources+=("${@:2}")
}
# The paths of the libraries that files need, except the loader.
needed_by() { ldd "$@" | sed -n 's/^\t[^ ]* => \(.*\) (0x.*/\1/p' | sort -u; }

carry_libraries() {
    local loader system found name plugins opened=() libraries
    loader=$(readelf -l "$program" | sed -n 's/.*program interpreter: \(.*\)]/\1/p')
    system=$(dirname "$(needed_by "$program" | grep '/libc\.so')")
    # The optional formats are loaded at run time. So is what ONNX Runtime and the system's name services may need of the C
    # library, whose parts only work in one version.
    for name in 'libjxl.so.0.*' libheif.so.1 libdjvulibre.so.21 libdl.so.2 libpthread.so.0 librt.so.1 libutil.so.1 \
        libanl.so.1 libnsl.so.1 libresolv.so.2 libnss_compat.so.2; do
        found=$(compgen -G "$system/$name" | sort | sed -n 1p) || missing "$system/$name"
        opened+=("$found")
    done
    # From version 1.16 on, the decoders of libheif are plug-ins.
    plugins=("$system"/libheif/plugins/libheif-{libde265,dav1d,aomdec}*.so)
    if [ ${#plugins[@]} -gt 0 ]; then carry "$runtime/libheif" "${plugins[@]}"; fi
    # `adapt` starts the trainer through the carried loader.
    carry "$runtime" /usr/bin/lstmtraining
    chmod 755 "$trainer"
    mapfile -t libraries < <({
        needed_by "$program" "$trainer" "${opened[@]}" "${plugins[@]}" && printf '%s\n' "${opened[@]}"
    } | sort -u)
    carry "$runtime" "${libraries[@]}"
    install -m 755 "$loader" "$runtime/ld.so"
    mkdir "$runtime/loader"
    ln -s ../ld.so "$runtime/loader/ocr-node"

    # Lists of files may be in UTF-16, and libarchive needs a Unicode locale for the names of members.
    carry "$runtime/gconv" "$system/gconv/UTF-16.so"
    printf 'module %s UTF-16 1\n' 'UTF-16// INTERNAL' 'INTERNAL UTF-16//' 'UTF-16LE// INTERNAL' 'INTERNAL UTF-16LE//' \
        'UTF-16BE// INTERNAL' 'INTERNAL UTF-16BE//' >"$runtime/gconv/gconv-modules"
    carry "$runtime/locale/C.utf8" /usr/lib/locale/C.utf8/LC_CTYPE

    for name in "$program" "$trainer" "$runtime"/lib*.so* "$runtime"/libheif/*; do
        found=$("$runtime/ld.so" --library-path "$runtime" --list "$name") || fail "$name cannot be loaded"
        if grep ' => ' <<<"$found" | grep -vF " => $runtime/"; then fail "$name uses these libraries of the system"; fi
    done
}

carry_data() {
    local rules certificates=(/usr/share/ca-certificates/mozilla/*.crt)
    carry "$data/tessdata" /usr/share/tesseract-ocr/5/tessdata/{eng,osd}.traineddata
    carry "$data" /usr/share/poppler
    carry "$data/fonts" /usr/share/fonts/opentype/urw-base35/*.otf
    # These draw a box for a character that no font has. Text that leaves no ink would be taken for hidden, and left out.
    carry "$data/fonts" /usr/share/fonts/truetype/dejavu/DejaVu{Sans,Serif}{,-Bold}.ttf
    # One file, because fontconfig cannot include another by a relative path.
    rules=(/usr/share/fontconfig/conf.avail/{30-metric-aliases,40-nonlatin,45-generic,45-latin,49-sansserif}.conf
        /usr/share/fontconfig/conf.avail/60-{generic,latin}.conf /etc/fonts/conf.d/61-urw-*.conf
        /usr/share/fontconfig/conf.avail/65-nonlatin.conf)
    {
        sed '/<\/fontconfig>/d' "$here/fonts.conf"
        sed -s '1,/<fontconfig>/d; /<\/fontconfig>/,$d' "${rules[@]}"
        echo '</fontconfig>'
    } >"$data/fonts/fonts.conf"
    # Not this machine's bundle, which may have certificates of its owner.
    [ ${#certificates[@]} -gt 0 ] || missing ca-certificates
    awk 1 "${certificates[@]}" >"$data/ca-certificates.crt"
    sources+=("${rules[@]}" "${certificates[0]}")
}

carry_licences() {
    local file paths=() owned packages package folder
    # dpkg knows some files by their names from before /lib became a link to /usr/lib.
    while read -r file; do paths+=("$file" "${file#/usr}"); done < <(realpath "${sources[@]}")
    owned=$(dpkg-query --search "${paths[@]}" 2>/dev/null | grep -v '^diversion ') || true
    while read -r file; do
        if grep -qF -e ": $file" -e ": ${file#/usr}" <<<"$owned"; then continue; fi
        # A build that is not for release has Swift's runtime as libraries.
        [[ $file == */lib/swift/linux/* ]] || fail "no package owns $file, so its licence is unknown"
    done < <(realpath "${sources[@]}")
    # The program contains toml++, and the launcher parts of the C library.
    mapfile -t packages < <(printf '%s\n' "$owned" libtomlplusplus-dev | sed 's|: /.*||; s/, /\n/g' | sort -u)
    for package in "${packages[@]}"; do
        file=/usr/share/doc/${package%:*}/copyright
        [ -f "$file" ] || fail "$file is missing: this system does not install licences (path-exclude in /etc/dpkg)"
        install -D -m 644 "$file" "$licences/system/${package%:*}.txt"
    done
    cp -RL --no-preserve=mode /usr/share/common-licenses "$licences/"
    for folder in "$checkouts"/*/; do
        for file in "$folder"LICENSE* "$folder"NOTICE*; do
            if [ -f "$file" ]; then install -D -m 644 -t "$licences/swift/$(basename "$folder")" "$file"; fi
        done
    done
    [ -d "$licences/swift" ] || fail "$checkouts has no Swift packages"
    {
        sed "s|@SYSTEM@|$(sed -n 's/^PRETTY_NAME="\(.*\)"/\1/p' /etc/os-release)|" "$here/licences.txt"
        dpkg-query --show --showformat '  ${Package;-28}${source:Package} ${source:Version}\n' "${packages[@]}"
    } >"$licences/README"
}

mkdir -p "$runtime"
mv "$prefix/bin/ocr-node" "$program"
"${CC:-cc}" -std=c11 -Os -Wall -Wextra -Werror -static -s -o "$prefix/bin/ocr-node" "$here/launcher.c"
install -D -m 755 -t "$data" "$here/install-service.sh"
carry_libraries
carry_data
carry_licences
"$prefix/bin/ocr-node" --version >/dev/null
