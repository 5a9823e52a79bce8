"""The rows of a table do not depend on a slight change of its spacing or scale."""

from __future__ import annotations

import itertools

from documents import DocumentTest, pdf, png

ARTISTS = ["Adam Miller, London", "Bert Stone, Glasgow", "Carl Baker, Bristol", "Dora Evans, Cardiff",
           "Emil Foster, Oxford", "Fred Clark, Norwich"]
WORKS = ["Harbour at dawn", "The old mill in winter near Leeds", "Flowers", "Portrait of the lady", "Two horses",
         "The village street after the rain"]


class StabilityTests(DocumentTest):
    def test_centred_headings_stay_apart_from_the_rows_below_them(self):
        for above, dpi in itertools.product((19, 20, 22, 25), (270, 330)):
            drawing = " ".join(
                f"BT /F 10 Tf 130 {270 - (above + 17) * row} Td ({artist}) Tj -110 -17 Td ({170 + row}) Tj "
                f"35 0 Td ({work}) Tj 250 0 Td ({200 + 30 * row}) Tj ET"
                for row, (artist, work) in enumerate(zip(ARTISTS, WORKS, strict=True)))
            self.write(f"in/{above}-{dpi}.png", png(pdf(drawing, size="350 300"), dpi))
        expected = [f"{170 + row}\t{work}\t{200 + 30 * row}".replace(" ", "") for row, work in enumerate(WORKS)]
        for found in self.rows("in", "--quality", "better"):
            with self.subTest(found["source"]):
                lines = found["text"].replace(" ", "").splitlines()
                self.assertEqual([line for line in lines if line[:2] == "17"], expected)
