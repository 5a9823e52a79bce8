"""What searchable PDFs claim to be. test_system_pdfa.py has a validator check such claims."""

from __future__ import annotations

import re

from archival import archival, claim_of, output_profile
from documents import DocumentTest, pdf, png, tool


class ClaimTests(DocumentTest):
    def test_the_character_map_has_no_range_beyond_one_byte(self) -> None:
        self.ocr("run", self.write("in.pdf", archival("2u")), "-o", "out.pdf")
        self.assertIn("“anchor”", tool("pdftotext", self.folder / "out.pdf", "-").decode())
        unpacked = tool("qpdf", "--qdf", self.folder / "out.pdf", "-")
        rows = re.findall(rb"^<(\w\w)\w\w> <(\w\w)\w\w> <\w{4}>$", unpacked, re.MULTILINE)
        self.assertEqual(rows, [(b"%02X" % row,) * 2 for row in range(256)])

    def test_the_parts_of_a_split_file_keep_its_claim_and_its_output_intent(self) -> None:
        self.rows(self.write("book.pdf", archival("1b", pages=9, space="CMYK")), "--outputs", "pdf")
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "out")
        (output,) = (self.folder / "out").glob("*.pdf")
        self.assertEqual(claim_of(output), "1b")
        self.assertIn(output_profile("CMYK"), output.read_bytes())

    def test_files_that_do_not_conform_together_claim_nothing(self) -> None:
        self.write("in/a.pdf", archival("2b"))
        self.write("in/b.pdf", archival("2b", space="CMYK"))
        said = self.ocr("run", "in", "--pdfa", "--join", "folder", "-o", "out.pdf").stderr
        self.assertEqual(claim_of(self.folder / "out.pdf"), "")
        self.assertIn("not PDF/A", said)

    def test_a_tiny_image_gets_the_smallest_page(self) -> None:
        self.ocr("run", self.write("in.png", png(pdf("", size="2 1"), 288)), "--pdfa", "-o", "out.pdf")
        self.assertRegex(tool("pdfinfo", self.folder / "out.pdf"), rb"Page size: +6 x 3 pts")
