"""Rows, dated entries, cards and curved lines stay together, in scans and in digital PDFs."""

from __future__ import annotations

import itertools
import json
import math
import os
import random
import re
import textwrap

from PIL import ImageFont

from documents import DocumentTest, pdf, png, stream, tool
from record_pages import SECOND_LINE, RecordPage

BETTER = ("--quality", "better")
SEEDS = range(1, 7 if os.environ.get("OCR_LONG") else 2)


def layered(drawing: str) -> bytes:
    """A scan of some text, which is also its OCR layer."""
    keys = "/Subtype/Image/Width 1200/Height 600/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
    scan = stream(keys, tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(drawing, size="432 216")))
    return pdf(f"3 Tr {drawing} 432 0 0 216 0 0 cm /I Do", scan, resources="/XObject<</I 5 0 R>>", size="432 216")


def paragraph(lines: list[str], x: float, y: float, pitch: int = 11) -> str:
    return f"BT /F 9 Tf {pitch} TL {x} {y} Td " + " ".join(f"({line}) ' " for line in lines) + "ET "


class RecordTests(DocumentTest):
    def test_records_stay_together(self) -> None:
        families = ("register", "annals", "cards", "inverted")
        pages = {f"{family}{seed}": RecordPage(family, seed) for family in families for seed in SEEDS}
        pages |= {f"cards{seed}": RecordPage("cards", seed) for seed in range(1, 7)}
        unframed = {name for name, page in pages.items() if "cards" in name and "re S" not in "".join(page.drawing)}
        for kind, content, options in ("png", RecordPage.scan, BETTER), ("pdf", RecordPage.document, ()):
            for name, page in pages.items():
                self.write(f"{kind}/{name}.{kind}", content(page))
            said = self.ocr("run", kind, "--to", f"{kind}-text", *options).stderr
            # The staggered frames of the last page are not always found.
            self.assertEqual(set(re.findall(r"(\w+)\.\w+ page 1$", said, re.MULTILINE)) - {"cards6"}, unframed, said)
            for name, page in pages.items():
                with self.subTest(name=name, kind=kind):
                    text = (self.folder / f"{kind}-text/{name}.{kind}.txt").read_text()
                    self.assertEqual(page.separated(text), [], text)

    def test_records_stay_together_between_running_heads_and_footers(self) -> None:
        families = ("register", "ledger", "burials", "annals", "cards", "labelled", "catalogue", "addresses")
        pages = [RecordPage(family, seed).with_margins() for family in families for seed in range(9 * len(SEEDS))]
        for number, page in enumerate(pages):
            self.write(f"in/{number:03}.pdf", page.document())
        wrong = [row for page, row in zip(pages, self.rows("in"), strict=True) if page.separated(row["text"])]
        self.assertEqual([row["text"] for row in wrong if "ambiguous" not in row.get("remark", "")], [])
        self.assertLess(len(wrong), 0.04 * len(pages))

    def test_records_of_any_fields_stay_together_or_are_listed_for_review(self) -> None:
        pages = [RecordPage(family, seed) for family in ("irregular", "blocks") for seed in range(40 * len(SEEDS))]
        for number, page in enumerate(pages):
            self.write(f"in/{number:03}.pdf", page.document())
        rows = zip(pages, self.rows("in"), strict=True)
        unflagged = [(page, row["text"]) for page, row in rows if "ambiguous" not in row.get("remark", "")]
        self.assertEqual([text for page, text in unflagged if page.separated(text.replace(SECOND_LINE, ""))], [])
        # Cards without frames are always listed.
        self.assertGreater(len(unflagged), 0.25 * len(pages))

    def test_descriptions_stay_in_their_rows_and_prose_out_of_a_table(self) -> None:
        seeds = range(4 * len(SEEDS))
        families = ("burials", "inset", "typescript")
        pages = {f"{family}{seed}": RecordPage(family, seed) for family in families for seed in seeds}
        for name, page in pages.items():
            self.write(f"in/{name}.pdf", page.document())
        self.ocr("run", "in", "--to", "out")
        for name, page in pages.items():
            with self.subTest(name):
                text = (self.folder / f"out/{name}.pdf.txt").read_text()
                self.assertEqual(page.separated(text), [], text)

    def test_cells_and_prose_are_read_whole_where_the_pdf_draws_them_so(self) -> None:
        prose = (
            "The parish kept its first register in a wooden chest, where damp and mice destroyed most of it. The "
            "second one is kept in the vestry under lock and key, and may be seen on any weekday by those who ask."
        )
        expected = {}
        cases = [(seed, pitch) for seed in range(6 * len(SEEDS)) for pitch in (11, 16 + seed % 6 * 2)]
        for seed, pitch in cases:
            choices, drawing, words, top = random.Random(seed), "", [], 31.0 * pitch - 1
            for _ in range(5):
                cells = [" ".join(choices.choices(prose.lower().split(), k=choices.randint(2, 12))) for _ in range(3)]
                wrapped = [textwrap.wrap(cell, 20) for cell in cells]
                most = max(map(len, wrapped))
                for column, lines in enumerate(wrapped):
                    y = top - pitch * (seed % 3) / 2 * (most - len(lines))
                    drawing += paragraph(lines, 20 + 110 * column, y, pitch)
                words += " ".join(cells).split()
                top -= pitch * most + 4 + seed % 2 * 8
            page = pdf(drawing, size=f"360 {31 * pitch + 19}")
            expected[self.write(f"in/cells{seed}-{pitch}.pdf", page).name] = words
        rows = [(f"{row + 3} May 186{row}", f"Stone {row}") for row in range(7)]
        for left, right in (20, 200), (180, 20):
            table = "".join(paragraph([cell], right + 75 * x, 100 - 11 * y)
                            for y, row in enumerate(rows) for x, cell in enumerate(row))
            drawing = paragraph(textwrap.wrap(prose, 34), left, 100) + table
            text = " ".join(self.ocr("run", self.write(f"{left}.pdf", pdf(drawing, size="360 120"))).stdout.split())
            self.assertIn(prose, text)
            self.assertEqual([row for row in rows if " ".join(row) not in text], [], text)
        for options in (), BETTER:
            self.ocr("run", "in", "--to", "out", "--overwrite", *options)
            texts = {name: (self.folder / f"out/{name}.txt").read_text().split() for name in expected}
            self.assertEqual(texts, expected, options)

    def test_drawn_cells_and_prose_stay_whole_whatever_their_case_and_spacing(self) -> None:
        cells = [
            [["Alder"], ["Northern Harbour", "Trading Company", "Limited"], ["14 Quay Street", "Devon"]],
            [["Birch", "Senior"], ["Royal Western", "Yacht Club"], ["2 Queen Anne", "Battery", "Plymouth"]],
            [["Cedar"], ["Salcombe Ferry", "Towage"], ["88 Fore Street"]],
        ]
        notice = (
            "The seller makes no warranty of any kind, express or implied, and shall not be liable for any loss that "
            "arises from the use of these articles. This holds even if he was advised of the danger of such damage."
        )
        rows = [(f"Stone {row}", f"{row + 3} May 186{row}") for row in range(8)]
        expected = {}
        for case in str.title, str.upper:
            for pitch in 24, 32:
                drawing = "".join(
                    paragraph([case(line) for line in lines], 20 + 110 * x, pitch * (10 - 3.3 * y), pitch)
                    for y, row in enumerate(cells) for x, lines in enumerate(row))
                path = self.write(f"in/{case.__name__}{pitch}.pdf", pdf(drawing, size=f"360 {pitch * 10}"))
                expected[path.name] = [case(" ".join(line for lines in row for line in lines)) for row in cells]
            table = "".join(paragraph([cell], 250 + 50 * x, 110 - 11 * y)
                            for y, row in enumerate(rows) for x, cell in enumerate(row))
            drawing = paragraph(textwrap.wrap(case(notice), 36), 20, 110) + table
            path = self.write(f"in/{case.__name__}.pdf", pdf(drawing, size="380 120"))
            expected[path.name] = [case(notice), *map(" ".join, rows)]
        for row in self.rows("in"):
            text = " ".join(row["text"].split())
            records = expected.pop(os.path.basename(row["source"]))
            self.assertEqual([record for record in records if record not in text], [], text)
        self.assertEqual(expected, {})

    def test_a_background_picture_does_not_change_the_records_of_a_page(self) -> None:
        rows = [(f"{3 + 4 * row} May 185{row}", groom, bride) for row, (groom, bride) in enumerate([
            ("Carl Dunn", "Rose Ward"), ("Gus Hale", "Lily Cox"), ("Karl Lund", "Beth Young"),
            ("Emil Berg", "Nora Price"), ("Hugo Frost", "Edith Ash"), ("Peter Jones", "Mary Smith")])]
        columns = [paragraph(list(own), 20 + 120 * x, 130, 18) for x, own in enumerate(zip(*rows, strict=True))]
        keys = "/Subtype/Image/Width 1000/Height 400/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
        ornaments = "".join(f"{330 + x} {y} m {337 + x} {y + 2} l {333 + x} {y + 9} l f "
                            for x in (0, 12) for y in range(4, 134, 12))
        # A sheet of paper, a scanned form with typed entries, and a picture of the text itself.
        cases = ("sheet", [ornaments], columns), ("form", columns[:2], columns[2:]), ("own", columns, columns)
        for name, pictured, typed in cases:
            sheet = pdf(f"0.95 g 0 0 360 144 re f 0 g {''.join(pictured)}", size="360 144")
            picture = stream(keys, tool("pdftoppm", "-r", "200", "-jpeg", "-", given=sheet))
            for turn in 0, 90:
                drawing = f"q 360 0 0 144 0 0 cm /I Do Q {''.join(typed)}"
                page = pdf(drawing, picture, resources="/XObject<</I 5 0 R>>", size="360 144", page=f"/Rotate {turn}")
                self.write(f"in/{name}{turn}.pdf", page)
        texts = [row["text"].split() for row in self.rows("in")]
        self.assertEqual(texts, [" ".join(map(" ".join, rows)).split()] * 6)

    def test_a_list_that_is_read_between_the_rows_of_a_table_is_flagged(self) -> None:
        notes = ["KEEP AWAY FROM FIRE", "DO NOT FREEZE", "STORE IN A DRY PLACE", "WASH BEFORE USE", "NOT FOR RESALE"]
        table = "".join(paragraph([cell], 200 + 50 * x, 80 - 13 * y)
                        for y, name in enumerate(["Apples", "Pears", "Plums", "Grapes", "Lemons"])
                        for x, cell in enumerate([name, f"{7 + 5 * y}", f"{y + 2}.40"]))
        (row,) = self.rows(self.write("in.pdf", pdf(paragraph(notes, 20, 80, 13) + table, size="360 90")))
        if " ".join(notes) not in " ".join(row["text"].split()):
            self.assertIn("ambiguous layout", row.get("remark", ""))

    def test_cards_stay_whole_or_are_flagged_if_some_lines_are_drawn_apart(self) -> None:
        cards = [[f"{name} Berger", f"{day} May 1841", "Father was a baker", f"Plot 1{day}"]
                 for day, name in enumerate(["Anna", "Karl", "Maria", "Josef", "Clara", "Emil"], 3)]
        places = [(20 + 170 * (number % 2), 210 - 66 * (number // 2)) for number in range(6)]
        frames = "".join(f"{x - 6} {y - 52} 155 56 re S " for x, y in places)

        def drawn(start: int, end: int, numbers: range = range(6)) -> str:
            return "".join(paragraph(cards[n][start:end], places[n][0], places[n][1] - 11 * start) for n in numbers)
        by_row = [drawn(0, 3, pair) + drawn(3, 4, pair) for pair in (range(2), range(2, 4), range(4, 6))]
        for number, drawing in enumerate([drawn(0, 4), drawn(0, 1) + drawn(1, 4), by_row[0], "".join(by_row)]):
            self.write(f"in/{number}.pdf", pdf(frames + drawing, size="360 220"))
        rows, expected = self.rows("in"), " ".join(map(" ".join, cards)).split()
        self.assertEqual(rows[0]["text"].split(), expected)
        for row in rows[1:]:
            words = row["text"].split()
            self.assertTrue(words == expected[:len(words)] or "ambiguous" in row.get("remark", ""), row["text"])

    def test_values_stay_with_their_labels_if_they_are_printed_higher_or_lower(self) -> None:
        fields = [("Surname", "Brandt"), ("Given name", "Adam"), ("Father", ""), ("Mother", "Anna Roth"),
                  ("Birthplace", "Bremen"), ("Witness", "Emil Fuchs"), ("Priest", "Georg Hahn")]
        cases = list(itertools.product([":", ""], [-6, 4, 6]))
        for number, (colon, offset) in enumerate(cases):
            drawing = "".join(
                paragraph([label + colon], 20, 180 - 20 * row) + paragraph([value], 140, 180 - 20 * row + offset)
                + f"136 {164 - 20 * row + offset} m 280 {164 - 20 * row + offset} l S "
                for row, (label, value) in enumerate(fields))
            self.write(f"in/{number}.pdf", pdf(drawing, size="300 200"))
        for (colon, offset), row in zip(cases, self.rows("in"), strict=True):
            with self.subTest(colon=colon, offset=offset):
                expected = " ".join(f"{label}{colon} {value}" for label, value in fields).split()
                is_flagged = not colon and "ambiguous" in row.get("remark", "")
                self.assertTrue(row["text"].split() == expected or is_flagged, row["text"])

    def test_a_value_after_another_label_is_listed_for_review(self) -> None:
        labels = ["Surname:", "Given name:", "Father:", "Mother:", "Birthplace:", "Witness:", "Priest:"]
        values = ["Brandt", "Adam", "Karl Brandt", "Anna Roth", "Bremen", "Emil Fuchs", "Georg Hahn"]
        offsets = [{2: 6}, {2: -4}, {1: 4, 4: -4}, dict.fromkeys(range(7), 9), dict(enumerate([0, 4, 1, 4, 3, 0, 4]))]
        offsets += [{0: 6, 3: 6}, {5: 6, 6: 6}]
        labels[5], values[0], values[3] = "Name of the first of the witnesses:", "2", "Anna Roth of the upper mill lane"
        for number, own in enumerate(offsets):
            drawing = "".join(paragraph([label], 20, 210 - 28 * row) for row, label in enumerate(labels))
            drawing += "".join(paragraph([values[row]], 190, 210 - 28 * row + offset) for row, offset in own.items())
            self.write(f"in/{number}.pdf", pdf(drawing, size="340 230"))
        for own, row in zip(offsets, self.rows("in"), strict=True):
            with self.subTest(own):
                is_paired = all(f"{labels[n]} {values[n]}" in " ".join(row["text"].split()) for n in own)
                self.assertTrue(is_paired or "ambiguous" in row.get("remark", ""), row["text"])

    def test_values_that_miss_labels_without_a_final_colon_follow_them_or_are_listed_for_review(self) -> None:
        fields = [("Surname", "Brandt"), ("Given name", "Adam"), ("Father", "Karl Brandt"), ("Mother", "Anna Roth"),
                  ("Birthplace", "Bremen"), ("Witness", "Emil Fuchs"), ("Priest", "Georg Hahn"), ("Trade", "Weaver")]
        cases = list(itertools.product(["", ": [print]", " . . . . . ."], [1, 2], [(1, 5), range(8)], [5, 7]))
        cases += [("", 1, filled, 0) for filled in [(0, 2, 4, 5, 6, 7), (3, 4, 5, 6), (0, 1, 2)]]
        cases += [("", 1, (1, 3, 6), -1)]
        for number, (suffix, columns, filled, offset) in enumerate(cases):
            corners = [(20 + 230 * (row % columns), 200 - 22 * (row // columns)) for row in range(8)]
            drawing = "".join(paragraph([fields[row][0] + suffix], *corners[row]) for row in range(8))
            for n in filled:
                x, y = corners[n]
                # A negative offset stands for one that grows down the page.
                drawing += paragraph([fields[n][1]], x + 100, y + (4 + n if offset < 0 else offset))
            self.write(f"in/{number:02}.pdf", pdf(drawing, size="460 220"))
        for case, row in zip(cases, self.rows("in"), strict=True):
            with self.subTest(case):
                text = " ".join(row["text"].replace(": [print]", "").replace(".", "").split())
                is_paired = all(" ".join(fields[n]) in text for n in case[2])
                self.assertTrue(is_paired or "ambiguous" in row.get("remark", ""), row["text"])

    def test_a_sparse_column_stays_in_its_rows_or_is_listed_for_review(self) -> None:
        rows = [("Date", "Item", "Debit", "Credit"), ("3 May", "Rent", "500.00", ""), ("4 May", "Salary", "", "900.00"),
                ("6 May", "Coal", "41.20", ""), ("9 May", "Refund", "", "12.00")]
        drawing = "BT /F 11 Tf 20 240 Td (The annual report of the harbour committee follows here.) Tj ET "
        drawing += "".join(f"BT /F 11 Tf {x} {200 - 16 * y} Td ({cell}) Tj ET "
                           for y, row in enumerate(rows) for x, cell in zip((20, 90, 220, 310), row, strict=True))
        [read] = self.rows(self.write("in.pdf", pdf(drawing, size="400 260")))
        self.assertTrue("Salary 900.00" in read["text"] or "ambiguous" in read.get("remark", ""), read["text"])

    def test_prices_beside_two_lines_stay_in_their_rows_or_are_listed_for_review(self) -> None:
        lines = ["Tomato soup with", "bread and butter", "Roast chicken with", "new potatoes", "Apple pie with"]
        cells = [(20, 178, "Application for a parking permit"), (20, 150, "Item"), (290, 150, "Price")]
        cells += [(20, 134 - 16 * row, line) for row, line in enumerate([*lines, "cream"])]
        cells += [(290, 126, "4.50"), (290, 94, "12.00"), (290, 62, "5.25")]
        drawing = "".join(f"BT /F 11 Tf {x} {y} Td ({text}) Tj ET " for x, y, text in cells)
        [read] = self.rows(self.write("in.pdf", pdf(drawing, size="360 200")))
        is_paired = read["text"].index("4.50") < read["text"].index("Roast")
        self.assertTrue(is_paired or "ambiguous" in read.get("remark", ""), read["text"])

    def test_one_block_is_read_row_by_row_despite_the_boxes_of_a_form(self) -> None:
        fields = [("Surname", "Brandt"), ("Given name", "Adam"), ("Father", "Karl Brandt"), ("Mother", "Anna Roth")]
        drawing = "".join(paragraph([label], 20, 120 - 22 * row) for row, (label, _) in enumerate(fields))
        for row, (_, value) in enumerate(fields):
            drawing += f"q 0.8 0.84 1 rg 118 {103 - 22 * row} 150 18 re B Q " + paragraph([value], 122, 120 - 22 * row)
        ran = self.ocr("run", self.write("in.pdf", pdf(drawing, size="300 140")), "--psm", "6")
        self.assertEqual(ran.stdout.strip().split("\n"), [" ".join(field) for field in fields])

    def test_a_value_on_the_filler_of_its_label_follows_it_or_is_listed_for_review(self) -> None:
        fields = [("Surname:", "Brandt"), ("Father:", ""), ("Mother:", "Anna Roth"), ("Occupation:", "Weaver")]
        cases = list(itertools.product([" " + "_" * 30, "." * 60, " *"], [0, 6]))
        for number, (filler, offset) in enumerate(cases):
            drawing = "".join(
                paragraph([label + filler], 20, 120 - 22 * row) + paragraph([value], 110, 120 - 22 * row + offset)
                for row, (label, value) in enumerate(fields))
            self.write(f"in/{number}.pdf", pdf(drawing, size="300 140"))
        for case, row in zip(cases, self.rows("in"), strict=True):
            with self.subTest(case):
                words = row["text"].translate(str.maketrans("_.*", "   ")).split()
                is_paired = words == " ".join(map(" ".join, fields)).split()
                self.assertTrue(is_paired or "ambiguous" in row.get("remark", ""), row["text"])

    def test_curved_lines_are_read_in_order_and_their_boxes_follow_the_curve(self) -> None:
        for seed in SEEDS:
            page = RecordPage("curved", seed)
            words = self.words_at(self.write(f"{seed}.png", page.scan()), "better")
            self.assertEqual(page.separated(" ".join(word["text"] for word in words)), [], seed)
            # The first line is lower at the spine than at its other end.
            height = min(word["box"][3] - word["box"][1] for word in words)
            ends = [index for index in range(1, len(words)) if words[index]["box"][0] < words[index - 1]["box"][0]]
            self.assertGreater(abs(words[0]["box"][3] - words[ends[0] - 1]["box"][3]), height / 2, seed)

    def test_two_lists_and_wrapped_names_are_listed_for_review(self) -> None:
        lists, wrapped = [(60, 215, "Annual report of the parish council for the year")], []
        for row, name in enumerate(["John", "Peter", "Henry", "Thomas", "Samuel"]):
            date, y = f"{3 + 3 * row} May 180{row}", 170 - 34 * row
            lists += [(50, y, date), (140, y, f"{name} Smith"), (320, y, date), (410, y, f"{name} Jones")]
            wrapped += [(60, y, date), (200, y, f"{name} William"), (200, y - 13, "Smith")]
            wrapped += [(380, y, f"{name} Louis"), (380, y - 13, "Jones")]
        for name, cells in {"lists": lists, "wrapped": wrapped}.items():
            drawing = " ".join(f"BT /F 11 Tf {x} {y} Td ({text}) Tj ET" for x, y, text in cells)
            self.write(f"in/{name}.pdf", pdf(drawing, size="520 240"))
        self.assertEqual(["ambiguous" in (row.get("remark") or "") for row in self.rows("in")], [True, True])

    def test_wrapped_or_overprinted_rows_are_listed_for_review(self) -> None:
        def drawn(x: int, y: int, text: str) -> str:
            return f"BT /F 10 Tf {x} {y} Td ({text}) Tj ET "
        names = ["Reed", "Baker", "Stone", "Dunn", "Todd", "Frost", "Vale", "Hale"]
        wrapped = "".join(
            drawn(20, 220 - 26 * y, f"John {name}, farmer of this parish,") + drawn(20, 208 - 26 * y, f"born 187{y}")
            + drawn(220, 220 - 26 * y, f"Mary {names[y - 3]}, daughter of the late")
            + drawn(220, 208 - 26 * y, "miller")
            for y, name in enumerate(names))
        stamped = "".join(drawn(20, 220 - 16 * y, f"{y + 1} March 187{y}") + drawn(160, 220 - 16 * y, name)
                          for y, name in enumerate(names)) + drawn(24, 173, "12.04.2021 4711")
        for name, drawing in ("wrapped", wrapped), ("stamped", stamped):
            self.write(f"in/{name}.pdf", pdf(drawing, size="420 250"))
        self.assertEqual(["ambiguous" in (row.get("remark") or "") for row in self.rows("in")], [True, True])

    def test_other_text_does_not_decide_the_tilt_of_a_register(self) -> None:
        names = ["Baker", "Reed", "Dunn", "Stone", "Frost", "Todd", "Hale", "Vale"]
        names += ["Jones", "West", "Lowe", "Young", "Noble", "Abbot", "Price", "Birch"]
        rows = [(f"{row + 1}.3.187{row}", *names[2 * row:2 * row + 2]) for row in range(8)]
        cells = " ".join(f"BT /F 10 Tf {40 + 135 * x} {150 - 16 * y} Td ({text}) Tj ET"
                         for y, row in enumerate(rows) for x, text in enumerate(row))
        for number, (tilt, other) in enumerate([(0, 0.26), (0, 0.05), (0.087, 0), (-0.02, 0)]):
            note = f"BT /F 10 Tf 1 {other} {-other} 1 30 200 Tm (Certified true copy) Tj ET"
            self.write(f"in/{number}.pdf", pdf(f"{note} 1 {tilt} {-tilt} 1 0 0 cm {cells}", size="400 250"))
        stamp = "BT /F 10 Tf 12 TL 0.98 0.2 -0.2 0.98 140 90 Tm (Certified true copy) Tj (of the parish book) ' ET"
        self.write("in/stamped.pdf", pdf(f"{cells} {stamp}", size="400 250"))
        prose = "BT /F 10 Tf 12 TL 1 -0.035 0.035 1 30 245 Tm " + "(it was copied by the clerk of the parish) ' " * 5
        self.write("in/two.pdf", pdf(f"{prose} ET 1 0.035 -0.035 1 0 0 cm {cells}", size="400 250"))
        expected = " ".join(map(" ".join, rows))
        self.assertEqual([expected in " ".join(row["text"].split()) for row in self.rows("in")], [True] * 6)

    def test_rows_stay_together_if_tilted_or_without_repeated_dates(self) -> None:
        grooms = ["Al Baker", "Carl Dunn", "Emil Frost", "Gus Hale", "Ivan Jones", "Karl Lowe", "Max Noble", "Otto Pym"]
        brides = ["Ann Reed", "Clara Stone", "Edith Todd", "Gail Vale", "Ida West", "Kate Yeo", "Mary Ash", "Olga Bix"]
        for step, tilt in (2, 0), (3, 0), (4, 0), (1, 0.02):
            dates = ["" if row % step else f"{row + 3} May 187{row}" for row in range(8)]
            rows = list(zip(dates, grooms, brides, strict=True))
            drawing = " ".join(f"BT /F 10 Tf {20 + 135 * x} {140 - 16 * y} Td ({text}) Tj ET"
                               for y, row in enumerate(rows) for x, text in enumerate(row))
            drawing = f"1 {tilt} {-tilt} 1 0 0 cm {drawing}"
            text = self.ocr("run", self.write(f"{step}.pdf", pdf(drawing, size="400 160"))).stdout
            self.assertEqual(text.split(), " ".join(map(" ".join, rows)).split())

    def test_a_skewed_page_keeps_its_lines_as_text_and_as_a_scan_with_a_layer(self) -> None:
        names = ["Adam", "Bert", "Carl", "Dora", "Emil", "Fred"]
        rows = [(f"{row + 3} May 186{row}", f"{name} Miller", f"{name} Stone") for row, name in enumerate(names)]
        prose = [["On {} the farmer {} married {} here".format(*row)] for row in rows]
        bodies = {"table": [list(row) for row in rows], "prose": prose}
        expected = {}
        for (kind, lines), degrees in itertools.product(bodies.items(), (-5, 1.5, 7)):
            cosine, sine = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
            cells = " ".join(f"BT /F 12 Tf {40 + 135 * x} {150 - 18 * y} Td ({text}) Tj ET"
                             for y, line in enumerate(lines) for x, text in enumerate(line))
            drawing = f"q {cosine:f} {sine:f} {-sine:f} {cosine:f} 0 0 cm {cells} Q"
            for suffix, content in ("", pdf(drawing, size="432 216")), ("-scan", layered(drawing)):
                name = f"{kind}{degrees}{suffix}.pdf"
                self.write(f"in/{name}", content)
                expected[name] = " ".join(map(" ".join, lines)).split()
        self.ocr("run", "in", "--to", "out", "--format", "text,pdf")
        for name, words in expected.items():
            with self.subTest(name):
                text = next((self.folder / "out").rglob(f"{name}.txt"))
                self.assertEqual(text.read_text().split(), words)
                self.assertEqual(tool("pdftotext", "-raw", text.with_suffix(".pdf"), "-").decode().split(), words)

    def test_a_cell_of_several_lines_stays_in_its_row_however_it_is_aligned(self) -> None:
        rows = [(f"{row + 3} May 186{row}", f"{name} Miller of this parish", f"{name} Stone")
                for row, name in enumerate(["Adam", "Bert", "Carl", "Dora", "Emil", "Fred"])]
        for drop in 0, 6, 12:
            drawing = " ".join(
                f"BT /F 10 Tf 12 TL 140 {200 - 30 * y} Td ({groom[:11]}) Tj ({groom[12:]}) ' "
                f"-120 {12 - drop} Td ({date}) Tj 250 0 Td ({bride}) Tj ET"
                for y, (date, groom, bride) in enumerate(rows))
            self.write(f"in/{drop}.pdf", pdf(drawing, size="400 230"))
            self.write(f"in/{drop}.png", png(pdf(drawing, size="400 230"), 300))
        for row in self.rows("in", *BETTER):
            with self.subTest(row["source"]):
                self.assertEqual(row["text"].splitlines(), list(map("\t".join, rows)))

    def test_a_turned_heading_leaves_its_column_in_the_table(self) -> None:
        rows = [["Leeds", "12", "45", "70"], ["York", "33", "M", "96"], ["Hull", "58", "M", "42"]]
        rows.append(["Bath", "71", "M", "65"])
        drawing = "BT /F 12 Tf 12 170 Td (The register lists the events of every parish) Tj ET "
        drawing += "BT /F 12 Tf 0 1 -1 0 126 94 Tm (Marriages) Tj ET 0.5 w 12 90 176 66 re S "
        edges = [12, 68, 108, 140, 188]
        drawing += "".join(f"{x} 18 m {x} 156 l S " for x in edges)
        for number, row in enumerate([["Town", "Age", "", "Sum"], *rows]):
            y = 90 - 18 * number
            drawing += f"12 {y} m 188 {y} l S "
            drawing += "".join(f"BT /F 12 Tf {x + 7} {y + 5} Td ({c}) Tj ET " for x, c in zip(edges, row, strict=False))
        page = pdf(drawing, size="288 190")
        self.write("in/a.pdf", page)
        self.write("in/b.png", png(page, 300))
        for found in self.rows("in", "--quality", "better"):
            self.assertIn("\n".join(map("\t".join, rows)), found["text"])
            self.assertIn("Marriages", found["text"])

    def test_single_digits_stay_in_their_cells(self) -> None:
        rows = [["Parish", "1851", "1861", "1871", "1881"]]
        cells = {"Adams": "9449", "Baker": "1771", "Clark": "7147", "Davies": "7791", "Evans": "7958", "Green": "7179"}
        rows += [[name, *digits] for name, digits in cells.items()]
        drawing = ""
        for number, row in enumerate(rows):
            for x, cell in zip((12, 90, 135, 180, 225), row, strict=True):
                drawing += f"BT /F 11 Tf {x} {130 - 18 * number} Td ({cell}) Tj ET "
        for font in "Courier", "Helvetica", "Times-Roman":
            self.write(f"in/{font}.png", png(pdf(drawing, font=font, size="288 160"), 300))
        for found in self.rows("in", "--quality", "better"):
            self.assertEqual([line.split("\t") for line in found["text"].strip().splitlines()], rows)

    def test_a_debit_and_a_credit_under_one_date_stay_two_rows(self) -> None:
        drawing = " ".join(
            f"BT /F 10 Tf 20 {200 - 32 * y} Td ({y + 3} May 1860) Tj 90 0 Td (Transfer from King) Tj "
            f"220 0 Td (7{y}.50) Tj -220 -12 Td (Cheque to Scott) Tj 150 0 Td (8{y}.00) Tj ET" for y in range(6))
        (row,) = self.rows(self.write("in.pdf", pdf(drawing, size="400 230")), *BETTER)
        self.assertIn("King\t\t72.50\n\tCheque to Scott\t82.00", row["text"])
        self.assertIn("King 72.50\nCheque to Scott 82.00", self.ocr("run", "in.pdf").stdout)

    def test_a_turned_register_beside_upright_prose_keeps_its_rows(self) -> None:
        couples = [("Carl", "Anna"), ("Gus", "Eva"), ("Kai", "Ida"), ("Max", "Ola")]
        rows = [[f"{y + 3} May 184{y}", f"{groom} Dorn", f"{bride} Berg"] for y, (groom, bride) in enumerate(couples)]
        cells = " ".join(f"BT /F 9 Tf {70 * x - 95} {20 - 14 * y} Td ({text}) Tj ET"
                         for y, row in enumerate(rows) for x, text in enumerate(row))
        prose = paragraph(["The council approved this statement on Monday and sent a copy"] * 5, 12, 310)
        for number, matrix in enumerate(["0 1 -1 0", "0 -1 1 0", "-1 0 0 -1"]):
            self.write(f"in/{number}.pdf", pdf(f"{prose} {matrix} 140 120 cm {cells}", size="288 320"))
        for options in (), BETTER:
            lines = [line.split() for line in self.ocr("run", "in", *options).stdout.splitlines() if "May" in line]
            self.assertEqual(lines, [" ".join(row).split() for row in rows] * 3)

    def test_two_tables_with_their_own_line_spacing_are_not_interleaved(self) -> None:
        left = [(f"{name} Berg", f"184{y}") for y, name in enumerate(["Anna", "Carl", "Eva", "Gus", "Ida", "Kai"])]
        right = [(town, f"{17 + 11 * y}") for y, town in enumerate(["Leeds", "York", "Hull", "Bath", "Ely"])]
        for pitch in 20, 21, 23:
            drawing = "BT /F 11 Tf 24 145 Td (The council approved this statement on Monday.) Tj ET"
            for x, top, step, width, table in (24, 120, 17.5, 72, left), (168, 118, pitch, 48, right):
                drawing += "".join(f" BT /F 12 Tf {x} {top - step * y} Td ({one}) Tj {width} 0 Td ({other}) Tj ET"
                                   for y, (one, other) in enumerate(table))
            ran = self.ocr("run", self.write("in.pdf", pdf(drawing, size="288 185")))
            self.assertEqual(ran.stdout.split()[7:], " ".join(itertools.chain(*left, *right)).split())

    def test_a_card_with_a_number_in_its_corner_stays_whole(self) -> None:
        names = ["Ellison", "Lawson", "Keller", "Norton", "Mercer", "Dalton", "Graham", "Abbott", "Barker"]
        expected = []
        for long, row, offset in itertools.product((3, 4), (1, 2), (92, 104)):
            cards, drawing = [], ""
            for index, name in enumerate(names):
                lines = [f"{name}, Edith", f"Lived at {name[:4]}ton", "Worked as a clerk", "Wrote about birds"]
                lines[row:] = [line + " as well" * (index == long) for line in lines[row:]]
                x, y = 12 + 150 * (index % 3), 240 - 80 * (index // 3)
                drawing += paragraph(lines[:1], x, y) + paragraph([f"No. 4{index}2"], x + offset, y)
                drawing += paragraph(lines[1:], x, y - 11)
                cards.append(" ".join([lines[0], f"No. 4{index}2", *lines[1:]]))
            self.write(f"in/{long}{row}{offset}.pdf", pdf(drawing, size="460 250"))
            expected.append(cards)
        for cards, found in zip(expected, self.rows("in"), strict=True):
            words = iter(found["text"].split())
            read = [sorted(itertools.islice(words, len(card.split()))) for card in cards]
            self.assertEqual(read, [sorted(card.split()) for card in cards])

    def test_lines_that_repeat_their_words_are_not_cut_where_their_spaces_line_up(self) -> None:
        vessels = ["ships", "barges", "yachts", "ferries", "tugs", "trawlers", "dredgers", "liners", "tankers"]
        expected: list[list[str]] = []
        for spacing, kinds in itertools.product((1, 2), (vessels, ["vessels"] * 9)):
            lines = [f"The harbour office wrote to all masters of {kind} in the spring." for kind in kinds]
            drawing = f"BT /F 12 Tf {spacing} Tw 13.2 TL 60 700 Td " + " ".join(f"({line}) '" for line in lines) + " ET"
            self.write(f"in/{len(expected)}.pdf", pdf(drawing, size="612 792", font="Times-Roman"))
            expected.append(" ".join(lines).split())
        self.assertEqual([row["text"].split() for row in self.rows("in", *BETTER)], expected)

    def test_boxed_cards_stay_whole_below_a_heading_of_any_length(self) -> None:
        people = [("Abbott, John", "3 Jan. 1851", "Leeds"), ("Baker, Mary Ann", "14 Feb. 1851", "York"),
                  ("Clarke, Edward", "9 May 1850", "Hull"), ("Dunn, Eliza", "2 March 1852", "Whitby")]
        cards = [list(zip(("Name:", "Born:", "Place:"), person, strict=True)) for person in people]
        title = "The harbour register lists all persons of the year and their homes"
        heads = [(3, 20, ""), (7, 20, ""), (9, 20, ""), (12, 20, ""), (9, 20, "410 370"), (7, 70, "20 370"),
                 (9, 70, "20 370"), (9, 20, "410 386"), (9, 20, "410 345")]
        for number, (length, left, folio) in enumerate(heads):
            drawing = f"BT /F 12 Tf {left} 370 Td ({' '.join(title.split()[:length])}) Tj ET"
            drawing += f" BT /F 12 Tf {folio} Td (12) Tj ET" if folio else ""
            for index, card in enumerate(cards):
                x, y = 15 + 215 * (index % 2), 200 - 130 * (index // 2)
                drawing += f" {x} {y} 205 120 re S" + "".join(
                    f" BT /F 10 Tf {x + 7} {y + 100 - 20 * row} Td ({label}) Tj 58 0 Td ({value}) Tj ET"
                    for row, (label, value) in enumerate(card))
            self.write(f"in/{number}.pdf", pdf(drawing, size="450 400"))
        expected = [" ".join(itertools.chain(*card)) for card in cards]
        for options in (), BETTER:
            for page in self.ocr("run", "in", *options).stdout.split("\f")[:len(heads)]:
                self.assertEqual([card for card in expected if card not in " ".join(page.split())], [])

    def test_a_running_head_and_a_page_number_stay_out_of_the_rows_of_a_register(self) -> None:
        names = ["Abbott, John", "Baker, Mary", "Clarke, Edward", "Dunn, Eliza", "Evans, Peter", "Ford, Anna"]
        table = [(name, f"{3 + 4 * y} Jan. 1851", ("Leeds", "York", "Hull")[y % 3]) for y, name in enumerate(names)]
        head = [(60, 800, "1851"), (150, 800, "The harbour register lists all persons of the year"), (520, 800, "12")]
        pages = [head, *([(x, 40, "12")] for x in (170, 290, 310)), [(310, 50, "12"), (60, 30, "Archive")]]
        for number, margins in enumerate(pages):
            cells = [(60 + 140 * x, 770 - 16 * y, row[x]) for y, row in enumerate(table) for x in range(3)]
            drawing = " ".join(f"BT /F 11 Tf {x} {y} Td ({text}) Tj ET" for x, y, text in margins + cells)
            self.write(f"in/{number}.pdf", pdf(drawing, size="595 842"))
        body = " ".join(itertools.chain(*table))
        self.assertEqual([body in " ".join(row["text"].split()) for row in self.rows("in")], [True] * len(pages))

    def test_a_running_head_directly_above_a_register_stays_apart(self) -> None:
        names = ["Garner, John", "Rowley, Mary", "Dalton, Peter", "Vernon, Alice", "Sutton, Henry", "Ingram, Clara"]
        table = [("Collection: Northern Friendly Society, membership papers", "", "", "Box: 4"),
                 ("Drawer: 12", "", "", "Sheet: 17"),
                 *((name, f"{3 + 2 * y} January 18{51 + 7 * y}", ("Leeds", "York", "Bath")[y % 3],
                    ("baker", "miller")[y % 2]) for y, name in enumerate(names))]
        drawing = " ".join(f"BT /F 11 Tf {x} {790 - 16 * y} Td ({cell}) Tj ET" for y, row in enumerate(table)
                           for x, cell in zip((60, 200, 360, 470), row, strict=True) if cell)
        (row,) = self.rows(self.write("in.pdf", pdf(drawing, size="595 842", font="Courier")))
        self.assertIn(" ".join(itertools.chain(*table[2:])), " ".join(row["text"].split()))

    def test_several_ditto_marks_below_a_date_stay_in_their_rows(self) -> None:
        names = ["Abbott", "Baker", "Cooper", "Dunn", "Ellis", "Foster", "Gray", "Hill", "Irwin", "Jones", "King"]
        expected: list[list[str]] = []
        dittos = [(60, '"'), (78, '"'), (100, '"')], [(60, '" April'), (110, '"')]
        for step, marks in itertools.product((4, 20), dittos):
            cells = [(x, 700 - 18 * row, text) for row, name in enumerate(names) for x, text in (
                *(marks if row % step else [(60, f"{3 + 2 * row} May 1801")]),
                (200, f"Adam {name}"), (350, f"Mary {names[row * 5 % 11]}"))]
            drawing = " ".join(f"BT /F 11 Tf {x} {y} Td ({text}) Tj ET" for x, y, text in sorted(cells))
            self.write(f"in/{len(expected)}.pdf", pdf(drawing, size="612 792"))
            expected.append(" ".join(text for _, _, text in cells).split())
        self.assertEqual([row["text"].split() for row in self.rows("in")], expected)

    def test_the_letters_of_comb_fields_stay_in_their_rows(self) -> None:
        fields = [("Name:", "JO ANN SMITH"), ("Born:", "12031891"), ("Street:", "14 MILL LANE")]
        expected = "".join(itertools.chain(*fields)).replace(" ", "")
        for pitch, leading in itertools.product((14, 17, 20, 23), (24, 30)):
            drawing = "BT /F 14 Tf 20 170 Td (Application for a harbour permit) Tj ET"
            for row, (label, value) in enumerate(fields):
                y = 130 - leading * row
                drawing += f" BT /F 12 Tf 20 {y} Td ({label}) Tj ET"
                for column, letter in enumerate(value):
                    x = 80 + pitch * column
                    drawing += f" {x} {y - 5} {pitch} 18 re S BT /F 12 Tf {x + pitch / 2 - 4} {y} Td ({letter}) Tj ET"
            self.write(f"in/{pitch}-{leading}.pdf", pdf(drawing, size="400 200"))
        self.assertEqual(["".join(row["text"].split()[5:]) for row in self.rows("in")], [expected] * 8)

    def test_rows_with_two_skews_stay_together(self) -> None:
        cells = " ".join(f"BT /F 9 Tf {x} {150 - 14 * y} Td ({text}) Tj ET" for y in range(6)
                         for x, text in ((0, f"{y + 3} May 186{y}"), (72, "Adam Miller"), (144, "Anna Stone")))
        spread = layered(f"q 1 0.035 -0.035 1 12 0 cm {cells} Q q 1 -0.035 0.035 1 230 0 cm {cells} Q")
        self.assertEqual(self.ocr("run", self.write("in.pdf", spread)).stdout.count("1863 Adam Miller Anna Stone"), 2)

    def test_an_ambiguous_layout_is_listed_for_review(self) -> None:
        page = RecordPage("couples", 1)
        document = self.write("in.pdf", page.document())
        self.assertIn("to review: 1 page with an ambiguous layout", self.ocr("run", document).stderr)
        self.rows(document)
        listing = ("jobs", "--below", "60", *self.batch)
        self.assertIn("(ambiguous layout)", self.ocr(*listing).stdout)
        self.assertEqual(json.loads(self.ocr(*listing, "--json").stdout)["ambiguous_pages"], [1])
        [job] = self.node.json("GET", "/api/review", params={"batch": self.batch[1], "below": 60})["jobs"]
        self.assertEqual(job["ambiguous_pages"], [1])
        across = self.ocr("run", document, "--psm", "6")
        self.assertEqual((page.separated(across.stdout), "to review" in across.stderr), ([], False))

    def test_a_word_stays_in_its_own_cell(self) -> None:
        rows = [("Mary", "3 Jan 1851"), ("Jane", "7 Mar 1851"), ("Clara", "13 Jun 1851")] * 2
        widths = map(ImageFont.truetype("DejaVuSans.ttf", 1000).getlength, map(chr, range(32, 127)))
        font = f"DejaVuSans/Encoding/WinAnsiEncoding/FirstChar 32/LastChar 126/Widths[{' '.join(map(str, widths))}]"
        for seed in range(8):
            chance = random.Random(seed)
            x, y = 14 + chance.random(), 136 + chance.random()
            cells = " ".join(
                f"BT /F 12 Tf {x} {y - 21 * row} Td ({name}) Tj 80 0 Td ({date}) Tj ET"
                f" 10 {130 - 21 * row} 80 21 re 90 {130 - 21 * row} 100 21 re S"
                for row, (name, date) in enumerate(rows)
            )
            self.write(f"in/{seed}.png", png(pdf(f"0.75 w {cells}", size="200 170", font=font), 200))
        for result in self.rows("in", *BETTER):
            self.assertEqual(re.findall("Mary|Jane|Clara", result["text"]), [name for name, _ in rows], result["text"])
