#!/usr/bin/env bash
# Runs one stage of a make target and prints its duration: scripts/stage.sh NAME COMMAND…
set -uo pipefail

printf '==== %s\n' "$1"
TIMEFORMAT="==== $1: %0lR (CPU: %0lU user, %0lS system)"
time "${@:2}"
