# shellcheck shell=bash
ocr-node start --detach
ocr-node submit scans --batch letters --quality plain
ocr-node wait --batch letters
