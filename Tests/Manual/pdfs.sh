# shellcheck shell=bash
pdfseparate -l 1 "$REPOSITORY/Samples/mul_minutes.pdf" minutes.pdf
ocr-node start --config cluster.conf --detach
