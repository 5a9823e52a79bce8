# shellcheck shell=bash
# Two pages with ALTO: one is right, and the other has c for every e.
mkdir delivery
PYTHONPATH=$REPOSITORY/Tests/API "$REPOSITORY/.build/test-tools/bin/python" -B - <<'PYTHON'
from pathlib import Path
from test_documents_existing import alto, scan, words
for name, misread in ("0001", ""), ("0002", "e"):
    Path(f"delivery/{name}.png").write_bytes(scan())
    Path(f"delivery/{name}.xml").write_bytes(alto(words(misread=misread)))
PYTHON
