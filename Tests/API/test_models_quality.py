"""`--quality best` from the scan to the files that users get."""

from __future__ import annotations

import re
from xml.etree import ElementTree

from api_nodes import ROOT
from documents import DocumentTest, tool
from line_models import WITH_LINE_MODEL

TABLES = ROOT / "Tests/Fixtures/tables"
# In grid.tif, where Tesseract takes its first digit for a letter.
MISREAD = "151"


class LineModelTest(DocumentTest):
    configuration = WITH_LINE_MODEL

    def test_auto_uses_the_line_model_on_a_page_that_needs_it(self) -> None:
        scan = ROOT / "Samples/deu_directory.tif"
        better, best, auto = (
            self.ocr("run", scan, "--language", "eng", "--quality", level).stdout
            for level in ("better", "best", "auto")
        )
        self.assertGreater(auto.count("ü"), better.count("ü"))
        self.assertEqual(auto.count("ü"), best.count("ü"))

    def test_a_word_that_only_the_line_model_reads_is_at_its_place_in_every_output(self) -> None:
        scan = TABLES / "grid.tif"
        self.assertIn(f"\t{MISREAD}\n", (TABLES / "grid.txt").read_text())
        before = self.words_at(scan, "better")
        self.assertNotIn(MISREAD, [word["text"] for word in before])
        [word] = [word for word in self.words_at(scan, "best", "words,alto,hocr,pdf") if word["text"] == MISREAD]
        [misread] = [other for other in before if (other.get("row"), other.get("column")) == (word["row"], 6)]
        left, top, right, bottom = misread["box"]

        alto = ElementTree.parse(next((self.folder / "best").glob("grid.*xml")))
        [string] = alto.iterfind(f".//{{*}}String[@CONTENT='{MISREAD}']")
        place = [int(string.attrib[name]) for name in ("HPOS", "VPOS", "WIDTH", "HEIGHT")]
        self.assertEqual(place, [left, top, right - left, bottom - top])
        hocr = (self.folder / "best/grid.hocr").read_text()
        self.assertRegex(hocr, f"bbox {left} {top} {right} {bottom};[^>]*>{MISREAD}<")

        layer = tool("pdftotext", "-bbox", self.folder / "best/grid.pdf", "-").decode()
        [width] = re.findall(r'<page width="([\d.]+)"', layer)
        [found] = re.findall(rf'xMin="(\S+)" yMin="(\S+)" xMax="(\S+)" yMax="(\S+)">{MISREAD}<', layer)
        scale = int(alto.findall(".//{*}Page")[0].attrib["WIDTH"]) / float(width)
        x0, y0, x1, y1 = (float(edge) * scale for edge in found)
        self.assertTrue(left < (x0 + x1) / 2 < right and top < (y0 + y1) / 2 < bottom, (found, misread))
