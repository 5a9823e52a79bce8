# shellcheck shell=bash
ocr-node start --detach
ocr-node submit scans --batch letters
ocr-node wait --batch letters
cp "$REPOSITORY/Tests/Fixtures/tables/grid.tif" cargo.tif
