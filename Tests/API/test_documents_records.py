"""Recognition keeps the cells, rows and curved lines of a scan together. PageLayoutTests has the stages of layout."""

from __future__ import annotations

import itertools
import math
import os
import random
import re
import textwrap
from difflib import SequenceMatcher

from PIL import ImageFont

from column_pages import VOCABULARY
from documents import DocumentTest, pdf, png, stream, tool

BETTER = ("--quality", "better")
SEEDS = range(1, 7 if os.environ.get("OCR_LONG") else 2)
PROSE = textwrap.wrap(3 * "The harbour trustees met on Tuesday to consider the state of the northern pier. "
                      "Their surveyor reported that the winter storms had loosened the timber piles. ", 60)


def layered(drawing: str) -> bytes:
    """A scan of some text, which is also its OCR layer."""
    keys = "/Subtype/Image/Width 1200/Height 600/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
    scan = stream(keys, tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(drawing, size="432 216")))
    return pdf(f"3 Tr {drawing} 432 0 0 216 0 0 cm /I Do", scan, resources="/XObject<</I 5 0 R>>", size="432 216")


def curved(seed: int) -> tuple[bytes, str]:
    """A scan of lines that bend towards a spine on the left or the right, and its text."""
    chance = random.Random(f"curved {seed}")
    size, leading, length = chance.uniform(9, 13), chance.uniform(1.2, 1.8), chance.randint(45, 60)
    text = " ".join(chance.choices(VOCABULARY, k=int(length * chance.randint(8, 14) / 6.5))).capitalize() + "."
    lines = textwrap.wrap(text, length)
    top, bottom = chance.uniform(0.8, 1.6), chance.uniform(-1.2, 1.2)
    side, reach = chance.choice([-1, 1]), length * chance.uniform(0.35, 0.5)
    width, height = (0.6 * length + 6) * size, (leading * len(lines) + 6) * size
    drawing = f"{size:.4f} 0 0 {size:.4f} {3 * size:.1f} {height - 3 * size:.1f} cm"
    for row, line in enumerate(lines):
        depth = top + (bottom - top) * row / len(lines)
        for index, letter in enumerate(line):
            share = max(1 - (index if side < 0 else length - index) / reach, 0)
            slope, y = side * 2 * depth * share / (0.6 * reach), row * leading + depth * share**2
            drawing += f" BT /F 1 Tf 1 {-slope:.3f} 0 1 {0.6 * index:.3f} {-y:.3f} Tm ({letter}) Tj ET"
    return png(pdf(drawing, size=f"{width:.0f} {height:.0f}", font="Courier"), chance.randint(190, 240)), text


class RecordTests(DocumentTest):
    def test_curved_lines_are_read_in_order_and_their_boxes_follow_the_curve(self) -> None:
        for seed in SEEDS:
            scan, text = curved(seed)
            words = self.words_at(self.write(f"{seed}.png", scan), "better")
            true, read = (re.sub(r"\W", "", one.lower()) for one in (text, "".join(word["text"] for word in words)))
            self.assertGreater(SequenceMatcher(None, true, read, autojunk=False).ratio(), 0.96, seed)
            # The first line is lower at the spine than at its other end.
            height = min(word["box"][3] - word["box"][1] for word in words)
            ends = [index for index in range(1, len(words)) if words[index]["box"][0] < words[index - 1]["box"][0]]
            self.assertGreater(abs(words[0]["box"][3] - words[ends[0] - 1]["box"][3]), height / 2, seed)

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
            # The default quality reads the scan of a table in columns.
            scans = [("-scan", layered(drawing))] if kind == "prose" else []
            for suffix, content in ("", pdf(drawing, size="432 216")), *scans:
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
                self.assertEqual(row["text"].lower().splitlines(), ["\t".join(cells).lower() for cells in rows])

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

    def test_a_register_of_long_entries_keeps_its_rows(self) -> None:
        names = ["Adam Archer", "Bertram Cole", "Charles Dunn", "David Ellison", "Edward Frost", "Francis Gale"] * 2
        rows = [(f"{row + 3} May 18{row + 60}", f"{name} of Harwich", f"{names[-row]} of Yarmouth")
                for row, name in enumerate(names)]
        drawing = " ".join(f"BT /F 10 Tf {x} {190 - 14 * y} Td ({cell}) Tj ET"
                           for y, row in enumerate(rows) for x, cell in zip((20, 120, 300), row, strict=True))
        [found] = self.rows(self.write("in.png", png(pdf(drawing, size="460 220"), 300)), *BETTER)
        self.assertEqual(found["text"].splitlines(), list(map("\t".join, rows)))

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

    def test_line_numbers_in_the_margin_are_read_as_numbers(self) -> None:
        drawing = "0.5 w 62 0 m 62 300 l S 65 0 m 65 300 l S "
        drawing += "".join(f"BT /F 12 Tf 50 {270 - 24 * row} Td ({row + 1}) Tj ET " for row in range(9))
        drawing += "BT /F 12 Tf 14.4 TL 76 280 Td " + "".join(f"({line}) ' " for line in PROSE) + "ET"
        [row] = self.rows(self.write("in.png", png(pdf(drawing, size="420 300", font="Times-Roman"), 300)), *BETTER)
        self.assertEqual([word for word in row["text"].split() if not word.isdigit()], " ".join(PROSE).split())
        self.assertLessEqual(set("2345"), set(row["text"].split()))

    def test_ruled_columns_count_although_they_are_empty(self) -> None:
        names = ["Adam", "Bert", "Carl", "Dora", "Emil", "Fred"]
        cells = " ".join(
            f"BT /F 12 Tf {x} {170 - 18 * y} Td ({text}) Tj ET"
            for y, name in enumerate(names)
            for x, text in ((130, f"{name} Miller"), (230, "Farmer"), (300, f"186{y}"))
        )
        frame = "{0} 190 m {1} 190 l {0} 65 m {1} 65 l"
        # The rules beside the text, other strokes, and the empty columns before and after the text.
        layouts = {
            "open": ([], "", 0, 0),
            "open-last": ([345], "", 0, 1),
            "open-first": ([120], "", 1, 0),
            "open-two": ([345, 400], "", 0, 2),
            "framed": ([120, 345], frame.format(120, 345), 0, 0),
            "framed-both": ([60, 120, 345, 420], frame.format(60, 420), 1, 1),
            "cut-frame": ([345], frame.format(0, 345), 0, 0),
            "fold": ([], "420 45 m 420 160 l", 0, 0),
            "paper-edge": ([], "420 0 m 420 260 l", 0, 0),
        }
        for name, (outer, strokes, _, _) in layouts.items():
            rules = " ".join(f"{x} 65 m {x} 190 l" for x in (220, 290, *outer))
            self.write(f"in/{name}.png", png(pdf(f"{cells} 0.6 w {rules} {strokes} S", size="480 260"), 200))
        self.ocr("run", "in", "--to", "out", *BETTER)
        for name, (_, _, before, after) in layouts.items():
            row = (self.folder / f"out/{name}.png.txt").read_text().splitlines()[0].split("\t")
            self.assertEqual(row, [""] * before + ["Adam Miller", "Farmer", "1860"] + [""] * after, name)
