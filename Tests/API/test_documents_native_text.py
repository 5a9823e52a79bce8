"""A PDF's own text survives the ways in which programs write it, and is never replaced by less in silence."""

from __future__ import annotations

import itertools
import math
import re

from PIL import ImageFont
from reportlab.pdfbase.pdfmetrics import registerFont, stringWidth
from reportlab.pdfbase.ttfonts import TTFont
from reportlab.pdfgen.canvas import Canvas

from documents import DocumentTest, image, pdf, png, stream, tool, typeset

# No model reads these from pixels.
EXACT = "Kjrgrd IO01-l1O0"
SHOWN = f"BT /F 12 Tf ({EXACT}) Tj ET"
PICTURE = "/XObject<</I 5 0 R>>"


def jpeg(data: bytes) -> bytes:
    return stream("/Subtype/Image/Width 800/Height 200/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode", data)


def scanned(shown: str, layer: str, font: str = "Helvetica") -> bytes:
    """A scan of the drawing `shown`, with the text `layer` as its OCR layer."""
    scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(shown, font=font)))
    return pdf(f"3 Tr {layer} 288 0 0 72 0 0 cm /I Do", scan, resources=PICTURE, font=font)


class NativeTextTests(DocumentTest):
    def test_words_are_exact_however_they_are_drawn(self) -> None:
        flat = "/FontDescriptor<</FontName/Helvetica/Flags 32/Ascent 20/Descent -200>>"
        font = f"<</Type/Font/Subtype/Type1/BaseFont/Helvetica{flat}>>".encode()
        form = "/Subtype/Form/BBox[0 -9 200 72]"
        step = f"{math.cos(0.1):f} {-math.sin(0.1):f} {math.sin(0.1):f} {math.cos(0.1):f} 6.7 0 cm "
        curve = step.join(f"BT /F 12 Tf ({letter}) Tj ET " for letter in "dnubp 1841")
        values = pdf("BT /F 12 Tf 12 50 Td (42) Tj 0 -36 Td (7) Tj 60 0 Td (1) Tj 60 0 Td (M) Tj ET")
        cells = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=values))
        bar = pdf("0 0 0.4 rg 8 30 130 18 re f 1 g BT /F 12 Tf 12 35 Td (Payment overdue) Tj ET")
        banner = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=bar))
        line = "BT /F 8 Tf 12 30 Td (social card filling in 1250 until April) Tj ET"
        stamp = "q 1 0 0 rg 1 0 0 RG 4 w BT /F 60 Tf 2 Tr 0.98 0.2 -0.2 0.98 14 2 Tm (PAID) Tj ET Q"
        span = "BT /F 12 Tf 12 40 Td /Span<</ActualText(\\tMiller filed)>>BDC [( )-5000(Miller \\256led)] TJ EMC ET"
        stated = "BT /F 12 Tf 20 TL 12 40 Td /Span<</ActualText({})>>BDC {} EMC ET".format
        amount = "BT /F 9 Tf 12 30 Td (social 1250 net) Tj ET"
        cases = {
            "wrapped-actual-text": (
                pdf(stated(f"paid to Miller {EXACT}", f"(paid to Miller) Tj ({EXACT}) '")),
                f"paid to Miller {EXACT}",
            ),
            "wrapped-and-redacted": (
                pdf(stated("to Miller on Monday", "(to) Tj 0 -20 Td (Miller on Monday) Tj") + " 10 16 32 15 re f"),
                "to on Monday",
            ),
            "full-stop-mapped-to-a-space": (
                pdf(
                    "BT /F 12 Tf 12 40 Td (see harbour) Tj @ (org today) Tj @ ET".replace(
                        "@", "/Span<</ActualText(.)>>BDC (.) Tj EMC"
                    ),
                    b"<</Type/Font/Subtype/Type1/BaseFont/Courier/ToUnicode 6 0 R>>",
                    stream("", b"1 beginbfchar <2e> <0020> endbfchar"),
                    resources="/Font<</F 5 0 R>>",
                ),
                "see harbour.org today.",
            ),
            "corrected-numbers": (pdf(stated("INV1234 of 25", "(INV1235 of 25) Tj")), "INV1235 of 25"),
            "short-mask": (pdf(stated("paid Miller", "(paid XX) Tj")), "paid XX"),
            "abbreviated": (pdf(stated("paid Miller", "(paid M.) Tj")), "paid M."),
            "signs-after-white-digits": (
                pdf("BT /F 12 Tf 9 30 Td 1 g (0) Tj 0 g (-25 ) Tj 1 g (0) Tj 0 g (.75 ) Tj 1 g (0-) Tj 0 g (44) Tj ET"),
                "-25 .75 44",
            ),
            "under-a-frame": (pdf(f"{amount} 1 0 0 RG 4 w 28 10 70 50 re S"), "social 1250 net"),
            "under-a-marker": (pdf(f"{amount} 12 0 0 12 0 0 cm 4.42 2.75 m 4.9 2.75 l S"), "social 125 net"),
            "under-a-scribble": (pdf(f"{amount} 4 w 37 30 m 59 30 l 37 34 m 59 34 l 37 37 m 59 37 l S"), "social net"),
            "on-a-watermark": (pdf(f"{stamp} {line}"), "social card filling in 1250 until April PAID"),
            "stamped-redaction": (pdf(f"{line} 80 26 20 13 re f {stamp}"), "social card filling in until April PAID"),
            "indented-actual-text": (pdf(span), "Miller filed"),
            "redacted-actual-text": (pdf(f"{span} 74 36 31 15 re f"), "filed"),
            "light-on-a-dark-picture": (
                pdf(
                    f"q 288 0 0 72 0 0 cm /I Do Q 1 0 0 1 12 150 cm {SHOWN}", banner, resources=PICTURE, size="288 170"
                ),
                f"{EXACT} Payment overdue",
            ),
            "narrow-field": (
                pdf(
                    "",
                    b"<</Subtype/Widget/FT/Tx/T(a)/V(1250000 net)/F 4/Rect[12 30 46 50]/AP<</N 6 0 R>>>>",
                    stream(
                        "/Subtype/Form/BBox[0 0 34 20]/Resources<</Font<</F 7 0 R>>>>",
                        b"BT /F 12 Tf 2 6 Td (1250000 net) Tj ET",
                    ),
                    font.replace(flat.encode(), b""),
                    page="/Annots[5 0 R]",
                    catalog="/AcroForm<</Fields[5 0 R]>>",
                ),
                "1250000 net",
            ),
            "list-box": (
                pdf(
                    "",
                    b"<</Subtype/Widget/FT/Ch/T(a)/V(York)/F 4/Rect[12 30 72 50]/AP<</N 6 0 R>>>>",
                    stream(
                        "/Subtype/Form/BBox[0 0 60 20]/Resources<</Font<</F 7 0 R>>>>",
                        b"BT /F 12 Tf 2 6 Td (York) Tj 0 -20 Td (Leeds) Tj ET",
                    ),
                    font.replace(flat.encode(), b""),
                    page="/Annots[5 0 R]",
                    catalog="/AcroForm<</Fields[5 0 R]>>",
                ),
                "York",
            ),
            "partly-covered": (pdf("BT /F 12 Tf 12 40 Td (1250000) Tj ET 45 30 40 30 re f"), "12500"),
            "zero-advance": (
                pdf(
                    "BT /F 12 Tf 12 40 Td (6) Tj ET",
                    b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/FirstChar 54/LastChar 54/Widths[0]>>",
                    resources="/Font<</F 5 0 R>>",
                ),
                "6",
            ),
            "values-in-a-picture": (
                pdf(f"q 288 0 0 72 0 0 cm /I Do Q 1 0 0 1 12 150 cm {SHOWN}", cells, resources=PICTURE, size="288 170"),
                f"{EXACT} 42 7 1 M",
            ),
            "curve": (pdf(f"0.9 0.43 -0.43 0.9 12 30 cm {curve}"), "dnubp 1841"),
            "faint": (pdf("1 1 0.945 rg 0 0 288 72 re f 1 g BT /F 8 Tf 12 40 Td (Millinium) Tj ET"), "Millinium"),
            "upside-down-mirror": (pdf(f"1 0 0 -1 12 40 cm {SHOWN}"), EXACT),
            "mirror": (pdf(f"1 0 0 1 200 40 cm -100 Tz {SHOWN}"), EXACT),
            "flat-boxes": (
                pdf(
                    "1 0 0 1 12 40 cm /I Do",
                    stream(f"{form}/Resources<</Font<</F 6 0 R>>>>", SHOWN.encode()),
                    font,
                    resources=PICTURE,
                ),
                EXACT,
            ),
            "actual-text-outlasts-its-font": (
                pdf(
                    "/Span<</ActualText(\\376\\377\\0\\7\\0K)>>BDC q 1 0 0 1 12 40 cm BT /F 12 Tf (K) Tj ET Q EMC "
                    f"1 0 0 1 20 40 cm BT /G 12 Tf ({EXACT[1:]}) Tj ET",
                    font.replace(flat.encode(), b""),
                    resources="/Font<</F 5 0 R/G 5 0 R>>",
                ),
                EXACT,
            ),
            "slanted-form-twice": (
                pdf(
                    "1 0 0 1 12 12 cm /I Do 1 0 0 1 140 0 cm /I Do",
                    stream(form, f"0.94 0.34 -0.34 0.94 0 0 cm {SHOWN}".encode()),
                    resources=PICTURE,
                ),
                f"{EXACT} {EXACT}",
            ),
            "after-5-mb": (pdf(f"%{'-' * 5_000_000}\n1 0 0 1 12 40 cm {SHOWN}"), EXACT),
            "after-many-forms": (
                pdf(
                    "/I Do " * 2_001 + "1 0 0 1 12 40 cm /J Do",
                    stream(form, b""),
                    stream(form, SHOWN.encode()),
                    resources="/XObject<</I 5 0 R/J 6 0 R>>",
                ),
                EXACT,
            ),
            "painted-through-a-clip": (
                pdf(f"BT /F 12 Tf 12 10 Td (Other words) Tj ET 1 0 0 1 12 40 cm 7 Tr {SHOWN} -12 -40 288 72 re f"),
                f"{EXACT} Other words",
            ),
            "painted-through-a-mask": (
                pdf(
                    "1 0 0 1 12 40 cm /S gs 0 -9 200 30 re f",
                    stream(f"{form}/Group<</S/Transparency/CS/DeviceGray>>", f"1 g {SHOWN}".encode()),
                    resources="/ExtGState<</S<</SMask<</S/Luminosity/G 5 0 R>>>>>>",
                ),
                EXACT,
            ),
            "no-font-has-the-letters-and-two-words-are-hidden": (
                pdf(
                    "BT /F 12 Tf 12 40 Td <0102> Tj 60 0 Td <0201> Tj 1 g 60 0 Td <0202> Tj ET 0 g 70 35 30 18 re f",
                    b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/FirstChar 1/LastChar 2/Widths[600 600]"
                    b"/Encoding<</Differences[1/uni1000/uni1001]>>>>",
                    resources="/Font<</F 5 0 R>>",
                ),
                "\u1000\u1001",
            ),
            "clipped-under-an-equal-digit": (
                pdf("q 0 0 50 72 re W n BT /F 12 Tf 99 40 Td (154) Tj ET Q BT /F 12 Tf 100 40 Td (26409) Tj ET"),
                "26409",
            ),
        }
        for name, (content, _) in cases.items():
            self.write(f"in/{name}.pdf", content)
        for name, row in zip(sorted(cases), self.rows("in"), strict=True):
            with self.subTest(name):
                self.assertEqual(row["text"].split(), cases[name][1].split())
                if name == "partly-covered":
                    self.assertRegex(row.get("remark") or "", "left out as covered.*: 1")

    def test_better_quality_keeps_the_values_of_a_picture(self) -> None:
        values = pdf("BT /F 12 Tf 12 50 Td (0) Tj 60 0 Td (1) Tj 60 0 Td (M) Tj 60 0 Td (I) Tj ET")
        cells = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=values))
        page = pdf(f"q 288 0 0 72 0 0 cm /I Do Q 1 0 0 1 12 150 cm {SHOWN}", cells, resources=PICTURE, size="288 170")
        result = self.ocr("run", self.write("in.pdf", page), "--quality", "better")
        self.assertEqual(result.stdout.split(), f"{EXACT} 0 1 M I".split())

    def test_what_is_drawn_counts_where_an_actual_text_differs(self) -> None:
        changes = [("1250", "12.50"), ("5", "7"), ("$120", "-$120"), (">5", "<5"), ("500", "-"), ("not due", "due")]
        changes += [("11/2", "1 1/2"), ("1 23", "12 3"), ("12 50", "1250"), ("15 \\265g", "1.5 mg")]
        changes += [("5 to 10 \\265g", "10 to 5 mg"), ("no \\265g", "mg"), ("S\\370by 12b", "Saby 12a")]
        changes += [("Beth", "Ben")]
        span = "/Span<</ActualText(paid Miller)>>BDC (paid {}) Tj EMC ET"
        for content, text in [
            (span.format("XXXXX"), "paid XXXXX"),
            (span.format("[withheld]"), "paid [withheld]"),
            (span.format("#####"), "paid #####"),
            *(
                (f"/Span<</ActualText(paid {stale})>>BDC (paid {drawn}) Tj EMC ET", f"paid {drawn}")
                for stale, drawn in changes
            ),
            ("(Mr ) Tj /Span<</ActualText( )>>BDC (S\\371ren) Tj EMC ( paid) Tj ET", "Mr Søren paid"),
            ("(Due ) Tj /Span<</ActualText()>>BDC (-) Tj EMC (120 now) Tj ET", "Due -120 now"),
            ("(Due ) Tj /Span<</ActualText<feff200b>>>BDC (-) Tj EMC (120 now) Tj ET", "Due -120 now"),
            ("(Due -) Tj /Span<</ActualText<feff2060>>>BDC ( ) Tj EMC [278(120 now)] TJ ET", "Due -120 now"),
            ("/Span<</ActualText(OPEN)>>BDC (OPEN) Tj EMC [( )200(DATA now)] TJ ET", "OPEN DATA now"),
            (span.format("Millar"), "paid Millar"),
            ("(1250 net) Tj /F 22 Tf 0 -3 Td (XX) Tj ET", "1250"),
            ("(Total ) Tj 1 g (-) Tj 0 g (1250) Tj ET", "1250"),
            ("(Total - 1250) Tj ET 1.5 w 10 33.3 m 90 33.3 l S", "- 1250"),
        ]:
            with self.subTest(content):
                result = self.ocr("run", self.write("in.pdf", pdf(f"BT /F 12 Tf 12 30 Td {content}")))
                self.assertIn(text, result.stdout)

    def test_right_to_left_ligatures_are_in_reading_order(self) -> None:
        def units(text: str) -> str:
            return text.encode("utf-16-be").hex()

        glyphs = {"a": "\u0627", "l": "ل", "b": "ب", "m": "لم", "v": "لَا", "w": "لله", "y": "?"}
        single = "".join(f"<{ord(code):02x}> <{units(text)}> " for code, text in glyphs.items())
        ranges = f"<63> <64> <{units('لآ')}> <65> <65> [<{units('لا')}>]"
        cmap = f"1 begincodespacerange <00> <ff> endcodespacerange 7 beginbfchar {single} endbfchar"
        cmap += f" 2 beginbfrange {ranges} endbfrange"
        font = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica-Oblique/ToUnicode 6 0 R>>"
        # As they stand on the page.
        words = {
            "bla": "الب",
            "bma": "المب",
            "vb": "بلَا",
            "wa": "الله",
            "bca": "الآب",
            "bda": "الأب",
            "eb": "بلا",
        }
        drawing = (
            "".join(f"({codes}) ' " for codes in words) + f"T* /Span<</ActualText<feff{units('سلام')}>>>BDC (yy) Tj EMC"
        )
        content = pdf(f"BT 3 Tr /F 12 Tf 20 TL 40 200 Td {drawing} ET", font, stream("", cmap.encode()), size="100 200")
        inline = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>"
        source = self.write("in.pdf", content.replace(inline, b" 5 0 R".ljust(len(inline))))
        # A layer that is kept needs no Arabic font.
        kept = self.ocr("run", source, "--existing-text", "keep").stdout
        self.assertEqual(kept.split(), [*words.values(), "سلام"])

    def test_a_typewritten_register_keeps_its_rows_where_an_entry_fills_its_column(self) -> None:
        rows = [
            "No. Name          Born Died Place",
            "  1 Abbott, Mary  1801 1870 Leeds",
            "  2 Brown, John   1802 1871 York",
        ]
        rows += ["  3 Clark, Edward 1803 1872 Hull", "  4 Davies, Ann   1804 1873 Bath", "  5 Evans, Thomas 1805 1874"]
        rows += ["  6 Foster, Jane  1806 1875 Ely", "  7 Green, Peter  1807 1876", "  8 Hill, Susan   1808 1877"]
        drawing = "BT /F 9 Tf 11 TL 40 150 Td " + "".join(f"({row}) ' " for row in rows) + "ET"
        source = self.write("in.pdf", pdf(drawing, size="420 170", font="Courier"))
        for quality in ("plain", "better"):
            with self.subTest(quality):
                lines = self.ocr("run", source, "--quality", quality).stdout.splitlines()
                self.assertEqual([line.split() for line in lines if line], [row.split() for row in rows])

    def test_a_scan_is_read_at_the_resolution_of_its_mask(self) -> None:
        page = pdf("BT /F 8 Tf 12 30 Td (we meet at night) Tj ET")
        samples = tool("pdftoppm", "-r", "300", "-mono", "-", given=page).split(b"\n", 2)[2]
        for key, kind in ("SMask", "/ColorSpace/DeviceGray"), ("Mask", "/ImageMask true/Decode[1 0]"):
            ink = stream(
                f"/Subtype/Image/Width 200/Height 50/BitsPerComponent 8/ColorSpace/DeviceGray/{key} 6 0 R", bytes(10000)
            )
            mask = stream(f"/Subtype/Image/Width 1200/Height 300/BitsPerComponent 1{kind}", samples)
            scan = self.write(f"{key}.pdf", pdf("288 0 0 72 0 0 cm /I Do", ink, mask, resources=PICTURE))
            self.assertEqual(self.ocr("run", scan).stdout.strip(), "we meet at night")

    def test_a_dash_for_nil_stays_in_its_column(self) -> None:
        rows = [["Item", "2021", "2022", "2023"], ["Revenue", "1200", "1340", "1410"], ["Interest", "-", "125", "130"]]
        rows += [["Grants", "870", "-", "910"], ["Taxes", "450", "520", "-"], ["Total", "2520", "1985", "2450"]]
        cells = "".join("".join(f"({cell}) Tj 70 0 Td " for cell in row) + "-280 -20 Td " for row in rows)
        source = self.write("in.pdf", pdf(f"BT /F 12 Tf 20 120 Td {cells} ET", size="300 150"))
        lines = self.ocr("run", source, "--quality", "better").stdout.splitlines()
        self.assertEqual([line.split("\t") for line in lines], rows)

    def test_a_minus_sign_is_no_part_of_a_leader(self) -> None:
        rows = {"Balance:": "-25", "Interest:": "-12", "Charges:": "- 370", "Total" + "." * 20: "-48", "Rent:": "560"}
        rows |= {"Fees:": "-    75", "Dues:": "12.50   -"}
        cells = "".join(f"({name}) Tj 104 0 Td ({value}) Tj -104 -20 Td " for name, value in rows.items())
        page = pdf(f"BT /F 12 Tf 20 120 Td {cells} ET", size="200 150")
        source = self.write("in.png", tool("pdftoppm", "-r", "300", "-png", "-", given=page))
        lines = self.ocr("run", source, "--quality", "better").stdout.strip().splitlines()
        self.assertEqual([line.split("\t")[1] for line in lines], [" ".join(own.split()) for own in rows.values()])

    def test_two_readings_of_a_row_do_not_repeat_a_word(self) -> None:
        names = ["Balance:", "Interest:", "Charges:", "Total" + "." * 20, "Rent:"]
        rows = zip(names, ["25-", "125 -", "- .75", "\\261 48", "560"], strict=True)
        cells = "".join(f"({name}) Tj 104 0 Td ({value}) Tj 60 0 Td (paid) Tj -164 -20 Td " for name, value in rows)
        page = pdf(f"BT /F 12 Tf 20 100 Td {cells} ET", size="250 130")
        source = self.write("in.png", tool("pdftoppm", "-r", "300", "-png", "-", given=page))
        self.assertRegex(self.ocr("run", source, "--quality", "better").stdout, "\nTotal\t[-–—] ?48\t")

    def test_small_print_is_read_at_the_resolution_of_its_picture(self) -> None:
        drawing = f"q 48 0 0 12 12 10 cm /I Do Q 1 0 0 1 12 50 cm {SHOWN}"
        source = self.write("in.pdf", pdf(drawing, jpeg(image("anchor", "-jpeg")), resources=PICTURE))
        expected = f"{EXACT} The register lists the anchor today and nothing else of value"
        self.assertEqual(self.ocr("run", source).stdout.split(), expected.split())

    def test_a_word_under_its_own_picture_is_in_the_searchable_pdf_once(self) -> None:
        drawing = f"q 1 0 0 1 12 150 cm {SHOWN} Q BT /F 17 Tf 137 44 Td (anchor) Tj ET 288 0 0 72 0 0 cm /I Do"
        source = self.write("in.pdf", pdf(drawing, jpeg(image("anchor", "-jpeg")), resources=PICTURE, size="288 170"))
        self.ocr("run", source, "-o", "out.pdf")
        text = tool("pdftotext", "-raw", self.folder / "out.pdf", "-")
        self.assertEqual((text.count(b"anchor"), text.count(b"register")), (1, 1))

    def test_a_layer_in_another_script_is_kept_unless_its_scan_is_read_well(self) -> None:
        greek = typeset("anchor").replace(b"Helvetica", b"Symbol   ")
        lines = "(The register lists the anchor today) Tj 0 -22 Td (and nothing else of value at all today) Tj"
        scans = {"a": tool("pdftoppm", "-r", "200", "-jpeg", "-", given=greek), "b": image("anchor", "-jpeg")}
        for name, scan in scans.items():
            content = pdf(
                f"q 288 0 0 72 0 0 cm /I Do Q BT 3 Tr /F 14 Tf 12 44 Td {lines} ET", jpeg(scan), resources=PICTURE
            )
            self.write(f"in/{name}.pdf", content.replace(b"Helvetica", b"Symbol   "))
        kept, replaced = self.rows("in")
        self.assertIn("λιστσ", kept["text"])
        self.assertIn("kept unchecked", kept["remark"])
        self.assertIn("lists", replaced["text"])
        self.assertIn("OCR layer", replaced["remark"])

    def test_a_layer_is_kept_where_recognition_fails_and_differences_are_counted(self) -> None:
        text = "BT /F 14 Tf 12 50 Td (This register lists every anchor) Tj 0 -30 Td (which went with {}) Tj ET".format
        inverted = f"q -1 0 0 -1 288 72 cm {text('those ships')} Q"
        self.write("in/a.pdf", scanned(inverted, inverted))
        self.write("in/b.pdf", scanned(text("1250 ships"), text("1350 ships")))
        years = "q -1 0 0 -1 288 72 cm BT /F 14 Tf 12 50 Td (1869 1908 1866 1890) Tj ET Q "
        self.write("in/c.pdf", scanned(years + "BT /F 14 Tf 12 50 Td (Cancelled by order) Tj ET", years))
        self.write("in/d.pdf", scanned(f"0.3 g 70 0 218 72 re f 0 g {text('those ships')}", text("those ships")))
        kept, reread, noted, shaded = self.rows("in")
        self.assertEqual(shaded["text"].split(), kept["text"].split())
        self.assertCountEqual(noted["text"].split(), ["1869", "1908", "1866", "1890", "Cancelled", "by", "order"])
        self.assertIn("register lists every anchor", kept["text"])
        self.assertIn("the new reading is worse", kept["remark"])
        self.assertIn("1250", reread["text"])
        self.assertRegex(reread["remark"], "read differently.*: 1$")

    def test_a_kept_layer_that_misses_its_scan_has_each_clear_word_once(self) -> None:
        struck = ["Former members were these several", "companies along with their agents"]
        struck += ["which have since left this trade", "before these pages were written"]
        clear = ["Crowley Maritime Company from Oakland", "Evergreen Marine Republic of China"]

        def text(lines: list[str], width: int = 100) -> str:
            return f"BT /F 8 Tf {width} Tz 11 TL 12 73 Td " + " ".join(f"({line}) '" for line in lines) + " ET "
        # Recognition fails on the lines that are struck through, so the layer is preferred.
        shown = text(struck + clear) + "".join(f"0.35 w 12 {y} m 150 {y} l S " for y in (63.5, 52.5, 41.5, 30.5))
        layers = {f"width{width}": text(struck + clear, width) for width in (80, 116, 120)}
        layers["lower"] = f"q 1 0 0 1 0 -11 cm {text(struck + clear)} Q"
        for name, layer in layers.items():
            self.write(f"in/{name}.pdf", scanned(shown, layer))
        ran = self.ocr("run", "in", "--to", "out", "--format", "text,pdf")
        self.assertIn("the new reading is worse", ran.stderr)
        for name in layers:
            written = tool("pdftotext", self.folder / f"out/{name}.pdf.pdf", "-").decode()
            for own in written, (self.folder / f"out/{name}.pdf.txt").read_text():
                with self.subTest(name):
                    self.assertEqual({own.split().count(word) for word in " ".join(clear).split()}, {1}, own)

    def test_visible_text_beside_a_kept_layer_is_there_once(self) -> None:
        text = "BT /F 14 Tf 12 50 Td (This register lists every anchor) Tj 0 -20 Td (which went with ships) Tj ET"
        inverted = f"q -1 0 0 -1 288 72 cm {text} Q"
        stamp = "q 0 Tr BT /F 9 Tf 12 60 Td (Received yesterday) Tj ET Q"
        scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(inverted)))
        drawing = f"q 3 Tr {inverted} 288 0 0 72 0 0 cm /I Do Q {stamp}"
        [row] = self.rows(self.write("in.pdf", pdf(drawing, scan, resources=PICTURE)))
        self.assertIn("kept unchecked", row["remark"])
        self.assertEqual(row["text"].count("Received"), 1, row["text"])

    def test_a_kept_layer_has_numbers_that_touch_other_marks(self) -> None:
        text = "BT /F 14 Tf 12 50 Td (The register lists the anchor and the rope) Tj 0 -30 Td ({}) Tj ET".format
        layer = text("anchor") + " BT /F 14 Tf 109 20 Td (2016) Tj ET "
        leaders = "1 w 80 25 m 108 25 l 138 25 m 170 25 l S"
        [row] = self.rows(self.write("in.pdf", scanned(layer + leaders, layer, "Symbol")))
        self.assertIn("2016", row["text"])

    def test_unread_words_on_a_dark_bar_are_counted(self) -> None:
        first = "BT /F 12 Tf 12 56 Td (The register lists the anchor and the rope) Tj ET "
        first += "BT /F 12 Tf 12 8 Td (and nothing else of value was there) Tj ET "
        second = "BT /F 12 Tf 12 32 Td (anchor barrel) Tj ET "
        for number, colour in enumerate(["0.1 0.1 0.1", "0.7 0 0"]):
            drawing = f"{first} {colour} rg 2 24 284 24 re f 1 g {second}"
            self.write(f"in/{number}.pdf", scanned(drawing, first + second, "Symbol"))
        for row in self.rows("in"):
            self.assertIn("covered, clipped or too faint: 2", row["remark"])

    def test_a_label_as_wide_as_its_word_does_not_undo_a_redaction(self) -> None:
        text = "BT /F 10 Tf 12 56 Td (The register lists the anchor and the rope) Tj "
        text += "0 -46 Td (and nothing else of value) Tj ET "
        line = "BT /F 12 Tf 12 32 Td (account) Tj 60 0 Td {} 70 0 Td 0 g (was closed) Tj ET".format
        for size in 9, 10:
            shown = f"{text} 68 27 62 17 re f " + line(f"1 g /F {size} Tf (REDACTED) Tj /F 12 Tf")
            self.write(f"in/{size}.pdf", scanned(shown, text + line("(48213977) Tj")))
        self.ocr("run", "in", "--to", "out", "--format", "text,pdf")
        for size in 9, 10:
            written = tool("pdftotext", self.folder / f"out/{size}.pdf.pdf", "-").decode()
            self.assertNotIn("48213977", written + (self.folder / f"out/{size}.pdf.txt").read_text())

    def test_the_layer_of_an_inverted_scan_does_not_replace_its_upright_reading(self) -> None:
        line = "The register of the port lists a new ship and its old owner"
        lines = f"({line}) ' " * 12
        scan = png(pdf(f"-1 0 0 -1 300 200 cm BT /F 10 Tf 14 TL 10 190 Td {lines} ET", size="300 200"), 250)
        self.ocr("run", self.write("scan.png", scan), "-o", "layered.pdf")
        [row] = self.rows("layered.pdf", "--quality", "auto")
        self.assertEqual(row["text"].split(), line.split() * 12)

    def test_a_layer_in_another_language_does_not_replace_the_accents_of_a_known_word(self) -> None:
        text = "BT /F 12 Tf 12 50 Td (Die Leute aus dem Dorf {} nicht mehr) Tj 0 -24 Td (mit der Bahn fahren) Tj ET"
        document = scanned(text.format("k\\366nnen"), text.format("k\\351nnen"), "Helvetica/Encoding/WinAnsiEncoding")
        [row] = self.rows(self.write("in.pdf", document), "-l", "deu")
        self.assertIn("können", row["text"])

    def test_text_on_a_picture_of_itself_is_there_once(self) -> None:
        lines = ["The register lists the anchor", f"{EXACT} paid 4,250", "and the bridge was repaired"]
        drawn = [f"BT /F 12 Tf 20 {52 - 18 * row} Td ({line}) Tj ET " for row, line in enumerate(lines)]
        scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf("".join(drawn))))
        for size in "288 72", "288 170":
            for shift in 0, 1.5:
                for count in 2, 3:
                    drawing = f"q 288 0 0 72 {shift} {-shift} cm /I Do Q {''.join(drawn[:count])}"
                    self.write(f"in/{size}-{shift}-{count}.pdf", pdf(drawing, scan, resources=PICTURE, size=size))
        words = " ".join(lines).split()
        for quality in "plain", "better":
            self.ocr("run", "in", "--to", quality, "--format", "text,pdf", "--quality", quality)
            for source in (self.folder / "in").iterdir():
                result = self.folder / quality / f"{source.name}.txt"
                self.assertEqual(result.read_text().split(), words, result)
                layer = tool("pdftotext", "-raw", result.with_suffix(".pdf"), "-").decode()
                self.assertCountEqual(layer.split(), words, result)

    def test_text_on_its_picture_is_there_once_if_the_model_misreads_it(self) -> None:
        font, text = "Helvetica/Encoding/WinAnsiEncoding", "Kjærgård på Ærø købte blåbær"
        line = f"BT /F 14 Tf 20 40 Td <{text.encode('cp1252').hex()}> Tj ET"
        scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(line, font=font)))
        (row,) = self.rows(self.write("in.pdf", pdf(f"q 288 0 0 72 0 0 cm /I Do Q {line}", scan, resources=PICTURE,
                                                    font=font)))
        self.assertEqual(row["text"].strip(), text)

    def test_a_drawing_that_touches_a_word_adds_nothing_to_it(self) -> None:
        labels = ["0.300", "0.6", "1250"]
        for gap, tick in itertools.product((1, 2, 2.5), (2, 3.5, 5)):
            drawing = f"0.8 w {60 + gap + tick} 11 m {60 + gap + tick} 55 l S "
            for row, label in enumerate(labels):
                y = 51 - 22 * row
                drawing += (f"BT /F 11 Tf {60 - stringWidth(label, 'Helvetica', 11):f} {y} Td ({label}) Tj ET "
                            f"{60 + gap} {y + 4} m {60 + gap + tick} {y + 4} l S ")
            self.write(f"in/{gap}-{tick}.pdf", pdf(drawing))
        self.assertEqual([row["text"].split() for row in self.rows("in")], 9 * [labels])

    def test_the_lines_of_a_mirrored_page_stay_in_order(self) -> None:
        lines = ["The harbour committee met on Tuesday", "and several members questioned the costs", "of the pier"]
        drawn = "".join(f"BT /F 12 Tf 20 {52 - 15 * row} Td ({line}) Tj ET " for row, line in enumerate(lines))
        for index, mirror in enumerate(("-1 0 0 1 288 0", "1 0 0 -1 0 72")):
            self.write(f"in/{index}.pdf", pdf(f"{mirror} cm {drawn}"))
        self.assertEqual([row["text"].split() for row in self.rows("in")], 2 * [" ".join(lines).split()])

    def test_a_name_under_solid_glyphs_of_its_own_style_stays_out(self) -> None:
        registerFont(TTFont("Sans", ImageFont.truetype("DejaVuSans.ttf").path))
        page = Canvas(str(self.folder / "in.pdf"), (288, 72), initialFontName="Sans", initialFontSize=11)
        page.drawString(20, 40, "The witness Johann Meier   was there")
        page.drawString(20 + page.stringWidth("The witness "), 40, "\u2588" * 9)
        page.save()
        (row,) = self.rows(self.folder / "in.pdf")
        self.assertEqual(row["text"].replace("\u2588", " ").split(), ["The", "witness", "was", "there"])

    def test_a_page_of_very_many_operators_keeps_only_its_visible_text(self) -> None:
        covered = " 0 g 18 16 60 16 re f 1 g ".join(
            f"BT /F 12 Tf 20 20 Td ({word}) Tj ET" for word in ("secret", "Gregory", "withheld"))
        drawing = f"{'0 g ' * 1_100_000} BT /F 12 Tf 20 50 Td ({EXACT}) Tj ET {covered}"
        (row,) = self.rows(self.write("in.pdf", pdf(drawing)))
        self.assertEqual(row["text"].split(), [*EXACT.split(), "withheld"])

    def test_a_stamp_covers_no_words_of_a_picture_although_other_text_repeats_it(self) -> None:
        lines = ["The harbour committee met on Tuesday", "Several members questioned the costs", "Nobody opposed it"]
        below, above = ([f"BT /F {size} Tf 20 {54 - 20 * row} Td ({line}) Tj ET " for row, line in enumerate(lines)]
                        for size in (12, 10.8))
        scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf("".join(below))))
        drawing = f"q 288 0 0 72 0 0 cm /I Do Q {below[0]} {above[1]} 1 0 0 rg BT /F 18 Tf 12 14 Td (CANCELLED) Tj ET"
        (row,) = self.rows(self.write("in.pdf", pdf(drawing, scan, resources=PICTURE)))
        self.assertCountEqual(row["text"].split(), [*" ".join(lines).split(), "CANCELLED"])

    def test_a_line_that_is_drawn_in_bands_is_there_once(self) -> None:
        line = "Erased Cases Reared 1 ears Snared Roses"
        # The upper band has only the tall characters, and poppler joins those of neighbouring words.
        spaced = "[" + "".join(f"({letter})" if letter != " " else "( )290 " for letter in line) + "] TJ"
        tall = re.sub(r"\([aenors]\)", "-600 ", spaced).replace("( )290", "-310")
        bands = [f"q 0 {band} re W n BT /F 11 Tf 9 41 Td {shown} ET Q "
                 for band, shown in (("47 288 10", tall), ("30 288 17", spaced))]
        for order in 1, -1:
            self.write(f"in/{order}.pdf", pdf("".join(bands[::order]), font="Courier"))
        self.assertEqual([row["text"].strip() for row in self.rows("in")], [line, line])

    def test_a_line_that_is_drawn_in_tiles_has_the_letters_on_their_boundaries_once(self) -> None:
        line, widths = "The committee owes 12500 dollars till March.", range(17, 120, 7)
        edges = [stringWidth(line[:end], "Helvetica", 12) for end in range(len(line) + 1)]
        for degrees, width in itertools.product((0, 8), widths):
            cosine, sine = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
            drawing = f"{cosine:f} {sine:f} {-sine:f} {cosine:f} 20 15 cm "
            for left in range(0, math.ceil(edges[-1]), width):
                own = [index for index in range(len(line)) if edges[index + 1] > left and edges[index] < left + width]
                drawing += (f"q {left} -5 {width} 20 re W n "
                            f"BT /F 12 Tf {edges[own[0]]:f} 0 Td ({line[own[0] : own[-1] + 1]}) Tj ET Q ")
            self.write(f"in/{degrees}-{width}.pdf", pdf(drawing))
        texts = {row["source"]: " ".join(row["text"].split()) for row in self.rows("in")}
        self.assertEqual(len(texts), 2 * len(widths))
        self.assertEqual({source: text for source, text in texts.items() if text != line}, {})

    def test_two_stamps_of_different_styles_on_one_line_stay_whole(self) -> None:
        stamps = {12: "Case 4:08-2214    Document 26    Page 1 of 2", 30: "Case 4:08-2214  Document 27  Page 1 of 2"}
        drawing = "".join(f"0.{left} g BT /F 12 Tf {left} 40 Td ({text}) Tj ET " for left, text in stamps.items())
        (row,) = self.rows(self.write("in.pdf", pdf(drawing)))
        for text in stamps.values():
            self.assertIn(" ".join(text.split()), " ".join(row["text"].split()))

    def test_a_layer_survives_however_its_scan_is_drawn(self) -> None:
        # The scan is too faint for OCR in its second line, and has a bar over the last word.
        shown = "BT /F 14 Tf 12 44 Td (The anchor is here) Tj"
        marks = pdf(f"{shown} 0.85 g 0 -24 Td (buried at Ashford 4) Tj ET 0 g 190 12 70 24 re f")
        scan = tool("pdftoppm", "-r", "200", "-jpeg", "-", given=marks)
        layer = f"{shown} 0 -24 Td (buried at Ashford 4) Tj 190 0 Td (secret) Tj ET"
        drawn = "288 0 0 72 0 0 cm /I Do"
        tile = f"/PatternType 1/PaintType 1/TilingType 1/BBox[0 0 288 72]/XStep 288/YStep 72/Resources<<{PICTURE}>>"
        inline = f"BI /W 800 /H 200 /CS /RGB /BPC 8 /F [/AHx /DCT] ID {scan.hex()}> EI"
        cases = {
            "inline": (f"{layer} 288 0 0 72 0 0 cm {inline}", "288 72"),
            "margin": (f"{layer} {drawn}", "300 80"),
            "pattern": (f"{layer} /Pattern cs /P scn 0 0 288 72 re f", "288 72"),
            "small": (f"{layer} {drawn}", "288 170"),
            "turned": (f"0 -1 1 0 0 288 cm {layer} {drawn}", "80 300"),
            "unpainted": (f"3 Tr {layer} {drawn}", "288 72"),
        }
        for name, (drawing, size) in cases.items():
            resources = f"{PICTURE}/Pattern<</P 6 0 R>>"
            content = pdf(drawing, jpeg(scan), stream(tile, drawn.encode()), resources=resources, size=size)
            self.write(f"in/{name}.pdf", content)
        self.ocr("run", "in", "--to", "out", "--format", "pdf")
        self.ocr("run", "in", "--to", "kept", "--existing-text", "keep")
        expected = ["The", "anchor", "is", "here", "buried", "at", "Ashford", "4"]
        for name, row in zip(cases, self.rows("in"), strict=True):
            with self.subTest(name):
                self.assertEqual(row["text"].split(), expected)
                self.assertIn("covered, clipped or too faint: 1", row["remark"])
                written = tool("pdftotext", next((self.folder / "out").rglob(f"{name}*")), "-")
                self.assertEqual(written.decode().split(), expected)
                self.assertEqual(next((self.folder / "kept").rglob(f"{name}*")).read_text().split()[:8], expected)

    def test_redacted_words_of_a_layer_are_in_no_output(self) -> None:
        shown = "BT /F 14 Tf 12 50 Td (The register lists the anchor today) Tj"
        label = "BT /F 11 Tf 30 20 Td (b6) Tj ET"
        # Labelled boxes in black and white, hatching and white-out.
        boxes = f"8 12 60 24 re f 1 g {label} 0 g 1 0 0 1 70 0 cm {label} 30 w [1 3] 0 d 78 24 m 140 24 l S"
        layer = f"3 Tr {shown} 0 -30 Td {'(1841762) Tj 70 0 Td ' * 4} ET"
        fonts = {"Helvetica": "lists", "Symbol": "λιστσ"}
        for font in fonts:
            scan = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(f"{shown} ET {boxes}", font=font)))
            self.write(f"in/{font}.pdf", pdf(f"{layer} 288 0 0 72 0 0 cm /I Do", scan, resources=PICTURE, font=font))
        self.ocr("run", "in", "--to", "out", "--format", "text,pdf")
        for font, word in fonts.items():
            written = tool("pdftotext", next((self.folder / "out").rglob(f"{font}*.pdf")), "-").decode()
            for text in written, next((self.folder / "out").rglob(f"{font}*.txt")).read_text():
                with self.subTest(font):
                    self.assertEqual((text.count(word), text.count("1841762")), (1, 0))

    def test_a_word_beside_an_unmapped_sign_is_once_in_the_searchable_pdf(self) -> None:
        font = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica/ToUnicode 6 0 R>>"
        signs = stream("", b"2 beginbfchar <28> <0010> <29> <0011> endbfchar")
        drawing = "BT /F 14 Tf 12 40 Td (The register lists the \\(anchor\\) today) Tj ET"
        self.write("in.pdf", pdf(drawing, font, signs, resources="/Font<</F 5 0 R>>"))
        self.ocr("run", "in.pdf", "--to", "out", "--format", "text,pdf")
        self.assertIn("(anchor)", (self.folder / "out/in.pdf.txt").read_text())
        self.assertEqual(tool("pdftotext", "-raw", self.folder / "out/in.pdf.pdf", "-").count(b"anchor"), 1)

    def test_text_under_a_picture_is_kept_only_if_it_is_the_layer_of_a_scan(self) -> None:
        words = "The register lists every anchor"
        line = "BT /F 16 Tf {} Tm ({}) Tj ET ".format
        upright, inverted = "1 0 0 1 12 30", "-1 0 0 -1 276 40"
        # With its letters reversed, a picture has strokes that fit the text, but none of its words.
        cases = {"covered": (upright, " ".join(word[::-1] for word in words.split())), "scan": (inverted, words)}
        for name, (matrix, pictured) in cases.items():
            picture = jpeg(tool("pdftoppm", "-r", "200", "-jpeg", "-", given=pdf(line(matrix, pictured))))
            self.write(f"in/{name}.pdf", pdf(f"{line(matrix, words)} 288 0 0 72 0 0 cm /I Do", picture,
                                             resources=PICTURE))
        self.assertEqual(["register" in row["text"] for row in self.rows("in")], [False, True])

    def test_the_overflow_of_a_field_is_not_mixed_into_other_text(self) -> None:
        field = b"<</Type/Annot/Subtype/Widget/FT/Tx/T(a)/F 4/Rect[60 45 158 63]/AP<</N 6 0 R>>>>"
        fonts = "/Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>"
        for start, position in ("0 -20 Td", "12 30"), ("100 0 Td", "170 50"):
            value = f"BT /F 12 Tf 4 5 Td (Leave the parcel) Tj {start} (with number nine) Tj ET".encode()
            look = stream(f"/Subtype/Form/BBox[0 0 98 18]{fonts}", value)
            drawing = f"BT /F 12 Tf {position} Td (Name: Anna Miller) Tj ET"
            form = pdf(drawing, field, look, page="/Annots[5 0 R]", catalog="/AcroForm<</Fields[5 0 R]>>")
            [row] = self.rows(self.write("in.pdf", form))
            self.assertEqual(sorted(re.findall("Leave the parcel|Name: Anna Miller|\\S+", row["text"])),
                             ["Leave the parcel", "Name: Anna Miller"])
            self.assertIn("clipped", row["remark"])

    def test_text_that_was_whited_out_and_retyped_is_left_out(self) -> None:
        heights = range(128, 141)
        for y in heights:
            line = f"BT /F 11 Tf 20 {y} Td (Date of issue: {{}}) Tj ET ".format
            drawing = line("12 March 2021") + f"1 g 15 {y - 4} 200 14 re f 0 g " + line("15 March 2023")
            self.write(f"in/{y}.pdf", pdf(drawing, size="400 200"))
        texts = [row["text"].strip() for row in self.rows("in")]
        self.assertEqual(texts, ["Date of issue: 15 March 2023"] * len(heights))

    def test_words_on_a_curve_are_whole_and_in_order(self) -> None:
        text, radii = "Happy birthday dear Sally", (70, 110, 300, 900)
        for radius in radii:
            drawing = ""
            for index, letter in enumerate(text):
                angle = (index - 12) * 8.4 / radius
                cosine, sine = math.cos(angle), math.sin(angle)
                x, y = 144 + radius * sine, 110 - radius * (1 - cosine)
                matrix = f"{cosine:f} {-sine:f} {sine:f} {cosine:f} {x:f} {y:f}"
                drawing += f"BT /F 14 Tf {matrix} Tm -4.2 0 Td ({letter}) Tj ET "
            self.write(f"in/{radius}.pdf", pdf(drawing, font="Courier", size="288 144"))
        self.assertEqual([" ".join(row["text"].split()) for row in self.rows("in")], [text] * len(radii))

    def test_a_spaced_out_heading_may_be_kerned(self) -> None:
        texts = ["ANNUAL TAX PAYMENT OVERVIEW", "TAX YEAR", "SAVE THE DATE", "PRIVATE WAY"]
        kerning = {"UA": 80, "TA": 110, "AX": -20, "PA": 100, "AY": 110, "OV": 70, "RV": 90, "AV": 70, "AT": 90}
        cases = [(text, spacing) for text in texts for spacing in (0.05, 0.1, 0.15, 0.2)]
        for number, (text, spacing) in enumerate(cases):
            letters = " ".join(f"({letter}){kerning.get(text[at : at + 2], 0)}" for at, letter in enumerate(text))
            drawing = f"BT /F 14 Tf {14 * spacing:f} Tc 12 40 Td [{letters}] TJ ET"
            self.write(f"in/{number:02}.pdf", pdf(drawing, font="Times-Roman", size="420 72"))
        self.assertEqual([row["text"].strip() for row in self.rows("in")], [text for text, _ in cases])

    def test_narrow_spaces_between_capitals_stay(self) -> None:
        texts = ["EXHIBIT A", "I AM A", "HOW TO BUY A HOME", "PLAN B OR PLAN C", "Class meets M W 10 30"]
        for number, text in enumerate(texts):
            self.write(f"in/{number}.pdf", pdf(f"BT /F 14 Tf -1.2 Tw 12 40 Td ({text}) Tj ET", font="Times-Roman"))
            undrawn = f"BT /F 14 Tf 12 40 Td [({text.replace(' ', ')-170(')})] TJ ET"
            self.write(f"in/undrawn-{number}.pdf", pdf(undrawn, font="Times-Roman"))
        self.assertEqual([row["text"].strip() for row in self.rows("in")], 2 * texts)

    def test_initials_and_cells_are_no_spaced_out_letters(self) -> None:
        rows = ["J R Smith|42", "A Lee|7", "Thompson M|63", "M S|York", "Signed J K L M Smith"]
        for number, row in enumerate(rows):
            drawn = row.replace(" ", ")-280(").replace("|", ")-1200(")
            self.write(f"in/{number}.pdf", pdf(f"BT /F 14 Tf 12 40 Td [({drawn})] TJ 0 -20 Td (US A) Tj ET"))
        found = [row["text"].split()[:-2] for row in self.rows("in")]
        self.assertEqual(found, [row.replace("|", " ").split() for row in rows])

    def test_a_spaced_out_name_in_prose_is_a_word_of_its_own(self) -> None:
        for spacing in 2.4, 3.3:
            drawing = f"BT /F 12 Tf 12 40 Td (It was ) Tj {spacing} Tc (Schneider) Tj 0 Tc ( of the parish) Tj ET"
            self.write(f"in/{spacing}.pdf", pdf(drawing))
        self.assertEqual([row["text"].strip() for row in self.rows("in")], ["It was Schneider of the parish"] * 2)

    def test_turned_text_in_a_type_3_font_with_flipped_outlines_is_not_reversed(self) -> None:
        text = "Invoice 4711 total 1250"
        codes = sorted(set(text.encode()))
        glyphs = [stream("", b"600 0 d0 BT /C 1000 Tf 1 0 0 -1 0 0 Tm (%c) Tj ET" % code) for code in codes]
        names = "".join(f"{code}/uni{code:04X} " for code in codes)
        procedures = "".join(f"/uni{code:04X} {6 + index} 0 R" for index, code in enumerate(codes))
        font = "<</Type/Font/Subtype/Type3/FontMatrix[.001 0 0 -.001 0 0]/FontBBox[0 200 600 -800]/FirstChar 32"
        font += f"/LastChar 126/Widths[{'600 ' * 95}]/Encoding<</Differences[{names}]>>/CharProcs<<{procedures}>>"
        font += "/Resources<</Font<</C<</Type/Font/Subtype/Type1/BaseFont/Courier>>>>>>>>"
        matrices = ["0 1 -1 0 100 20", "0 -1 1 0 100 220", "-1 0 0 -1 220 100", ".6 .8 -.8 .6 30 30"]
        for number, matrix in enumerate(matrices):
            # One mirrored glyph, such as an arrow, says nothing of the font.
            drawing = f"BT /F 12 Tf {matrix} Tm ({text[:9]}) Tj ({text[9:]}) Tj -1 0 0 1 -50 0 Tm (o) Tj ET"
            # Nor does another font, which is drawn with the other convention.
            drawing += " BT /G 12 Tf 1 0 0 -1 9 9 Tm" + " ( ) Tj" * 5 + " ET"
            page = pdf(drawing, font.encode(), *glyphs, font.encode(), size="240 240")
            own = b"<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>"
            self.write(f"in/{number}.pdf", page.replace(own, (b" 5 0 R/G %d 0 R" % (6 + len(glyphs))).ljust(len(own))))
        found = [(row["text"].strip(), row.get("text_origin")) for row in self.rows("in")]
        self.assertEqual(found, [(text, "extracted")] * len(matrices))

    def test_a_comment_that_shows_words_is_no_icon(self) -> None:
        for number, kind in enumerate(["Text", "FileAttachment/FS(a)"]):
            for width, shown in (140, EXACT), (29, "Void"), (20, ""):
                note = f"<</Subtype/{kind}/Rect[12 8 {12 + width} 28]/F 4/AP<</N 6 0 R>>>>".encode()
                keys = f"/Subtype/Form/BBox[0 0 {width} 20]"
                keys += "/Resources<</Font<</F<</Subtype/Type1/BaseFont/Helvetica>>>>>>"
                drawn = stream(keys, (f"BT /F 12 Tf 2 5 Td ({shown}) Tj ET" if shown else "2 2 16 16 re S").encode())
                page = pdf("BT /F 12 Tf 12 50 Td (Approved) Tj ET", note, drawn, page="/Annots[5 0 R]")
                self.write(f"in/{width}-{number}.pdf", page)
        found = [" ".join(row["text"].split()) for row in self.rows("in")]
        self.assertEqual(found, [f"Approved {EXACT}"] * 2 + ["Approved"] * 2 + ["Approved Void"] * 2)


    def test_any_part_of_a_word_can_be_retyped(self) -> None:
        # The digits of Helvetica are equally wide.
        old, width = "2021507", 0.556 * 11
        cases = [(start, new) for new in ("4", "84", "204") for start in range(len(old) - len(new) + 1)]
        for number, (start, new) in enumerate(cases):
            x = 20 + start * width
            drawing = f"BT /F 11 Tf 20 30 Td ({old} paid in full) Tj ET 1 g {x} 27 {len(new) * width} 14 re f 0 g "
            self.write(f"in/{number:02}.pdf", pdf(f"{drawing} BT /F 11 Tf {x} 30 Td ({new}) Tj ET"))
        expected = [f"{old[:start]}{new}{old[start + len(new) :]} paid in full" for start, new in cases]
        self.assertEqual([row["text"].strip() for row in self.rows("in")], expected)

    def test_the_next_cell_is_no_correction_of_a_clipped_word(self) -> None:
        cells = ["1752", "Leeds"]
        for cell in cells:
            clipped = "q 0 0 68 72 re W n BT /F 10 Tf 20 30 Td (Gouverneurship) Tj ET Q"
            self.write(f"in/{cell}.pdf", pdf(f"{clipped} BT /F 10 Tf 68.3 30 Td ({cell}) Tj ET", font="Courier"))
        self.assertEqual([row["text"].split() for row in self.rows("in")], [["Gouverne", cell] for cell in cells])

    def test_the_ticked_boxes_and_lists_of_a_form_are_counted(self) -> None:
        boxes = "".join(f"<</Subtype/Widget/FT/Btn/Rect[0 0 9 9]/AS/{state}>>" for state in ("Yes", "Off", "2"))
        boxes += "".join(f"<</Subtype/Widget/FT/Ch/Rect[0 0 9 9]/Ff {flags}>>" for flags in (0, 1 << 17))
        [row] = self.rows(self.write("in.pdf", pdf(SHOWN, page=f"/Annots[{boxes}]")))
        self.assertIn("form choices that the text may not show: 3", row.get("remark", ""))

    def test_a_label_hides_a_word_of_an_inverted_layer(self) -> None:
        lines = "(This register lists every anchor) Tj 0 -30 Td (which went with) Tj 110 0 Td"
        inverted = f"q -1 0 0 -1 288 72 cm BT /F 14 Tf 12 50 Td {lines} ({{}}) Tj ET Q ".format
        label = "BT /F 14 Tf 92 42 Td (REDACTED) Tj ET"
        [row] = self.rows(self.write("in.pdf", scanned(inverted("") + label, inverted("Hendrickson"))))
        self.assertIn("register lists every anchor", row["text"])
        self.assertEqual(("Hendrickson" in row["text"], "REDACTED" in row["text"]), (False, True))

    def test_a_watermark_is_not_interleaved_with_the_words_of_a_picture(self) -> None:
        mark = "Produced with a trial version of this program"
        drawing = f"q 288 0 0 72 0 0 cm /I Do Q 0.6 g BT /F 11 Tf 20 47 Td ({mark}) Tj ET"
        source = self.write("in.pdf", pdf(drawing, jpeg(image("anchor", "-jpeg")), resources=PICTURE, size="288 170"))
        self.assertLessEqual(
            {mark, "The register lists the anchor today"}, set(self.ocr("run", source).stdout.split("\n"))
        )

    def test_a_layer_is_compared_with_what_its_scan_shows(self) -> None:
        text = "BT /F 14 Tf 12 50 Td (The register lists the anchor and the rope) Tj 0 -30 Td ({}) Tj ET".format
        accents, number = text("for Bj\\371rn today"), text("1841762")
        cases = {
            "accent": (scanned(accents, accents), "Bjørn"),
            "dark": (scanned(f"0.4 g 0 0 288 72 re f 0 g {number}", number, "Symbol"), "λιστσ"),
            "negative": (scanned(f"0 0 288 72 re f 1 g {number}", number, "Symbol"), "λιστσ"),
            "retyped": (scanned(text("2950384"), number, "Symbol"), "2950384"),
            "signs": (scanned(text("(9%)"), text("(9%)"), "Symbol"), "(9%)"),
        }
        for name, (content, _) in cases.items():
            self.write(f"in/{name}.pdf", content)
        for (name, (_, word)), row in zip(cases.items(), self.rows("in"), strict=True):
            with self.subTest(name):
                self.assertIn(word, row["text"])
                self.assertEqual("1841762" in row["text"], name in ("dark", "negative"))
                self.assertEqual("readings replaced" in (row.get("remark") or ""), name == "accent")
