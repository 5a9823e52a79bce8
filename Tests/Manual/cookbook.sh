# shellcheck shell=bash
rm scans/eng_letter.png
cp scans/eng_notice.webp notice.webp
mkdir urgent
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_slip.png" urgent
PATH=$PATH:$REPOSITORY/.build/test-tools/bin
ocr-node start --config cluster.conf --detach
