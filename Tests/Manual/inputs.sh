# shellcheck shell=bash
ocr-node start --detach
printf 'source,language,priority\nscans/eng_notice.webp,eng,10\n' >list.csv
