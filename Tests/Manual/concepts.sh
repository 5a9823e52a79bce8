# shellcheck shell=bash
ocr-node start --detach
ocr-node submit scans/eng_notice.webp --batch letters
ocr-node wait --batch letters
