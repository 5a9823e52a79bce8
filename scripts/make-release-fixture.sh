#!/usr/bin/env bash
# Records every on-disk format that a released binary writes: scripts/make-release-fixture.sh BINARY NAME
#
# The result is Tests/Fixtures/releases/NAME.tar.gz, which ReleasedFormatTests opens with the current code.
# Tests/Fixtures/README.md lists its contents.
set -euo pipefail
if [ $# != 2 ]; then
    echo "usage: scripts/make-release-fixture.sh BINARY NAME" >&2
    exit 64
fi
binary=$(realpath "$1")
root=$(cd "$(dirname "$0")/.." && pwd)
archive=$root/Tests/Fixtures/releases/$2.tar.gz

# The state of `run` is tied to absolute paths, so the test unpacks the archive at this same place.
work=/tmp/ocr-cluster-fixture
exec 9</tmp
flock 9
mkdir "$work"
cd "$work"
nodes=()
trap '[ ${#nodes[@]} = 0 ] || kill -9 "${nodes[@]}" 2>/dev/null; rm -rf "$work"' EXIT

isolated=(env -i "PATH=$PATH" "HOME=$work/home" NODE_CLOUD_PROVIDER=none "$binary")
node() { "${isolated[@]}" "$@"; }
has_command() { node --help | grep -E "^  $1 " >/dev/null; }

start() { # DATA_DIRECTORY
    "${isolated[@]}" start --data-dir "$1" --config empty.conf --key first.key --listen 127.0.0.1:0 --workers 1 \
        --name fixture >"$1.log" 2>&1 9<&- &
    nodes=($!)
    until node status --data-dir "$1" >/dev/null 2>&1; do
        kill -0 "${nodes[0]}" || { cat "$1.log" >&2; exit 1; }
        sleep 0.2
    done
}

stop() { # DATA_DIRECTORY
    node drain --restart --data-dir "$1"
    wait "${nodes[0]}"
    nodes=()
}

mkdir home scans many sink
: >empty.conf
cp "$root"/Tests/Fixtures/{corpus/images/chi_sim_library.png,images/eng_hyphenated.png} "$root/Samples/deu_directory.tif" scans
printf '%s\n' source,language scans/{chi_sim_library.png\,chi_sim,deu_directory.tif\,deu,eng_hyphenated.png\,eng} >letters.csv
node keygen first.key
node keygen second.key

# Ledger, search index and keyring.
start data
node submit --manifest letters.csv --batch letters --data-dir data
if node submit --help | grep -e --quality >/dev/null; then
    node submit scans/eng_hyphenated.png --batch better --quality better --shrink --data-dir data
fi
node wait --data-dir data
until node search Petition --batch letters --data-dir data && node search Marktplatz --data-dir data; do sleep 0.2; done
node export --batch letters --data-dir data >letters.jsonl
node keys add second.key --data-dir data
node keys list --json --data-dir data >keys.json
stop data
if has_command http-token; then node http-token --data-dir data >/dev/null; fi

# Sink segments.
start sinking
node submit --manifest letters.csv --batch sunk --sink "$work/sink" --data-dir sinking
node wait --data-dir sinking
node export --from sink >sunk.jsonl
stop sinking

# An export that stops after its first checkpoint, at 1,024 files, because its index exceeds a file size limit.
cp "$root/Tests/Fixtures/images/eng_simple.gif" many/1000.gif
for number in {1001..2199}; do ln many/1000.gif "many/$number.gif"; done
start exporting
node submit many --batch many --data-dir exporting
node wait --data-dir exporting
node export --batch many --format text -o whole --data-dir exporting
index=$(find whole -type f -printf '%s\n' | sort -n | tail -n 1)
(ulimit -c 0 -f $((index * 95 / 100 / 1024)) && node export --batch many --format text -o cut --data-dir exporting) || true
# The first line is this machine's boot id; the test puts its own there.
sed -i '1s/.*/BOOT/' cut.partial.state
stop exporting

# The private node and the output folder of `run`.
if has_command run; then node run scans/eng_hyphenated.png scans/deu_directory.tif --to text --workers 1; fi

rm -r sinking many whole* empty.conf letters.csv
# These describe the machine, not the format.
find . \( -name '*.log' -o -name machine -o -name lock -o -name '*-shm' \) -delete
mkdir -p "$(dirname "$archive")"
tar --format=pax --pax-option=delete=atime,delete=ctime --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$archive"
