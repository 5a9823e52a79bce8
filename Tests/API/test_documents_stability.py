"""The rows of a table do not depend on a slight change of its spacing or scale."""

from __future__ import annotations

import itertools

from documents import DocumentTest, pdf, png

ARTISTS = ["Adam Miller, London", "Bert Stone, Glasgow", "Carl Baker, Bristol", "Dora Evans, Cardiff",
           "Emil Foster, Oxford", "Fred Clark, Norwich"]
WORKS = ["Harbour at dawn", "The old mill in winter near Leeds", "Flowers", "Portrait of the lady", "Two horses",
         "The village street after the rain"]


class StabilityTests(DocumentTest):
    def test_centred_headings_stay_apart_from_the_rows_below_them(self) -> None:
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

    def test_a_line_above_a_row_joins_it_only_if_it_has_run_out_of_room(self) -> None:
        headings = {"Summer": 20, "Second quarter": 100, "Sold in the second quarter": 135}
        lines = headings | {"From the estate of the late William and": 100}
        # Entries of one length resemble prose, and become a table only after recognition.
        columns = [f"{artist}, Harbour at dawn" for artist in ARTISTS], WORKS
        for (number, (line, x)), (kind, cells) in itertools.product(enumerate(lines.items()), enumerate(columns)):
            drawing = ""
            for row, cell in enumerate(cells + cells[:2]):
                y = 250 - 22 * row - 12 * (row // 3)
                drawing += f"BT /F 10 Tf {x} {y + 12} Td ({line}) Tj ET " if row in (3, 6) else ""
                drawing += f"BT /F 10 Tf 20 {y} Td ({row + 13} May 1851) Tj 80 0 Td ({cell}) Tj "
                drawing += f"240 0 Td ({200 + 30 * row}) Tj ET "
            self.write(f"in/{number}-{kind}.png", png(pdf(drawing, size="400 280"), 300))
        for index, found in enumerate(self.rows("in", "--quality", "better")):
            line = list(lines)[index // len(columns)]
            with self.subTest(found["source"]):
                start = f"{line}\n16 May 1851" if line in headings else f"16 May 1851 {line}"
                self.assertIn(start, "\n".join(" ".join(own.split()) for own in found["text"].splitlines() if own))
