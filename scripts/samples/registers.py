"""Tables in Tests/Fixtures/tables/, with and without rules and leaders. In their ground truth a tab separates cells."""

from __future__ import annotations

import random
import textwrap
from collections.abc import Iterator, Sequence
from typing import Literal

import texts
from containers import group4, tiff
from PIL import Image
from typeset import SANS, SERIF, TYPEWRITER, Page, Picture, aged, bitonal, font, seed_of

Ruling = Literal["none", "columns", "grid"]

HEADING = "Register of Goods Landed at the Customs Quay"
RUNNING_HEAD = "HARBOUR RECORDS"
COLUMNS = ["Number", "Cargo", "Unit", "Port of origin", "Date", "Weight"]
GOODS = ["Barley", "Copper wire", "Dried fruit", "Glass", "Hemp rope", "Linen", "Oak planks", "Roofing slate", "Salt"]
UNITS = ["bales", "barrels", "cases", "sacks", "tons"]
PORTS = ["Antwerp", "Bergen", "Bordeaux", "Cardiff", "Hamburg", "Lisbon", "New York", "Rotterdam", "San Sebastian"]
MONTHS = ["March", "April", "May", "June", "October"]
# Of the cells after the second column, so many are empty.
EMPTY_SHARE = 0.12


def entries(name: str, count: int) -> list[list[str]]:
    """The header and `count` rows."""
    chance = random.Random(seed_of(name))
    rows = [COLUMNS]
    for number in range(count):
        date = f"{chance.choice(MONTHS)} {chance.randint(2, 28)}, 1923"
        rest = [chance.choice(UNITS), chance.choice(PORTS), date, str(chance.randint(20, 990))]
        rows.append(
            [str(2046 + number), chance.choice(GOODS), *(cell * (chance.random() > EMPTY_SHARE) for cell in rest)]
        )
    return rows


def table(
    page: Page,
    rows: Sequence[Sequence[str]],
    ruling: Ruling,
    has_leaders: bool,
    padding: float = 0.7,
    leading: float = 1.35,
) -> None:
    """Sets rows at the left of the page. The last column is aligned at the right. Lengths are in font sizes."""
    face, pad, pitch = font(page.face, page.size), round(padding * page.size), round(leading * page.size)
    edges = [page.left]
    for column in zip(*rows, strict=True):
        edges.append(edges[-1] + round(max(map(face.getlength, column))) + 2 * pad + page.size * has_leaders)
    top, lift, stroke = page.y, (pitch - page.size) // 2 - page.size // 6, max(1, page.size // 16)
    for index, row in enumerate(rows):
        if ruling == "grid" or (ruling == "columns" and index < 2):
            page.draw.line((edges[0], page.y - lift, edges[-1], page.y - lift), fill=0, width=stroke)
        for cell, left, right in zip(row, edges, edges[1:], strict=False):
            is_last = right == edges[-1]
            page.put(right - pad if is_last else left + pad, cell, face, "r" if is_last else "l")
            if has_leaders and index > 0 and not is_last:
                start = left + pad + round(face.getlength(cell)) + page.size // 4
                for x in range(right - page.size // 2, start, -(page.size * 2 // 5)):
                    page.put(x, ".", face, "m")
        page.lines.append("\t".join(row))
        page.y += pitch
    if ruling != "none":
        page.draw.line((edges[0], page.y - lift, edges[-1], page.y - lift), fill=0, width=stroke)
        for x in edges if ruling == "grid" else edges[1:-1]:
            page.draw.line((x, top - lift, x, page.y - lift), fill=0, width=stroke)


def register(name: str, ruling: Ruling, has_leaders: bool, face: str) -> Page:
    """A heading and a table of twelve rows."""
    page = Page(1500, 720, margin=50, size=26, face=face)
    page.line(HEADING, align="m")
    page.gap()
    table(page, entries(name, 12), ruling, has_leaders)
    return page


def with_running_head(page: Page) -> Page:
    """The page with a line that runs down its right margin, as it does beside a sideways table in a book."""
    head = Page(page.image.height, 50, margin=8, size=page.size)
    head.line(RUNNING_HEAD, align="m")
    page.image.paste(head.image.rotate(-90, Image.NEAREST, expand=True), (page.image.width - 70, 0))
    page.lines[:0] = [RUNNING_HEAD, ""]
    return page


def contents() -> Page:
    """A list with leaders whose entries on the right overlap those on the left."""
    page = Page(760, 480, margin=50, size=26)
    face = font(SERIF, page.size)
    for goods, port in zip(GOODS, PORTS, strict=True):
        left, right = (f"{goods}, stored in the yard", port) if len(goods) % 2 else (goods, f"From {port} by steamer")
        page.put(page.left, left, face)
        page.put(page.right, right, face, "r")
        for x in range(page.left + round(face.getlength(left)) + 12, page.right - round(face.getlength(right)) - 8, 13):
            page.put(x, ".", face, "m")
        page.lines.append(f"{left}\t{right}")
        page.y += 38
    return page


def prose() -> Page:
    """Two columns of running text with a rule between them: no table."""
    page = Page(1300, 620, margin=50, size=26)
    words = " ".join([*texts.REPORT.split(), *texts.LETTER.split()]).split()
    for left, part in ((50, words[:90]), (680, words[90:180])):
        page.left, page.right, page.y = left, left + 570, 50
        page.paragraphs(" ".join(part))
        page.gap()
    page.draw.line((650, 50, 650, page.y - 20), fill=0, width=2)
    return page


def striped() -> Page:
    """Typed lines that begin with capitals, with a faded stripe through the longest of them: no table."""
    page = Page(1100, 480, margin=50, size=26, face=TYPEWRITER)
    words = texts.REPORT.split()
    for length in (56, 40, 56, 40, 40, 56, 40, 40, 56):
        line = textwrap.wrap(" ".join(words), length)[0]
        del words[: len(line.split())]
        page.line(line[0].upper() + line[1:])
    page.draw.rectangle((720, 0, 770, 480), fill=255)
    return page


def _scan(page: Page, name: str, skew: float) -> Picture:
    return bitonal(aged(page.image, name, skew, wear=0.5, specks=10))


def files() -> Iterator[tuple[str, bytes]]:
    """Names and contents: each page and its ground truth."""
    pages = {
        "plain": (register("plain", "none", False, SANS), 0.0),
        "leaders": (register("leaders", "none", True, SERIF), -1.0),
        "grid": (register("grid", "grid", False, TYPEWRITER), 0.7),
        "ruled_leaders": (with_running_head(register("ruled_leaders", "columns", True, SERIF)), 1.5),
        "list": (contents(), 0.4),
        "prose": (prose(), 0.3),
        "striped": (striped(), 0.2),
    }
    for name, (page, skew) in pages.items():
        yield f"{name}.tif", tiff([group4(_scan(page, name, skew))], 200)
        yield f"{name}.txt", page.truth.encode()
