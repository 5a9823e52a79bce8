#!/usr/bin/env bash
# Installs the system packages of a group that are missing: scripts/install-packages.sh GROUP [--system-only]
#
# --system-only leaves out the tools that go into .build, which no compiler reads.
# Debian and Ubuntu only; says what it installs. Where it may not install, it prints the command and exits with status 1.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)

build=(libtesseract-dev libleptonica-dev libsqlite3-dev libtiff-dev libjpeg-dev libwebp-dev libpoppler-private-dev
    zlib1g-dev libzstd-dev libqpdf-dev libarchive-dev liblcms2-dev libfribidi-dev
    libutf8proc-dev libtomlplusplus-dev tesseract-ocr-eng tesseract-ocr-deu tesseract-ocr-fra
    tesseract-ocr-osd fonts-dejavu-core)
# What the portable archive is made with and carries. libjxl's own package has its version in its name.
portable=(binutils ca-certificates fontconfig-config fonts-dejavu-core fonts-urw-base35 gcc libc6-dev libdjvulibre21 libheif1
    libjxl-tools poppler-data tesseract-ocr)
case "${1:-}" in
build) wanted=("${build[@]}") ;;
# One version of LLVM everywhere, because versions format differently. scripts/check-c.py calls it by its number.
check) wanted=(clang-format-19 clang-tidy-19 python3 python3-venv shellcheck) ;;
test | test-system)
    wanted=("${build[@]}" cmark-gfm curl gzip jq libxml2-utils poppler-utils procps python3 python3-venv qpdf sqlite3 zstd)
    if [ "$1" = test-system ]; then
        wanted+=("${portable[@]}" openssl)
        wanted+=(chromium clang-format-19 clang-tidy-19 g++-aarch64-linux-gnu iproute2 nftables python3-yaml qemu-user-static
            shellcheck systemd)
        command -v java >/dev/null || wanted+=(default-jre-headless)
    fi
    # The optional formats: their libraries come with the programs that write the tests' inputs.
    wanted+=(djvulibre-bin fonts-urw-base35 libavif-bin libheif-examples libjxl-tools tesseract-ocr)
    # The pending jobs in the fixtures of 0.5.0 need all of these, because `auto` recorded the installed models.
    for language in spa frk ita nld lat heb ara hin jpn chi-sim por ces dan script-frak; do
        wanted+=("tesseract-ocr-$language")
    done
    ;;
bench) wanted=("${build[@]}" chromium img2pdf ocrmypdf parallel poppler-utils tesseract-ocr postgresql python3
    python3-tesserocr tesseract-ocr-dan zstd) ;;
score) wanted=(poppler-utils python3 python3-pil qpdf tesseract-ocr tesseract-ocr-{ces,dan,deu,eng,fra,frk,ita,nld,osd,por,spa}) ;;
package) wanted=("${build[@]}" "${portable[@]}" dpkg-dev python3 zstd) ;;
test-package)
    wanted=(djvulibre-bin dpkg-dev fonts-urw-base35 iproute2 libavif-bin libheif-examples libjxl-tools lintian mmdebstrap openssl
        poppler-utils procps python3 python3-venv tesseract-ocr-deu tesseract-ocr-fra)
    ;;
bench-membership) wanted=("${build[@]}" iproute2 nftables python3) ;;
samples)
    wanted=(fonts-blankenburg fonts-freefont-ttf fonts-liberation2 fonts-noto-core fonts-wqy-microhei python3-numpy
        python3-pil)
    ;;
*)
    echo "usage: scripts/install-packages.sh build|check|test|test-system|bench|bench-membership|score|package|test-package|samples" >&2
    exit 64
    ;;
esac

# Installing Debian's serf, prometheus or nginx would start a server that listens on all interfaces. Only a program of theirs is
# wanted: unpack PACKAGE PROGRAM CONSEQUENCE puts it into .build/PACKAGE and installs nothing.
unpack() {
    local package=$1 program=$2 consequence=$3 target scratch
    target=$root/.build/$package
    if [ -s "$target/version" ] || command -v "$program" >/dev/null; then return 0; fi
    if ! command -v apt-get >/dev/null; then
        echo "install-packages: no apt-get to get $package with; $consequence" >&2
        return 0
    fi
    scratch=$(mktemp -d)
    mkdir -p "$target"
    # The package lists may be missing or out of date if nothing else had to be installed.
    if (cd "$scratch" && { apt-get -qq download "$package" || { apt-get -qq update && apt-get -qq download "$package"; }; }) \
        2>/dev/null &&
        dpkg-deb -x "$scratch/$package"_*.deb "$target" &&
        dpkg-deb -f "$scratch/$package"_*.deb Version >"$target/version"; then
        echo "install-packages: $package $(cat "$target/version") is in $target" >&2
    else
        rm -rf "$target"
        echo "install-packages: $package cannot be had here; $consequence" >&2
    fi
    rm -rf "$scratch"
}

# Puts veraPDF, which neither Debian nor PyPI has, into .build/verapdf. It runs on the system's Java.
install_verapdf() {
    local target=$root/.build/verapdf package=verapdf=1.31.79
    if compgen -G "$target/conda-meta/${package/=/-}-*" >/dev/null; then return 0; fi
    echo "install-packages: installing $package from conda-forge into $target" >&2
    rm -rf "$target"
    if ! micromamba create --quiet --yes --no-deps --prefix "$target" --channel conda-forge "$package" >&2; then
        echo "install-packages: veraPDF needs micromamba and conda-forge; the tests of PDF/A will fail" >&2
    fi
}

# Puts pip and uv into .build/installers. uv takes a tenth of pip's CPU time, but would ignore a mirror that pip is told to use.
prepare_installers() (
    tools=$root/.build/installers
    mkdir -p "$root/.build"
    # CI runs two of these scripts at once.
    exec 8>"$tools.lock" && flock 8
    [ ! -x "$tools/bin/pip" ] || exit 0
    python3 -m venv --clear "$tools"
    [[ $("$tools/bin/pip" config list) == *index* ]] || pip_install "$root/scripts/requirements/installers.txt" "$tools" || true
)
pip_install() { # FILE ENVIRONMENT [OPTION...]
    "$2/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile -r "$1" "${@:3}"
}
install_pins() { # FILE ENVIRONMENT [OPTION...]
    local uv=$root/.build/installers/bin/uv
    if [ -x "$uv" ] && "$uv" pip install --quiet --no-cache --python "$2/bin/python" -r "$1" "${@:3}"; then return 0; fi
    "$2/bin/python" -m ensurepip >/dev/null && pip_install "$@"
}

# install_from_pypi NAME [OPTION...] installs the versions pinned in scripts/requirements/NAME.txt into the virtual environment
# .build/NAME.
install_from_pypi() {
    local pins=$root/scripts/requirements/$1.txt target=$root/.build/$1
    prepare_installers
    if cmp -s "$pins" "$target/requirements.txt"; then return 0; fi
    echo "install-packages: installing $1 from PyPI into $target" >&2
    if python3 -m venv --clear --without-pip "$target" && install_pins "$pins" "$target" "${@:2}"; then
        cp "$pins" "$target/requirements.txt"
    else
        rm -rf "$target"
        echo "install-packages: cannot install $pins (pip's messages are above)" >&2
        exit 1
    fi
}
# Older headers would fail with the compiler's errors, minutes into the build.
refuse_qpdf() { # VERSION
    cat >&2 <<END
install-packages: building needs qpdf 11 or newer, and this system has $1.
  Build on Debian 12, Ubuntu 24.04 or newer. The portable archive from \`make package\` then runs here, too.
END
    exit 1
}
check_versions() {
    pkg-config --atleast-version=11 libqpdf || refuse_qpdf "$(pkg-config --modversion libqpdf 2>/dev/null || echo none)"
}
# A release with an old qpdf also lacks other packages, so apt-get would fail first, with a less useful message.
check_candidate() {
    local candidate
    # An installed version, which may be newer than the distribution's, counts as the candidate.
    candidate=$(LC_ALL=C apt-cache policy libqpdf-dev 2>/dev/null | awk '$1 == "Candidate:" { print $2 }') || return 0
    if [[ $candidate == [0-9]* ]] && dpkg --compare-versions "$candidate" lt 11; then refuse_qpdf "${candidate%%-*}"; fi
}
needs_qpdf() { [[ " ${wanted[*]} " == *" libqpdf-dev "* ]]; }
group=$1 option=${2:-}
finish() {
    if needs_qpdf; then check_versions; fi
    if [ "$option" = --system-only ]; then exit 0; fi
    if [ "$group" = check ]; then install_from_pypi linters; fi
    if [ "$group" = bench-membership ]; then unpack serf serf "its side is not measured"; fi
    if [ "$group" = test ] || [ "$group" = test-system ]; then
        install_from_pypi test-tools
        install_from_pypi library-tools --no-deps
    fi
    if [ "$group" = test-system ]; then
        unpack prometheus promtool "the tests of metrics and alerts will fail"
        unpack nginx nginx "the tests of the reverse proxy will fail"
        install_verapdf
        install_from_pypi moto
        install_from_pypi tesseract-clients
    fi
    if [ "$group" = test-package ]; then install_from_pypi test-tools; fi
    if [ "$group" = test-system ] || [ "$group" = test-package ]; then
        # Installing it would replace the system's own busybox.
        unpack busybox-static busybox.static "the test of the portable archive will fail"
        "$root/.build/installers/bin/python" "$root/scripts/get-test-models.py"
    fi
    exit 0
}
give_up() {
    # The linters may be installed under other package names; `make check` fails if one is missing.
    if [ "$group" = check ]; then finish; fi
    exit 1
}

if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    # Elsewhere the libraries may well be there under other names: only what the compiler would miss is an error.
    if command -v pkg-config >/dev/null && pkg-config --exists tesseract lept sqlite3 libtiff-4 libjpeg libwebp poppler \
        zlib libzstd libqpdf libarchive lcms2 fribidi libutf8proc tomlplusplus; then
        echo "install-packages: not Debian or Ubuntu; all libraries were found" >&2
        finish
    fi
    cat >&2 <<END
install-packages: this script knows apt-get only. Install what this system calls:
  ${wanted[*]} pkg-config
  (headers of tesseract, leptonica, sqlite3, libtiff, libjpeg, libwebp, poppler (with its core's headers), zlib, zstd, qpdf, libarchive, lcms2, fribidi, utf8proc and toml++; language models of tesseract)
END
    give_up
fi

is_installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

missing=()
for package in "${wanted[@]}"; do
    is_installed "$package" || missing+=("$package")
done
# pkg-config comes in two packages; the C++ library's headers in one for each version of GCC.
command -v pkg-config >/dev/null || missing+=(pkg-config)
compgen -G '/usr/include/c++/*/vector' >/dev/null || missing+=(g++)
# Swift's toolchain for Debian 12 links with gold, which Debian 13 moved out of binutils.
command -v ld.gold >/dev/null || missing+=(binutils-gold)
[ ${#missing[@]} -gt 0 ] || finish

if needs_qpdf; then check_candidate; fi

command=(apt-get install -y --no-install-recommends "${missing[@]}")
as_root=()
if [ "$(id -u)" -ne 0 ]; then
    if command -v sudo >/dev/null && { sudo -n true 2>/dev/null ||
        { [ -t 0 ] && sudo -v -p "Password of %p, to install ${missing[*]}: "; }; }; then
        as_root=(sudo -n)
    else
        cat >&2 <<END
install-packages: these system packages are missing, and only root may install them:
  ${missing[*]}
Run this, then try again:
  sudo apt-get update && sudo ${command[*]}
END
        give_up
    fi
fi

echo "install-packages: installing ${missing[*]}" >&2
export DEBIAN_FRONTEND=noninteractive
run() { if [ ${#as_root[@]} -gt 0 ]; then "${as_root[@]}" "$@"; else "$@"; fi; }
if ! run apt-get update -qq >&2; then
    echo "install-packages: apt-get update failed; going on with the package lists that are there" >&2
fi
# The package lists may have been empty until now.
if needs_qpdf; then check_candidate; fi
if ! output=$(run "${command[@]}" 2>&1 </dev/null); then
    echo "$output" >&2
    cat >&2 <<END
install-packages: apt-get could not install them (its messages are above). Install them by hand, then try again:
  sudo apt-get update && sudo ${command[*]}
END
    give_up
fi
finish
