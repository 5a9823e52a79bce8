# shellcheck shell=bash
aws s3 mb s3://my-archive
aws s3 cp --recursive scans s3://my-archive/scans/
mkdir dist && touch dist/ocr-cluster_0_all.deb
ocr-node start --detach
