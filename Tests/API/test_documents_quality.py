"""`--quality better` from the scan to the files that users get."""

from __future__ import annotations

import csv
import json
from pathlib import Path

from api_nodes import ROOT
from documents import DocumentTest
from test_documents_orientation import BODIES, page, prose

TABLES = ROOT / "Tests/Fixtures/tables"


class QualityTest(DocumentTest):
    def test_a_scanned_register_becomes_a_csv_file_and_search_shows_its_rows(self) -> None:
        self.rows(TABLES / "ruled_leaders.tif", "--quality", "better")
        self.ocr("export", *self.batch, "--format", "tables", "-o", "out")
        with open(self.folder / "out/ruled_leaders.tif.p0001.t1.csv", newline="") as file:
            rows = [row[4:] for row in csv.reader(file)][1:]
        truth = [line.split("\t") for line in (TABLES / "ruled_leaders.txt").read_text().splitlines() if "\t" in line]
        self.assertEqual(
            [[bool(cell) for cell in row] for row in rows], [[bool(cell) for cell in row] for row in truth]
        )
        self.assertEqual([row[0] for row in rows], [row[0] for row in truth])
        hit = json.loads(self.ocr("search", "2050", *self.batch, "--json").stdout)
        self.assertEqual(hit["snippet"].split("\t"), ["[2050]", *rows[5][1:]])

    def test_a_plain_page_whose_body_lies_sideways_is_listed_for_review(self) -> None:
        self.write("pages/sideways.png", page(prose(), BODIES[90]))
        self.write("pages/upright.png", page(prose(), BODIES[0]))
        self.rows(self.folder / "pages", "--psm", "6")
        [job] = map(json.loads, self.ocr("jobs", "--below", "60", "--json", *self.batch).stdout.splitlines())
        self.assertEqual((Path(job["source"]).name, job["advice"]), ("sideways.png", "--quality auto"))
