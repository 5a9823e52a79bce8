#!/usr/bin/env bash
# Uses the packages of dist/ in fresh systems as people do: scripts/test-package.sh [DEB [FORMER]]
#
#   DEB      the package; the one in dist/ when left out
#   FORMER   that of an earlier version, which DEB upgrades; when left out, DEB itself under a lower version
#   SUITE=trixie   the release of Debian that DEB was built on; by default this machine's
#   MODES="plain systemd"   all is tried without an init system, as in a container, and in a system that systemd has booted
#   PARTS="portable deb"    the portable archive is tried in a system of only busybox and in Debian 13
#   ARCHIVE=FILE   the portable archive; by default the one in dist/
# Needs root, lintian, mmdebstrap, unshare and ip. Debian's packages are fetched first. What is tested then runs in namespaces that
# have no network but their own loopback interface, in a temporary folder which is removed at the end.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
fail() {
    echo "test-package: $*" >&2
    exit 1
}

[ "$(id -u)" -eq 0 ] || fail "only root can make a system in a folder: sudo make test-package"
for tool in lintian mmdebstrap unshare ip pgrep dpkg-deb; do
    command -v "$tool" >/dev/null || fail "$tool is missing: apt-get install lintian mmdebstrap util-linux iproute2 procps dpkg"
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
enter=$root/scripts/test-package-enter.sh

test_archive() {
    local archives=("$root"/dist/ocr-cluster-*-portable-*.tar.gz) other=$work/trixie
    local archive=${ARCHIVE:-${archives[-1]}} test=("$root/.build/test-tools/bin/python" -B "$root/scripts/test-package-portable.py")
    # Newer libraries and name services than the archive's, which it must not depend on.
    local include=libjxl0.11,libheif1,libnss-myhostname,libnss-systemd,mount,passwd,systemd,tesseract-ocr
    # It is only the host, so it is kept for later runs.
    local cache=$root/.build/systems/trixie,$include.tar
    [ -f "$archive" ] || fail "$archive is not there: make package"
    echo "==== The portable archive with only busybox"
    "${test[@]}" busybox "$archive"
    echo "==== The portable archive in Debian 13"
    if [ ! -f "$cache" ]; then
        mkdir -p "$(dirname "$cache")"
        mmdebstrap --quiet --variant=apt --include="$include" --format=tar trixie "$cache.part"
        mv "$cache.part" "$cache"
    fi
    mkdir -m 755 "$other"
    tar -xf "$cache" -C "$other"
    "${test[@]}" "$other" "$archive"
    echo "==== The portable archive as a service in Debian 13"
    install -D -m 644 "$archive" "$other/srv/share/portable.tar.gz"
    cp -r "$root/Samples" "$other/srv/share/scans"
    cp "$root/packaging/cloud-init/user-data.yaml" "$root/scripts/test-package-service.sh" "$other/srv/share/"
    "$enter" systemd "$other" /bin/bash /srv/share/test-package-service.sh
    rm -rf "$other"
    echo "== The portable archive is fine: $(stat -c %s "$archive" | numfmt --to=si --suffix=B)"
}
parts=" ${PARTS:-portable deb} "
[[ $parts == *" portable "* || $parts == *" deb "* ]] || fail "PARTS names neither portable nor deb"
if [[ $parts == *" portable "* ]]; then test_archive; fi
[[ $parts == *" deb "* ]] || exit 0

if [ $# -gt 0 ]; then
    package=$1
else
    packages=("$root"/dist/ocr-cluster_*.deb)
    package=${packages[-1]}
fi
[ -f "$package" ] || fail "$package is not there: make package"
# Known findings are explained in packaging/debian/lintian-overrides.
lintian --allow-root --tag-display-limit 0 "$package" || fail "lintian found errors in $package"

suite=${SUITE:-$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)}

system=$work/system
share=$work/share
mkdir "$share"
cp "$package" "$share/new.deb"
if [ $# -gt 1 ]; then
    cp "$2" "$share/former.deb"
else
    dpkg-deb -R "$package" "$work/former"
    sed -i 's/^Version: .*/Version: 0~former/' "$work/former/DEBIAN/control"
    dpkg-deb --root-owner-group -Znone --build "$work/former" "$share/former.deb" >/dev/null
    rm -r "$work/former"
fi
cp -r "$root/Samples" "$share/scans"
cp "$root/packaging/cloud-init/user-data.yaml" "$root/scripts/test-package-inside.sh" "$share/"

echo "== A fresh $suite, and the packages that it will need"
# shellcheck disable=SC2016 # $1 is the new system's folder, which mmdebstrap names.
mmdebstrap --quiet --variant=apt --include=mount --skip=cleanup/apt \
    --customize-hook="cp -r '$share' \"\$1/srv/share\"" \
    --customize-hook='chroot "$1" apt-get -qq -o APT::Install-Recommends=true install --download-only \
        /srv/share/new.deb tesseract-ocr tesseract-ocr-deu tesseract-ocr-fra nodejs systemd </dev/null >/dev/null' \
    "$suite" "$system"

for mode in ${MODES:-plain systemd}; do
    echo "==== $mode"
    cp -a "$system" "$work/used"
    if [ "$mode" = systemd ]; then
        "$enter" plain "$work/used" apt-get -qq install --no-install-recommends systemd </dev/null >"$work/log" 2>&1 ||
            fail "systemd cannot be installed: $(tail "$work/log")"
    fi
    "$enter" "$mode" "$work/used" /bin/bash /srv/share/test-package-inside.sh
    rm -rf "$work/used"
done
echo "== The package is fine: $(stat -c %s "$package" | numfmt --to=si --suffix=B)"
