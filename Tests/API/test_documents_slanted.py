"""Slanted and turned text of a PDF reads as it would if it were level."""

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
    def results(self) -> dict[str, tuple[str, str]]:
        """The text below the heading and the remark of each file in the folder `in`, by its name."""
        return {
            row["source"].rpartition("/")[2]: (
                " ".join(row["text"].replace(HEADING, "").split()),
                row.get("remark") or "",
            )
            for row in self.rows("in")
        }

    def expect(self, expected: str) -> None:
        self.assertEqual({name: read for name, (read, _) in self.results().items() if read != expected}, {})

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

    def test_lines_of_any_length_keep_their_order(self) -> None:
        for degrees in DEGREES:
            drawing = text("Paid") + text("by   noon of Monday", y=-13) + text("the clerk", y=-26)
            self.write(f"in/{degrees}.pdf", page(turned(drawing, degrees)))
        self.expect("Paid by noon of Monday the clerk")

    def test_a_steep_block_is_not_sorted_by_the_heights_of_its_lines(self) -> None:
        drawing = text("Paid", 20) + text("on Monday before the noon", y=-11) + text("by Lee", 19, -22)
        for degrees in (-40, -20, 20, 40):
            self.write(f"in/{degrees}.pdf", page(turned(drawing, degrees)))
        self.expect("Paid on Monday before the noon by Lee")

    def test_turned_columns_are_not_read_across_a_narrow_gutter(self) -> None:
        columns = (["Ann Lee of Leeds", "born in May 1870", "died in the town"], ["Tom Fox of York", "born in 1871"])
        drawing = "".join(
            f"BT /F 10 Tf {103.5 * number - 20} {-12 * row} Td ({line}) Tj ET "
            for number, column in enumerate(columns)
            for row, line in enumerate(column)
        )
        for degrees in (90, 270, 25):
            self.write(f"in/{degrees}.pdf", page(turned(drawing, degrees)))
        for name, (read, _) in self.results().items():
            with self.subTest(name):
                self.assertIn(" ".join(columns[0]), read)

    def test_turned_headings_are_read_as_they_are_drawn(self) -> None:
        names = ["Births", "Deaths", "Marriages", "Burials"]
        for degrees, step in ((90, -16), (270, 16)):
            drawing = "".join(text(name, y=step * number) for number, name in enumerate(names))
            self.write(f"in/{degrees}.pdf", page(turned(drawing, degrees)))
        self.expect(" ".join(names))
