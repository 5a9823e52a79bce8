#!/usr/bin/env bash
# Compiles the current commit into an object file for the linker and prints its path: scripts/commit-object.sh
#
# The path contains the commit, so a new commit changes the link command and nothing else. Sources/Platform/CShims reads the symbol.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=$(scripts/version.sh commit)
object=$PWD/.build/commit/${commit:-unknown}.o
if [ ! -f "$object" ]; then
    mkdir -p "$(dirname "$object")"
    printf 'const char ocr_build_commit[] = "%s";\n' "$commit" | clang -fPIC -c -x c - -o "$object"
fi
echo "$object"
