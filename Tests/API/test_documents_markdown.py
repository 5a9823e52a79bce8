"""Markdown of a digital page and of its scan, from every command and route."""

from __future__ import annotations

import io
import tarfile

from documents import DocumentTest, pdf, png, stream, tool

PAGE = pdf(
    "BT /F 22 Tf 20 150 Td (Harbour Report) Tj /F 11 Tf 14 TL 0 -16 Td "
    "(The northern pier remained closed because the tim-) ' (ber for its repair had arrived three weeks late.) ' T* "
    "(1. Repair the stairs of the lighthouse) ' (2. Give notice to every tenant) ' 125 -48 Td (27) Tj ET",
    size="300 190",
)
MARKDOWN = """<!-- page 1 -->

# Harbour Report

The northern pier remained closed because the timber for its repair had arrived three weeks late.

1. Repair the stairs of the lighthouse
2. Give notice to every tenant

27
"""
WITHOUT_NUMBER = MARKDOWN.replace("27", "<!-- running head omitted: 27 -->")


class Markdown(DocumentTest):
    def test_a_run_infers_the_format_for_a_pdf_and_a_scan(self) -> None:
        for name, content in ("a.pdf", PAGE), ("a.png", png(PAGE, 300)):
            self.ocr("run", self.write(name, content), "-o", "book.md")
            self.assertEqual((self.folder / "book.md").read_text(), MARKDOWN)
        self.assertEqual(self.ocr("run", "a.pdf", "--format", "md", "--omit-running-heads").stdout, WITHOUT_NUMBER)
        self.ocr("run", "a.pdf", "--omit-running-heads", status=64)

    def test_the_label_of_a_picture_is_no_heading(self) -> None:
        label = pdf("BT /F 22 Tf 20 28 Td (Northern Pier) Tj ET", size="288 72")
        keys = "/Subtype/Image/Width 800/Height 200/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
        picture = stream(keys, tool("pdftoppm", "-r", "200", "-jpeg", "-", given=label))
        text = "BT /F 22 Tf 20 260 Td (Harbour Report) Tj /F 11 Tf 14 TL 0 -16 Td "
        text += 6 * "(The pier remained closed for three more weeks.) ' "
        page = pdf(f"{text} ET 288 0 0 72 0 20 cm /I Do", picture, resources="/XObject<</I 5 0 R>>", size="300 300")
        lines = self.ocr("run", self.write("a.pdf", page), "--format", "md").stdout.splitlines()
        self.assertLessEqual({"# Harbour Report", "Northern Pier"}, set(lines))

    def test_a_sink_and_the_api_give_the_same_document(self) -> None:
        sink = self.folder / "sink"
        sink.mkdir()
        [row] = self.rows(self.write("a.pdf", PAGE), "--outputs", "markdown", "--sink", sink, "--quality", "better")
        for origin in ["--from", str(sink)], self.batch:
            ran = self.ocr("export", *origin, "--format", "markdown", "--omit-running-heads", "-o", "out")
            self.assertNotIn("paragraphs", ran.stderr)
        self.assertEqual((self.folder / "out/a.pdf.md").read_text(), WITHOUT_NUMBER)
        params = {"format": "markdown", "omit_running_heads": "true"}
        for answer in (
            self.node.call("GET", f"/v1/jobs/{row['job']}/document", params=params),
            self.node.call("POST", "/v1/ocr", params=params, data=PAGE),
        ):
            self.assertEqual(answer.text, WITHOUT_NUMBER)
            self.assertEqual(answer.headers["Content-Type"], "text/markdown; charset=utf-8")
        exported = self.node.call("GET", f"/v1/batches/{self.batch[1]}/export", params=params)
        with tarfile.open(fileobj=io.BytesIO(exported.content)) as archive:
            archive.extractall(self.folder / "tar")
        self.assertEqual([file.read_text() for file in (self.folder / "tar").rglob("*.md")], [WITHOUT_NUMBER])

    def test_a_plain_batch_of_text_has_headings(self) -> None:
        [row] = self.rows(self.write("a.pdf", PAGE))
        shown = self.ocr("show", row["job"], "--format", "markdown")
        self.assertEqual(shown.stdout, MARKDOWN)
        unused = self.node.call("GET", f"/v1/jobs/{row['job']}/document", params={"omit_running_heads": "true"})
        self.assertIn("no effect", unused.headers["OCR-Warning"])
