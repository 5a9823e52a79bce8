"""Seeded registers in which several rows share a date: its cell is merged or blank, with rules or without."""

from __future__ import annotations

import itertools
import re

from record_pages import FORENAMES, MONTHS, RecordPage

#: Each line has one of these, so that a text shows where the line went.
NAMES = [
    first + last
    for first in ("Ash", "Brad", "Clay", "Dun", "Fern", "Gold", "Hart", "Kirk", "Mars", "Nor", "Pem", "Red", "Stan")
    for last in ("ford", "ton", "wood", "ham", "bury", "stead", "croft", "worth", "mere", "gate", "thorpe", "by")
]
WORDINGS = [
    ["{given} {name}"],
    ["{given} {name}", "van {name}, {given}", "de {name}, {given}"],
    ["{given} {name}, weaver", "{given} {name} jun.", "{given} {name}, of York"],
    ["Paid to {name} for work on the north gate.", "Received of {name} for the lower meadow"],
    ["son of {given} {name}, late of this parish", "wife of {name}, a sailor of the town"],
]
SECOND_LINES = ["of {name}, aged sixty", "{name} Farm"]
#: The days are from 10 to 28, and no other number of a page is.
DATES = [
    "{day} {month} 1841", "{month} {day}, 1841", "{day}.05.1841", "1841-05-{day}", "{day}/5/41", "{day} {month}",
    "{month} {day}", "Monday, {day} {month} 1841", "{day} {month}\n1841", "{day}-Mar-41", "{day}.03.",
    "{day}:00", "{day}",
]
RULES = ("none", "rows", "dates", "cells")

#: A date and its rows. A row has cells, and a cell has lines.
Group = tuple[str, list[list[list[str]]]]


class DatedPage(RecordPage):
    """The date stands in any column, beside the first, the middle or the last line of its cell."""

    def __init__(self, seed: int, rules: str) -> None:
        """`rules` run between all `rows`, between the `dates`, around `cells` (with merged dates), or are `none`."""
        self.rules = rules
        super().__init__("dated", seed)

    def dated(self) -> None:
        """The first rows may continue a date of the page before."""
        pick, chance = self.chance.choice, self.chance
        wordings = [pick(WORDINGS), WORDINGS[0]][: pick([1, 1, 2])] + [["{amount}.50"]] * pick([0, 0, 0, 1])
        wordings = [["{amount}"]] * pick([0, 0, 0, 1]) + wordings
        self.column, self.alignment = pick([0, 0, 0, 1, len(wordings)]), pick([0, 0, 0.5, 0.5, 1])
        wrapped, most, form = pick([0, 0, 0.3, 1]), pick([1, 2, 3, 4]), pick(DATES)
        names, days = iter(chance.sample(NAMES, len(NAMES))), sorted(chance.sample(range(10, 29), chance.randint(2, 7)))

        def cell(index: int) -> list[str]:
            lines, second = [pick(wordings[index])], pick(SECOND_LINES)
            lines += [second] * (wordings[index] in WORDINGS and index == 0 and chance.random() < wrapped)
            return [line.format(given=pick(FORENAMES), name=next(names), amount=pick(range(30, 99))) for line in lines]

        #: By day, which is empty for the rows before the first date.
        self.rows_by_day = {
            str(day): [list(map(cell, range(len(wordings)))) for _ in range(chance.randint(1, most))]
            for day in [""] * (chance.random() < 0.15) + days
        }
        groups = [(day and form.format(day=day, month=pick(MONTHS)), rows) for day, rows in self.rows_by_day.items()]
        heading = ("Date", [[["Entry"], ["Name"], ["Witness"], ["Fee"]][: len(wordings)]])
        self.draw([heading] * (chance.random() < 0.4) + groups)

    def draw(self, groups: list[Group]) -> None:
        """Sets the rows, perhaps below a title, and draws them by cell, by column or by line."""
        pick, leading = self.chance.choice, self.leading
        padding, space = (0, pick([0, 0, 0.6]) * leading) if self.rules == "none" else (pick([0.2, 0.6]), 0)
        lines: list[tuple[int, float, str]] = []
        edges: list[tuple[float, bool]] = []
        y = pick([0, 0, 2.5]) * leading
        if y:
            self.put(0, 0, pick(["Burials", "The register of the parish of Long Melford"]))
        for date, rows in groups:
            top, texts, dates, ends = y, [], date.splitlines(), []
            for number, row in enumerate(rows):
                edges.append((y - 0.35 - (leading + padding) / 2, number == 0))
                for column, cell in enumerate(row):
                    own = column + (column >= self.column)
                    texts += [(own, y + index * leading, line) for index, line in enumerate(cell)]
                is_alone = len(rows) == 1 or (number == 0 and self.rules == "rows")
                ends.append(y + (max(len(row[0]), len(dates) * is_alone) - 1) * leading)
                y = ends[-1] + leading + padding * (self.rules != "dates" or number == len(rows) - 1)
            top += self.alignment * (ends[0 if self.rules == "rows" else -1] - top - (len(dates) - 1) * leading)
            lines += [(self.column, top + index * leading, line) for index, line in enumerate(dates)] + texts
            y += space
        edges.append((y - 0.35 - (leading + padding) / 2, True))
        columns = [[text for own, _, text in lines if own == index] for index in range(max(lines)[0] + 1)]
        # Only Courier is measured exactly.
        gaps = (0.8, 1) if (self.rules, self.font) == ("cells", "Courier") and pick([False, True]) else (2, 5)
        lefts = [0, *itertools.accumulate(self.measure(texts) + self.chance.uniform(*gaps) for texts in columns)]
        for column, y, text in pick([lines, sorted(lines), sorted(lines, key=lambda line: (line[1], line[0]))]):
            self.put(lefts[column], y, text)
        self.height, self.width = edges[-1][0], max(self.width, lefts[-1])
        self.rule([left - 0.5 for left in lefts], edges)

    def rule(self, lefts: list[float], edges: list[tuple[float, bool]]) -> None:
        """`edges` are the heights between the rows, each with whether a date begins there."""
        strokes = []
        for (y, begins), (column, ends) in itertools.product(edges, enumerate(itertools.pairwise(lefts))):
            drawn = {"none": False, "rows": True, "dates": begins, "cells": begins or column != self.column}
            strokes += [(ends[0], y, ends[1], y)] * drawn[self.rules]
        if self.rules == "cells" or (self.rules != "none" and self.chance.random() < 0.5):
            strokes += [(x, edges[0][0], x, edges[-1][0]) for x in lefts]
        self.drawing += [f"0.05 w {x0:.2f} {-y0:.2f} m {x1:.2f} {-y1:.2f} l S" for x0, y0, x1, y1 in strokes]

    def misfiled(self, text: str) -> list[str]:
        """The days whose rows are torn or do not follow them. A date on the right may also follow the first row, or end
        the paragraph that has all rows. Misread words are left out."""
        found = {match.group(): match.start() for match in re.finditer(r"\w+", text)}

        def names(lines: object) -> list[str]:
            return [name for name in re.findall("|".join(NAMES), str(lines)) if name in found]

        def are_ordered(words: list[str]) -> bool:
            return words == sorted(words, key=found.__getitem__)

        wrong: list[str] = []
        before: list[str] = []
        for day, rows in self.rows_by_day.items():
            firsts, date = [names([cell[0] for cell in row]) for row in rows], [day] * (day in found)
            own, ordered = sorted(names(rows) + date, key=found.__getitem__), list(itertools.chain(*firsts))
            is_early = are_ordered(date + names(rows[1:] if self.column else rows)[:1])
            ends = self.column and own[-1:] == date and "\n\n" not in text[found[own[0]] : found[own[-1]]]
            if not (are_ordered(before[-1:] + own[:1]) and are_ordered(ordered) and (is_early or ends)):
                wrong.append(day)
            before = own or before
        return wrong
