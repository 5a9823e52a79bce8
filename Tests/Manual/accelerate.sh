# shellcheck shell=bash
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_library.png" scan.png
