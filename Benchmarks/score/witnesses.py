"""Makes the independent readings of a PDF page once, and keeps them beside it as NAME.WITNESS.txt."""

import sys
from collections.abc import Sequence
from pathlib import Path

from harness import Failed, run, system_tool
from score.cache import Side, write_atomically
from score.pages import Page
from score.runner import COMMAND_LIMIT_SECONDS, children_cpu_seconds, read_pages

# This gives Tesseract's own bytes for a rendering, in a fraction of the time of its command.
PLAIN_TESSERACT = ("--existing-text", "ignore", "--dpi", "300", "--quality", "plain")


def witness_path(page: Page, name: str) -> Path:
    """The file of `pdftotext`, `drawn` (the text in drawing order), `tesseract` or `seconds` (of pdftotext)."""
    return page.path.with_suffix(f".{name}.txt")


def witness(page: Page, name: str) -> str:
    """The content of a witness that `make_witnesses` has made."""
    return witness_path(page, name).read_text(encoding="utf-8", errors="replace")


def make_witnesses(pages: Sequence[Page], binary: Path, workers: int) -> None:
    """Makes the witnesses that PDF pages lack."""
    for page in pages:
        if not all(witness_path(page, name).is_file() for name in ("pdftotext", "drawn", "seconds")):
            before = children_cpu_seconds()
            text = pdftotext(page)
            write_atomically(witness_path(page, "seconds"), f"{children_cpu_seconds() - before:.4f}\n")
            write_atomically(witness_path(page, "pdftotext"), text)
            write_atomically(witness_path(page, "drawn"), pdftotext(page, "-raw"))
    if missing := [page for page in pages if not witness_path(page, "tesseract").is_file()]:
        print(f"score: Tesseract reads {len(missing)} pages as a witness, once", file=sys.stderr, flush=True)
        readings = read_pages(Side(binary), PLAIN_TESSERACT, missing, workers)
        for page, reading in readings.items():
            if not reading.has_failed:
                write_atomically(witness_path(page, "tesseract"), reading.text)
        if failures := sum(reading.has_failed for reading in readings.values()):
            raise Failed(f"{binary} could not recognise {failures} pages as a witness: rerun with a release as OLD")


def pdftotext(page: Page, *flags: str) -> str:
    """The text that Poppler's command extracts."""
    tool = system_tool("pdftotext", "poppler-utils", "score")
    return run([tool, *flags, str(page.path), "-"], COMMAND_LIMIT_SECONDS).out.decode(errors="replace")
