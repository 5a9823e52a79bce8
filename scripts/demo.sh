#!/usr/bin/env bash
# Recognises the sample scans, or a folder of yours, with `node run` and shows the text: called by `make demo`.
#
#   SCANS=DIR       a folder instead of the samples; LANGUAGE=eng (or deu+eng) is the language of its pages
#   NODE_BIN=FILE   the binary (default .build/release/node)
# The text stays in demo-data/text/; what the node keeps is in a temporary directory. On a terminal the node and its web
# page stay until Enter is pressed.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
node=${NODE_BIN:-$root/.build/release/node}
output=$root/demo-data

if [ ! -x "$node" ]; then
    echo "demo: $node is not there: run make demo, which builds it" >&2
    exit 1
fi

if [ -n "${SCANS:-}" ]; then
    sources=("$(cd "$SCANS" && pwd)" --language "${LANGUAGE:-eng}")
else
    cd "$root/Samples"
    sources=(--manifest manifest.csv)
fi
rm -rf "$output"
mkdir -p "$output"
# A node of its own: whatever runs on this machine, and its configuration, is left alone. A short path, since a Unix socket's
# name has 107 bytes.
data=$(mktemp -d /tmp/ocr-demo.XXXXXX)
trap '"$node" drain --restart --deadline 10s --data-dir "$data/node" > /dev/null 2>&1 || true; rm -rf "$data"' EXIT
: > "$data/cluster.conf"
has_page=false
if "$node" start --detach --http --listen 127.0.0.1:0 --config "$data/cluster.conf" --data-dir "$data/node"; then
    has_page=true
    echo "Open that address: progress, and every page beside its text."
else
    # Another node may serve its page at the usual port; `node run` starts one without a page.
    echo "demo: it goes on without the web page" >&2
fi
# The tables tell the web page where each word is.
command=("$node" run "${sources[@]}" --format "text,tsv" --to "$output/text" --data-dir "$data/node")
printf '== %s\n' "${command[*]}"
status=0
"${command[@]}" || status=$?
# 1: some files could not be read; they are named above, and the text of the others is there.
[ "$status" -le 1 ] || exit "$status"

printf '\n== Text (the first lines of each file)\n'
count=0
while IFS= read -r -d '' file; do
    count=$((count + 1))
    if [ "$count" -gt 20 ]; then
        echo "… and more"
        break
    fi
    printf '\n--- %s\n' "${file#"$output/text/"}"
    LC_ALL=C awk '/[^[:space:]]/ && shown++ < 6; END { if (!shown) print "(blank page)" }' "$file"
done < <(find "$output/text" -type f -name '*.txt' -print0 | sort -z)

printf '\n== Done: the text is in demo-data/text/\n'

if "$has_page" && [ -t 0 ] && [ -t 1 ]; then
    printf 'Every page beside its text: http://127.0.0.1:7480/review?below=100\nPress Enter to end the demo. '
    read -r || true
fi
