#!/usr/bin/env bash
# Builds Tests/ClientExample against the latest commit, through a git URL, and runs it: scripts/test-client-example.sh NODE
set -euo pipefail
node=$(realpath "$1")
cd "$(dirname "$0")/.."
work=$PWD/.build/client-example
mkdir -p "$work"
# SwiftPM names a package after the end of its URL.
git init -q --bare -b main "$work/ocr-cluster"
git -C "$work/ocr-cluster" fetch -q --update-shallow "$PWD" +HEAD:main
cp -r Tests/ClientExample "$work"
CLIENT_URL=file://$work/ocr-cluster CLIENT_REVISION=$(git rev-parse HEAD) "${SWIFT:-swift}" build \
    --package-path "$work/ClientExample" --disable-index-store -debug-info-format none
example=$work/ClientExample/.build/debug/example
libraries=$(ldd "$example")
if grep -E 'tesseract|lept|poppler|sqlite' <<<"$libraries"; then exit 1; fi

data=$(mktemp -d)
trap '"$node" stop --data-dir "$data"; rm -rf "$data"' EXIT
NODE_CLOUD_PROVIDER=none "$node" start --detach --data-dir "$data" --workers 1
output=$("$example" "$data" Samples/eng_two_pages.tif)
echo "$output"
[[ $output == "all pages were read"*"eng_two_pages.tif whole"*$'\n2 '*"[Rainfall]"* ]]
