# shellcheck shell=bash
rm scans/eng_letter.png
ocr-node start --config cluster.conf --detach
ocr-node submit scans --batch letters
ocr-node wait --batch letters
