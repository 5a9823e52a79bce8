"""The sample scans in Samples/ and the test corpus in Tests/Fixtures/corpus/, each with its ground truth."""

from __future__ import annotations

import random
from collections.abc import Iterator
from dataclasses import dataclass

import texts
from containers import encoded, group4, pdf, tiff
from PIL import Image
from typeset import BOLD, SANS, SERIF, TYPEWRITER, Page, Picture, aged, bitonal, font, on_paper, seed_of

DPI = 200
# A5 at that resolution.
SHEET = (1165, 1654)


@dataclass(frozen=True)
class Scan:
    """One file. The pages of its ground truth are separated by form feeds."""

    name: str
    language: str
    content: bytes
    truth: str
    note: str = ""


def letter() -> Page:
    """A business letter with a letterhead."""
    page = Page(*SHEET, margin=110, size=38)
    page.line(texts.LETTER_HEAD[0], BOLD, 1.5, "m")
    page.line(texts.LETTER_HEAD[1], align="m")
    page.rule()
    page.gap()
    page.paragraphs(texts.LETTER)
    return page


def directory() -> Page:
    """A trade directory in two columns."""
    page = Page(*SHEET, margin=70, size=33)
    page.line(texts.DIRECTORY_HEAD, BOLD, 1.6, "m")
    page.rule()
    page.gap()
    top, middle, trades = page.y, SHEET[0] // 2, list(texts.DIRECTORY.items())
    for left, column in ((70, trades[:5]), (middle + 30, trades[5:])):
        page.left, page.y = left, top
        for trade, entries in column:
            page.line(trade, BOLD, 1.1)
            for entry in entries:
                page.line(entry)
                page.y += 10
            page.gap()
    page.draw.line((middle, top, middle, page.y), fill=0, width=2)
    return page


class Typewritten(Page):
    """Each letter is struck with its own force and slightly off the line."""

    def put(self, x: int, text: str, face: object, align: str = "l") -> None:
        chance = random.Random(seed_of(text))
        step = font(self.face, self.size).getlength("m")
        for index, character in enumerate(text):
            place = (x + index * step + chance.uniform(-0.7, 0.7), self.y + self.size + chance.uniform(-1.2, 1.2))
            self.draw.text(place, character, font=face, fill=chance.randint(0, 70), anchor="ls")
        self.y += self.size // 3


def typescript() -> Page:
    """A typewritten journal."""
    page = Typewritten(*SHEET, margin=100, size=38, face=TYPEWRITER)
    page.paragraphs(texts.TYPESCRIPT)
    return page


def report(height: int = 1100) -> Page:
    """Running text that begins near the top edge, because tests cut strips from there."""
    page = Page(1065, height, margin=50, size=34)
    page.line(texts.REPORT_HEAD, BOLD, 1.2, "m")
    page.paragraphs(texts.REPORT)
    return page


def table() -> Page:
    """A ruled table of numbers."""
    page = Page(1065, 1100, margin=50, size=34)
    page.line(texts.TABLE_HEAD, BOLD, 1.2, "m")
    page.rule()
    for index, row in enumerate(texts.TABLE):
        for cell, x, align in zip(row, (70, 500, 770, 990), "lrrr", strict=True):
            page.put(x, cell, font(SERIF if index else BOLD, page.size), align)
        page.lines.append(" ".join(row))
        page.y += 56
        if index in {0, len(texts.TABLE) - 1}:
            page.rule()
    return page


def notice() -> Page:
    """A small page of large sans-serif text."""
    page = Page(640, 480, margin=30, size=30, face=SANS)
    page.paragraphs(texts.NOTICE)
    return page


def blank() -> bytes:
    """An empty sheet of US Letter."""
    return tiff([group4(Image.new("1", (2550, 3300), 1))], 300)


def scanned(page: Page, name: str, skew: float = 0, specks: int = 0) -> Picture:
    """A bitonal scan of the page."""
    return bitonal(aged(page.image, name, skew, specks=specks))


def samples() -> Iterator[Scan]:
    """What `make demo` recognizes."""
    page = directory()
    yield Scan("deu_directory.tif", "deu", tiff([group4(scanned(page, "directory", -0.4, 60))], DPI), page.truth)
    page = letter()
    yield Scan("eng_letter.png", "eng", encoded(scanned(page, "letter", 0.6, 40), "PNG", dpi=(DPI, DPI)), page.truth)
    page = notice()
    yield Scan("eng_notice.webp", "eng", encoded(aged(page.image, "notice"), "WEBP", quality=70), page.truth)
    both = [report(), table()]
    yield Scan("eng_two_pages.tif", "eng", tiff([group4(scanned(page, page.truth, 0.2, 25)) for page in both], DPI),
               "\f".join(page.truth for page in both))
    page = typescript()
    picture = on_paper(aged(page.image, "typescript", -0.8, 1.6, 80), "typescript")
    yield Scan("fra_typescript.jpg", "fra", encoded(picture, "JPEG", quality=70, dpi=(DPI, DPI)), page.truth)
    minutes = []
    for text in texts.MINUTES:
        title, body = text.split("\n", 1)
        minutes.append(Page(SHEET[0], SHEET[1] // 2, margin=110, size=36))
        minutes[-1].line(title, BOLD, 1.3)
        minutes[-1].paragraphs(body)
    yield Scan("mul_minutes.pdf", "eng+deu+fra", pdf([scanned(page, page.truth, -0.3, 20) for page in minutes], DPI),
               "\f".join(page.truth for page in minutes))
    yield Scan("zxx_blank.tif", "eng", blank(), "")


FACES = {
    "frk": "blankenburg/Blankenburg_UNZ1A.ttf", "heb": "freefont/FreeSerif.ttf",
    "ara": "noto/NotoNaskhArabic-Regular.ttf", "hin": "noto/NotoSerifDevanagari-Regular.ttf",
    "jpn": "wqy/wqy-microhei.ttc", "chi_sim": "wqy/wqy-microhei.ttc",
}


def paragraph(language: str) -> Page:
    """The paragraph of a language on a small page."""
    page = Page(900, 420, margin=40, size=34, face=FACES.get(language, SERIF))
    page.paragraphs(texts.PARAGRAPHS[language], "r" if language in {"ara", "heb"} else "l")
    return page


def corpus() -> Iterator[Scan]:
    """Small pages in every tested language and file format. Each takes a fraction of a second to recognize."""
    for language in texts.PARAGRAPHS:
        page = paragraph(language)
        content = encoded(scanned(page, language), "PNG", dpi=(DPI, DPI))
        yield Scan(f"{language}_library.png", language, content, page.truth)
    page = notice()
    for degrees in (90, 180):
        content = encoded(scanned(page, "notice").rotate(-degrees, expand=True), "PNG")
        yield Scan(f"eng_notice_{degrees}.png", "eng", content, page.truth, f"turned {degrees} degrees")
    formats: list[tuple[str, str, str, dict[str, object]]] = [
        ("bmp", "BMP", "1", {}), ("pbm", "PPM", "1", {}), ("gif", "GIF", "1", {}), ("jpg", "JPEG", "RGB", {}),
        ("jp2", "JPEG2000", "L", {"quality_layers": [8]}), ("webp", "WEBP", "RGB", {}), ("png", "PNG", "RGBA", {}),
        ("tif", "TIFF", "L", {"compression": "tiff_lzw"})]
    for text, (ending, kind, mode, options) in zip(texts.SLIPS, formats, strict=True):
        page = Page(420, 130, margin=20, size=30)
        page.paragraphs(text)
        picture = scanned(page, text) if mode == "1" else aged(page.image, text, wear=0.5).convert(mode)
        yield Scan(f"eng_slip.{ending}", "eng", encoded(picture, kind, **options), page.truth)
