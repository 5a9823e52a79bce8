"""The paragraphs of a digital page are those that a typesetter was given."""

from __future__ import annotations

import io
import itertools
import random

from reportlab.lib.enums import TA_JUSTIFY, TA_LEFT
from reportlab.lib.styles import ParagraphStyle
from reportlab.platypus import Paragraph, SimpleDocTemplate

from documents import DocumentTest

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
