"""Seeded pages in columns, as PDFs, with their words in reading order."""

from __future__ import annotations

import random

from documents import pdf, png

VOCABULARY = (  # noqa: SIM905
    "the council will meet again before winter and decide whether every street near our harbour needs new lamps since "
    "many people have written about dark corners where children play after school while their parents work late"
).split()
SURNAMES = ["Baker", "Carter", "Cooper", "Fisher", "Hunter", "Mason", "Miller", "Porter", "Taylor", "Turner", "Walker"]
TRADES = ["clerk", "cook", "driver", "farmer", "grocer", "nurse", "painter", "sailor", "teacher", "widow"]
SIZE, LEADING, MARGIN = 9, 11, 20
#: Courier has one width, so lines can be measured without the font. A narrow one looks like print.
CHARACTER = 0.6 * SIZE * 0.8


class ColumnPage:
    """A page that is filled from the top. Lengths are in points."""

    def __init__(self, seed: int, width: int, height: int) -> None:
        self.chance = random.Random(seed)
        self.width, self.height, self.y = width, height, height - MARGIN
        self.drawing: list[str] = []
        self.words: list[str] = []

    def put(self, x: float, y: float, text: str, size: float = SIZE, spacing: float = 0) -> None:
        """Sets a line. `spacing` widens its spaces."""
        self.drawing.append(f"BT /F {size} Tf 80 Tz {spacing / 0.8:.2f} Tw {x:.1f} {y:.1f} Td ({text}) Tj ET")
        self.words += text.split()

    def line(self, x0: float, y0: float, x1: float, y1: float) -> None:
        """Draws a rule."""
        self.drawing.append(f"0.5 w {x0:.1f} {y0:.1f} m {x1:.1f} {y1:.1f} l S")

    def rule(self) -> None:
        """Draws a rule across the page."""
        self.line(MARGIN, self.y + 3, self.width - MARGIN, self.y + 3)
        self.y -= LEADING

    def prose(self, x: float, y: float, width: float) -> None:
        """A justified line."""
        text = ""
        for word in self.chance.choices(VOCABULARY, k=60):
            if CHARACTER * (len(text) + len(word)) <= width:
                text += word + " "
        self.put(x, y, text.strip(), spacing=(width - CHARACTER * len(text.strip())) / (text.count(" ") - 1))

    def entry(self, x: float, y: float, width: float) -> None:
        """A line of a directory."""
        text = f"{self.chance.choice(SURNAMES)}, {self.chance.choice(TRADES)}"
        if CHARACTER * (len(text) + 5) <= width:
            text += f", {self.chance.randint(102, 998)}"
        self.put(x, y, text)

    def verse(self, x: float, y: float, width: float) -> None:
        """A short line that begins with a capital."""
        self.put(x, y, " ".join(self.chance.choices(VOCABULARY, k=4)).capitalize()[: int(width / CHARACTER)])

    def columns(self, kind: str, shares: list[float], rows: int, gutter: float, is_ruled: bool) -> None:
        """A band of columns of `prose`, `entry` or `verse`."""
        x, unit = float(MARGIN), (self.width - 2 * MARGIN - gutter * (len(shares) - 1)) / sum(shares)
        for index, share in enumerate(shares):
            for row in range(rows):
                getattr(self, kind)(x, self.y - row * LEADING, share * unit)
            if is_ruled and index:
                self.line(x - gutter / 2, self.y + SIZE - 2, x - gutter / 2, self.y - (rows - 1) * LEADING - 2)
            x += share * unit + gutter
        self.y -= rows * LEADING

    def numbers(self, columns: int, rows: int, pitch: float) -> list[list[str]]:
        """A table without rules, whose columns are `pitch` characters apart."""
        cells = [[f"{self.chance.uniform(1, 9):.3f}" for _ in range(columns)] for _ in range(rows)]
        for row in cells:
            for index, cell in enumerate(row):
                self.put(MARGIN + index * pitch * CHARACTER, self.y, cell)
            self.y -= LEADING
        return cells

    def scribble(self, rows: int) -> None:
        """Lines of loops, as large as handwriting."""
        for _ in range(rows):
            self.y -= 26
            x = float(MARGIN)
            while x < self.width - 80:
                self.drawing.append(f"0.7 w {x:.1f} {self.y:.1f} m")
                for _ in range(self.chance.randint(3, 7)):
                    top, x = self.y + self.chance.choice([9, 11, 26]), x + 7
                    self.drawing.append(f"{x + 4:.1f} {top:.1f} {x - 6:.1f} {top:.1f} {x:.1f} {self.y:.1f} c")
                self.drawing.append("S")
                x += 10

    def document(self) -> bytes:
        """The page with its text."""
        return pdf(" ".join(self.drawing), size=f"{self.width} {self.height}", font="Courier")

    def scan(self) -> bytes:
        """The page as a PNG."""
        return png(self.document(), 250)
