"""Slanted and turned text of a PDF can be covered and retyped. GlyphLayoutTests has its order."""

from __future__ import annotations

import math

from documents import DocumentTest, pdf

HEADING = "The register lists the events of every parish"
DEGREES = (-30, -6, 3.5, 20, 45, 90, 93, 180, 270)


def text(words: str, column: float = 0, y: float = 0) -> str:
    """In Courier, whose letters are 6 points wide."""
    return f"BT /F 10 Tf {6 * column} {y} Td ({words}) Tj ET "


def cover(column: int, length: int) -> str:
    return f"1 g {6 * column} -3 {6 * length} 12 re f 0 g "


def turned(drawing: str, degrees: float, decimals: int = 5) -> str:
    cos, sin = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
    matrix = " ".join(f"{value:.{decimals}f}" for value in (cos, sin, -sin, cos))
    return f"q {matrix} 150 110 cm 1 0 0 1 -70 0 cm {drawing} Q "


def page(drawing: str) -> bytes:
    heading = "".join(text(HEADING, 2, y) for y in (240, 227, 214))
    return pdf(heading + drawing, size="300 260", font="Courier")


class SlantedTests(DocumentTest):
    def expect(self, expected: str) -> None:
        """Checks the text below the heading of each file in the folder `in`."""
        texts = {row["source"]: " ".join(row["text"].replace(HEADING, "").split()) for row in self.rows("in")}
        self.assertEqual({name: read for name, read in texts.items() if read != expected}, {})

    def test_a_retyped_word_stays_in_its_line(self) -> None:
        inner = text("Given to Smith before noon") + cover(9, 5) + text("Lee", 9)
        first = text("Returned to Lee before noon") + cover(0, 8) + text("Given")
        for degrees in DEGREES:
            self.write(f"in/inner{degrees}.pdf", page(turned(inner, degrees)))
            self.write(f"in/first{degrees}.pdf", page(turned(first, degrees)))
        self.expect("Given to Lee before noon")

    def test_a_retyped_digit_replaces_the_covered_one(self) -> None:
        for degrees in DEGREES:
            drawing = turned(text("Paid 480 before noon"), degrees) + turned(cover(6, 1) + text("5", 6), degrees, 3)
            self.write(f"in/{degrees}.pdf", page(drawing))
        self.expect("Paid 450 before noon")
