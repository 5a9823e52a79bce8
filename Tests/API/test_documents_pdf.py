"""Searchable PDFs are their originals with a text layer."""

from __future__ import annotations

import json

from api_nodes import Node, until
from documents import WORDS, DocumentTest, image, pixels, scanned, stream, tool, typeset, words_in, words_of


class PDFTests(DocumentTest):
    def test_the_original_stays_whole_and_a_second_run_replaces_the_layer(self) -> None:
        original = self.write(
            "in.pdf",
            scanned(
                "anchor",
                b"<</Type/Outlines/First 7 0 R/Last 7 0 R/Count 1>>",
                b"<</Title(Chapter one)/Parent 6 0 R/Dest[3 0 R/Fit]>>",
                catalog="/Outlines 6 0 R",
                page="/Annots[<</Subtype/Link/Rect[0 0 9 9]/A<</S/URI/URI(https://example.org/)>>>>]",
            ),
        )
        self.ocr("run", original, "-o", "once.pdf")
        self.ocr("run", "once.pdf", "-o", "twice.pdf")
        self.ocr("run", "once.pdf", "--existing-text", "keep", "-o", "kept.pdf")
        once = self.folder / "once.pdf"
        self.assertTrue(once.read_bytes().startswith(original.read_bytes()))
        self.assertEqual((self.folder / "kept.pdf").read_bytes(), once.read_bytes())
        for output in (once, self.folder / "twice.pdf"):
            tool("qpdf", "--check", output)
            self.assertEqual(words_of(output), ["anchor"])
            self.assertEqual(pixels(output), pixels(original))
            self.assertEqual(json.loads(tool("qpdf", "--json", output))["outlines"][0]["title"], "Chapter one")
            self.assertIn(b"https://example.org/", tool("pdfinfo", "-url", output))

    def test_visible_text_is_extracted_unless_it_is_ignored(self) -> None:
        source = self.write("in.pdf", typeset("barrel"))
        (row,) = self.rows(source)
        self.assertEqual((row["text_origin"], row["confidence"]), ("extracted", 100))
        self.assertIn("The register lists the barrel today", row["text"])
        self.batch[1] += "-ignored"
        (row,) = self.rows(source, "--existing-text", "ignore")
        self.assertNotIn("text_origin", row)
        self.assertIn("barrel", row["text"])

    def test_a_jpeg_keeps_its_bytes_also_as_pdfa(self) -> None:
        jpeg = self.write("in.jpg", image("cargo", "-jpeg"))
        self.ocr("run", jpeg, "--pdfa", "-o", "out.pdf")
        output = self.folder / "out.pdf"
        self.assertIn(jpeg.read_bytes(), output.read_bytes())
        self.assertEqual(words_of(output), ["cargo"])
        self.assertRegex(tool("pdfinfo", "-meta", output), rb"(?s)pdfaid:part\W+2.*pdfaid:conformance\W+B")
        self.assertIn(b"GTS_PDFA1", tool("qpdf", "--json", output))

    def test_a_signed_revision_stays_with_a_warning(self) -> None:
        field = b"<</FT/Sig/T(Signature)/V<</Type/Sig/ByteRange[0 1 2 3]/Contents<00>>>>>"
        signed = self.write("in.pdf", scanned("dinghy", field, catalog="/AcroForm<</SigFlags 3/Fields[6 0 R]>>"))
        self.assertIn("signed", self.ocr("run", signed, "-o", "out.pdf").stderr)
        self.assertTrue((self.folder / "out.pdf").read_bytes().startswith(signed.read_bytes()))
        response = self.node.call("POST", "/v1/ocr?format=pdf", data=signed.read_bytes())
        self.assertEqual(response.content, (self.folder / "out.pdf").read_bytes())
        self.assertIn("signed", response.headers["OCR-Warning"])

    def test_a_portfolio_fails_with_the_names_of_its_files(self) -> None:
        catalog = "/Collection<<>>/Names<</EmbeddedFiles<</Names[(deed.pdf)<</F(deed.pdf)/EF<</F 6 0 R>>>>]>>>>"
        portfolio = self.write("in.pdf", scanned("ensign", stream("", typeset("ferry")), catalog=catalog))
        (row,) = self.rows(portfolio, status=1)
        self.assertRegex(row["reason"], "portfolio.*deed.pdf")

    def test_a_layer_needs_its_original_and_the_output_pdf_does_not(self) -> None:
        original = self.write("scans/in.pdf", scanned("galley"))
        self.rows(original, "--outputs", "pdf-layer")
        self.ocr("submit", original, "--outputs", "pdf", "--batch", "whole")
        self.ocr("wait", "--batch", "whole")
        original.parent.rename(self.folder / "moved")
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "missing", status=2)
        self.assertIn("in.pdf", (self.folder / "missing/failures.jsonl").read_text())
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "found", "--originals", "scans=moved")
        self.ocr("export", "--batch", "whole", "--format", "pdf", "-o", "whole")
        for folder in ("found", "whole"):
            (output,) = (self.folder / folder).rglob("*.pdf")
            self.assertEqual(words_of(output), ["galley"])
            self.assertEqual(pixels(output), pixels(self.folder / "moved/in.pdf"))
        self.write("scans/in.pdf", scanned("keel"))
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "changed", status=2)

    def test_the_self_contained_parts_of_a_split_file_are_joined_in_order(self) -> None:
        pages = [self.write(f"{word}.pdf", scanned(word)) for word in WORDS]
        book = self.write("book.pdf", tool("qpdf", "--empty", "--pages", *pages, "--", "-"))
        expected = pixels(book)
        self.assertEqual(len(self.rows(book, "--outputs", "pdf")), 3)
        book.unlink()
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "out")
        (output,) = (self.folder / "out").glob("*.pdf")
        self.assertEqual((words_of(output), pixels(output) == expected), (WORDS, True))

    def test_a_frame_of_microfilm_is_read_as_a_sheet(self) -> None:
        film = self.write(
            "film.pdf", scanned("island").replace(b"288 0 0 72", b"048 0 0 12").replace(b"288 72", b"048 12")
        )
        (row,) = self.rows(film)
        self.assertEqual((row["dpi"], words_in(row["text"])), (300, ["island"]))


class SinkTests(DocumentTest):
    def test_nodes_write_the_pdf_of_a_split_file_to_the_sink(self) -> None:
        other = Node(self.folder / "other", self.addCleanup, seed=self.node)
        until("the cluster has formed", lambda: other.is_settled(2))
        pages = [self.write(f"{word}.pdf", scanned(word)) for word in WORDS]
        book = self.write("scans/book.pdf", tool("qpdf", "--empty", "--pages", *pages, "--", "-"))
        self.write("scans/leaf.png", image("keel"))
        sink = self.folder / "sink"
        sink.mkdir()
        self.rows("scans", "--outputs", "pdf-layer", "--sink", sink)
        until("the sink has both PDFs", lambda: len(list(sink.rglob("*.pdf"))) == 2)
        delivered, leaf = sorted(sink.rglob("*.pdf"))
        self.assertEqual((words_of(delivered), words_of(leaf)), (WORDS, ["keel"]))
        self.assertTrue(delivered.read_bytes().startswith(book.read_bytes()))
        other.run("export", *self.batch, "--format", "pdf", "-o", self.folder / "export")
        self.assertEqual(min((self.folder / "export").rglob("*.pdf")).read_bytes(), delivered.read_bytes())
