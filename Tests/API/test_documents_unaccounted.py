"""The text of a PDF has a character or a remark for all that its page shows, and nothing that a cover hides."""

from __future__ import annotations

import itertools

from documents import DocumentTest, pdf, stream

NAMED = "BT /F 12 Tf 12 40 Td (Paid to Miller on Monday) Tj ET "
COVER = "q /Pattern cs /P scn 51 34 32 18 re f Q "


def patterned(drawing: str, side: int, tile: str) -> bytes:
    """A page whose pattern /P repeats a unit square at a size."""
    keys = f"/PatternType 1/PaintType 1/TilingType 1/BBox[0 0 {side} {side}]/XStep {side}/YStep {side}/Resources<<>>"
    return pdf(drawing, stream(keys, f"{side} 0 0 {side} 0 0 cm {tile}".encode()), resources="/Pattern<</P 5 0 R>>")


class UnaccountedTests(DocumentTest):
    def results(self) -> dict[str, tuple[str, str]]:
        """The text and the remark of each file in the folder `in`, by its name."""
        return {
            row["source"].rpartition("/")[2]: (" ".join(row["text"].split()), row.get("remark") or "")
            for row in self.rows("in")
        }

    def test_a_name_that_shows_only_in_the_seams_of_its_cover_stays_out(self) -> None:
        tiles = [
            "0 g 0 0 1 1 re f",
            "1 g 0 0 1 1 re f 0.1 w 0 0 m 1 1 l S",
            "0 g 0 0 .5 .5 re .5 .5 .5 .5 re f 1 g .5 0 .5 .5 re 0 .5 .5 .5 re f",
            "1 g 0 0 m 1 0 l 1 1 l f 0 0 m 0 1 l 1 1 l f",
        ]
        for number, (side, tile) in enumerate(itertools.product((2, 3, 6), tiles)):
            self.write(f"in/{number}.pdf", patterned(NAMED + COVER, side, tile))
        self.write("in/ground.pdf", patterned(COVER + NAMED, 8, tiles[0]))
        strips = " ".join(f"0 {3 * row} 32 3 re f" for row in range(6))
        for grey in (0, 1):
            self.write(f"in/strips-{grey}.pdf", pdf(f"{NAMED} {grey} g 1 0.02 -0.02 1 51 34 cm {strips}"))
        signs = NAMED.replace("Miller", "#%$*")
        self.write("in/signs.pdf", pdf(f"{signs} 1 g 1 0.02 -0.02 1 51 34 cm {strips}"))
        form = stream("/Subtype/Form/BBox[0 0 32 18]/Matrix[1 0.02 -0.02 1 51 34]", f"1 g {strips}".encode())
        self.write("in/form.pdf", pdf(f"{NAMED} /X Do", form, resources="/XObject<</X 5 0 R>>"))
        for name, (text, remark) in self.results().items():
            with self.subTest(name):
                self.assertEqual(text, "Paid to on Monday")
                if name != "signs.pdf":
                    self.assertRegex(remark, "(left out as covered|were not recognised)[^;]*: 1")

    def test_text_on_a_pattern_or_under_its_gaps_stays(self) -> None:
        self.write("in/on.pdf", patterned(COVER + NAMED, 3, "0.8 g 0 0 1 1 re f"))
        self.write("in/gaps.pdf", patterned(NAMED + COVER, 4, "0.05 w 0 0 m 1 1 l S"))
        self.write("in/grid.pdf", patterned(NAMED + COVER, 8, "1 0 0 rg 0 0 1 1 re .95 .05 -.9 .9 re f"))
        self.write("in/filled.pdf", patterned(f"/Pattern cs /P scn {NAMED}", 3, "0 g 0 0 1 1 re f"))
        self.write("in/outlined.pdf", pdf(f"0 0 288 2 re f 0 w 1 Tr {NAMED}"))
        self.assertEqual([text for text, _ in self.results().values()], 5 * ["Paid to Miller on Monday"])

    def test_a_sign_stays_if_its_digits_are_covered_and_typed_again(self) -> None:
        for name, (sign, advance) in {"minus": ("-", 4), "dollar": ("$", 6.7), "less": ("<", 7)}.items():
            old = f"BT /F 12 Tf 12 40 Td (Balance) Tj 60 0 Td ({sign}1,870) Tj ET"
            new = f"1 g {72 + advance} 36 40 16 re f 0 g BT /F 12 Tf {72 + advance} 40 Td (94) Tj ET"
            self.write(f"in/{name}.pdf", pdf(f"{old} {new}"))
        texts = sorted(text for text, _ in self.results().values())
        self.assertEqual(texts, ["Balance $94", "Balance -94", "Balance <94"])

    def test_brackets_stay_around_a_word_that_is_covered_and_typed_again(self) -> None:
        expected = {}
        cases = itertools.product((('"', '"'), ("[", "]")), (("Jones", 10), ("Lee", 10), ("Schmidt", 6.5)))
        for number, ((left, right), (name, size)) in enumerate(cases):
            old = f"BT /F 10 Tf 12 40 Td (Paid to {left}Smith{right} today) Tj ET"
            new = f"1 g 66 36 30 14 re f 0 g BT /F {size} Tf 66 40 Td ({name}) Tj ET"
            self.write(f"in/{number}.pdf", pdf(f"{old} {new}", font="Courier"))
            expected[f"{number}.pdf"] = f"Paidto{left}{name}{right}today"
        self.assertEqual({name: "".join(text.split()) for name, (text, _) in self.results().items()}, expected)

    def test_a_drawn_glyph_that_claims_to_be_blank_is_read(self) -> None:
        line = "Balance -250 or 12.50 since 1870"
        font = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/ToUnicode 6 0 R>>"
        for glyph, blank in itertools.product("-.7", "\0 \xa0\u200b\ufeff"):
            claim = stream("", f"1 beginbfchar <{ord(glyph):02x}> <{ord(blank):04x}> endbfchar".encode())
            content = pdf(f"BT /F 12 Tf 12 40 Td ({line}) Tj ET", font, claim, resources="/Font<</F 5 0 R>>")
            self.write(f"in/{ord(glyph)}-{ord(blank)}.pdf", content)
        self.assertEqual({name: text for name, (text, _) in self.results().items() if text != line}, {})

    def test_a_sign_among_unmapped_glyphs_is_there_once(self) -> None:
        line = "The balance was -250 pounds at a rate of 7.5 pence"
        font = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/ToUnicode 6 0 R>>"
        for blank in ("0000", "0020"):
            claim = stream("", f"4 beginbfchar {' '.join(f'<3{n}> <{blank}>' for n in '0257')} endbfchar".encode())
            content = pdf(f"BT /F 11 Tf 12 40 Td ({line}) Tj ET", font, claim, resources="/Font<</F 5 0 R>>")
            self.write(f"in/{blank}.pdf", content)
        self.assertEqual([text for text, _ in self.results().values()], [line, line])

    def test_an_unmapped_glyph_between_tight_lines_is_read(self) -> None:
        lines = ["The council met on Monday and noted that", "John Quincey paid 1709.5 pounds for the"]
        lines.append("new roof on our own common room")
        font = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/ToUnicode 6 0 R>>"
        for glyph, leading in itertools.product("Q90.", (8, 9)):
            claim = stream("", f"1 beginbfchar <{ord(glyph):02x}> <0000> endbfchar".encode())
            drawing = f"BT /F 11 Tf {leading} TL 12 55 Td " + "".join(f"({line}) ' " for line in lines) + "ET"
            self.write(f"in/{glyph}-{leading}.pdf", pdf(drawing, font, claim, resources="/Font<</F 5 0 R>>"))
        self.assertEqual([text for text, _ in self.results().values() if lines[1] not in text], [])
