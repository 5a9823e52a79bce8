#!/usr/bin/env bash
# Runs the tests that `make test` has built, and lists at the very end what was skipped and what failed: a thousand tests
# run side by side, and what one of them said is far up in the log. With CI=true an unexpected skip fails the run.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

bundle=$PWD/.build/debug/ocr-clusterPackageTests.xctest
logs=$(mktemp -d)
memory=
declare -A processes
trap '[ "${#processes[@]}" = 0 ] || kill "${processes[@]}" 2> /dev/null; rm -rf "$logs" "$memory"' EXIT
failed=()

# launch NAME COMMAND…: runs it beside the others; with `niceness` it gives way to them.
launch() {
    # Whoever shows the log may be faster than the process.
    : > "$logs/$1"
    nice -n "${niceness-0}" "${@:2}" > "$logs/$1" 2>&1 &
    processes[$1]=$!
}

# start NAME [OPTION…]: runs some of the tests in a process of their own.
start() { launch "$1" "$bundle" --testing-library swift-testing "${@:2}"; }

# finish NAME…: shows what these say, one after the other, and waits for them.
finish() {
    local name code
    for name in "$@"; do
        printf '\n==== %s\n' "$name"
        tail -n +1 -s 0.2 -f --pid="${processes[$name]}" "$logs/$name"
        wait "${processes[$name]}"
        code=$?
        unset "processes[$name]"
        [ "$code" = 0 ] || failed+=("$name")
        [ "$code" -le 128 ] || echo "error: $name: the process ended by signal $((code - 128))" | tee -a "$logs/$name"
    done
}

# Tesseract's own threads cost more than they give; workers get this from the node.
export OMP_THREAD_LIMIT=1
# The user's cloud credentials and node settings must not reach a test, including one that runs a node in its own process.
for variable in "${!AWS_@}" "${!NODE_@}"; do
    [ "$variable" = NODE_UNDER_TEST ] || unset "$variable"
done
# Ledgers wait for the disk at every commit. No test takes the power away: memory does as well where there is plenty, and where
# programs may be started from it.
has_memory() {
    local free
    free=$(df --output=avail -BG /dev/shm 2> /dev/null | tail -n 1 | tr -dc 0-9)
    [ "${free:-0}" -ge 8 ] && ! grep -q '^[^ ]* /dev/shm [^ ]* [^ ]*noexec' /proc/mounts &&
        awk '/^MemAvailable:/ { exit $2 < 12 * 1048576 }' /proc/meminfo
}
if [ -z "${TMPDIR-}${OCR_LONG-}" ] && has_memory; then
    memory=$(mktemp -d /dev/shm/ocr-tests.XXXXXX)
    export TMPDIR=$memory
fi

# With an argument, only the Swift tests that match it run.
if [ "$#" != 0 ]; then
    "$bundle" --testing-library swift-testing --no-parallel --filter "$1"
    exit
fi

exchanges='^(TransportTests|ObjectStorageTests|ObjectStorageCredentialsTests|CloudMetadataTests)\.'
services='^NodeTests\.(BrowserTests|BrowserFileTests|PreemptionTests|PrefixWatchTests|ContentPostTests|SourcePeerTests|FaultyStoreTests|GrowingObjectTests|PassOverTests)/'
clusters='^ClusterTests\.'
busy='^ClusterTests\.ClusterTests/BusyMachines/'
faults='^ClusterTests\.(ChaosTests|DrainTests)/'
images='^(OCRTests|WorkerPoolTests)\.'
ledgers='^LedgerTests\.'
cores='^(SimulatorTests|CoordinationTests|MembershipTests)\.'

# These have no clock and wait for nothing: they take the time that all others leave, up to the end.
niceness=19 start cores --filter "$cores"
niceness=19 launch kernels scripts/test-kernels.sh

# A process runs as many tests at once as there are cores, and many of them wait, for workers or for the disk: three processes
# give the cores work all the time. Tests of nodes have threads of their own besides (Tests/NodeTests/WaitingThreads.swift).
# They take longest, because they wait: what only computes has the time that they leave.
start nodes --filter '^NodeTests\.' --skip "$services"
niceness=5 start images --filter "$images"
niceness=5 start others --skip "^NodeTests\\.|$images|$ledgers|$cores|$exchanges|$clusters"
finish others
niceness=5 start ledgers --filter "$ledgers"
finish ledgers images nodes

# Browsers, whole clusters, and what times answers over sockets, need a machine that is not busy.
start exchanges --no-parallel --filter "$exchanges"
if [ -n "${OCR_LONG-}" ]; then
    finish exchanges
    start clusters --no-parallel --filter "$clusters" --skip "$busy|$faults"
else
    start clusters --filter "$clusters" --skip "$busy|$faults"
fi
finish clusters
start services --no-parallel --filter "$services"
finish services ${processes[exchanges]:+exchanges}
finish kernels cores
launch benchmarks python3 -B -m unittest discover -v -s Benchmarks/tests
launch manual scripts/test-docs.py
finish benchmarks manual
launch deployment .build/moto/bin/python -B -m unittest discover -v -s Tests/Deployment
launch api .build/api/bin/python -B -m unittest discover -v -s Tests/API -p 'test_api_*.py'
launch documents .build/api/bin/python -B -m unittest discover -v -s Tests/API -p 'test_documents_*.py'
finish deployment api documents
# Chaos and drains with real nodes: a short round of each, or with OCR_LONG a long one.
start faults --no-parallel --filter "$faults"
finish faults
launch fleet scripts/test-fleet.py growth scale-in lost-machines
finish fleet
start busy --filter "$busy"
finish busy

scripts/check-skips.sh "$logs"/* || failed+=(skips)

if [ "${#failed[@]}" != 0 ]; then
    printf '\n==== What failed: %s\n' "${failed[*]}"
    # An issue and its comment; a process that ended by a signal says so behind "error:".
    grep -hE '^(✘ .* recorded an issue|↳ |error: |FAIL: |ERROR: )' "$logs"/* | grep -vE '^↳ (Testing Library Version|Target Platform): ' |
        cut -c 1-400 | head -n 40
    exit 1
fi
