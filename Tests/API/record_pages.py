"""Seeded pages of records in varied fonts, sizes and spacings, with the text that each record must keep together."""

from __future__ import annotations

import itertools
import math
import random
import re
import textwrap
from difflib import SequenceMatcher

from column_pages import SURNAMES, TRADES, VOCABULARY
from documents import pdf, png

FORENAMES = ["Alice", "Anne", "Edith", "Ellen", "George", "Henry", "James", "Margaret", "Robert", "Sarah", "Thomas"]
PLACES = ["Ashford", "Bath", "Canterbury", "Dover", "Long Melford", "Norwich", "Reading", "York"]
MONTHS = ["January", "March", "April", "May", "June", "August", "October"]
#: With the width that is allowed for a character, in ems.
FONTS = {"Helvetica": 0.53, "Times-Roman": 0.48, "Courier": 0.6}
MARGIN = 3
SECOND_LINE = "late of Ely"


class RecordPage:
    """A page of the family that one of its methods draws, such as `register`, `annals` or `cards`.

    Lengths are in ems, from the upper left corner of the text."""

    def __init__(self, family: str, seed: int) -> None:
        self.chance = random.Random(f"{family} {seed}")
        self.font = self.chance.choice(list(FONTS))
        self.size, self.leading = self.chance.uniform(9, 13), self.chance.uniform(1.2, 1.8)
        self.width = self.height = self.top = 0.0
        self.drawing: list[str] = []
        self.records: list[str] = []
        getattr(self, family)()

    def measure(self, lines: list[str]) -> float:
        """The width of a column."""
        return FONTS[self.font] * max(map(len, lines))

    def put(self, x: float, y: float, text: str, axes: str = "1 0 0 1") -> None:
        """Sets a line."""
        self.drawing.append(f"BT /F 1 Tf {axes} {x:.3f} {-y:.3f} Tm ({text}) Tj ET")
        self.width, self.height = max(self.width, x + self.measure([text])), max(self.height, y)

    def field(self, kind: str) -> str:
        """A `date`, `year`, `name`, `person`, `place`, `trade` or `note`."""
        pick = self.chance.choice
        year, name, place = pick(range(1800, 1900)), f"{pick(FORENAMES)} {pick(SURNAMES)}", pick(PLACES)
        date, person = f"{pick(range(1, 29))} {pick(MONTHS)} {year}", f"{name} of {place}"
        fields = {"date": date, "year": year, "name": name, "person": person, "place": place, "trade": pick(TRADES)}
        return f"late of the parish of {place}" if kind == "note" else str(fields[kind])

    def paragraph(self, length: int, lines: float) -> list[str]:
        """About so many lines of `length` characters."""
        words = self.chance.choices(VOCABULARY, k=int(length * lines / 6.5))
        return textwrap.wrap(" ".join(words).capitalize() + ".", length)

    def rows(self, kinds: str) -> None:
        """A table without rules."""
        rows = [[self.field(kind) for kind in kinds.split()] for _ in range(self.chance.randint(6, 14))]
        x = 0.0
        for cells in zip(*rows, strict=True):
            for row, cell in enumerate(cells):
                self.put(x, row * self.leading, cell)
            x += self.measure(list(cells)) + self.chance.uniform(2, 7)
        self.records = [" ".join(row) for row in rows]

    def register(self) -> None:
        """Rows whose fields differ."""
        wide = ["date person person", "person person date", "person date person", "year person person name"]
        self.rows(self.chance.choice([*wide, "name date place", "person date", "name trade person"]))

    def description(self, variety: int) -> str:
        """A few words in lower case that resemble a line of prose, in one of up to three wordings."""
        pick, name, place = self.chance.choice, self.field("name"), self.field("place")
        kin, fate = pick(["son", "dau.", "wife", "wid.", "infant son"]), pick(["died", "drowned", "found dead"])
        texts = [f"{kin} of {name} of {place}", f"{pick(TRADES)} of the parish of {place}", f"{fate} at {place}; poor"]
        return pick(texts[:variety]) + pick([".", "", ""]) * (variety > 1)

    def irregular(self) -> None:
        """Rows of any fields, some of them sorted, blank or continued by `SECOND_LINE`, which `records` leaves out."""
        pick, count, variety = self.chance.choice, self.chance.randint(4, 18), self.chance.randint(1, 3)
        kinds = ["date", "year", "name", "person", "place", "trade", "description", "description", "number", "years"]
        kinds = self.chance.sample(kinds, self.chance.randint(1, 3))
        kinds.insert(pick([0, 1]), pick(["name", "person"]))
        rows: list[list[list[str]]] = [[] for _ in range(count)]
        for index, kind in enumerate(kinds):
            blank, wrapped = pick([0, 0, 0.25]) * (index > 0), pick([0, 0.2]) * (kind in ("description", "person"))
            for number, row in enumerate(rows):
                made = {"description": self.description(variety), "number": str(pick(range(1, 90))),
                        "years": str(1750 + 40 * index + 2 * number + pick([0, 1]))}
                cell = [made.get(kind) or self.field(kind)]
                if self.chance.random() < wrapped:
                    cell = [cell[0].rstrip("."), SECOND_LINE]
                row.append(cell * (self.chance.random() >= blank))
        widths = (self.measure(["", *itertools.chain(*cells)]) for cells in zip(*rows, strict=True))
        lefts = [0, *itertools.accumulate(width + self.chance.uniform(2, 7) for width in widths)]
        tops = [0, *itertools.accumulate(max(map(len, row)) for row in rows)]
        cells = list(itertools.product(range(count), range(len(kinds))))
        for y, x in pick([cells, sorted(cells, key=lambda cell: cell[1])]):
            for index, line in enumerate(rows[y][x]):
                self.put(lefts[x], (tops[y] + index) * self.leading, line)
        self.records = [" ".join(cell[0] for cell in row if cell) for row in rows]

    def blocks(self) -> None:
        """Cards with any fields, some of them left out."""
        kinds = ["name", *self.chance.sample(["date", "year", "person", "place", "trade", "note", "name"], 4)]
        del kinds[self.chance.randint(2, 5) :]
        blank = self.chance.choice([0, 0.2])
        cards = [kinds[:2] + [kind for kind in kinds[2:] if self.chance.random() >= blank] for _ in range(9)]
        self.grid([[("", self.field(kind)) for kind in card] for card in cards], 0)

    def ledger(self) -> None:
        """Rows with an amount, below the names of their columns and perhaps between rules."""
        kinds = self.chance.choice(["date name place", "name date", "name trade place date", "year person"]).split()
        count = self.chance.randint(4, 12)
        rows = [[*map(self.field, kinds), f"{self.chance.uniform(1, 999):.2f}"] for _ in range(count)]
        # Rules, or else perhaps space above the last row.
        is_ruled, space = self.chance.choice([(True, 0), (True, 0), (False, 0), (False, 0.8), (False, 2)])
        x, edges, pitch = 0.0, [-0.5], self.leading * self.chance.uniform(1, 1.3)
        for cells in zip([*map(str.title, kinds), "Fee"], *rows, strict=True):
            for row, cell in enumerate(cells):
                self.put(x, (row + (row == count) * space) * pitch, cell)
            x += self.measure(list(cells)) + self.chance.uniform(2, 5)
            edges.append(x - 0.5)
        if is_ruled:
            for (left, right), row in itertools.product(itertools.pairwise(edges), range(len(rows) + 1)):
                self.drawing.append(f"0.06 w {left:.2f} {-row * pitch - 0.3:.2f} {right - left:.2f} {pitch:.2f} re S")
        self.records = [" ".join(row) for row in rows]

    def burials(self) -> None:
        """Rows with a field that resembles prose."""
        self.rows(self.chance.choice(["date name note", "name note date", "name date note"]))

    def inset(self) -> None:
        """A paragraph beside a ruled table with another spacing."""
        lines = self.paragraph(self.chance.randint(34, 50), self.chance.randint(12, 16))
        x, pitch = self.measure(lines) + self.chance.uniform(1, 3), self.leading * self.chance.uniform(1.35, 1.65)
        for row, line in enumerate(lines):
            self.put(0, row * self.leading, line)
        self.records = [" ".join(lines)]
        # With text as wide as both below them, layout analysis finds no columns.
        for row, line in enumerate(self.paragraph(int((x + 14) / FONTS[self.font]), 12)):
            self.put(0, (len(lines) + 1 + row) * self.leading, line)
        for row in range(int(len(lines) * self.leading / pitch)):
            cells, y = [self.field("place"), self.field("year")], row * pitch + 0.5
            for left, width, cell in zip((x, x + 9), (9, 5), cells, strict=True):
                self.put(left + 0.5, y, cell)
                self.drawing.append(f"0.06 w {left:.2f} {-y - 0.4:.2f} {width} {pitch:.2f} re S")
            self.records.append(" ".join(cells))

    def typescript(self) -> None:
        """The same with up to triple spacing."""
        self.leading = self.chance.uniform(1.7, 3.2)
        self.inset()

    def couples(self) -> None:
        """Rows that cannot be told from two lists."""
        self.rows("person person")

    def annals(self) -> None:
        """Dates beside paragraphs."""
        kind, length = self.chance.choice(["date", "year"]), self.chance.randint(35, 70)
        dates = [self.field(kind) for _ in range(self.chance.randint(3, 6))]
        x, y, gap = self.measure(dates) + self.chance.uniform(1.5, 5), 0.0, self.chance.choice([0, 0.7, 2])
        for date in dates:
            lines = self.paragraph(length, self.chance.uniform(0.8, 4))
            self.put(0, y, date)
            for line in lines:
                self.put(x, y, line)
                y += self.leading
            y += gap
            self.records.append(" ".join([date, *lines]))

    def card(self) -> list[str]:
        """The lines of a new record."""
        lines = [self.field("name").upper(), f"Born {self.field('date')} at {self.field('place')}"]
        lines += [f"Died {self.field('date')}", f"Worked as a {self.field('trade')}", f"Grave {self.field('year')}"]
        del lines[self.chance.randint(3, 5) :]
        self.records.append(" ".join(lines))
        return lines

    def cards(self) -> None:
        """A grid of cards, with frames or without, neat or not."""
        columns, count = self.chance.choice([(2, 2), (2, 4), (2, 5), (2, 6), (3, 6)])
        width, height = 38 * FONTS[self.font] + self.chance.uniform(2, 6), self.leading * self.chance.uniform(7, 10)
        is_framed, disorder = self.chance.random() < 0.5, self.chance.choice([0, 0, 0.9])
        for index in range(count):
            x, y = index % columns * width, index // columns * height + self.chance.uniform(0, disorder)
            for row, line in enumerate(self.card()):
                self.put(x, y + row * self.leading, line)
            if is_framed:
                self.drawing.append(f"0.06 w {x - 1:.2f} {1.6 - y:.2f} {width - 1:.2f} {1 - height:.2f} re S")
                self.width, self.height = max(self.width, x + width - 2), max(self.height, y + height - 2)

    def grid(self, cards: list[list[tuple[str, str]]], indent: float) -> None:
        """One to three rows of two or three cards. Each line has a text at the margin, and one that is indented."""
        columns, rows = self.chance.randint(2, 3), self.chance.randint(1, 3)
        cards = cards[: columns * rows]
        width = indent + self.measure([text for card in cards for _, text in card]) + self.chance.uniform(3, 7)
        height = self.leading * (max(map(len, cards)) + self.chance.uniform(1.2, 4))
        is_framed = self.chance.random() < 0.6
        for index, card in enumerate(cards):
            x, y = index % columns * width, index // columns * height
            for row, line in enumerate(card):
                for left, text in zip((x, x + indent), line, strict=True):
                    if text:
                        self.put(left, y + row * self.leading, text)
            if is_framed:
                self.drawing.append(f"0.06 w {x - 1:.2f} {1.4 - y:.2f} {width - 1:.2f} {0.6 - height:.2f} re S")
                self.height = max(self.height, y + height - 2)
            self.records.append(" ".join(text for line in card for text in line if text))

    def labelled(self) -> None:
        """Cards with a column of labels."""
        kinds = {"Name:": "name", "Born:": "date", "Place:": "place", "Trade:": "trade", "Died:": "year"}
        labels = list(kinds)[: self.chance.randint(3, 5)]
        cards = [[(label, self.field(kinds[label])) for label in labels] for _ in range(9)]
        self.grid(cards, self.measure(labels) + self.chance.uniform(0.6, 3))

    def catalogue(self) -> None:
        """Cards with a shelf mark beside an author, a title and an imprint."""
        cards = []
        for _ in range(9):
            mark = [f"{self.chance.uniform(100, 999):.1f}"]
            lines = [", ".join(self.field("name").split()[::-1]), *self.paragraph(26, self.chance.uniform(0.8, 2))]
            lines.append(f"{self.field('place')}, {self.field('year')}.")
            cards.append(list(itertools.zip_longest(mark, lines, fillvalue="")))
        self.grid(cards, self.measure(["999.9"]) + self.chance.uniform(0.8, 2.5))

    def addresses(self) -> None:
        """Cards without any common word."""
        pick = self.chance.choice
        streets = [f"{pick(range(1, 99))} {pick(SURNAMES)} {pick(['Road', 'Lane', 'Street'])}" for _ in range(9)]
        self.grid([[("", self.field("name")), ("", street), ("", self.field("place"))] for street in streets], 0)

    def with_margins(self) -> RecordPage:
        """Adds up to three rows of a running head, and up to two of a footer."""
        pick, (width, height) = self.chance.choice, (self.width, self.height)
        is_framed = any(operators.endswith("re S") for operators in self.drawing)
        head, foot = -pick([1, 1.5, 2, 3, 5]) * self.leading, height + pick([1, 1.5, 2, 4, 12]) * self.leading
        heads = [head - is_framed - row * self.leading for row in range(self.chance.randint(0, 3))]
        body, self.drawing = self.drawing, []
        for y in heads[::-1] + [foot + is_framed + row * self.leading for row in range(pick([0, 1, 1, 2]))]:
            if y > 0:
                self.drawing, body = self.drawing + body, []
            title = f"The register of all persons of the parish of {self.field('place')} and of their homes".split()
            texts = [" ".join(title[: self.chance.randint(2, 14)]), str(pick(range(1, 300))), "Box: 4", "Page 3 of 9",
                     f"{self.field('place')} Record Office", self.field("date"), f"Signed: {self.field('name')}"]
            end = -math.inf
            for share in sorted(self.chance.sample([0, 0.5, 1], pick([1, 1, 2, 2, 3]))):
                text = pick(texts)
                if (x := max(share * (width - self.measure([text])), 0)) > end:
                    self.put(x, y, text)
                    end = x + self.measure([text]) + 2
        self.drawing += body
        self.top = -min(heads, default=0)
        return self

    def inverted(self) -> None:
        """An upright card beside one that is upside down."""
        for row, line in enumerate(self.card()):
            self.put(0, row * self.leading, line)
        x, y = 76 * FONTS[self.font] + 4, self.leading * self.chance.uniform(4, 5)
        for row, line in enumerate(self.card()):
            self.put(x, y - row * self.leading, line, "-1 0 0 -1")
        self.width = x

    def curved(self) -> None:
        """Lines that bend towards a spine on the left or the right."""
        self.font, length = "Courier", self.chance.randint(45, 60)
        lines = self.paragraph(length, self.chance.randint(8, 14))
        top, bottom = self.chance.uniform(0.8, 1.6), self.chance.uniform(-1.2, 1.2)
        side, reach = self.chance.choice([-1, 1]), length * self.chance.uniform(0.35, 0.5)
        for row, line in enumerate(lines):
            depth = top + (bottom - top) * row / len(lines)
            for index, letter in enumerate(line):
                share = max(1 - (index if side < 0 else length - index) / reach, 0)
                slope = side * 2 * depth * share / (0.6 * reach)
                self.put(0.6 * index, row * self.leading + depth * share**2, letter, f"1 {-slope:.3f} 0 1")
        self.records = [" ".join(lines)]

    def document(self, degrees: float = 0) -> bytes:
        """The page with its text."""
        width, height = ((length + 2 * MARGIN) * self.size for length in (self.width, self.top + self.height))
        cos, sin = (self.size * function(math.radians(degrees)) for function in (math.cos, math.sin))
        origin = f"{MARGIN * self.size:.1f} {height - (MARGIN + self.top) * self.size:.1f}"
        content = f"{cos:.4f} {sin:.4f} {-sin:.4f} {cos:.4f} {origin} cm " + " ".join(self.drawing)
        return pdf(content, size=f"{width:.0f} {height:.0f}", font=self.font)

    def scan(self) -> bytes:
        """The page as a PNG, each time at another scale and angle."""
        return png(self.document(self.chance.uniform(-0.5, 0.5)), self.chance.randint(190, 240))

    def separated(self, text: str) -> list[str]:
        """The records that a text does not have in one piece. A few letters may be misread."""

        def is_whole(record: str) -> bool:
            own, read = (re.sub(r"\W", "", one.lower()) for one in (record, text))
            starts = {max(read.find(own[index : index + 12]) - index, 0) for index in range(0, len(own), 4)}
            parts = (read[start : start + len(own)] for start in starts)
            return own in read or any(SequenceMatcher(None, own, part, autojunk=False).ratio() > 0.96 for part in parts)

        return [record for record in self.records if not is_whole(record)]
