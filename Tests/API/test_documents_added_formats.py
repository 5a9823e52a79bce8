"""A format that is added to a folder of `run` is written from the stored page models."""

from __future__ import annotations

from documents import DocumentTest, image, tool


class AddedFormats(DocumentTest):
    def test_no_scan_is_recognised_again(self) -> None:
        self.write("in/a.png", image("anchor"))
        self.assertIn("1 recognised, 0 reused, 0 unchanged", self.ocr("run", "in", "--to", "out").stderr)
        for formats in ("text,alto", "markdown,pdf", "text"):
            ran = self.ocr("run", "in", "--to", "out", "--format", formats)
            self.assertIn("0 recognised, 0 reused, 1 unchanged", ran.stderr, formats)
        out = self.folder / "out"
        self.assertIn('CONTENT="anchor"', (out / "a.png.alto.xml").read_text())
        self.assertIn("anchor", (out / "a.png.md").read_text())
        self.assertIn(b"anchor", tool("pdftotext", out / "a.png.pdf", "-"))

    def test_other_options_still_recognise_again(self) -> None:
        self.write("in/a.png", image("barrel"))
        self.ocr("run", "in", "--to", "out")
        ran = self.ocr("run", "in", "--to", "out", "--format", "text,alto", "--psm", "6")
        self.assertIn("1 recognised, 0 reused, 0 unchanged", ran.stderr)
