# shellcheck shell=bash
mkdir truth
cp "$REPOSITORY/Samples/truth/eng_notice.webp.txt" truth
