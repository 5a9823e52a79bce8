"""The body of a page decides its orientation, whatever its running head says."""

from __future__ import annotations

from documents import WORDS, DocumentTest, pdf, png

HEAD = (
    "BT /F 11 Tf 14 TL 30 400 Td (The harbour office of the northern district keeps these) ' "
    "(records for the public) ' ET "
)
# Matrices that lay the body into the page below the head, and the clockwise rotation that makes it upright again.
BODIES = {
    0: "1 0 0 1 20 20",
    90: "0 1 -1 0 340 20",
    180: "-1 0 0 -1 340 340",
    270: "0 -1 1 0 20 340",
}
NAMES = ["Abbott, Henry", "Barlow, Susan", "Carver, Edwin", "Dalton, Grace", "Emerson, Peter", "Fletcher, Alice"]


def register() -> str:
    """Ruled columns of short cells, with dot leaders, in a square of 320 points."""
    content = "0.4 w 0 312 m 320 312 l S " + "".join(f"{x} 0 m {x} 320 l S " for x in (26, 150, 290))
    for row in range(28):
        y = 300 - 10.5 * row
        cells = {2: f"{3640 + row}", 30: NAMES[row % 6], 154: f"First {WORDS[row % 11]} company", 296: f"{row * 7}"}
        content += "".join(f"BT /F 8 Tf {x} {y} Td ({cell}) Tj ET " for x, cell in cells.items())
        content += "".join(f"BT /F 8 Tf {x} {y} Td ({'. ' * count}) Tj ET " for x, count in ((90, 13), (242, 10)))
    return content


def prose() -> str:
    lines = "".join(f"(The register of the port lists the {WORDS[row % 11]} and its owner) ' " for row in range(20))
    return f"BT /F 10 Tf 14 TL 10 310 Td {lines} ET "


def page(body: str, matrix: str) -> bytes:
    return png(pdf(f"{HEAD} {matrix} cm {body}", size="360 420"), 250)


class OrientationTest(DocumentTest):
    def check_rotations(self, body: str, *options: str) -> None:
        for degrees, matrix in BODIES.items():
            self.write(f"pages/{degrees:03}.png", page(body, matrix))
        rows = sorted(self.rows(self.folder / "pages", *options), key=lambda row: row["source"])
        self.assertEqual([row.get("rotation", 0) for row in rows], list(BODIES))
        for row in rows:
            self.assertIn("harbour", row["text"])
            self.assertEqual(row["script"], "Latin")
            self.assertGreater(row["script_confidence"], 0)
            self.assertGreaterEqual(row["orientation_confidence"], 10)

    def test_a_register_with_leaders_is_turned_against_its_running_head(self) -> None:
        self.check_rotations(register(), "--rotate-pages")

    def test_prose_is_turned_against_its_running_head(self) -> None:
        self.check_rotations(prose(), "--rotate-pages")

    def test_automatic_language_follows_the_body_too(self) -> None:
        self.check_rotations(prose(), "--language", "auto")

    def test_a_page_of_numbers_is_left_to_the_detector(self) -> None:
        lines = "".join(f"({' '.join(str(row * 7919 % 9973 + 1013 * n) for n in range(8))}) ' " for row in range(20))
        for degrees in (0, 90):
            self.write(f"pages/{degrees:03}.png", page(f"BT /F 10 Tf 14 TL 10 310 Td {lines} ET ", BODIES[degrees]))
        rows = sorted(self.rows(self.folder / "pages", "--rotate-pages"), key=lambda row: row["source"])
        self.assertEqual([row.get("rotation", 0) for row in rows], [0, 90])
