"""`--quality better` from the scan to the files that users get."""

from __future__ import annotations

import csv
import json
from pathlib import Path

from api_nodes import ROOT
from documents import DocumentTest, pdf, png
from test_documents_orientation import BODIES, page, prose

TABLES = ROOT / "Tests/Fixtures/tables"
GROUND = "0.1 g 0 0 360 340 re f 0.85 g"


def render(content: str, size: str = "360 340") -> bytes:
    return png(pdf(content, size=size), 250)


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
        self.assertEqual((Path(job["source"]).name, job["advice"]), ("sideways.png", "--quality better"))

    def test_a_page_in_a_shadow_is_read_to_its_dark_edge(self) -> None:
        shadow = "".join(f"{1 - x / 520:.3f} g {x} 0 4 340 re f " for x in range(0, 360, 2))
        scan = self.write("shadow.png", render(f"{shadow} 0.05 g {prose()}"))
        counts = [sum(word["text"] == "owner" for word in self.words_at(scan, level)) for level in ("plain", "better")]
        self.assertLess(counts[0], 10)
        self.assertEqual(counts[1], 20)

    def test_light_letters_on_a_dark_ground_are_not_taken_for_paper(self) -> None:
        scan = self.write("negative.png", render(f"{GROUND} {prose()}"))
        [row] = self.rows(scan, "--quality", "better")
        self.assertEqual(row["text"].count("and its owner"), 20)
        self.assertEqual(row["readings"], 2)

    def test_white_letters_on_a_coloured_banner_are_read(self) -> None:
        for grey in (0.25, 0.45, 0.6):
            banner = f"q {grey} g 10 345 340 45 re f 1 g 1 G BT 2 Tr 0.6 w /F 22 Tf 24 360 Td (Danger keep out) Tj ET Q"
            body = "BT /F 11 Tf 12 310 Td (The harbour office received the goods on Monday morning) Tj ET"
            self.write(f"banners/{grey}.png", render(f"{banner} {body}", size="360 420"))
        rows = self.rows(self.folder / "banners", "--quality", "better")
        self.assertEqual(["Danger keep out" in row["text"] for row in rows], [True] * 3)

    def test_lines_that_begin_alike_are_no_table(self) -> None:
        [row] = self.rows(self.write("litany.png", render(prose())), "--quality", "better")
        self.assertEqual((row["text"].count("The register of the port lists"), "\t" in row["text"]), (20, False))

    def test_the_gaps_in_heavy_type_are_not_taken_for_light_letters(self) -> None:
        headline = "q BT 2 Tr 2.2 w /F 22 Tf 30 TL 12 490 Td" + " (Commemorate common members) '" * 5 + " ET Q"
        [row] = self.rows(self.write("heavy.png", render(headline, size="360 1000")), "--quality", "better")
        self.assertEqual((row["text"].count("common"), row.get("readings", 1)), (5, 1))
