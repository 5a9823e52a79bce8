#!/usr/bin/env bash
# Lists the skipped tests in the logs of a test run: scripts/check-skips.sh LOG…
#
# With CI=true it exits with status 1 if a skip is unexpected. Only tests that are reserved for `make test-long`, and say so
# in their reason, are expected to be skipped.
set -euo pipefail

# Swift Testing, scripts/test-kernels.sh and `unittest -v`, in that order.
skips=$(sed 's/\x1b\[[0-9;]*m//g' "$@" |
    grep -aE '^[^ ]+ (Test|Suite) .* skipped(\.$|: ")|^skipped: | \.\.\. skipped ' |
    sed -E 's/^[^ ]+ (Test|Suite) /\1 /' | sort -u) || true
if [ -z "$skips" ]; then
    printf '\n==== Skipped: nothing\n'
    exit 0
fi
printf '\n==== Skipped: %s\n%s\n' "$(wc -l <<<"$skips")" "$skips"

unexpected=$(grep -vF 'make test-long' <<<"$skips") || exit 0
if [ "${CI-}" = true ]; then
    printf '\n==== Unexpected skips, which fail the run because CI=true\n%s\n' "$unexpected"
    exit 1
fi
