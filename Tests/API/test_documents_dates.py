"""Rows that share a date stay with it, or their page is listed for review."""

from __future__ import annotations

import itertools
import random
import re

from dated_pages import NAMES, RULES, DatedPage
from documents import DocumentTest, pdf
from test_documents_records import BETTER, SEEDS, paragraph


class SharedDateTests(DocumentTest):
    def check(self, pages: list[DatedPage], *options: str) -> None:
        """No page is misfiled without a flag. Of those with rules, few are misfiled, and many need no review."""
        rows = list(zip(pages, self.rows("in", *options), strict=True))
        wrong = [(page, row) for page, row in rows if page.misfiled(row["text"])]
        self.assertEqual([row["text"] for _, row in wrong if "ambiguous" not in row.get("remark", "")], [])
        ruled = [row.get("remark", "") for page, row in rows if page.rules != "none"]
        self.assertLess(sum(page.rules != "none" for page, _ in wrong), 0.1 * len(ruled))
        self.assertLess(sum("ambiguous" in remark for remark in ruled), 0.65 * len(ruled))

    def test_rules_decide_the_dates_of_a_digital_page(self) -> None:
        pages = [DatedPage(seed, rules) for seed in range(30 * len(SEEDS)) for rules in RULES]
        for number, page in enumerate(pages):
            self.write(f"in/{number:03}.pdf", page.document())
        self.check(pages)

    def test_rules_decide_the_dates_of_a_scan(self) -> None:
        pages = [DatedPage(seed, rules) for seed in range(6 * len(SEEDS)) for rules in RULES]
        for number, page in enumerate(pages):
            self.write(f"in/{number:03}.png", page.scan())
        self.check(pages, *BETTER)

    def test_a_date_in_a_later_row_of_its_ruled_group_is_listed_for_review(self) -> None:
        cases = itertools.product(((1, 3, 5, 1), (3, 1, 3, 3), (1, 3, 3, 3)), (0.5, 1), ((20, 130), (200, 20)))
        for number, (sizes, share, (date_x, name_x)) in enumerate(cases):
            starts, drawing = [0, *itertools.accumulate(sizes)], ""
            for row in range(starts[-1] + 1):
                drawing += f"{2 if row in starts else 0.5} w 10 {200 - 16 * row} m 290 {200 - 16 * row} l S "
            for start, size in zip(starts, sizes, strict=False):
                drawing += paragraph([f"{start + 1} May 1851"], date_x, 205 - 16 * (start + share * (size - 1)), 16)
            drawing += paragraph([f"Peter {name}" for name in NAMES[: starts[-1]]], name_x, 205, 16)
            self.write(f"in/{number:02}.pdf", pdf(drawing, size="300 216"))
        self.assertEqual([row["text"] for row in self.rows("in") if "ambiguous" not in row.get("remark", "")], [])

    def test_rows_under_a_merged_date_stay_together_or_are_listed_for_review(self) -> None:
        surnames = ["Brown", "Jones", "Adams", "Miller", "Clark", "Lopez", "Smith", "Reed", "Wilde"]
        given = ["Susan", "Jane", "Lucy", "Mary", "Ann", "Nora", "Edith", "Emma", "Clara"]
        grooms, brides = [f"Peter {name}" for name in surnames], [f"{name} Hill" for name in given]
        dutch = [("Jan {}", "van {}, Piet", "de {}, Kees")[row % 3].format(name) for row, name in enumerate(surnames)]
        columns = [
            (grooms, brides),
            (surnames, given),
            (grooms, [name + " widow" * (number % 2) for number, name in enumerate(brides)]),
            (dutch, brides),
            (surnames, [str(20 + 7 * number % 11) for number in range(9)]),
        ]
        cases = list(itertools.product(columns, ((3, 3, 3), (3, 3, 2), (2, 2, 2), (2, 4, 3)), (0, 8)))
        for number, ((left, right), sizes, offset) in enumerate(cases):
            starts = [0, *itertools.accumulate(sizes)]
            dates = "".join(
                paragraph([f"{start + 1} May 1851"], 20, 200 - 16 * start - offset * (size - 1), 16)
                for start, size in zip(starts, sizes, strict=False))
            names = paragraph(left[: starts[-1]], 130, 200, 16) + paragraph(right[: starts[-1]], 270, 200, 16)
            self.write(f"in/{number:02}.pdf", pdf((dates + names).replace("/F 9", "/F 12"), size="432 216"))
        wrong = [
            row["text"]
            for ((left, right), _, _), row in zip(cases, self.rows("in"), strict=True)
            if f"{left[1]} {right[1]}" not in " ".join(row["text"].split()) and "ambiguous" not in row.get("remark", "")
        ]
        self.assertEqual(wrong, [])

    def test_a_name_in_lower_case_keeps_its_date_or_is_listed_for_review(self) -> None:
        generator = random.Random(1)
        registers = []
        for number in range(40):
            days = sorted([*range(11, 15), *generator.choices(range(11, 14), k=generator.randint(1, 2))])
            surnames = generator.sample(["Frost", "Marsh", "Lund", "Dunn", "Berg", "Hale", "Ward"], len(days))
            names = [f"{generator.choice(['van', 'Hugo', 'Ida'])} {name}" for name in surnames]
            if number % 2:
                names = [f"{name} was buried in the new yard by the vicar" for name in names]
            dates = ["" if day in days[:row] else f"{day} May 1850" for row, day in enumerate(days)]
            rows = zip(dates, names, generator.choices(["tailor", "Smith", "miller"], k=len(days)), strict=True)
            drawing = "".join(
                paragraph([cell], x, 130 - 16 * y)
                for y, row in enumerate(rows) for x, cell in zip((20, 130, 240)[: 3 - number % 2], row, strict=False))
            self.write(f"in/{number:02}.pdf", pdf(drawing, size="360 144"))
            registers.append(list(zip(days, names, strict=True)))
        for register, row in zip(registers, self.rows("in"), strict=True):
            if "ambiguous" not in row.get("remark", ""):
                read = [re.findall(r"\d\d(?= May)", row["text"].partition(name)[0])[-1] for _, name in register]
                self.assertEqual(read, [str(day) for day, _ in register], row["text"])
