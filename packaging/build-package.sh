#!/usr/bin/env bash
# Makes the packages of a release binary: packaging/build-package.sh [BINARY [CHECKOUTS]], called by `make package`.
#
#   dist/ocr-cluster_VERSION_ARCH.deb                 for the release of Debian or Ubuntu that this runs on
#   dist/ocr-cluster-VERSION-linux-ARCH.tar.zst       the same files for /usr/local or anywhere else
#   dist/ocr-cluster-VERSION-portable-ARCH.tar.gz     the same with all libraries, for any Linux
#   dist/ocr-cluster-VERSION-linux-ARCH.debug.zst     debug symbols
#   dist/SHA256SUMS
# CHECKOUTS has the packages whose licences are named; DIST names another folder for the results. The same binary and commit give the same bytes: SOURCE_DATE_EPOCH is the commit's time.
set -euo pipefail
export LC_ALL=C
umask 022
root=$(cd "$(dirname "$0")/.." && pwd)
binary=${1:-$root/.build/release/node}
checkouts=${2:-$root/.build/checkouts}
dist=${DIST:-$root/dist}
here=$root/packaging

for tool in dpkg-deb dpkg-shlibdeps objcopy strip zstd gzip python3 cc; do
    command -v "$tool" >/dev/null || {
        echo "package: $tool is missing: apt-get install dpkg-dev binutils zstd python3 gcc" >&2
        exit 1
    }
done
[ -x "$binary" ] || {
    echo "package: $binary is not there: make package builds it" >&2
    exit 1
}
if readelf -d "$binary" | grep -q 'NEEDED.*libswift'; then
    echo "package: $binary needs a Swift toolchain to run: build it with --static-swift-stdlib" >&2
    exit 1
fi
if [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
    # `git archive` gives every file the commit's time.
    if [ -e "$root/.git" ]; then
        SOURCE_DATE_EPOCH=$(git -C "$root" log -1 --format=%ct)
    else
        SOURCE_DATE_EPOCH=$(stat -c %Y "$root/CHANGELOG.md")
    fi
fi
export SOURCE_DATE_EPOCH

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
stage=$work/stage
usr=$stage/usr
doc=$usr/share/doc/ocr-cluster
mkdir -p "$dist" "$stage/etc/ocr-cluster"
# Instructions and tests name the package as dist/ocr-cluster_*.deb, which must not match an earlier version too.
rm -f "$dist"/ocr-cluster_*.deb "$dist"/ocr-cluster-*-linux-*.zst "$dist"/ocr-cluster-*-portable-*.tar.gz

# The program, its symbols in a file of their own.
program=$work/ocr-node
objcopy --only-keep-debug "$binary" "$program.debug"
chmod 644 "$program.debug"
strip --strip-all -o "$program" "$binary"
(cd "$work" && objcopy --add-gnu-debuglink=ocr-node.debug ocr-node)
"$here/install-files.sh" "$program" "$usr" "$(dirname "$binary")"
cp -a "$usr" "$work/portable"
# The copyright file has it.
rm "$usr/share/ocr-cluster/LICENSE"
gzip -9n "$usr"/share/man/man1/*.1
reported=$("$program" --version)
version=${reported%%+*}
# Commits do not sort, so the commit's time comes first: apt then sees every later build as an upgrade.
package_version=$version+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)
if [ "$reported" != "$version" ]; then package_version+=.${reported#*+}; fi
arch=$(dpkg --print-architecture)

install -m 644 "$root/cluster.conf.example" "$stage/etc/ocr-cluster/cluster.conf"
install -m 644 "$root/CHANGELOG.md" "$doc/"
gzip -9nc >"$doc/changelog.gz" <<END
ocr-cluster ($package_version) stable; urgency=medium

  * What has changed is in CHANGELOG.md beside this file.

 -- $(sed -n 's/^Maintainer: //p' "$here/debian/control.in")  $(date -u -R -d "@$SOURCE_DATE_EPOCH")
END
install -D -m 644 "$here/debian/lintian-overrides" "$usr/share/lintian/overrides/ocr-cluster"
{
    cat "$here/debian/copyright.head"
    for folder in "$checkouts"/*/; do
        name=$(basename "$folder")
        for file in "$folder"LICENSE* "$folder"NOTICE*; do
            [ -f "$file" ] || continue
            printf '\n\n======== %s: %s\n\n' "$name" "$(basename "$file")"
            # Every Debian has this one.
            sed '/^ *Apache License$/,/END OF TERMS AND CONDITIONS/c\Apache License 2.0: /usr/share/common-licenses/Apache-2.0' "$file"
        done
    done
} >"$doc/copyright"

# pack FOLDER NAME
pack() {
    tar -C "$1" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" \
        --transform "s|^\./|$2/|S;s|^\.$|$2|S" -cf - .
}
# The archives have the files where `make install` puts them, without those of the system.
find "$stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
name=ocr-cluster-$version-linux-$arch
pack "$usr" "$name" | zstd -q -f -12 -o "$dist/$name.tar.zst"
portable=ocr-cluster-$version-portable-$arch
install -m 644 "$root/CHANGELOG.md" "$work/portable/share/doc/ocr-cluster/"
"$here/portable/make-portable.sh" "$work/portable" "$checkouts"
# Every system can unpack gzip.
pack "$work/portable" "$portable" | gzip -n >"$dist/$portable.tar.gz"
zstd -q -f -9 "$work/ocr-node.debug" -o "$dist/$name.debug.zst"

# dpkg-shlibdeps reads a source package's control file.
mkdir -p "$work/source/debian" "$stage/DEBIAN"
printf 'Source: ocr-cluster\n\nPackage: ocr-cluster\nArchitecture: any\n' >"$work/source/debian/control"
depends=$(cd "$work/source" && dpkg-shlibdeps -O "$usr/bin/ocr-node" | sed -n 's/^shlibs:Depends=//p')
[ -n "$depends" ] || {
    echo "package: dpkg-shlibdeps found no library" >&2
    exit 1
}
size=$(du -k --apparent-size -s "$usr" | cut -f1)
sed -e "s|@VERSION@|$package_version|;s|@ARCH@|$arch|;s|@SIZE@|$size|;s|@DEPENDS@|$depends|" "$here/debian/control.in" \
    >"$stage/DEBIAN/control"
install -m 755 "$here"/debian/{postinst,prerm,postrm} "$stage/DEBIAN/"
install -m 644 "$here"/debian/{triggers,conffiles} "$stage/DEBIAN/"
(cd "$stage" && find etc usr -type f -print0 | sort -z | xargs -0 md5sum) >"$stage/DEBIAN/md5sums"
find "$stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
deb=ocr-cluster_${version}_$arch.deb
# Several threads would give other bytes than one. The default level takes five times as long and saves 8 %.
dpkg-deb --root-owner-group -Zxz -z2 --threads-max=1 --build "$stage" "$dist/$deb" >/dev/null
(cd "$dist" && sha256sum "$deb" "$name.tar.zst" "$portable.tar.gz" "$name.debug.zst" >SHA256SUMS)
ls -l "$dist"
