#!/usr/bin/env bash
# Lists the skipped and failed tests of a run: scripts/summarise-tests.sh LOG EXIT_STATUS
#
# Exits with status 1 if the run failed, did not finish or ran no test. With CI=true, a skipped test of this tier fails it too.
set -uo pipefail
log=$1 status=$2
shown_line_count=200
shown_frame_count=12

section() { [ -z "$2" ] || printf '\n%s:\n%s\n' "$1" "$2"; }

# Prints the crashed thread and the message of the trap, or else the end of the log. The backtrace of all threads is thousands of
# lines long, and CI services may show only the last few.
last_words() {
    if ! grep -aqE '^Thread .* crashed:' "$log"; then tail -n 60 "$log" && return; fi
    grep -aE -m 1 -A $((shown_frame_count + 1)) '^Thread .* crashed:' "$log" | sed -E '/^$/d; s/0x[0-9a-f]{16} //'
    grep -aE '\*\*\* Program crashed|: (Fatal error|Precondition failed|Assertion failed)' "$log" | tail -n 2
}

# Swift Testing, scripts/test-kernels.sh and `unittest -v`, in that order.
skips=$(grep -aE '^[^ ]+ Test .* skipped(\.$|: ")|^skipped: | \.\.\. skipped ' "$log")
other_tier="skipped(: \"| ')runs in make test"
unexpected=$(grep -vE "$other_tier" <<<"$skips")
section "Skipped" "$unexpected"

# An issue continues up to the next event.
section "Failures" "$(awk '/^(◇|✔|➜|✘|took) / { is_issue = /^✘ .* recorded an issue/ } is_issue' "$log" |
    cut -c 1-400 | head -n "$shown_line_count")"

# A NUL byte in a test's argument cuts off its line, so the next event may start in the middle of one.
passed=$(grep -a '✔ Test ' "$log" | grep -avc '^✔ Test run ')
failed=$(grep -a '✘ Test .* failed after ' "$log" | grep -avc '^✘ Test run ')
python=$(awk '/^Ran [0-9]+ tests? in / { count += $2 } END { print count + 0 }' "$log")
deferred=$(grep -cE "$other_tier" <<<"$skips")
printf '\nThe whole output is in %s.\n' "$log"
[ "$python" = 0 ] || echo "The Swift tests ran $python Python tests."
[ "$deferred" = 0 ] || echo "$deferred more tests are in other tiers."
echo "$passed passed, $failed failed, $(grep -c . <<<"$unexpected") skipped"

if ! grep -aq '^[^ ]* Test run with ' "$log"; then
    section "error: the tests exited with status $status before they had finished" "$(last_words | cut -c 1-400)"
elif [ $((passed + failed)) = 0 ]; then
    echo "error: no test ran; check FILTER"
elif [ -n "$unexpected" ] && [ "${CI-}" = true ]; then
    echo "error: tests were skipped, and CI=true"
elif [ "$status" = 0 ]; then
    exit 0
fi
exit 1
