# shellcheck shell=bash
ocr-node start --detach
