"""The line models that scripts/get-test-models.py has unpacked."""

from __future__ import annotations

from pathlib import Path

from api_nodes import ROOT

MODELS = ROOT / ".build/test-models"
if not all((MODELS / name).exists() for name in ("requirements.txt", "handwriting")):
    raise AssertionError("the line models are missing: run scripts/install-packages.sh test-system")

TINY = MODELS / "tiny/lines"
SMALL = MODELS / "small/lines"
HANDWRITING = MODELS / "handwriting/lines"
WHEEL = next(MODELS.glob("onnxruntime-*.whl"))


def models_in(directory: Path) -> str:
    """The configuration of a node that has the models of one directory, and no others of this machine."""
    return f'[ocr]\nmodel_dir = "{directory}"\n'


# For `DocumentTest.configuration`: a node that can run `--quality best`.
WITH_LINE_MODEL = models_in(TINY.parent)
