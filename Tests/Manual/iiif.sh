# shellcheck shell=bash
mkdir -p books/annals
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_library.png" books/annals/1.png
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_slip.png" books/annals/2.png
