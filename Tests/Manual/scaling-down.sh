# shellcheck shell=bash
ocr-node keygen cluster.key
ocr-node start --key cluster.key --name scan-1 --listen 127.0.0.1:7401 --detach
ocr-node join 127.0.0.1:7401 --key cluster.key --name scan-2 --data-dir scan-2 --listen 127.0.0.1:0 --detach
ocr-node submit scans/eng_notice.webp --batch letters --quality plain
ocr-node wait --batch letters
