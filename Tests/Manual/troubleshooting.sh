# shellcheck shell=bash
mkdir -m 700 node-data
ocr-node keygen node-data/cluster.key
