# shellcheck shell=bash
# The test copy of the model, with a word list for a page in a generated script.
mkdir -p letters models/lines
ln -s "$REPOSITORY"/.build/test-models/handwriting/lines/* models/lines
printf '[ocr]\nmodel_dir = "%s/models"\n' "$PWD" >>cluster.conf
export NODE_CONFIG=$PWD/cluster.conf
PYTHONPATH=$REPOSITORY/Tests/API "$REPOSITORY/.build/test-tools/bin/python" -B - <<'PYTHON'
from pathlib import Path
from written_pages import LETTER, written
lines = [*LETTER[:2], "they will remain in Hamburg"]
Path("letters/0001.png").write_bytes(written(lines)[0])
Path("models/lines/eng.wordlist").write_text("\n".join(" ".join(LETTER).split()))
PYTHON
