"""Models that declare themselves adapted, made without the cost of training."""

from __future__ import annotations

import functools
import hashlib
from pathlib import Path

from documents import tool


@functools.cache
def adapted(version: int = 1) -> bytes:
    """The installed English model, whose last component is its version."""
    models = Path(tool("tesseract", "--list-langs").decode().split('"')[1])
    declaration = f"\nocr-cluster: adapted=1 base=eng script=Latin version={version}"
    return (models / "eng.traineddata").read_bytes() + declaration.encode()


def install(folder: Path, content: bytes, name: str = "letters") -> str:
    """Puts a model into a tessdata folder, and returns the name that a cluster gives it."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / f"{name}.traineddata").write_bytes(content)
    return f"{name}@{hashlib.sha256(content).hexdigest()[:16]}"
