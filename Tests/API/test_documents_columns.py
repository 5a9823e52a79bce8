"""Pages in columns at `--quality better`: their order, their tables, and their regions in the outputs."""

from __future__ import annotations

import json
import re
from difflib import SequenceMatcher
from itertools import groupby

from column_pages import LEADING, SURNAMES, ColumnPage
from documents import DocumentTest, tool

BETTER = ("--quality", "better")


def newspaper() -> ColumnPage:
    """Three unequal columns that nearly touch their rules, and two more below a page-wide rule."""
    page = ColumnPage(1, 460, 330)
    page.columns("prose", [1.3, 1, 1], 16, 5, True)
    page.rule()
    page.columns("prose", [1.3, 2], 9, 5, True)
    return page


class ColumnTests(DocumentTest):
    def assert_in_order(self, text: str, page: ColumnPage) -> None:
        read, truth = (re.findall(r"\w+", words) for words in (text, " ".join(page.words)))
        self.assertGreater(SequenceMatcher(None, read, truth, autojunk=False).ratio(), 0.93, text)
        self.assertNotIn("\t", text)

    def test_a_newspaper_has_its_regions_in_every_output(self) -> None:
        page = newspaper()
        scan = self.write("in.png", page.scan())
        self.ocr("run", scan, *BETTER, "--to", "out", "--format", "text,words,hocr,alto,pdf")
        files = {path.name.removeprefix("in.png."): path for path in (self.folder / "out").iterdir()}
        self.assert_in_order(files["txt"].read_text(), page)
        self.assert_in_order(tool("pdftotext", "-raw", files["pdf"], "-").decode(), page)
        regions = [["1", "2", "3", "4", "5"]] * 3
        numbers = [
            [str(word["region"]) for word in json.loads(files["words.jsonl"].read_text())],
            re.findall(r"x_region (\d+)", files["hocr"].read_text()),
            re.findall(r'_region_(\d+)"[^>]*TYPE="region"', files["alto.xml"].read_text()),
        ]
        self.assertEqual([[number for number, _ in groupby(one)] for one in numbers], regions)

    def test_directories_and_verse_are_no_tables(self) -> None:
        for kind, count, gutter, is_ruled in (("entry", 5, 3, True), ("entry", 4, 20, False), ("verse", 3, 12, False)):
            page = ColumnPage(2, 420, 240)
            page.columns(kind, [1] * count, 18, gutter, is_ruled)
            for name, content in (("in.png", page.scan()), ("in.pdf", page.document())):
                with self.subTest(kind=kind, count=count, name=name):
                    self.assert_in_order(self.ocr("run", self.write(name, content), *BETTER).stdout, page)

    def test_numbers_that_are_one_space_apart_are_a_table(self) -> None:
        page = ColumnPage(3, 340, 190)
        cells = page.numbers(11, 14, 5.8)
        text = self.ocr("run", self.write("in.png", page.scan()), *BETTER).stdout
        rows = [line.split("\t") for line in text.splitlines()]
        self.assertEqual([len(row) for row in rows], [11] * 14, text)
        right = sum(a == b for row, own in zip(rows, cells, strict=True) for a, b in zip(row, own, strict=True))
        self.assertGreater(right, 0.9 * 11 * 14, text)

    def test_spaces_that_line_up_in_some_rows_do_not_break_a_ruled_table(self) -> None:
        page = ColumnPage(1, 330, 260)
        for row in range(20):
            remark = "the men and the boy are out" if row < 12 else "transferred elsewhere afterwards"
            for x, cell in (20, str(101 + row)), (50, page.chance.choice(SURNAMES)), (100, remark), (260, "clerk"):
                page.put(x, page.y - row * LEADING, cell)
        for x in 43, 93, 253:
            page.line(x, page.y + 9, x, page.y - 212)
        text = self.ocr("run", self.write("in.png", page.scan()), *BETTER).stdout
        self.assertEqual([line.count("\t") for line in text.splitlines()], [3] * 20, text)

    def test_one_block_is_read_across_if_the_job_says_so(self) -> None:
        scan = self.write("in.png", newspaper().scan())
        self.assertNotIn('"region"', self.ocr("run", scan, *BETTER, "--psm", "6", "--format", "words").stdout)

    def test_handwriting_below_print_is_listed_for_review_and_a_signature_is_not(self) -> None:
        for name, count, width in (("letter", 6, 400), ("signed", 1, 130)):
            page = ColumnPage(4, 400, 300)
            page.columns("prose", [1], 6, 0, False)
            page.width = width
            page.scribble(count)
            page.width = 400
            self.write(f"in/{name}.png", page.scan())
        for quality in ("plain", "better"):
            self.batch[1] += quality
            rows = self.rows("in", "--quality", quality)
            self.assertEqual([row.get("unread_ink", False) for row in rows], [True, False], quality)
