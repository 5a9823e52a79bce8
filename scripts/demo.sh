#!/usr/bin/env bash
# `make demo`: three nodes on loopback share the sample scans, and one drains.
#
#   SCANS=DIR       a folder instead of the samples; LANGUAGE=eng (or deu+eng) is the language of its pages
#   NODE_BIN=FILE   the binary (default .build/quick/debug/node)
#   DEMO_DIR=DIR    where the folder `text` is replaced (default demo-data)
#
# Exits with status 1 if a file could not be read. On a terminal, the dashboard stays until Enter is pressed.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
binary=$(realpath -m "${NODE_BIN:-$root/.build/quick/debug/node}")
text=$(realpath -m "${DEMO_DIR:-$root/demo-data}/text")
dashboard=127.0.0.1:7480
start_limit_seconds=120
shown_file_count=20

fail() {
    echo "demo: $*" >&2
    exit 1
}

[ -x "$binary" ] || fail "$binary does not exist: run make demo, which builds it"
if [ -n "${SCANS:-}" ]; then
    [ -e "$SCANS" ] || fail "SCANS=$SCANS does not exist: name a folder of scans"
    [[ $(realpath "$SCANS")/ != "$text"/* ]] || fail "the demo replaces $text: move the scans out of it"
    # Desktops set LANGUAGE to a list of locales, such as en_GB:en.
    if [[ ${MAKEFLAGS:-} != *LANGUAGE=* && ${LANGUAGE:-} =~ ^([a-z]{2}|C)([_:.]|$) ]]; then LANGUAGE=eng; fi
    sources=("$(realpath "$SCANS")" --language "${LANGUAGE:-eng}")
else
    cd "$root/Samples"
    sources=(--manifest manifest.csv)
fi

# The machine's own node and its settings are left alone. The path is short, because that of a Unix socket has 107 bytes.
unset "${!NODE_@}"
data=$(mktemp -d /tmp/ocr-demo.XXXXXX)
# shellcheck disable=SC2317 # The trap calls it.
stop_nodes() {
    local nodes
    # A signal would make each node drain to the others.
    node 1 drain --cluster --deadline 1s || true
    # That does not reach a node that has not joined yet.
    mapfile -t nodes < <(jobs -pr)
    kill -KILL "${nodes[@]}" || true
    wait
    rm -rf "$data"
}
trap 'stop_nodes >/dev/null 2>&1' EXIT
printf '[cluster]\nreplicas = 2\n[cloud]\nprovider = "none"\n' >"$data/cluster.conf"

# node NUMBER ARGUMENT…: runs a command on one of the nodes.
node() { "$binary" "${@:2}" --data-dir "$data/$1" --config "$data/cluster.conf"; }

# show NUMBER ARGUMENT…: prints the command, too.
show() {
    printf '\nscan-%s$ node %s\n' "$1" "${*:2}"
    node "$@"
}

# start NUMBER FLAG…: starts a node, and waits until it answers. Returns 1 if it exits.
start() {
    local deadline=$((SECONDS + start_limit_seconds))
    # In its own session, Ctrl-C does not reach it; it still dies with this script.
    setsid setpriv --pdeathsig KILL "$binary" start --name "scan-$1" --listen 127.0.0.1:0 --key "$data/cluster.key" \
        --workers $((($(nproc) + 2) / 3)) --data-dir "$data/$1" --config "$data/cluster.conf" "${@:2}" >"$data/$1.log" 2>&1 &
    until [ -S "$data/$1/node.sock" ] && node "$1" status >/dev/null 2>&1; do
        kill -0 $! 2>/dev/null || return 1
        ((SECONDS < deadline)) || fail "scan-$1 did not start: $(cat "$data/$1.log")"
        sleep 0.05
    done
}

echo "Starting three nodes on this machine."
"$binary" keygen "$data/cluster.key" >/dev/null
if ! start 1 --http "$dashboard"; then
    start 1 || fail "scan-1 did not start: $(cat "$data/1.log")"
    echo "There is no dashboard, because $dashboard is not available."
    dashboard=
fi
[ -z "$dashboard" ] || echo "Dashboard: http://$dashboard"
seed=$(node 1 status --json | sed -E 's/.*"address":"([^"]*)".*/\1/')
for number in 2 3; do
    start "$number" || fail "scan-$number did not start: $(cat "$data/$number.log")"
    show "$number" join "$seed"
done

rm -rf "$text"
mkdir -p "$text"
status=0
# TSV gives the dashboard the position of each word.
show 1 run "${sources[@]}" --format text,tsv --to "$text" || status=$?
# With status 1, `run` has named the files that it could not read, and written the others.
[ "$status" -le 1 ] || exit "$status"
show 2 status
node 1 status --json | sed -nE 's/.*"engine_mode":"([^"]*)".*/engine \1/p'
show 3 drain

mapfile -d '' -t files < <(find "$text" -type f -name '*.txt' -print0 | sort -z)
for file in "${files[@]:0:shown_file_count}"; do
    printf '\n--- %s\n' "${file#"$text/"}"
    LC_ALL=C awk '/[^[:space:]]/ && shown++ < 6; END { if (!shown) print "(blank page)" }' "$file"
done
((${#files[@]} <= shown_file_count)) || printf '\n… and %d more files\n' $((${#files[@]} - shown_file_count))

((${#files[@]} == 0)) || printf '\nThe whole text is in %s/.\n' "${text#"$root/"}"
[ "$status" = 0 ] || echo "Some input could not be read: see the output of 'node run' above."
echo "For large jobs, use the optimised binary from 'make build', 'make install' or 'make package'."

if [ -n "$dashboard" ] && [ -t 0 ] && [ -t 1 ]; then
    printf 'Every page beside its text: http://%s/review?below=100\nPress Enter to stop the nodes. ' "$dashboard"
    read -r || true
fi
exit "$status"
