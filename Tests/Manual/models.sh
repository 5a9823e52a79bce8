# shellcheck shell=bash
# Models go to the page's folder, not to the system's.
printf '[ocr]\nmodel_dir = "%s/models"\n' "$PWD" >>cluster.conf
export NODE_CONFIG=$PWD/cluster.conf
ln -s "$REPOSITORY/.build/test-models/tiny/lines" downloads
