"""Pages in a generated typeface that `eng` misreads, and that `adapt` learns in seconds.

It is Helvetica, of which some letters are mirrored or upside down, as if set with the wrong sorts.
"""

from __future__ import annotations

import functools
import random
from collections import Counter
from pathlib import Path

from reportlab.pdfbase.pdfmetrics import stringWidth

from documents import WORDS, pdf, png

VOCABULARY = [*WORDS, "the", "and", "with", "from", "north", "pier", "boats", "night", "light", "wind", "tide", "mill",
              "stone", "copper", "market"]
SIZE, LEADING, MARGIN, WIDTH = 12, 18, 14, 280
# Horizontal and vertical scale.
TURNED = {"r": (-1, 1), "k": (-1, 1), "a": (1, -1)}


def text(seed: int, line_count: int = 7) -> str:
    """The transcription of a page. Each seed gives other words."""
    generator = random.Random(seed)
    return "".join(" ".join(generator.sample(VOCABULARY, 6)) + "\n" for _ in range(line_count))


def document(content: str, is_unusual: bool = True) -> bytes:
    """A text in the typeface, or in plain Helvetica, as a PDF of one page."""
    lines = content.splitlines()
    height = LEADING * len(lines) + MARGIN
    glyphs = []
    for row, line in enumerate(lines, 1):
        left = float(MARGIN)
        for letter in line:
            advance = stringWidth(letter, "Helvetica", SIZE) * (1.5 if letter == " " else 1)
            across, up = TURNED[letter] if is_unusual and letter in TURNED else (1, 1)
            x, y = left + advance * (across < 0), height - LEADING * row + 0.52 * SIZE * (up < 0)
            glyphs.append(f"{across} 0 0 {up} {x:.2f} {y:.2f} Tm ({letter}) Tj")
            left += advance
    return pdf(f"BT /F {SIZE} Tf {' '.join(glyphs)} ET", size=f"{WIDTH} {height}")


@functools.cache
def scan(content: str, is_unusual: bool = True) -> bytes:
    """The same as a PNG."""
    return png(document(content, is_unusual), 200)


def write_pages(scans: Path, truth: Path | None = None, seeds: range = range(3)) -> None:
    """Writes SEED.png to `scans` and SEED.txt to `truth`. The default pages are enough for `adapt`."""
    scans.mkdir(parents=True, exist_ok=True)
    for seed in seeds:
        (scans / f"{seed}.png").write_bytes(scan(text(seed)))
        if truth:
            truth.mkdir(parents=True, exist_ok=True)
            (truth / f"{seed}.txt").write_text(text(seed))


def missed_words(recognised: str, seed: int) -> int:
    """How many of a page's 42 words a text lacks."""
    return (Counter(text(seed).split()) - Counter(recognised.split())).total()


def model_folder(path: Path) -> Path:
    """Creates a directory with `eng` and `osd` for TESSDATA_PREFIX, so that `adapt` leaves the system's alone."""
    path.mkdir(parents=True)
    for name in "eng.traineddata", "osd.traineddata":
        (path / name).symlink_to(next(Path("/usr/share").glob(f"tesseract-ocr/*/tessdata/{name}")))
    return path
