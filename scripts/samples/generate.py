#!/usr/bin/python3
"""Writes the sample scans and the generated test images; run it with `make samples`.

The results are committed, so building and testing need neither Pillow nor the fonts. On Debian 12 every run writes the
same bytes. Other versions of the fonts or codecs change the pixels, and some tests assert what is recognized in them.
"""

from __future__ import annotations

import csv
import io
from collections.abc import Iterable, Sequence
from pathlib import Path

import fixtures
import pages
import registers
from PIL import Image

ROOT = Path(__file__).resolve().parents[2]
FIXTURES = ROOT / "Tests" / "Fixtures"
# The character error rate that a corpus page may have. The stock models are weaker outside roman type.
MAXIMUM_CER = 0.02
MAXIMUM_CER_OF_OTHER_SCRIPTS = 0.15


def write(path: Path, content: bytes) -> None:
    """Writes a file and any missing folders."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def write_manifest(folder: Path, header: Sequence[str], rows: Iterable[Sequence[object]]) -> None:
    """Writes manifest.csv."""
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows([header, *rows])
    write(folder / "manifest.csv", text.getvalue().encode())


def write_scan(folder: Path, path: str, scan: pages.Scan) -> tuple[str, str, str]:
    """Writes a scan and its ground truth, and returns the first columns of its manifest row."""
    truth = f"truth/{scan.name}.txt"
    write(folder / path, scan.content)
    write(folder / truth, scan.truth.encode())
    return path, scan.language, truth


def maximum_cer(scan: pages.Scan) -> float | str:
    """The error rate that the tests allow; empty for a rotated page, which needs --rotate-pages."""
    if scan.note:
        return ""
    return MAXIMUM_CER_OF_OTHER_SCRIPTS if scan.language in pages.FACES else MAXIMUM_CER


def main() -> None:
    """Writes everything."""
    # One hostile file is deliberately huge.
    Image.MAX_IMAGE_PIXELS = None
    folder = ROOT / "Samples"
    write_manifest(folder, ("source", "language", "truth"),
                   [write_scan(folder, scan.name, scan) for scan in pages.samples()])
    folder = FIXTURES / "corpus"
    write_manifest(folder, ("path", "language", "truth", "maximum_cer", "note"), [
        (*write_scan(folder, f"images/{scan.name}", scan),
         maximum_cer(scan), scan.note)
        for scan in pages.corpus()])
    for name, content in fixtures.images():
        write(FIXTURES / "images" / name, content)
    for name, content in fixtures.formats():
        write(FIXTURES / "formats" / name, content)
    for name, content in registers.files():
        write(FIXTURES / "tables" / name, content)
    rows = []
    for name, expected, content in fixtures.hostile():
        write(FIXTURES / "hostile" / "files" / name, content)
        rows.append((f"files/{name}", expected))
    write_manifest(FIXTURES / "hostile", ("path", "expected"), rows)


if __name__ == "__main__":
    main()
