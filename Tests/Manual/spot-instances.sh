# shellcheck shell=bash
# A local node stands in for the fleet, which has finished before the page exports its results.
rm scans/eng_letter.png
aws s3 mb s3://my-archive
aws s3 cp --recursive scans s3://my-archive/scans/
ocr-node start --detach
ocr-node submit s3://my-archive/scans/ --batch archive --sink s3://my-archive/results --quality plain
ocr-node wait --batch archive
ocr-node stop
