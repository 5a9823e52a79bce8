# shellcheck shell=bash
mkdir inbox
ocr-node start --detach
