"""Wrong glyphs are found wherever they stand, and sound ones stay whether or not a model has their letters."""

from __future__ import annotations

import io
import itertools
import unicodedata

from PIL import ImageFont
from reportlab.pdfbase import pdfmetrics
from reportlab.pdfbase.ttfonts import TTFont
from reportlab.pdfgen.canvas import Canvas

from documents import DocumentTest, assembled, stream, tool

LINES = [
    "John Adams was born in 1848 and died in 1880",
    "Mary Baker was born in 1868 and died in 1898",
    "Anne Clark was born in 1837 and died in 1893",
    "Paul Davis was born in 1735 and died in 1803",
    "and the sum of 388 pounds was found unspent",
]
# The code that a wrong map is given for, and what it claims. Both are equally wide in each of the fonts.
CLAIMS = ["38", "49", "un"]
FONT = "<</Type/Font/Subtype/Type1/BaseFont/%s>>"


def entries(form: str, code: str, claim: str) -> str:
    """One wrong entry in each form that a map allows, among right ones or alone."""
    own, wrong = f"<{ord(code):02x}>", f"<{ord(claim):04x}>"
    others = f"<20> <{ord(code) - 1:02x}> <0020> <{ord(code) + 1:02x}> <7e> <{ord(code) + 1:04x}>"
    return {
        "alone": f"1 beginbfchar {own} {wrong} endbfchar",
        "range": f"3 beginbfrange {own} {own} {wrong} {others} endbfrange",
        "array": f"3 beginbfrange {own}{own}[{wrong}] {others} endbfrange",
        "later": f"1 beginbfrange <20> <7e> <0020> endbfrange 1 beginbfchar {own} {wrong} endbfchar",
    }[form]


def document(mapped: str, font: str, matrix: str = "1 0 0 1", lines: list[str] = LINES) -> bytes:
    drawing = f"BT /F 12 Tf 16 TL {matrix} 20 150 Tm " + "".join(f"({line}) Tj T* " for line in lines) + "ET"
    return assembled([
        b"<</Type/Catalog/Pages 2 0 R>>",
        b"<</Type/Pages/Kids[3 0 R]/Count 1>>",
        b"<</Type/Page/Parent 2 0 R/MediaBox[0 0 380 180]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>>",
        stream("", drawing.encode()),
        f"<</Type/Font/Subtype/Type1/BaseFont/{font}/ToUnicode 6 0 R>>".encode(),
        stream("", f"begincmap 1 begincodespacerange <00> <ff> endcodespacerange {mapped} endcmap".encode()),
    ])


def type_3(drawing: str, unit: float, widths: dict[int, int]) -> bytes:
    """With a Type 3 font as /T, whose em is `unit` units of text space. It draws Courier, and names no "m"."""
    codes = sorted(widths.keys() - {ord("m")})
    names = "".join(f"{code}/uni{code:04X} " for code in codes)
    procedures = "".join(f"/uni{code:04X} {6 + index} 0 R" for index, code in enumerate(codes))
    font = (f"<</Type/Font/Subtype/Type3/FontMatrix[{unit / 1000} 0 0 {unit / 1000} 0 0]/FontBBox[0 0 0 0]"
            f"/FirstChar 1/LastChar 126/Widths[{' '.join(str(widths.get(code, 0)) for code in range(1, 127))}]"
            f"/Encoding<</Differences[{names}]>>/CharProcs<<{procedures}>>"
            f"/Resources<</Font<</C{FONT % 'Courier'}>>>>>>")
    return assembled([
        b"<</Type/Catalog/Pages 2 0 R>>",
        b"<</Type/Pages/Kids[3 0 R]/Count 1>>",
        b"<</Type/Page/Parent 2 0 R/MediaBox[0 0 380 90]/Contents 4 0 R"
        + f"/Resources<</Font<</T 5 0 R/F{FONT % 'Times-Roman'}>>>>>>".encode(),
        stream("", drawing.encode()),
        font.encode(),
        *(stream("", b"600 0 d0 BT /C 1000 Tf (%c) Tj ET" % code) for code in codes),
    ])


def typeset(lines: list[str], has_fallback: bool = False) -> bytes:
    """In DejaVu, or with only the characters beyond ASCII in it, as a program does that falls back on another font."""
    pdfmetrics.registerFont(TTFont("Sans", ImageFont.truetype("DejaVuSans.ttf").path))
    file = io.BytesIO()
    canvas = Canvas(file, (380, 120))
    for row, line in enumerate(lines):
        text = canvas.beginText(15, 90 - 20 * row)
        for is_plain, run in itertools.groupby(line, str.isascii):
            text.setFont("Helvetica" if is_plain and has_fallback else "Sans", 11)
            text.textOut("".join(run))
        canvas.drawText(text)
    canvas.save()
    return file.getvalue()


class FontCheckTests(DocumentTest):
    def test_a_right_glyph_does_not_vouch_for_a_wrong_one(self) -> None:
        fonts = itertools.cycle(["Helvetica", "Times-Roman"])
        for claim, form in itertools.product(CLAIMS, ["alone", "range", "array", "later"]):
            self.write(f"in/{claim}-{form}.pdf", document(entries(form, *claim), next(fonts)))
        self.write("in/slanted.pdf", document(entries("alone", *"38"), "Helvetica", "1 .02 -.02 1"))
        rows = self.rows("in")
        self.assertEqual(len(rows), 13)
        for row in rows:
            with self.subTest(row["source"]):
                self.assertEqual(row["text"].split(), " ".join(LINES).split())
                self.assertIn("contradicts their font", row["remark"])

    def test_the_only_number_of_a_page_is_checked(self) -> None:
        lines = ["The committee met on Tuesday", "Payment of 4,870 pounds was approved", "Nobody opposed the motion"]
        mapped = "".join(entries("alone", str(digit), str((digit + 3) % 10)) + " " for digit in range(10))
        [row] = self.rows(self.write("in.pdf", document(mapped, "Helvetica", lines=lines)))
        self.assertEqual(row["text"].split(), " ".join(lines).split())

    def test_a_wrong_digit_is_found_where_it_stands_alone(self) -> None:
        lines = ["John Adams had 3 children", "Mary Baker had 8 children", "Anne Clark had 3 children"]
        swapped = "2 beginbfchar <33> <0038> <38> <0033> endbfchar"
        for number, mapped in enumerate([entries("alone", *"38"), swapped]):
            for font in "Helvetica", "Times-Roman":
                self.write(f"in/{number}-{font}.pdf", document(mapped, font, lines=lines))
        self.assertEqual([row["text"].split() for row in self.rows("in")], [" ".join(lines).split()] * 4)

    def test_letters_that_resemble_a_third_do_not_resemble_each_other(self) -> None:
        lines = ["The baptisms of the parish were entered", "in the book before the end of the season",
                 "and both members observed the absent names"]
        for one, other in "eo", "bs", "ae":
            mapped = f"2 beginbfchar <{ord(one):x}> <{ord(other):04x}> <{ord(other):x}> <{ord(one):04x}> endbfchar"
            self.write(f"in/{one}{other}.pdf", document(mapped, "Times-Roman", lines=lines))
        self.assertEqual([row["text"].split() for row in self.rows("in")], [" ".join(lines).split()] * 3)

    def test_a_glyph_with_a_font_of_its_own_is_read_in_its_word(self) -> None:
        lines = ["seven men under the command of the captain", "and nobody knew when their account was sent"]
        for claim in "nu", "ce":
            given = self.write(f"{claim}.pdf", document(entries("alone", *claim), "Helvetica", lines=lines))
            self.write(f"in/{claim}.pdf", tool("pdftocairo", "-pdf", given, "-"))
        self.assertEqual([row["text"].split() for row in self.rows("in")], [" ".join(lines).split()] * 2)

    def test_letters_and_symbols_that_the_model_lacks_stay_in_any_font(self) -> None:
        polish = ["Łukasz Wałęsa otrzymał żółtą książkę", "Śląsk, Żywiec i Łódź są piękne", "Ćma, jaźń, koń, miś",
                  "Ş. Çağlayan, Ž. Dvořák, Č. Černý, Ł. Król"]
        vietnamese = ["Cộng hòa xã hội chủ nghĩa Việt Nam", "Ông ấy đã ở đó và đã được ưu đãi",
                      "Những cuốn sổ được lưu giữ ở tỉnh", "Mỗi thế kỷ đều có nhiều bản chép mới rất đẹp"]
        czech = ["Zpráva se šíří a tříšť padá, TĚŽŠÍ časy", "Żółć, żółć i ŻÓŁĆ"]
        decomposed = ["Độc lập Tự do Hạnh phúc Nguyễn Thị Hường", "Zażółć gęślą jaźń, żółć i łódź"]
        texts = [polish, vietnamese, czech,
                 [unicodedata.normalize("NFD", line) for line in decomposed],

                 ["The ship /ʃʌt/ and the shin /ʃəl/ of ðə θɛŋ", "agbe ƒe nya and ƒome"],
                 ["àâæçéèêëîïôœùûüÿ and ąćęłńóśźż", "The word à means to, and é is common"],
                 ["about 5 ± 2 and 8 ÷ 2 or ½ kg and ¼ m at 20 °C", "£3 ¥4 ©5 ®6 ¶7 §8 ¾ cup, Noël du côté"]]
        for number, lines in enumerate(texts):
            given = self.write(f"in/{number}a.pdf", typeset(lines))
            self.write(f"in/{number}b.pdf", tool("pdftocairo", "-pdf", given, "-"))
            self.write(f"in/{number}c.pdf", typeset(lines, has_fallback=True))
        for index, row in enumerate(self.rows("in")):
            with self.subTest(row["source"]):
                found, own = (unicodedata.normalize("NFC", text) for text in (row["text"], " ".join(texts[index // 3])))
                self.assertEqual(found.split(), own.split())
                self.assertTrue(row["confidence"] == 100 or index // 3 > 3)

    def test_a_font_that_is_left_to_recognition_gets_a_remark(self) -> None:
        [row] = self.rows(self.write("in.pdf", document("1 beginbfrange <61> <7a> <0062> endbfrange", "Helvetica")))
        self.assertEqual(row["text"].split(), " ".join(LINES).split())
        self.assertIn("contradicts their font: ", row.get("remark", ""))

    def test_a_word_with_an_unmapped_ligature_keeps_its_accents(self) -> None:
        file = self.write("given.pdf", typeset([*LINES[:2], "signed by Hoﬀmannová and Schäﬀer"]))
        readable = tool("qpdf", "--qdf", file, "-").replace(b"> <FB00>", b"> <0000>")
        [row] = self.rows(self.write("unmapped.pdf", readable))
        self.assertIn("signed by Hoffmannová and Schäffer", row["text"])
        self.assertIn("contradicts their font: 2", row["remark"])

    def test_the_actual_text_of_an_unmapped_ligature_is_used(self) -> None:
        # In the standard encoding, the codes AE and AF are the ligatures.
        span = ") Tj /Span<</ActualText({})>> BDC <{}> Tj EMC ("
        fi, fl = span.format("fi", "AE"), span.format("fl", "AF")
        lines = [*LINES[:2], f"Au{fl}osung {fi}nalow Gra{fi}kow and {fl}aszka of So{fi}"]
        mapped = "2 beginbfchar <AE> <0020> <AF> <0020> endbfchar"
        [row] = self.rows(self.write("in.pdf", document(mapped, "Times-Roman", lines=lines)))
        self.assertEqual(row["text"].splitlines()[2], "Auflosung finalow Grafikow and flaszka of Sofi")
        self.assertEqual((row["confidence"], row.get("remark")), (100, None))

    def test_words_do_not_depend_on_one_width_or_the_unit_of_a_type_3_font(self) -> None:
        # A hyphen comes from a fallback font, and kerning widens a word.
        hyphen = "/F 12 Tf (-) Tj /T {size} Tf"
        line = f"(Due 2021) Tj {hyphen} (03) Tj {hyphen} [(16 to all Kauf) {{kern}} (leute)] TJ"
        # poppler goes by the first glyph, or by a code that the base encoding names "m".
        for first, unit, code in itertools.product([150, 280, 1400], [0.25, 0.4, 1, 3, 50], [1, ord("m")]):
            widths = dict.fromkeys(b"Due 2021 03 16 to all Kaufleute", 600) | {code: first}
            drawing = f"BT /T {{size}} Tf 20 40 Td {line} ET".format(size=12 / unit, kern=-90 * unit)
            self.write(f"in/{first}-{unit}-{code}.pdf", type_3(drawing, unit, widths))
        self.assertEqual([row["text"].strip() for row in self.rows("in")], ["Due 2021-03-16 to all Kaufleute"] * 30)

    def test_actual_text_adds_nothing_that_is_not_drawn(self) -> None:
        span = ") Tj /Span<</ActualText<FEFF{}>>> BDC ({}) Tj EMC ("
        name, ligature = (span.format(stated.encode("utf-16-be").hex(), drawn)
                          for stated, drawn in (("Mr Chellis", "Mr Ellis"), ("f\xadl", "\\257")))
        line = f"{name} read the Au{ligature}age on a waf{ligature}e-iron"
        [row] = self.rows(self.write("in.pdf", document("", "Times-Roman", lines=[line])))
        self.assertEqual(row["text"].strip(), "Mr Ellis read the Auflage on a waffle-iron")

    def test_an_invisible_mark_neither_divides_nor_joins_words(self) -> None:
        def span(stated: str, code: str, space: int) -> str:
            """A browser draws a mark as a space, alone or in the span of the glyph before it, and steps back."""
            text = stated.encode("utf-16-be").hex()
            return f") Tj /Span<</ActualText<FEFF{text}>>> BDC [({code} ) {space}] TJ EMC ("

        glyphs = [("s", "s"), ("t", "t"), ("i", "i"), ("f", "f"), ("fl", "\\257"), ("e", "e"), (",", ",")]
        marks = "\xad\u200b\u200e\u200f\u200c\u200d\u2060\u034f"
        for (font, space), mark in itertools.product([("Times-Roman", 250), ("Courier", 600)], marks):
            fi, fl, lone = span(f"f{mark}i", "\\256", space), span(f"f{mark}l", "\\257", space), span(mark, "", space)
            lines = [f"Sal{fi} has 5{lone}5{lone}5 and a{span(' ' + mark, ' ', space)}{fl} here"]
            for index, (letters, code) in enumerate(glyphs):
                if mark == "\xad" and len(letters) == 1:
                    continue
                before, after = ("".join(code for _, code in part) for part in (glyphs[:index], glyphs[index + 1:]))
                lines += [f"Do not {before}{span(letters[0] + mark + letters[1:], code, space)}{after} it says"]
            unmapped = "1 beginbfchar <AE> <0020> endbfchar" if font == "Times-Roman" else ""
            self.write(f"in/{font}-{ord(mark):x}.pdf", document(unmapped, font, lines=lines))
        rows = self.rows("in")
        self.assertEqual(len(rows), 2 * len(marks))
        for row in rows:
            with self.subTest(row["source"]):
                found = set(row["text"].translate(dict.fromkeys(map(ord, marks[4:]))).splitlines()) - {""}
                self.assertEqual(found, {"Do not stiffle, it says", "Salfi has 555 and a fl here"})
                self.assertIsNone(row.get("remark"))

    def test_a_combining_mark_moves_no_word_boundary_wherever_it_is_drawn(self) -> None:
        # The code of "~" is an acute accent without an advance. A browser draws it before or after its letter.
        font = f"Courier/FirstChar 32/LastChar 126/Widths[{'600 ' * 94}0]"
        stated = "m\u0301".encode("utf-16-be").hex()
        for back, rise, is_first in itertools.product([100, 300, 500], [0, 7], [False, True]):
            mark = f"{rise} Ts [{back - 600 * is_first} (~) {600 * is_first - back}] TJ 0 Ts"
            drawn = f"{mark} (m) Tj" if is_first else f"(m) Tj {mark}"
            span = f") Tj /Span<</ActualText<FEFF{stated}>>> BDC {drawn} EMC ("
            lines = [f"The su{span} of a {span}an is a nu{span}ber"]
            page = document("1 beginbfchar <7e> <0301> endbfchar", font, lines=lines)
            self.write(f"in/{back}-{rise}-{is_first}.pdf", page)
        found = [unicodedata.normalize("NFC", row["text"].strip()) for row in self.rows("in")]
        self.assertEqual(found, ["The su\u1e3f of a \u1e3fan is a nu\u1e3fber"] * 12)

    def test_a_mirrored_sign_does_not_contradict_its_actual_text(self) -> None:
        opening, closing, greater = (f") Tj /Span<</ActualText<FEFF00{stated}>>> BDC <{drawn}> Tj EMC ("
                                     for stated, drawn in (("28", "29"), ("29", "28"), ("3E", "3C")))
        mapped = "1 beginbfrange <61> <7a> <05d0> endbfrange"
        page = document(mapped, "Courier", lines=[f"65 {greater} {closing}fdg{opening} cbg"])
        [row] = self.rows(self.write("in.pdf", page))
        self.assertEqual(row["text"].strip(), "\u05d6\u05d1\u05d2 (\u05d6\u05d3\u05d5) > 65")
        self.assertNotIn("ActualText", row.get("remark") or "")

    def test_a_type_3_font_of_few_glyphs_and_a_small_em_keeps_its_numbers_apart(self) -> None:
        rows = "".join(f"[({row.replace(' ', ') -110 (')})] TJ T* " for row in ("1850 120 15", "1851 205 18"))
        self.write("in.pdf", type_3(f"BT /T 34 Tf 14 TL 20 60 Td {rows} ET", 0.35, dict.fromkeys(b"01258", 600)))
        self.assertEqual(self.rows("in.pdf")[0]["text"].splitlines(), ["1850 120 15", "1851 205 18"])
