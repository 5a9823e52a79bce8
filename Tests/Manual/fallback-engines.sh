# shellcheck shell=bash
# A small program stands in for PaddleOCR. It gives the printed lines of the one page that needs it.
rm scans/*
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_library.png" scans/0016.png
cp "$REPOSITORY/Tests/Fixtures/formats/eng_scribbles.png" scans/0017.png
mkdir engine
cat >engine/read.py <<'PYTHON'
import json, sys
TEXT = """The morning train leaves the station at seven. Parcels are weighed at the second window.
Parcels are weighed at the second window. The bridge is closed to heavy wagons.
The bridge is closed to heavy wagons. Fresh bread is sold on market days.
Fresh bread is sold on market days. Lost umbrellas are kept for one month.
Lost umbrellas are kept for one month. The museum has a new roof."""
for request in map(json.loads, sys.stdin):
    print(json.dumps({"id": request["id"], "ok": True, "text": TEXT}), flush=True)
PYTHON
cat >>cluster.conf <<TOML
[readers.paddle]
command = ["/usr/bin/python3", "$PWD/engine/read.py"]
readable = ["$PWD/engine"]
TOML
ocr-node start --config cluster.conf --detach
