#!/usr/bin/env bash
# Installs the system packages of a group that are missing: scripts/install-packages.sh build|check|test|bench|bench-membership|package
#
# Debian and Ubuntu only; says what it installs. Where it may not install, it prints the command and ends with 1; with 0 for
# the group check, since `make check` leaves out what cannot be had.
set -euo pipefail

build=(libtesseract-dev libleptonica-dev libsqlite3-dev libtiff-dev libjpeg-dev libwebp-dev libpoppler-cpp-dev
    zlib1g-dev libzstd-dev libqpdf-dev tesseract-ocr-eng tesseract-ocr-deu tesseract-ocr-fra
    tesseract-ocr-osd)
case "${1:-}" in
build) wanted=("${build[@]}") ;;
check) wanted=(python3 python3-venv shellcheck) ;;
test)
    wanted=("${build[@]}" chromium curl g++-aarch64-linux-gnu gzip iproute2 jq libxml2-utils nftables poppler-utils python3
        python3-venv qemu-user-static qpdf sqlite3 zstd)
    for language in spa frk ita nld lat heb ara hin jpn chi-sim por script-frak; do
        wanted+=("tesseract-ocr-$language")
    done
    ;;
bench) wanted=("${build[@]}" chromium parallel tesseract-ocr postgresql python3 python3-tesserocr) ;;
package) wanted=("${build[@]}" binutils dpkg-dev iproute2 lintian mmdebstrap procps python3 zstd) ;;
bench-membership) wanted=("${build[@]}" iproute2 nftables python3) ;;
*)
    echo "usage: scripts/install-packages.sh build|check|test|bench|bench-membership|package" >&2
    exit 64
    ;;
esac

# Installing Debian's serf or prometheus would start a server that listens on all interfaces. Only a program of theirs is
# wanted: unpack PACKAGE PROGRAM CONSEQUENCE puts it into .build/PACKAGE and installs nothing.
unpack() {
    local package=$1 program=$2 consequence=$3 target scratch
    target="$(cd "$(dirname "$0")/.." && pwd)/.build/$package"
    if [ -x "$target/usr/bin/$program" ] || command -v "$program" >/dev/null; then return 0; fi
    if ! command -v apt-get >/dev/null; then
        echo "install-packages: no apt-get to get $package with; $consequence" >&2
        return 0
    fi
    scratch=$(mktemp -d)
    if (cd "$scratch" && apt-get -qq download "$package" 2>/dev/null) &&
        dpkg-deb -x "$scratch/$package"_*.deb "$target" &&
        dpkg-deb -f "$scratch/$package"_*.deb Version >"$target/version"; then
        echo "install-packages: $package $(cat "$target/version") is in $target" >&2
    else
        rm -rf "$target"
        echo "install-packages: $package cannot be had here; $consequence" >&2
    fi
    rm -rf "$scratch"
}

# Programs of others that tests and checks ask: install_from_pypi NAME CHECK PACKAGE…, in .build/NAME unless the check, which
# is given the packages, finds them elsewhere. Without them what asks them is left out, and says so.
install_from_pypi() {
    local name=$1 check=$2 target
    shift 2
    target="$(cd "$(dirname "$0")/.." && pwd)/.build/$name"
    if PATH="$target/bin:$PATH" bash -c "$check" "$name" "$@" >/dev/null 2>&1; then return 0; fi
    if ! python3 -m venv "$target" || ! "$target/bin/pip" install --quiet "$@"; then
        rm -rf "$target"
        echo "install-packages: $* cannot be had here; what asks $name is left out" >&2
    fi
}
group=$1
finish() {
    if [ "$group" = check ]; then
        # New versions find more: fixed ones, so that a change fails by what is in it.
        # shellcheck disable=SC2016  # The packages are the arguments of the check.
        install_from_pypi linters 'for pin; do "${pin%==*}" --version | grep -qwF "${pin#*==}" || exit 1; done' \
            ruff==0.17.8 mypy==2.5.0 deno==2.9.8
    fi
    if [ "$group" = bench-membership ]; then unpack serf serf "its side is not measured"; fi
    if [ "$group" = test ]; then
        unpack prometheus promtool "metrics and alerts are not checked by it"
        install_from_pypi moto 'command -v moto_server && command -v aws' 'moto[s3,iam,server]' awscli
        install_from_pypi hocr-tools 'command -v hocr-check' hocr-tools
        install_from_pypi parquet 'command -v duckdb && python3 -c "import pyarrow"' duckdb-cli pyarrow
    fi
    exit 0
}
give_up() {
    if [ "$group" = check ]; then finish; fi
    exit 1
}

if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    # Elsewhere the libraries may well be there under other names: only what the compiler would miss is an error.
    if command -v pkg-config >/dev/null && pkg-config --exists tesseract lept sqlite3 libtiff-4 libjpeg libwebp poppler-cpp \
        zlib libzstd libqpdf; then
        echo "install-packages: not Debian or Ubuntu; all libraries were found" >&2
        finish
    fi
    cat >&2 <<END
install-packages: this script knows apt-get only. Install what this system calls:
  ${wanted[*]} pkg-config
  (headers of tesseract, leptonica, sqlite3, libtiff, libjpeg, libwebp, poppler-cpp, zlib, zstd and qpdf; language models of tesseract)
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
[ ${#missing[@]} -gt 0 ] || finish

command=(apt-get install -y --no-install-recommends "${missing[@]}")
as_root=()
if [ "$(id -u)" -ne 0 ]; then
    if command -v sudo >/dev/null && sudo -n true 2>/dev/null; then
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
if ! run "${command[@]}" >&2; then
    cat >&2 <<END
install-packages: apt-get could not install them (its messages are above). Install them by hand, then try again:
  sudo apt-get update && sudo ${command[*]}
END
    give_up
fi
finish
