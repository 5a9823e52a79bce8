# shellcheck shell=bash
ocr-node start --detach
ocr-node run scans --to text
