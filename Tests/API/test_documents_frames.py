"""A note or a stamp stays with the card on which it stands."""

from __future__ import annotations

import itertools
import math
import re

from documents import DocumentTest, pdf

NAMES = ["Adams", "Baker", "Clark", "Davis", "Evans", "Foster"]
PARISHES = ["Leeds", "York", "Hull", "Bath", "Derby", "Dover"]
# The angle of a note, and its position on a card.
NOTES = [(0, 30, 20), (2, 60, 22), (14, 60, 22), (-8, 60, 30), (90, 14, 30), (80, 14, 30), (270, 195, 90)]


def text(words: str, x: float, y: float, degrees: float = 0) -> str:
    cos, sin = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
    return f"BT /F 10 Tf {cos:.5f} {sin:.5f} {-sin:.5f} {cos:.5f} {x} {y} Tm ({words}) Tj ET "


def cards(count: int, owner: int, note: tuple[int, int, int], gap: int | None, inner: str = "") -> bytes:
    """Two cards in each row, with frames that are `gap` apart or without any. Each has the `inner` rules.

    The note is drawn last.
    """
    corners = [(20 + 225 * (number % 2), 270 - 120 * (number // 2)) for number in range(count)]
    drawing = ""
    for number, (x, y) in enumerate(corners):
        if gap is not None:
            drawing += f"{x} {y} {225 - gap} {120 - gap} re S q 1 0 0 1 {x} {y} cm {inner} S Q "
        lines = [f"Name: John {NAMES[number]}", f"Born: {number + 3} May 185{number}", f"Parish: {PARISHES[number]}"]
        drawing += "".join(text(line, x + 30, y + 90 - 14 * row) for row, line in enumerate(lines))
    (degrees, left, bottom), (x, y) = note, corners[owner]
    return pdf(drawing + text("Deceased 1901", x + left, y + bottom, degrees), size="480 400")


def directory(names: list[str], columns: int) -> bytes:
    """Addresses that run down the columns, and are drawn row by row."""
    count, drawing = len(names) // columns, ""
    for row, column in itertools.product(range(count), range(columns)):
        index = column * count + row
        lines = [f"{names[index]}, Edith", f"{97 - 7 * index} Mill Street", f"{PARISHES[row]}, NY 2596{row}"]
        drawing += "".join(text(line, 30 + 170 * column, 380 - 62 * row - 13 * y) for y, line in enumerate(lines))
    return pdf(drawing, size="540 400")


def owner_of(read: str) -> int | None:
    """The card whose name is the last before the note."""
    names = re.findall("|".join(NAMES), read.partition("Deceased 1901")[0])
    return NAMES.index(names[-1]) if names and "Deceased 1901" in read else None


class FrameTests(DocumentTest):
    def misfiled(self) -> dict[str, str]:
        """The remark of each file whose note is not with the card that its name begins with."""
        rows = {row["source"].rpartition("/")[2]: row for row in self.rows("in")}
        return {name: row.get("remark") or "" for name, row in rows.items() if owner_of(row["text"]) != int(name[0])}

    def expect_one_name_in_each_paragraph(self) -> None:
        for row in self.rows("in"):
            with self.subTest(row["source"]):
                names = [set(re.findall("|".join(NAMES), paragraph)) for paragraph in row["text"].split("\n\n")]
                self.assertEqual(max(map(len, names)), 1, row["text"])

    def test_a_note_stays_in_its_frame(self) -> None:
        for (count, owner), note in itertools.product([(2, 0), (6, 4), (6, 1)], NOTES):
            self.write(f"in/{owner}-{note[0]}.pdf", cards(count, owner, note, 10))
        self.write("in/4-divided.pdf", cards(6, 4, NOTES[0], 10, "0 45 m 215 45 l"))
        lined = "".join(f"0 {y} m 215 {y} l " for y in range(16, 99, 14))
        self.write("in/4-lined.pdf", cards(6, 4, NOTES[0], 10, lined))
        note_box, fields_box = "24 6 140 36 re ", "24 54 150 50 re "
        for name, inner in {"note": note_box, "fields": fields_box, "both": note_box + fields_box}.items():
            self.write(f"in/4-{name}.pdf", cards(6, 4, NOTES[0], 10, inner))
        self.write("in/2-margin.pdf", cards(6, 2, NOTES[4], 10, "22 0 m 22 110 l"))
        self.assertEqual(self.misfiled(), {})

    def test_a_note_on_a_card_without_its_own_frame_is_not_misfiled_silently(self) -> None:
        for (count, owner), note, gap in itertools.product([(2, 0), (6, 4)], NOTES[:-1], (None, 0)):
            self.write(f"in/{owner}-{note[0]}-{gap}.pdf", cards(count, owner, note, gap))
        self.assertEqual([name for name, remark in self.misfiled().items() if not remark], [])

    def test_the_columns_of_a_ledger_are_no_cards(self) -> None:
        expected = {}
        for count, gap in itertools.product((2, 3, 6), (0, 8)):
            lines = [line for number in range(count) for line in (f"{number + 3} May 1850", f"John {NAMES[number]}")]
            drawing = f"30 100 {100 - gap} 270 re S 130 100 300 270 re S "
            drawing += "".join(text(line, 36 + 100 * (row % 2), 350 - 18 * row) for row, line in enumerate(lines))
            self.write(f"in/{count}-{gap}.pdf", pdf(drawing, size="480 400"))
            expected[f"{count}-{gap}.pdf"] = " ".join(lines)
        read = {row["source"].rpartition("/")[2]: " ".join(row["text"].split()) for row in self.rows("in")}
        self.assertEqual(read, expected)

    def test_cells_at_different_heights_stay_in_their_ruled_row_or_are_flagged(self) -> None:
        rows = [(f"{n + 3} May 1850", f"John {name} of {PARISHES[n]}", f"Mary {name}") for n, name in enumerate(NAMES)]
        for drop, has_rules in itertools.product((12, 24), (True, False)):
            drawing = ""
            for number, cells in enumerate(rows):
                for column, cell in enumerate(cells):
                    x, y = 30 + 140 * column, 300 - 44 * number
                    drawing += f"{x} {y} 140 44 re S " * has_rules + text(cell, x + 6, y + 31 - drop * (column == 2))
            self.write(f"in/{drop}-{has_rules}.pdf", pdf(drawing, size="480 400"))
        for row in self.rows("in"):
            with self.subTest(row["source"]):
                if row["source"].endswith("True.pdf") or not row.get("remark"):
                    self.assertEqual(" ".join(row["text"].split()), " ".join(itertools.chain(*rows)))

    def test_paragraphs_follow_the_rules_of_a_register(self) -> None:
        rows = [(f"{n + 3} May 1850", f"John {name} of {PARISHES[n]}", f"Mary {name}") for n, name in enumerate(NAMES)]
        for height, shape in itertools.product((36, 44), ("grid", "lines", "dotted")):
            drawing = "[1 3] 0 d " if shape == "dotted" else ""
            for number, cells in enumerate([("Date", "Groom", "Bride"), *rows]):
                for column, cell in enumerate(cells):
                    x, y = 30 + 140 * column, 330 - height * number
                    drawing += f"{x} {y} 140 {height} re S " if shape == "grid" else f"{x} {y} m {x + 140} {y} l S "
                    drawing += text(cell, x + 6, y + 5 if column == 2 or number == 0 else y + height - 13)
            self.write(f"in/{height}-{shape}.pdf", pdf(drawing, size="480 400"))
        for row in self.rows("in"):
            with self.subTest(row["source"]):
                paragraphs = [" ".join(paragraph.split()) for paragraph in row["text"].split("\n\n")]
                if "dotted" not in row["source"] or not row.get("remark"):
                    self.assertEqual(paragraphs[1:], [" ".join(cells) for cells in rows])

    def test_no_paragraph_takes_the_foot_of_an_entry_across_its_rule(self) -> None:
        for count, left in itertools.product((2, 5), (36, 250)):
            drawing = ""
            for number, name in enumerate(NAMES[:count]):
                y = 320 - 56 * number
                entry = f"On {number + 3} May 1850 John {name} of this parish was married here by banns."
                drawing += f"30 {y} 420 56 re S " + text(entry, 36, y + 44) + text(f"Signed: Mary {name}", left, y + 5)
            self.write(f"in/{count}-{left}.pdf", pdf(drawing, size="480 400"))
        columns = ""
        for number, name in enumerate(NAMES):
            x, y = 30 + 270 * (number // 3), 300 - 70 * (number % 3)
            lines = {
                58: f"The bachelor John {name} was married here by banns",
                46: "in the presence of the whole congregation and with",
                5: f"This was witnessed and signed by old Mary {name}",
            }
            columns += f"{x} {y} 255 70 re S " + "".join(text(line, x + 6, y + up) for up, line in lines.items())
        self.write("in/columns.pdf", pdf(columns, size="590 400"))
        self.expect_one_name_in_each_paragraph()

    def test_a_rule_ends_an_entry_whatever_its_wording(self) -> None:
        full = "John {} of this parish was married here by banns"
        # The first and last line of each entry, the start of its rule, and their number.
        cases = {
            "particle": ("van der {}, John, was married here by banns", "Signed: Mary {}", 30, 4),
            "full": (full, full, 34, 4),
            "pair": (full, "Signed: Mary {}", 30, 2),
            "full stop": ("van " + full[5:], full + ".", 30, 4),
            "full pair": (full, full, 30, 2),
            "indented": ("No. 2 {}", full, 90, 4),
        }
        for case, (head, foot, left, count) in cases.items():
            drawing = ""
            for number, name in enumerate(NAMES[:count]):
                y = 320 - 56 * number
                drawing += text(head.format(name), 36, y + 46) + text(foot.format(name), 36, y + 3)
                drawing += f"{left} {y} m 280 {y} l S " * (number < count - 1)
            self.write(f"in/{case}.pdf", pdf(drawing, size="480 400"))
        tight = ""
        for number, name in enumerate(NAMES):
            y = 340 - 38 * number
            tight += f"30 {y} m 450 {y} l S " + "".join(text(full.format(name), 36, y + up) for up in (28, 16, 4))
        self.write("in/tight.pdf", pdf(tight, size="480 400"))
        mixed, y = "", 370
        for name, count in zip(NAMES, (2, 1, 2, 2, 1, 2), strict=True):
            mixed += "".join(text(full.format(name), 36, y - 12 * row) for row in range(count))
            y -= 12 * count + 2
            mixed += f"30 {y + 10} m 450 {y + 10} l S "
        self.write("in/mixed.pdf", pdf(mixed, size="480 400"))
        self.expect_one_name_in_each_paragraph()

    def test_a_rule_that_runs_past_the_text_ends_each_entry(self) -> None:
        wordings = ["van {} of this parish was married here by banns", "John {} of this parish was married in May-"]
        shapes = [(2, 2, 2, 2, 2, 2), (2, 1, 1, 1, 2, 1), (3, 1, 2, 1, 1, 1)]
        for (number, wording), counts in itertools.product(enumerate(wordings), shapes):
            drawing, y = "", 370
            for name, count in zip(NAMES, counts, strict=True):
                drawing += "".join(text(wording.format(name), 36, y - 12 * row) for row in range(count))
                y -= 12 * count + 1
                drawing += f"30 {y + 10} m 450 {y + 10} l S "
            self.write(f"in/{number}-{counts}.pdf", pdf(drawing, size="480 400"))
        self.expect_one_name_in_each_paragraph()

    def test_a_long_underline_or_a_blank_divides_no_sentence_silently(self) -> None:
        lines = ["The council met and agreed with Mr.", "Adams that the roof be repaired for", "250 pounds in all."]
        prose = "".join(text(line, 30, 300 - 13 * row) for row, line in enumerate(lines))
        prose += text("The treasurer then gave his report.", 30, 220)
        for row, (left, right) in itertools.product((0, 1), [(26, 244), (30, 246), (120, 300)]):
            rule = f"{left} {298 - 13 * row} m {right} {298 - 13 * row} l S"
            self.write(f"in/{row}-{left}.pdf", pdf(prose + rule, size="480 400", font="Courier"))
        divided = [row for row in self.rows("in") if "\n".join(lines) not in row["text"]]
        self.assertEqual([row["source"] for row in divided if not row.get("remark")], [])

    def test_prose_on_lined_paper_is_one_paragraph_with_a_flag(self) -> None:
        lines = ["Remarks of the clerk of the parish council:"]
        lines += [f"{word} met again on the first day of May with" for word in ("we", "Mary", "and", "who", "they")]
        drawing = "".join(text(line, 30, 300 - 14 * row) for row, line in enumerate(lines))
        drawing += "".join(f"20 {297 - 14 * row} m 450 {297 - 14 * row} l S " for row in range(1, 9))
        self.write("in/lined.pdf", pdf(drawing + text("Form 12", 30, 120), size="480 400"))
        [row] = self.rows("in")
        self.assertIn("\n".join(lines), row["text"])
        self.assertIn("ambiguous layout", row["remark"])

    def test_an_underline_ends_no_paragraph(self) -> None:
        lines = ["The council met on Monday and agreed with", "Mary Adams that the roof be repaired by Fitz-"]
        lines.append("Gerald, whatever the cost may be to them.")
        drawing = "".join(text(line, 30, 300 - 13 * row) for row, line in enumerate(lines))
        drawing += "30 285 m 236 285 l S " + text("The treasurer then gave his report.", 30, 240)
        self.write("in/underline.pdf", pdf(drawing, size="480 400"))
        [row] = self.rows("in")
        self.assertIn("\n".join(lines), row["text"])

    def test_a_sentence_runs_on_across_its_underlines(self) -> None:
        lines = [f"and the council met again on day {day} of May" for day in range(1, 9)]
        prose = "".join(text(line, 30, 300 - 13 * row) for row, line in enumerate(lines))
        prose += text("Minutes", 30, 350) + text("The treasurer then gave his report.", 30, 160)
        for name, (rows, end) in {"all": (range(8), 276), "twice": ((1, 5), 276), "long": ((3,), 282)}.items():
            rules = "".join(f"30 {298 - 13 * row} m {end} {298 - 13 * row} l S " for row in rows)
            self.write(f"in/{name}.pdf", pdf(prose + rules, size="480 400", font="Courier"))
        others = {
            "link": "30 255.5 m 200 255.5 l S",
            "background": "".join(f"20 {y} m 450 {y} l S " for y in (297, *range(100, 141, 5))),
        }
        for name, rules in others.items():
            self.write(f"in/{name}.pdf", pdf(prose + "0.3 w " + rules, size="480 400", font="Courier"))
        self.assertEqual([row["source"] for row in self.rows("in") if "\n".join(lines) not in row["text"]], [])

    def test_a_table_keeps_its_place_within_the_border_of_a_page(self) -> None:
        lines = ["The parish has these fees:", "Baptism 10", "Burial 12", "Marriage 15", "They are paid at Easter."]
        drawing = "20 20 440 360 re S " + text(lines[0], 40, 340) + text(lines[-1], 40, 190)
        for number, line in enumerate(lines[1:-1]):
            for column, cell in enumerate(line.split()):
                x, y = 60 + 150 * column, 290 - 30 * number
                drawing += f"{x} {y} 150 30 re S " + text(cell, x + 6, y + 10)
        self.write("in/border.pdf", pdf(drawing + text("Copy", 12, 30, 90), size="480 400"))
        [row] = self.rows("in")
        self.assertEqual(" ".join(row["text"].replace("Copy", "").split()), " ".join(lines))

    def test_turned_labels_of_several_rows_are_not_joined_silently(self) -> None:
        drawing = ""
        for number, name in enumerate(NAMES):
            y = 60 + 36 * number
            drawing += f"30 {y} 400 36 re S " + text(f"{number + 3} May 1850", 70, y + 16) + text(name, 180, y + 16)
        drawing += "".join(text(f"Vol. 1{number}", 48, 62 + 36 * number, 90) for number in range(len(NAMES)))
        self.write("in/rows.pdf", pdf(drawing, size="480 400"))
        [row] = self.rows("in")
        self.assertIn("ambiguous layout", row.get("remark") or "")

    def test_rows_of_similar_cells_are_read_across_or_flagged_if_some_are_single_lines_or_empty(self) -> None:
        singles, spacings = ["heading", "close heading", "lone", "empty", "closing"], [(14, 0), (20, 10), (24, 12)]
        cases = list(itertools.product(singles, spacings, [False, True]))
        for number, (single, (pitch, offset), is_ruled) in enumerate(cases):
            drawing = ""
            for column, (role, heading) in enumerate([("Groom", "Husband"), ("Bride", "Wife")]):
                x, top = 40 + 240 * column, 760 - offset * column
                depth = {"heading": 0, "close heading": 1.2, "closing": 28}.get(single)
                drawing += "" if depth is None else text(heading, x, top - depth * pitch)
                for row in range(5):
                    name, y = NAMES[(row * 5 + 3 * column) % 6], top - pitch * (3 + 5 * row)
                    lines = [f"{role}: Kim {name}, number {row}{column}", f"born {row + 3} May 185{row} in Leeds",
                             f"child of Paul {name} of {PARISHES[row]}"]
                    own = lines[:{"lone": 1, "empty": 0}.get(single)] if (row, column) == (2, 1) else lines
                    drawing += "".join(text(line, x, y - pitch * index) for index, line in enumerate(own))
                    drawing += f"30 {y + 1.5 * pitch} m 500 {y + 1.5 * pitch} l S " * (is_ruled and not column)
            self.write(f"in/{number:02}.pdf", pdf(drawing, size="520 800"))
        for case, page in zip(cases, self.rows("in"), strict=True):
            with self.subTest(case):
                order = re.findall(r"number (\d\d)", page["text"])
                self.assertEqual(len(order), 10 - (case[0] == "empty"))
                self.assertIn("ambiguous layout", page.get("remark", ""))
                if case[0] != "closing":
                    self.assertEqual(order, sorted(order))
                    self.assertNotIn("Wife", page["text"].partition("Groom")[2])

    def test_cells_that_stand_far_below_their_neighbours_are_not_separated_silently(self) -> None:
        for offset, blank in itertools.product([27, 30, 40], [None, 2]):
            cells = [(column, row) for column in (0, 1) for row in range(6) if (column, row) != (1, blank)]
            drawing = ""
            for column, row in cells:
                x, y = 40 + 250 * column, 560 - 76 * row - offset * column
                name = NAMES[(row * 5 + 3 * column) % 6]
                drawing += text(f"Kim {name}, weaver of {PARISHES[row]}", x, y)
                drawing += text(f"born {row + 3} May 18{row}{column} in {PARISHES[5 - row]}", x, y - 13)
            self.write(f"in/{offset}-{blank}.pdf", pdf(drawing, size="560 600"))
        for page in self.rows("in"):
            years = re.findall(r"18\d\d", page["text"])
            self.assertTrue(years == sorted(years) or "ambiguous layout" in page.get("remark", ""), page["text"])

    def test_a_short_column_of_entries_is_not_taken_for_one_card(self) -> None:
        surnames = ["Bright", "Cole", "Ellis", "Foster", "Gould", "Grant", "Irving", "Lunt", "Mason", "Parker"]
        forenames = ["Henry", "Louis", "Mary", "John", "Anne", "Emma", "Peter", "Henry", "Emma", "Louis"]
        trades = ["baker", "miller", "clerk", "smith", "miller", "smith", "farmer", "farmer", "farmer", "clerk"]
        cases = list(itertools.product([3, 4, 5], [26, 32, 40], [0, 13]))
        for rows, step, note in cases:
            drawing = ""
            for column, row in itertools.product(range(2), range(rows)):
                index, x, y = 2 * row + column, 40 + 170 * column, 260 - step * row - note * (row > 1)
                drawing += text(f"{surnames[index]}, {forenames[index]}", x, y)
                drawing += text(f"{trades[index]}, aged {49 - index}", x, y - 13)
                drawing += text("Widowed", x, y - 26) if note and row == 1 else ""
            self.write(f"in/{rows}-{step}-{note}.pdf", pdf(drawing, size="400 300"))
        for case, page in zip(cases, self.rows("in"), strict=True):
            with self.subTest(case):
                found = re.findall("|".join(surnames), page["text"])
                self.assertTrue(found == sorted(found) or "ambiguous" in page.get("remark", ""), page["text"])

    def test_rows_below_a_heading_for_each_year_are_not_separated_silently(self) -> None:
        roles = {"Grooms": ["John", "George", "Samuel", "Peter"], "Brides": ["Helen", "Alice", "Susan", "Clara"]}
        cases = list(itertools.product([1, 2, 3], [3, 4]))
        for years, rows in cases:
            drawing = ""
            for (column, role), year in itertools.product(enumerate(roles), range(years)):
                lines = [f"{role} married in 185{year}"]
                for row in range(rows):
                    index = (5 * row + year + 3 * column) % 6
                    trade = ["weaver", "smith", "mason", "clerk"][(row + year) % 4]
                    lines.append(f"{roles[role][row]} {NAMES[index]}, {trade}, of {PARISHES[index]}")
                drawing += "".join(text(line, 40 + 240 * column, 360 - 110 * year - 13 * y)
                                   for y, line in enumerate(lines))
            self.write(f"in/{years}-{rows}.pdf", pdf(drawing, size="500 400"))
        couples = [name for couple in zip(*roles.values(), strict=True) for name in couple]
        for (years, rows), page in zip(cases, self.rows("in"), strict=True):
            with self.subTest(years=years, rows=rows):
                are_paired = re.findall("|".join(couples), page["text"]) == couples[:2 * rows] * years
                self.assertTrue(are_paired or "ambiguous" in page.get("remark", ""), page["text"])

    def test_a_sorted_directory_is_read_down_although_it_is_drawn_across(self) -> None:
        mixed = [*NAMES, "Green", "Hill", "Irwin", "Jones", "King", "Lane"]
        two_initials = ["Bailey", "Baker", "Bell", "Bird", "Bond", "Brown",
                        "Carter", "Clark", "Cole", "Cook", "Cox", "Cross"]
        cases = [(mixed, 2), (mixed, 3), (two_initials, 2)]
        for number, (names, columns) in enumerate(cases):
            self.write(f"in/{number}.pdf", directory(names, columns))
        found = [re.findall(r"(\w+), Edith", page["text"]) for page in self.rows("in")]
        self.assertEqual(found, [names for names, _ in cases])

    def test_a_short_directory_or_one_in_an_unknown_order_is_not_read_across_silently(self) -> None:
        names = ["Mabey", "McAdam", "MacBride", "McCall", "MacDonald", "McEwan",
                 "Mackay", "McLean", "Madden", "Mason", "Miller", "Moore"]
        short = ["Abbott", "Adams", "Archer", "Baker", "Barnes", "Bell"]
        cases = [(names, 2), (short, 2), (short, 3), (short[1:5], 2), (short[:2] + short[1:5], 2)]
        for number, (own, columns) in enumerate(cases):
            self.write(f"in/{number}.pdf", directory(own, columns))
        for (own, _), page in zip(cases, self.rows("in"), strict=True):
            with self.subTest(own):
                is_in_order = re.findall(r"(\w+), Edith", page["text"]) == own
                self.assertTrue(is_in_order or "ambiguous" in page.get("remark", ""))
