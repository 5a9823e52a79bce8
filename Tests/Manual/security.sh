# shellcheck shell=bash
ocr-node keygen cluster.key
ocr-node start --key cluster.key --name scan-1 --detach
