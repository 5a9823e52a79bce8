#!/usr/bin/env bash
# Runs the built tests of a tier, or those that match a pattern: scripts/run-tests.sh quick|system|long [REGEX]
#
# The tests isolate and schedule themselves (Tests/Support/TestHarness). Slow and failed ones are shown as they end.
# The whole output is in .build/test-TIER.log.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
tier=$1 filter=${2:-} log=.build/test-$1.log

case "$tier" in
system) export OCR_SYSTEM=1 ;;
long) export OCR_LONG=1 ;;
esac

# The Python tools are installed without bytecode. If it could not be cached, every interpreter would compile them again.
unset PYTHONDONTWRITEBYTECODE
export PYTHONPYCACHEPREFIX=$PWD/.build/pycache

# Ledgers sync at every commit, which is free in memory. Tests need 8 GiB there, and must be able to run programs from it.
if [ -z "${TMPDIR-}${OCR_LONG-}" ] && findmnt -bno AVAIL,OPTIONS /dev/shm | awk '{ ok = $1 >= 8 * 2^30 && !/noexec/ } END { exit !ok }' &&
    awk '/^MemAvailable:/ { exit $2 < 12 * 2^20 }' /proc/meminfo; then
    TMPDIR=$(mktemp -d /dev/shm/ocr-tests.XXXXXX) && export TMPDIR && trap 'rm -rf "$TMPDIR"' EXIT
fi

.build/quick/debug/ocr-clusterPackageTests.xctest --testing-library swift-testing ${filter:+--filter "$filter"} 2>&1 </dev/null |
    stdbuf -oL sed 's/\x1b\[[0-9;]*m//g' | tee "$log" |
    stdbuf -oL sed -nE 's/^(took [0-9]{2,} s: .*)\/[^/]*$/\1/p; /^✘ Test .* failed /p'
scripts/summarise-tests.sh "$log" "${PIPESTATUS[0]}"
