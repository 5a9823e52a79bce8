# shellcheck shell=bash
# One clean page, and one with scribbles between its lines.
rm scans/*
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_library.png" scans/0016.png
cp "$REPOSITORY/Tests/Fixtures/formats/eng_scribbles.png" scans/0017.png
ocr-node start --config cluster.conf --detach
ocr-node submit scans --batch letters
ocr-node wait --batch letters
