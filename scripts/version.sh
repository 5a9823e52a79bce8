#!/usr/bin/env bash
# Prints the version of this source tree: scripts/version.sh release|commit
#
#   release   0.2.0
#   commit    a85e940, a85e940.dirty with uncommitted changes, or nothing if the tree came neither from Git nor `git archive`
set -euo pipefail
cd "$(dirname "$0")/.."

# `git archive` replaces this placeholder (.gitattributes).
# shellcheck disable=SC2016
archived='$Format:%H$'

case "${1:-}" in
release) sed -n 's/.*static let release: String = "\(.*\)"$/\1/p' Sources/Node/NodeSupport/BuildVersion.swift | grep . ;;
commit)
    # Without the first test, a tree unpacked inside another repository would report that repository's commit.
    if [ -e .git ] && commit=$(git rev-parse --verify --quiet HEAD); then
        git diff --quiet HEAD -- || suffix=.dirty
        echo "${commit:0:7}${suffix:-}"
    elif [[ $archived =~ ^[0-9a-f]+$ ]]; then
        echo "${archived:0:7}"
    fi
    ;;
*)
    echo "usage: scripts/version.sh release|commit" >&2
    exit 64
    ;;
esac
