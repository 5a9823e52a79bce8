# shellcheck shell=bash
# Three pages in a typeface that `eng` misreads. The new model must not reach the system's tessdata directory.
rm scans/*
PYTHONPATH=$REPOSITORY/Tests/API "$REPOSITORY/.build/test-tools/bin/python" -B - <<'PYTHON'
from pathlib import Path
from unusual_typeface import model_folder, write_pages
write_pages(Path("scans"), Path("corrected"))
model_folder(Path("tessdata"))
PYTHON
export TESSDATA_PREFIX=$PWD/tessdata
