# shellcheck shell=bash
# curl starts much faster than the AWS CLI, and the mock needs no signature.
curl -fsS -X PUT "$AWS_ENDPOINT_URL/my-archive"
for scan in scans/*; do curl -fsS -T "$scan" "$AWS_ENDPOINT_URL/my-archive/$scan"; done
ocr-node start --detach
