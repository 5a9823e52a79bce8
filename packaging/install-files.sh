#!/usr/bin/env bash
# Puts the program and all that belongs to it below a prefix: packaging/install-files.sh PROGRAM PREFIX [BUILD]
#
# BUILD is the directory in which PROGRAM was built, if it is no longer there.
# `make install` and the packages have the same places by it. Completions and man pages are made from what the program says
# of itself, as its --help is.
set -euo pipefail
export LC_ALL=C
umask 022
here=$(cd "$(dirname "$0")" && pwd)
root=$(dirname "$here")
program=$1
prefix=$2
build=${3:-$(dirname "$program")}
share=$prefix/share
own=$share/ocr-cluster
doc=$share/doc/ocr-cluster
# Where zsh looks: packages have a folder of their own.
case $prefix in
*/usr) zsh=$share/zsh/vendor-completions ;;
*) zsh=$share/zsh/site-functions ;;
esac

install -d "$prefix/bin" "$prefix/lib/systemd/system" "$own" "$doc/docs" "$share/man/man1" \
    "$share/bash-completion/completions" "$zsh" "$share/fish/vendor_completions.d"

# The program calls itself by the name that it was started with: all texts are made by the installed one.
installed=$prefix/bin/ocr-node
install -m 755 "$program" "$installed"
# bash reads this one, it does not run it.
"$installed" --generate-completion-script bash | sed '1{/^#!/d}' >"$share/bash-completion/completions/ocr-node"
"$installed" --generate-completion-script zsh >"$zsh/_ocr-node"
"$installed" --generate-completion-script fish >"$share/fish/vendor_completions.d/ocr-node.fish"
if command -v python3 >/dev/null; then
    "$installed" --experimental-dump-help | python3 "$here/man-pages.py" "$("$installed" --version)" \
        "${SOURCE_DATE_EPOCH:-$(date +%s)}" "$share/man/man1"
else
    echo "install: there is no python3 to make man pages with" >&2
fi

# This directory goes into PATH, so it must hold no other program.
install -D -m 644 -t "$prefix/lib/ocr-cluster/accelerate" "$build"/accelerate/{preload,engine}.so
install -m 755 "$build/accelerate/tesseract" "$prefix/lib/ocr-cluster/accelerate/"

install -m 644 "$here/systemd/ocr-node.service" "$prefix/lib/systemd/system/"
install -m 644 "$root/cluster.conf.example" "$root/LICENSE" "$here/cloud-init/user-data.yaml" \
    "$here/opensearch/index.json" "$here/prometheus/alerts.yml" "$own/"
install -m 644 "$here/grafana/ocr-cluster.json" "$own/grafana.json"
install -m 644 "$here/cloudformation/ocr-cluster.yaml" "$own/cloudformation.yaml"
install -m 755 "$here/opensearch/load-opensearch.sh" "$own/"
# Messages and settings name pages of docs/.
install -m 644 "$root/README.md" "$root/ARCHITECTURE.md" "$root/SECURITY.md" "$root/NOTICE" "$doc/"
for part in "$root"/docs/*/; do
    install -d "$doc/docs/$(basename "$part")"
    install -m 644 "$part"* "$doc/docs/$(basename "$part")/"
done
