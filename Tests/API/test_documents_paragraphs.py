"""Footnote marks and drop capitals stay in the lines of a digital page."""

from __future__ import annotations

import io
import itertools

from reportlab.lib.styles import ParagraphStyle
from reportlab.platypus import Paragraph, SimpleDocTemplate

from documents import DocumentTest, pdf

NAMES = ["Adams", "Baker", "Clark", "Davis", "Evans", "Foster"]
CLAUSES = [
    "labourer of this parish",
    "son of William and Mary",
    "late sergeant in the county militia",
    "formerly of the Old Mill in Church Lane",
    "buried by the curate",
    "in the presence of his widow",
]


class ParagraphTests(DocumentTest):
    def test_a_high_footnote_mark_stays_behind_its_word(self) -> None:
        entries = [f"{name}, John, {', '.join(CLAUSES[:3])}, died in May." for name in NAMES[:3]]
        style, document = ParagraphStyle("entry", fontName="Times-Roman", fontSize=11, leading=13), io.BytesIO()
        pairs = list(zip(entries, ("1", "[12]", "13, 14, 15, 16, 17"), strict=True))
        marked = [Paragraph(f"{entry}<super>{mark}</super>", style) for entry, mark in pairs]
        SimpleDocTemplate(document, pagesize=(480, 300)).build(marked)
        self.write("in/marks.pdf", document.getvalue())
        [row] = self.rows("in")
        expected = "".join(entry + mark for entry, mark in pairs)
        self.assertEqual("".join(row["text"].split()), expected.replace(" ", ""))

    def test_a_high_mark_stays_before_its_word(self) -> None:
        for size, gap in itertools.product((7, 4), (0, 2)):
            drawing = "".join(
                f"BT /F {size} Tf 30 {106.5 - 14 * row} Td ({row + 1}) Tj ET "
                f"BT /F 11 Tf {30 + 0.556 * size + gap} {100 - 14 * row} Td ({NAMES[row]}, {CLAUSES[row]}) Tj ET "
                for row in range(3)
            )
            self.write(f"in/{size}-{gap}.pdf", pdf(drawing, size="400 140"))
        expected = [f"{row + 1}{NAMES[row]}, {CLAUSES[row]}".replace(" ", "") for row in range(3)]
        self.assertEqual([row["text"].replace(" ", "").split() for row in self.rows("in")], [expected] * 4)

    def test_a_mark_leaves_its_paragraph_whole_and_unflagged(self) -> None:
        lines = ["The first line of the report runs along here and", "then we measured water", "closes the paragraph."]
        for size, rise, gap in (8, 4, 0), (7, 6, 2), (4, -4, 0), (6, -5, 2):
            drawing = f"BT /F 12 Tf 14.4 TL 30 100 Td ({lines[0]}) Tj T* ({lines[1]}) Tj /F {size} Tf {rise} Ts "
            drawing += f"[{-1000 * gap // size} (2)] TJ /F 12 Tf 0 Ts ( in the old harbour town) Tj "
            drawing += f"T* ({lines[2]}) Tj ET"
            self.write(f"in/{size}.pdf", pdf(drawing, size="400 140"))
        # A lowered digit that touches its word is part of a formula.
        expected = [f"{lines[0]}\n{lines[1]}{mark} in the old harbour town\n{lines[2]}\n"
                    for mark in ("2", " 2", " 2", " 2")]
        read = [(row["text"], row.get("remark")) for row in self.rows("in")]
        self.assertEqual(read, [(text, None) for text in expected])

    def test_marks_stay_in_their_own_row_between_tight_lines(self) -> None:
        rows = [("Ammonia", "HN", 3), ("Methane", "HC", 4), ("Sulphite", "NH", 3), ("Ozone", "CH", 3)]
        for rise in -5, 6:
            drawing = "".join(
                f"BT /F 12 Tf 0 Ts 30 {100 - 13 * row} Td ({name}) Tj 90 0 Td ({stem}) Tj "
                f"/F 7 Tf {rise} Ts ({mark}) Tj ET "
                for row, (name, stem, mark) in enumerate(rows)
            )
            self.write(f"in/{rise}.pdf", pdf(drawing, size="400 140"))
        expected = "".join(f"{name}{stem}{mark}" for name, stem, mark in rows)
        self.assertEqual(["".join(row["text"].split()) for row in self.rows("in")], [expected] * 2)

    def test_a_cell_that_touches_the_next_row_is_no_footnote_mark(self) -> None:
        cells = [("Adams", "1701"), ("Baker of the town", "1702"), ("Hill", "1703"), ("Baker of the town", "1704")]
        drawing = "".join(
            f"BT /F 10 Tf 30 {100 - 13 * row} Td ({name}) Tj 77.5 -6 Td ({year}) Tj ET "
            for row, (name, year) in enumerate(cells)
        )
        self.write("in/cells.pdf", pdf(drawing, size="400 140"))
        [row] = self.rows("in")
        self.assertEqual(row["text"].split(), " ".join(itertools.chain(*cells)).split())

    def test_a_short_line_beside_a_drop_capital_is_no_footnote_mark(self) -> None:
        lines = ["ear Sir,", "of John Adams we have heard nothing", "since the last meeting of the council"]
        drawing = "BT /F 44 Tf 30 74 Td (D) Tj ET "
        drawing += "".join(f"BT /F 11 Tf 63 {100 - 13 * row} Td ({line}) Tj ET " for row, line in enumerate(lines))
        self.write("in/capital.pdf", pdf(drawing, size="400 140"))
        [row] = self.rows("in")
        self.assertEqual(" ".join(row["text"].split()), "D" + " ".join(lines))
