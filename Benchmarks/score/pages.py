"""The scored pages: the rows of page_sources.csv that have a kind, and where their files are."""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from fetch_pages import Source
from harness import Unavailable

SCAN_KINDS = ("archive", "books", "columns", "registers", "handwriting", "mixed")
PDF_KINDS = ("pdf", "pdf-layer")
TUNING, HELD_OUT = SPLITS = ("tuning", "held-out")


def file_digest(path: Path) -> str:
    """The SHA-256 of a file."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


@dataclass(frozen=True)
class Page:
    """An image or a one-page PDF."""

    path: Path
    kind: str
    split: str
    language: str = "eng"

    @cached_property
    def digest(self) -> str:
        """The SHA-256 of the file."""
        return file_digest(self.path)

    @property
    def is_pdf(self) -> bool:
        """A PDF is scored against witnesses, and a scan against its transcription."""
        return self.kind in PDF_KINDS

    @property
    def transcription(self) -> Path:
        """Where a scan's transcription is."""
        return self.path.parent.parent / "truth" / f"{self.path.name}.txt"

    @property
    def tags(self) -> Path:
        """Where the structure tags of a PDF page are, if its source has any."""
        return self.path.with_suffix(".tags.json")


def find_pages(sources: Sequence[Source], folders: Sequence[Path], kinds: Sequence[str], splits: Sequence[str]
               ) -> tuple[list[Page], int]:
    """The chosen pages, each from the first folder that has its set, and the number of scans that were left out.

    A scan is left out only if its transcription is absent and has no public source. Any other missing file is an error.
    """
    published = {(source.set, source.file) for source in sources}
    pages, left_out = [], 0
    for source in sources:
        if source.kind not in kinds or source.split not in splits:
            continue
        folder = next((one / source.set for one in folders if (one / source.set).is_dir()), folders[0] / source.set)
        page = Page(folder / source.file, source.kind, source.split, source.language)
        companion = page.tags if page.is_pdf else page.transcription
        is_published = (source.set, str(companion.relative_to(folder))) in published
        for path in (page.path, companion) if is_published else (page.path,):
            if not path.is_file():
                raise Unavailable(f"{path} is missing: run Benchmarks/fetch_pages.py {source.set}, "
                                  "or name the folder of the sets with SCORE_PAGES")
        if page.is_pdf or companion.is_file():
            pages.append(page)
        else:
            left_out += 1
    return pages, left_out
