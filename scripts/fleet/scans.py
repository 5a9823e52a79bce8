"""Turns the model's contents into files of tiny scanned pages, and finds their words again."""

from __future__ import annotations

import functools
import re
import tempfile
from pathlib import Path

from documents import archive, pdf, stream, tool
from fleet.records import Content

#: In points. At 300 dpi a page has 400 by 100 pixels.
WIDTH, HEIGHT = 96, 24
#: Precedes the unique word on every page.
HEADING = "Folio"


@functools.cache
def picture(word: int, kind: str) -> bytes:
    """A page with one word. `kind` is a flag of pdftoppm."""
    page = pdf(f"BT /F 11 Tf 8 8 Td ({HEADING} {word}) Tj ET", size=f"{WIDTH} {HEIGHT}")
    return tool("pdftoppm", "-r", "300", kind, "-", given=page)


def png(word: int, is_sound: bool) -> bytes:
    """A PNG, or only its header."""
    whole = picture(word, "-png")
    return whole if is_sound else whole[:40]


def pdf_page(word: int, is_sound: bool) -> bytes:
    """A PDF of one JPEG, or of bytes that pretend to be one."""
    keys = "/Subtype/Image/Width 400/Height 100/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
    image = stream(keys, picture(word, "-jpeg") if is_sound else b"no picture of %d" % word)
    return pdf(f"{WIDTH} 0 0 {HEIGHT} 0 0 cm /I Do", image, resources="/XObject<</I 5 0 R>>", size=f"{WIDTH} {HEIGHT}")


def render(name: str, content: Content) -> bytes:
    """The bytes of a source. No two contents have the same bytes, not even corrupt ones."""
    pages = [(content.first_word + index, word is not None) for index, word in enumerate(content.words)]
    if content.shape == "garbage":
        return b"This is not scan %d.\n" % content.first_word
    if content.shape == "miscounted":
        return pdf_page(*pages[0]).replace(b"/Count 1", b"/Count 2")
    if len(pages) == 1 and name.endswith(".png"):
        return png(*pages[0])
    if name.endswith(".zip"):
        return archive({f"{page[0]}.png": png(*page) for page in pages})
    with tempfile.TemporaryDirectory(prefix="fleet-pages-") as folder:
        paths = [Path(folder, f"{word}.pdf") for word, _ in pages]
        for path, page in zip(paths, pages, strict=True):
            path.write_bytes(pdf_page(*page))
        return tool("qpdf", "--empty", "--deterministic-id", "--pages", *paths, "--", "-")


def words_in(text: str | None) -> list[int]:
    """The words of pages in a text, in its order."""
    return [int(word) for word in re.findall(r"\b4\d{4}\b", text or "")]


@functools.lru_cache(maxsize=256)
def words_in_pdf(document: bytes) -> list[int]:
    """The words in the text layer of a PDF."""
    return words_in(tool("pdftotext", "-", "-", given=document).decode())
