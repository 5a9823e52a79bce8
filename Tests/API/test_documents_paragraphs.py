"""The paragraphs of a digital page are those that a typesetter was given."""

from __future__ import annotations

import io
import itertools
import random

from reportlab.lib.enums import TA_JUSTIFY, TA_LEFT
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
    def test_indents_begin_or_continue_paragraphs(self) -> None:
        chance, expected = random.Random(1), {}
        for indent, alignment, gap in itertools.product((-36, -10, 14), (TA_LEFT, TA_JUSTIFY), (0, 6)):
            entries = [
                f"{name}, John, {', '.join(chance.sample(CLAUSES, chance.randint(3, 6)))}, died {day + 3} May 1850."
                for day, name in enumerate(NAMES)
            ]
            style = ParagraphStyle(
                "entry", leftIndent=max(-indent, 0), firstLineIndent=indent, alignment=alignment, spaceAfter=gap
            )
            document, margins = io.BytesIO(), dict.fromkeys(["topMargin", "leftMargin", "rightMargin"], 20)
            SimpleDocTemplate(document, pagesize=(340, 420), **margins).build([Paragraph(e, style) for e in entries])
            self.write(f"in/{indent}-{alignment}-{gap}.pdf", document.getvalue())
            expected[f"{indent}-{alignment}-{gap}.pdf"] = entries
        for row in self.rows("in"):
            with self.subTest(row["source"]):
                paragraphs = [" ".join(paragraph.split()) for paragraph in row["text"].split("\n\n")]
                self.assertEqual(paragraphs, expected[row["source"].rpartition("/")[2]])

    def test_indented_details_stay_with_their_head_line(self) -> None:
        shapes = {
            "stop": ["{}, John, labourer of Leeds.", "Died 3 June 1850."],
            "short": ["{}, John", "born 3 May 1810", "died 3 June 1850"],
            "long": ["{}, John", "Labourer of this parish, buried on 3 June 1850"],
        }
        for (shape, lines), gap in itertools.product(shapes.items(), (0, 8)):
            drawing = "".join(
                f"BT /F 10 Tf {50 if row else 30} {380 - (12 * len(lines) + gap) * number - 12 * row} Td"
                f" ({line.format(name)}) Tj ET "
                for number, name in enumerate(NAMES)
                for row, line in enumerate(lines)
            )
            self.write(f"in/{shape}-{gap}.pdf", pdf(drawing, size="480 400"))
        for row in self.rows("in"):
            with self.subTest(row["source"]):
                entry = "\n".join(shapes[row["source"].rpartition("/")[2].partition("-")[0]])
                self.assertEqual(row["text"].strip().split("\n\n"), [entry.format(name) for name in NAMES])
