"""What was not read or not copied is named on every path by which a result reaches the user."""

from __future__ import annotations

import base64
import json
import re

from api_nodes import until
from documents import DocumentTest, archive, image, pdf, pixels, png, scanned, stream, tool, typeset

ATTACHMENT = "/Names<</EmbeddedFiles<</Names[(a)<</F(deed.pdf)/EF<</F 6 0 R>>>>]>>>>"
HIDDEN = "BT /F 14 Tf 12 40 Td 3 Tr (barrel ) Tj 0 Tr (The anchor is here) Tj ET"


def form(value: str, annotation: bytes = b"", *more: bytes, fields: str = "5 0 R") -> bytes:
    """A PDF with a field, or another annotation, that the viewer draws in the font of its form."""
    fonts = "/DA(/Helv 12 Tf 0 g)/DR<</Font<</Helv<</Subtype/Type1/BaseFont/Helvetica>>>>>>"
    field = annotation or f"<</Subtype/Widget/FT/Tx/T(a)/V({value})/Rect[12 20 200 40]/F 4>>".encode()
    catalog = f"/AcroForm<</NeedAppearances true/Fields[{fields}]{fonts}>>"
    return pdf("BT /F 12 Tf 12 50 Td (Account) Tj ET", field, *more, page=f"/Annots[{fields}]", catalog=catalog)


def appearance(text: str) -> bytes:
    keys = "/Subtype/Form/BBox[0 0 188 20]/Resources<</Font<</G<</Subtype/Type1/BaseFont/Helvetica"
    keys += "/Encoding/WinAnsiEncoding>>>>>>"
    return stream(keys, f"BT /G 12 Tf 2 5 Td ({text}) Tj ET".encode())


class RemarkTests(DocumentTest):
    def test_the_api_names_attachments_in_every_format(self) -> None:
        content = scanned("anchor", stream("", b"x"), catalog=ATTACHMENT)
        for name in ("text", "pdf", "json"):
            response = self.node.call("POST", f"/v1/ocr?format={name}", data=content)
            self.assertIn("deed.pdf", response.headers.get("OCR-Warning", ""), name)
        self.assertIn("deed.pdf", response.json()["pages"][0]["remark"])

    def test_an_export_counts_remarks_and_a_row_has_those_of_all_its_pages(self) -> None:
        members = {"1.png": image("anchor"), "2.pdf": scanned("barrel", stream("", b"x"), catalog=ATTACHMENT)}
        (row,) = self.rows(self.write("in.zip", archive(members)))
        self.assertIn("deed.pdf", row.get("remark", ""))
        self.assertIn("remark", self.ocr("export", *self.batch, "--format", "text", "-o", "out/").stderr)
        self.assertEqual(json.loads((self.folder / "out/manifest.json").read_text())["remark_pages"], 1)

    def test_show_names_attachments_beside_the_text_and_in_the_details(self) -> None:
        source = self.write("in.pdf", scanned("anchor", stream("", b"x"), catalog=ATTACHMENT))
        self.rows(source)
        self.assertRegex(self.ocr("show", source, *self.batch).stdout, "remark .*deed.pdf")
        shown = self.ocr("show", source, "--text", *self.batch)
        self.assertEqual(("deed.pdf" in shown.stdout, "deed.pdf" in shown.stderr), (False, True))

    def test_a_page_that_cannot_be_read_hides_nothing_else(self) -> None:
        huge = self.write("huge.pdf", pdf("", b"null", stream("", b"x"), catalog=ATTACHMENT, size="14000 14000"))
        book = tool("qpdf", huge, "--pages", ".", self.write("small.pdf", typeset("anchor")), "--", "-")
        (row,) = self.rows(self.write("in.pdf", book), status=1)
        self.assertEqual((row["unread_pages"], "deed.pdf" in row.get("remark", "")), (1, True))

    def test_letters_of_a_form_value_that_its_font_lacks_get_a_remark(self) -> None:
        for number, value in enumerate(["Győr", "Иван", "Berg & Søn 12.50", "≤ 5"]):
            escaped = "".join(f"\\{byte:03o}" for byte in f"\ufeff{value}".encode("utf-16-be"))
            self.write(f"in/{number}.pdf", form(escaped))
        value = "\ufeffWałęsa".encode("utf-16-be").hex()
        choice = f"/Widget/FT/Ch/Ff 131072/T(a)/V(7)/Opt[[(7)<{value}>]]"
        for number, keys in enumerate([choice, choice.replace("/V(7)", "/I[0]"), f"/FreeText/Contents<{value}>"], 4):
            note = f"<</Subtype{keys}/DA(/Helv 12 Tf 0 g)/Rect[12 20 200 40]/F 4>>".encode()
            self.write(f"in/{number}.pdf", form("", note))
        found = ["form values" in row.get("remark", "") for row in self.rows("in")]
        self.assertEqual(found, [True, True, False, True, True, True, True])

    def test_every_kind_of_space_divides_the_words_of_a_form_value(self) -> None:
        spaces = [chr(code) for code in range(0x3001) if chr(code).isspace()] + ["\0", "\x7f", "\x9f"]
        for number, space in enumerate(spaces):
            value = f"\ufeffMartha{space}Green".encode("utf-16-be").hex()
            choice = f"/Widget/FT/Ch/Ff 131072/T(a)/V(7)/Opt[[(7)<{value}>]]"
            keys = [f"/Widget/FT/Tx/T(a)/V<{value}>", choice, f"/FreeText/Contents<{value}>"][number % 3]
            note = f"<</Subtype{keys}/DA(/Helv 12 Tf 0 g)/Rect[12 20 200 40]/F 4>>".encode()
            self.write(f"in/{number}.pdf", form("", note))
        found = [(row["text"].split(), row.get("remark")) for row in self.rows("in")]
        self.assertEqual(found, [(["Account", "Martha", "Green"], None)] * len(spaces))

    def test_a_form_value_keeps_its_hyphens_and_minus_signs(self) -> None:
        value = "\ufeff10\u201020 \u221230 a\u2011b".encode("utf-16-be")
        (row,) = self.rows(self.write("in.pdf", form("".join(f"\\{byte:03o}" for byte in value))))
        self.assertEqual(row["text"].split(), ["Account", "10-20", "-30", "a-b"])

    def test_a_form_value_beyond_the_limit_gets_a_remark(self) -> None:
        field = b"<</Subtype/Widget/FT/Tx/T(a)/V 6 0 R/Rect[12 20 200 40]/F 4>>"
        (row,) = self.rows(self.write("in.pdf", form("", field, stream("", b" " * (5 << 20) + b"anchor"))))
        self.assertIn("too complex", row.get("remark", ""))

    def test_a_page_that_is_too_small_to_read_is_not_taken_for_blank(self) -> None:
        self.write("in/tiny.png", png(typeset("anchor"), 12))
        self.write("in/blank.png", png(pdf(""), 12))
        listed = self.ocr("run", "in").stderr
        self.assertEqual(("tiny.png" in listed, "blank.png" in listed), (True, False))

    def test_a_form_that_is_drawn_anew_keeps_the_text_of_its_signatures_and_buttons(self) -> None:
        for number, kind in enumerate(["/Sig", "/Btn/Ff 65536"]):
            field = f"<</Subtype/Widget/FT{kind}/T(a)/Rect[12 20 200 40]/F 4/AP<</N 6 0 R>>>>".encode()
            self.write(f"in/{number}.pdf", form("", field, appearance("Signed on Monday")))
        self.assertEqual([row["text"].split() for row in self.rows("in")], [["Account", "Signed", "on", "Monday"]] * 2)

    def test_a_stored_appearance_is_read_unless_its_field_is_drawn_from_a_value(self) -> None:
        values = ["/V 1234", "/V/Spain", "/RV(<p>anchor</p>)", "/V(anchor)", "", "/V()", "/V(0.25)"]
        for number, value in enumerate(values):
            field = f"<</Subtype/Widget/FT/Tx/T(a){value}/Rect[12 20 200 40]/F 4/AP<</N 6 0 R>>>>".encode()
            self.write(f"in/{number}.pdf", form("", field, appearance("anchor")))
        self.assertEqual(["anchor" in row["text"] for row in self.rows("in")], [True] * 4 + [False] * 3)

    def test_one_field_does_not_vouch_for_another(self) -> None:
        # poppler does not draw a value that is a stream.
        pairs = [("(1250)", "7 0 R"), ("(250)", "7 0 R"), ("(1250)", "(250)"), ("(25)", "(25)")]
        for number, values in enumerate(pairs):
            fields = [f"<</Subtype/Widget/FT/Tx/T({x})/V {value}/Rect[{x} 20 {x + 90} 40]/F 4>>".encode()
                      for x, value in zip((12, 150), values, strict=True)]
            self.write(f"in/{number}.pdf", form("", *fields, stream("", b"250"), fields="5 0 R 6 0 R"))
        found = ["form values" in row.get("remark", "") for row in self.rows("in")]
        self.assertEqual(found, [True, True, False, False])

    def test_joined_forms_keep_their_values_if_only_one_is_drawn_anew(self) -> None:
        field = b"<</Subtype/Widget/FT/Tx/T(%s)/V(anchor)/Rect[12 20 200 40]/F 4/AP<</N 6 0 R>>>>"
        catalog = "/AcroForm<</Fields[5 0 R]/DA(/G 12 Tf)/DR<</Font 7 0 R>>>>"
        stored = pdf("", field % b"b", appearance("barrel"), b"<<>>", page="/Annots[5 0 R]", catalog=catalog)
        redrawn = form("", field % b"a", appearance("outdated"))
        orphaned = stored.replace(b"/AcroForm", b"/LostForm")
        for first, second in [(stored, redrawn), (redrawn, stored), (orphaned, redrawn), (redrawn, orphaned)]:
            two = self.write("two.zip", archive({"1.pdf": first, "2.pdf": second}))
            self.assertIn("several PDF forms", self.ocr("run", two, "-o", "two.pdf", "--overwrite").stderr)
            words = tool("pdftotext", self.folder / "two.pdf", "-").split()
            self.assertCountEqual(words, [b"Account", b"anchor", b"barrel"])
            tool("qpdf", "--check", self.folder / "two.pdf")
            # Ghostscript draws no value if the key is there at all, even with null.
            self.assertEqual((self.folder / "two.pdf").read_bytes().count(b"/AP "), 1)

    def test_a_copied_page_shows_the_values_of_its_form(self) -> None:
        source = self.write("in.pdf", form("anchor"))
        self.ocr("run", self.write("one.zip", archive({"1.pdf": source.read_bytes()})), "-o", "one.pdf")
        self.assertTrue(pixels(self.folder / "one.pdf") == pixels(source))
        tool("qpdf", "--check", self.folder / "one.pdf")
        two = self.write("two.zip", archive({"1.pdf": form("anchor"), "2.pdf": form("barrel")}))
        self.assertIn("several PDF forms", self.ocr("run", two, "-o", "two.pdf").stderr)

    def test_attachments_that_are_not_copied_are_named(self) -> None:
        members = {"1.pdf": typeset("anchor"), "2.pdf": scanned("barrel", stream("", b"x"), catalog=ATTACHMENT)}
        (row,) = self.rows(self.write("in.zip", archive(members)), "--outputs", "pdf")
        self.assertRegex(row["remark"], "not copied.*deed.pdf")

    def test_a_joined_pdf_warns_of_lost_bookmarks(self) -> None:
        outline = (b"<</First 6 0 R/Last 6 0 R/Count 1>>", b"<</Title(One)/Parent 5 0 R/Dest[3 0 R/Fit]>>")
        self.write("book/1.pdf", typeset("anchor"))
        for objects, is_lost in (((b"<</Count 0>>",), False), (outline, True)):
            self.write("book/2.pdf", pdf("BT /F 14 Tf 12 40 Td (barrel) Tj ET", *objects, catalog="/Outlines 5 0 R"))
            said = self.ocr("run", "book", "--join", "folder", "--to", f"out{is_lost}", "--format", "pdf").stderr
            self.assertEqual("bookmarks are not copied" in said, is_lost, said)

    def test_whoever_writes_a_pdf_is_told_that_it_still_has_covered_words(self) -> None:
        self.write("in/covered.pdf", pdf("BT /F 12 Tf 12 40 Td (Paid to Miller) Tj ET 51 35 31 16 re f"))
        self.write("in/open.pdf", typeset("anchor"))
        self.rows("in", "--outputs", "pdf-layer")
        said = self.ocr("export", *self.batch, "--format", "pdf", "-o", "out").stderr
        self.assertRegex(said, "covered.pdf.*still contains covered.*page 1")
        self.assertEqual(said.count("still contains"), 1)

    def test_a_stored_layer_says_if_its_page_has_no_covered_words(self) -> None:
        self.write("in/covered.pdf", pdf("BT /F 12 Tf 12 40 Td (Paid to Miller) Tj ET 51 35 31 16 re f"))
        self.write("in/open.pdf", typeset("anchor"))
        (self.folder / "sink").mkdir()
        self.rows("in", "--outputs", "pdf-layer", "--sink", "sink")
        rows = map(json.loads, tool("zstd", "-dc", *(self.folder / "sink").rglob("*.jsonl.zst")).splitlines())
        flags = {row["source"]: base64.b64decode(row["outputs"]["pdf-layer"]).split()[4] for row in rows}
        self.assertEqual([flags[source] for source in sorted(flags)], [b"-", b"-u"])

    def test_the_sink_has_the_warnings_about_its_pdfs(self) -> None:
        sink = self.folder / "sink"
        sink.mkdir()
        self.rows(self.write("in.pdf", pdf(HIDDEN)), "--outputs", "pdf-layer", "--sink", sink)
        until("the sink has the PDF", lambda: any(sink.rglob("*.pdf")))
        (warnings,) = sink.rglob("pdf-warnings/*.txt")
        self.assertRegex(warnings.read_text(), "in.pdf: page 1 keeps its hidden text")

    def test_black_text_on_another_black_is_left_out_with_a_remark(self) -> None:
        line = "BT /F 12 Tf 12 40 Td (Paid to ) Tj {} (Miller{}) Tj ET".format
        blacks = [("0 g", "0 0 0 1 k"), ("0 0 0 1 k", "0 g"), ("0.1 g", "0.2 g")]
        cases = [(colours, rest, rest) for colours in blacks for rest in ("", "-1841")]
        cases += [(colours, "", "Miller") for colours in (("0 g", "1 g"), ("0.3 g", "0 g"), ("0 g", "0 0 0.6 rg"))]
        for number, ((bar, ink), rest, _) in enumerate(cases):
            self.write(f"in/{number}.pdf", pdf(f"q {bar} 51 35 30.3 16 re f Q {line(ink, rest)}"))
        found = [(row["text"].split(), "left out as covered" in row.get("remark", "")) for row in self.rows("in")]
        self.assertEqual(found, [(f"Paid to {shown}".split(), shown != "Miller") for _, _, shown in cases])

    def test_white_text_on_a_solid_glyph_is_kept(self) -> None:
        shapes = "/Font<</F<</Subtype/Type1/BaseFont/Helvetica>>/S<</Subtype/Type1/BaseFont/ZapfDingbats>>>>"
        grounds = {"47": "/S 30 Tf 78 27 Td (n)", "3": "/S 24 Tf 77 29 Td (l)", "2466": "/S 24 Tf -2 Tc 78 29 Td (nnn)"}
        for value, ground in grounds.items():
            label = f"BT /F 12 Tf 12 33 Td (North gate) Tj 1 g 71 0 Td ({value}) Tj ET"
            self.write(f"in/{value}.pdf", pdf(f"q BT {ground} Tj ET Q {label}", resources=shapes))
        self.assertEqual([re.findall(r"\d+", row["text"]) for row in self.rows("in")], [["2466"], ["3"], ["47"]])
