"""A line of an OCR layer stays whole and in order in the searchable PDF, however it is turned."""

from __future__ import annotations

import itertools

from documents import DocumentTest, pdf, stream, tool

PROSE = [
    "The parish council met on Monday to discuss the bridge.",
    "Several members spoke about the cost of the timber.",
    "It was agreed that the work should begin in the spring.",
    "The clerk was asked to write to the county surveyor.",
]
NOTE = "Received by the County Record Office"
MATRICES = {"down": "0 -1 1 0 370 280", "up": "0 1 -1 0 380 40", "inverted": "-1 0 0 -1 300 30"}
# So close to the prose that its lines are read as beginning with parts of the note.
MARGIN = "0 -1 1 0 7 290"


def layered(matrix: str, shown: list[str], note: str = NOTE, lines: list[str] = PROSE) -> bytes:
    """A scan of `shown` and of a turned note, with `lines` and that note as its layer."""
    def drawing(prose: list[str]) -> str:
        body = "".join(f"({line}) Tj T* " for line in 3 * prose)
        return f"BT /F 12 Tf 18 TL 20 280 Td {body} {matrix} Tm ({note}) Tj ET"

    scan = tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(drawing(shown), size="396 306", font="Times-Roman"))
    keys = "/Subtype/Image/Width 1100/Height 850/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
    return pdf(f"q 396 0 0 306 0 0 cm /I Do Q 3 Tr {drawing(lines)}", stream(keys, scan),
               resources="/XObject<</I 5 0 R>>", size="396 306", font="Times-Roman")


class LayerTests(DocumentTest):
    def test_a_turned_line_keeps_its_words_whether_the_layer_is_merged_or_kept(self) -> None:
        # With its letters reversed, a scan has the strokes of the layer but no words, so that the layer is kept.
        scans = {"merged": PROSE, "kept": [" ".join(word[::-1] for word in line.split()) for line in PROSE]}
        names = []
        for (turn, matrix), (kind, shown) in itertools.product(MATRICES.items(), scans.items()):
            names.append(self.write(f"in/{turn}-{kind}.pdf", layered(matrix, shown)).name)
        self.ocr("run", "in", "--to", "out", "--format", "text,pdf")
        for name in names:
            with self.subTest(name):
                self.assertIn(NOTE, (self.folder / f"out/{name}.txt").read_text())
                self.assertIn(NOTE, tool("pdftotext", self.folder / f"out/{name}.pdf", "-").decode())

    def test_a_note_across_several_lines_has_each_word_once(self) -> None:
        self.ocr("run", self.write("in.pdf", layered(MARGIN, PROSE)), "--to", "out", "--format", "text,pdf")
        searchable = tool("pdftotext", self.folder / "out/in.pdf.pdf", "-").decode()
        for text in (self.folder / "out/in.pdf.txt").read_text(), searchable:
            self.assertEqual([text.count(word) for word in ("Received", "County", "Record", "Office")], [1] * 4, text)
