"""The check that `test-fleet.py bucket` applies to delivered PDFs. It needs poppler and qpdf, but no product."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "API"))

from documents import scanned, typeset
from fleet.searchable import layer_problem, pdf_problem

TEXT = "The register lists the anchor today\nand nothing else of value"


class SearchableTests(unittest.TestCase):
    def test_a_pdf_with_the_exported_words_passes(self) -> None:
        self.assertIsNone(pdf_problem(typeset("anchor"), [TEXT]))

    def test_a_scan_without_a_layer_is_reported(self) -> None:
        self.assertEqual(pdf_problem(scanned("anchor"), [TEXT]), "has 0 of the 11 exported words on page 1")

    def test_a_truncated_pdf_is_reported(self) -> None:
        self.assertIn("invalid", pdf_problem(typeset("anchor")[:-60], [TEXT]) or "")

    def test_a_missing_page_is_reported(self) -> None:
        self.assertEqual(pdf_problem(typeset("anchor"), [TEXT, ""]), "has 1 pages instead of 2")

    def test_swapped_pages_are_reported(self) -> None:
        self.assertIn("page 1", layer_problem(["Folio 40002", "Folio 40001"], ["Folio 40001", "Folio 40002"]) or "")
