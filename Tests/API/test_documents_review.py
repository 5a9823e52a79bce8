"""The estimate of a page's word errors, and what it decides: the review, `redo`, and the marks in Markdown."""

from __future__ import annotations

import csv
import json
import random
from pathlib import Path

from api_nodes import ROOT
from documents import WORDS, DocumentTest, pdf, png, stream, tool
from test_documents_orientation import BODIES, NAMES, page, prose


def unruled_register() -> bytes:
    """Three aligned columns, which Tesseract reads one after the other."""
    content = ""
    for row in range(24):
        cells = {36: NAMES[row % 6], 228: WORDS[row % 11].title(), 372: f"{10 + row % 18} January {1850 + row}"}
        content += "".join(f"BT /F 11 Tf {x} {440 - 17 * row} Td ({cell}) Tj ET " for x, cell in cells.items())
    return png(pdf(content, size="530 480"), 300)


def scribble(size: str) -> bytes:
    """An image object of 150 dpi with rows of loops, in which Tesseract reads no word."""
    width, height = map(int, size.split())
    chance = random.Random(1)
    strokes = ""
    for y in range(height - 14, 8, -22):
        strokes += f"10 {y} m " + "".join(
            f"{x + 12} {y + chance.randint(8, 30)} {x - 8} {y + chance.randint(-20, 20)} {x + 5} {y} c "
            for x in range(10, width - 20, 5)) + "S "
    picture = tool("pdftoppm", "-r", "150", "-jpeg", "-", given=pdf(f"0.5 w {strokes}", size=size))
    keys = f"/Subtype/Image/Width {width * 150 // 72}/Height {height * 150 // 72}/ColorSpace/DeviceRGB"
    return stream(f"{keys}/BitsPerComponent 8/Filter/DCTDecode", picture)


class ReviewTest(DocumentTest):
    def test_run_lists_every_bad_page_with_a_reason_and_marks_nonsense(self) -> None:
        self.write("scans/good.png", page(prose(), BODIES[0]))
        self.write("scans/digital.pdf", pdf(prose(), size="360 420"))
        for number in range(11):
            self.write(f"scans/inverted{number}.png", png(pdf(f"{BODIES[180]} cm {prose()}", size="360 360"), 150))
        arguments = ("run", "scans", "--to", "out", "--quality", "plain", "--format", "markdown")
        said = self.ocr(*arguments).stderr
        self.assertRegex(said, r"to review: 11 pages, listed in \S+/out/pages-to-review.tsv\n")
        self.assertRegex(said, r"estimated accuracy: [12]?\d\.\d% of words\n")
        review = self.folder / "out/pages-to-review.tsv"
        rows = list(csv.DictReader(review.read_text().splitlines(), delimiter="\t"))
        self.assertEqual({Path(row["source"]).name for row in rows}, {f"inverted{number}.png" for number in range(11)})
        self.assertEqual({(row["reason"], row["try"]) for row in rows}, {("uncertain words", "--quality auto")})
        self.assertIn("<!-- page 1 unreliable: ", (self.folder / "out/inverted0.png.md").read_text())
        self.assertIn("<!-- page 1 -->", (self.folder / "out/good.png.md").read_text())

        for scan in self.folder.glob("scans/inverted*"):
            scan.unlink()
        self.ocr(*arguments)
        self.assertEqual(len(review.read_text().splitlines()), 1)

    def test_a_register_that_was_read_by_columns_is_listed_and_redo_keeps_its_repair(self) -> None:
        [before] = self.rows(self.write("register.png", unruled_register()), "--quality", "plain")
        self.assertNotRegex(before["text"], "Abbott.*1850")
        [job] = self.node.json("GET", "/api/review", params={"batch": self.batch[1]})["jobs"]
        self.assertEqual(job["reviewed"][0]["reason"], "columns or tables may be out of order")
        self.ocr("redo", "--below-accuracy", "90", "--quality", "better", *self.batch)
        self.ocr("wait", *self.batch)
        self.assertRegex(json.loads(self.ocr("export", *self.batch).stdout)["text"], "Abbott.*1850")
        self.assertEqual(self.ocr("jobs", "--below-accuracy", "90", *self.batch).stdout, "")

    def test_a_page_in_the_wrong_language_says_so(self) -> None:
        [row] = self.rows(ROOT / "Samples/deu_directory.tif", "--language", "eng")
        self.assertEqual(row["estimate"]["cause"], "other-language", row)

    def test_a_footer_does_not_make_an_unread_scan_look_read(self) -> None:
        footer = "BT /F 5 Tf 12 4 Td (" + "Digitised by the county record office and the town library. " * 2 + ") Tj ET"
        drawing = f"q 360 0 0 360 0 0 cm /I Do Q {footer}"
        scan = pdf(drawing, scribble("360 360"), resources="/XObject<</I 5 0 R>>", size="360 360")
        [row] = self.rows(self.write("letter.pdf", scan))
        self.assertIn("county record office", row["text"])
        self.assertGreater(row["estimate"]["word_errors"], 0.5)
        self.assertTrue(row["unread_ink"])

    def test_half_a_scan_keeps_its_text_and_fails_the_run(self) -> None:
        whole = png(pdf(prose(), size="360 330"), 250)
        self.write("scans/half.png", whole[: len(whole) * 6 // 10])
        self.assertIn("1 page damaged", self.ocr("run", "scans", "--to", "out", status=1).stderr)
        self.assertIn("The register of the port", (self.folder / "out/half.png.txt").read_text())


class PaleTextTests(DocumentTest):
    def test_the_default_reads_the_faded_half_of_a_clean_page(self) -> None:
        lines = "(The register of the port lists the {0} and its owner) ' " * 6
        content = f"BT /F 10 Tf 14 TL 10 190 Td {lines.format('anchor')} 0.75 g {lines.format('bridge')} ET"
        [row] = self.rows(self.write("faded.png", png(pdf(content, size="280 200"), 250)), "--quality", "auto")
        self.assertEqual((row["text"].count("anchor"), row["text"].count("bridge")), (6, 6))


class ReviewListTests(DocumentTest):
    def test_the_list_of_a_folder_keeps_the_damaged_pages_of_each_run(self) -> None:
        scan = tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(prose(), size="340 320"))
        for box in "first", "second":
            self.write(f"{box}/{box}.jpg", scan[: len(scan) // 2])
            self.ocr("run", box, "--to", "out", status=1)
        review = self.folder / "out/pages-to-review.tsv"
        rows = [line.split("\t") for line in review.read_text().splitlines()[1:]]
        self.assertEqual(sorted(Path(row[0]).name for row in rows), ["first.jpg", "second.jpg"])
        self.assertEqual({(30 < int(row[2]) < 70, row[3]) for row in rows}, {(True, "part of the image is lost")})
        self.write("first/first.jpg", scan)
        self.ocr("run", "first", "--to", "out")
        self.assertNotIn("first.jpg", review.read_text())
        self.assertIn("second.jpg", review.read_text())
