"""Everything in a PDF, an archive or a manifest is read, or named as not read."""

from __future__ import annotations

import gzip
import io
import json
import random
import tarfile
import zipfile
from http.server import BaseHTTPRequestHandler
from typing import Any

from PIL import Image

from api_nodes import start_server
from documents import (
    WORDS,
    DocumentTest,
    archive,
    image,
    pdf,
    pixels,
    png,
    scanned,
    stream,
    tool,
    typeset,
    words_in,
    words_of,
)


def tar(members: dict[str, bytes]) -> bytes:
    file = io.BytesIO()
    with tarfile.open(fileobj=file, mode="w") as written:
        for name, content in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            written.addfile(member, io.BytesIO(content))
    return file.getvalue()


def mets(groups: str, divisions: str) -> bytes:
    spaces = 'xmlns="http://www.loc.gov/METS/" xmlns:xlink="http://www.w3.org/1999/xlink"'
    structure = f'<structMap TYPE="PHYSICAL"><div>{divisions}</div></structMap>'
    return f"<mets {spaces}><fileSec>{groups}</fileSec>{structure}</mets>".encode()


def group(use: str, **locations: str) -> str:
    files = (
        f'<file ID="{name}" MIMETYPE="image/png"><FLocat xlink:href="{location}"/></file>'
        for name, location in locations.items()
    )
    return f'<fileGrp USE="{use}"><fileGrp>{"".join(files)}</fileGrp></fileGrp>'


def page(order: int, *names: str, kind: str = "page") -> str:
    pointers = "".join(f'<div TYPE="image"><fptr FILEID="{name}"/></div>' for name in names)
    return f'<div TYPE="{kind}" ORDER="{order}">{pointers}</div>'


class PDFContentTests(DocumentTest):
    def test_attachments_and_forms_are_named(self) -> None:
        files = "/Names<</EmbeddedFiles<</Names[(a)<</F(deed.pdf)/EF<</F 6 0 R>>>>]>>>>"
        note = "/Annots[<</Subtype/FileAttachment/Rect[0 0 1 1]/FS<</F(will.png)/EF<</F 6 0 R>>>>>>]"
        self.write("in/a.pdf", scanned("anchor", stream("", b"x"), catalog=files, page=note))
        form = "/AcroForm<</Fields[]/XFA 6 0 R>>"
        self.write("in/b.pdf", scanned("barrel", stream("", b"<xdp/>"), catalog=form + "/NeedsRendering true"))
        self.write("in/c.pdf", scanned("cargo", stream("", b"<xdp/>"), catalog=form))
        attached, dynamic, static = self.rows("in", status=1)
        self.assertRegex(attached["remark"], "attachments.*deed.pdf, will.png")
        self.assertIn("XFA", dynamic["reason"])
        self.assertEqual((words_in(static["text"]), "XFA" in static["remark"]), (["cargo"], True))

    def test_a_damaged_page_tree_neither_hides_nor_repeats_a_page(self) -> None:
        pages = [self.write(f"{word}.pdf", typeset(word)) for word in WORDS[:3]]
        book = tool("qpdf", "--qdf", "--object-streams=disable", "--empty", "--pages", *pages, "--", "-")
        short = self.ocr("run", self.write("short.pdf", book.replace(b"/Count 3", b"/Count 2")), status=1)
        self.assertEqual((words_in(short.stdout), "page 3" in short.stderr), (WORDS[:2], True))
        before, _, kids = book.partition(b"/Kids [")
        second = kids.split(b"\n")[2]
        stray = before + b"/Kids [" + kids.replace(second, b"99 0 R".rjust(len(second)), 1)
        ran = self.ocr("run", self.write("stray.pdf", stray), status=1)
        self.assertEqual((words_in(ran.stdout), "page 2" in ran.stderr), ([WORDS[0], WORDS[2]], True))

    def test_ignored_text_is_in_the_searchable_pdf_once(self) -> None:
        self.ocr("run", self.write("in.pdf", typeset("anchor")), "--existing-text", "ignore", "-o", "out.pdf")
        self.assertEqual(tool("pdftotext", "-raw", self.folder / "out.pdf", "-").count(b"anchor"), 1)

    def test_hidden_text_stays_with_a_warning_if_visible_text_depends_on_it(self) -> None:
        source = self.write("in.pdf", pdf("BT /F 14 Tf 12 40 Td 3 Tr (barrel ) Tj 0 Tr (The anchor is here) Tj ET"))
        self.assertEqual(words_in(self.ocr("run", source).stdout), ["anchor"])
        self.assertIn("keeps its hidden text", self.ocr("run", source, "-o", "out.pdf").stderr)
        self.assertEqual(pixels(self.folder / "out.pdf"), pixels(source))

    def test_usage_rights_are_no_signature(self) -> None:
        rights = self.write("rights.pdf", scanned("anchor", catalog="/Perms<</UR3<</Type/Sig>>>>"))
        source = self.write("in.pdf", tool("qpdf", "--encrypt", "", "owner", "256", "--", rights, "-"))
        self.assertNotIn("signed", self.ocr("run", source, "-o", "out.pdf").stderr)
        self.assertEqual(words_of(self.folder / "out.pdf"), ["anchor"])

    def test_a_layer_that_is_off_stays_off_in_a_joined_document(self) -> None:
        layers = "/OCProperties<</OCGs[5 0 R]/D<</OFF[5 0 R]>>>>"
        drawing = "/OC /L BDC 0 0 99 30 re f EMC BT /F 14 Tf 12 44 Td (The anchor is here) Tj ET"
        first = pdf(drawing, b"<</Type/OCG/Name(L)>>", resources="/Properties<</L 5 0 R>>", catalog=layers)
        self.write("in/2.png", image("barrel"))
        expected = pixels(self.write("in/1.pdf", first))
        self.ocr("run", "in", "--join", "folder", "-o", "out.pdf")
        self.assertTrue(pixels(self.folder / "out.pdf").startswith(expected))

    def test_a_page_that_must_be_rendered_keeps_its_visible_text(self) -> None:
        drawing = "BT /F 14 Tf 12 44 Td (The anchor is here) Tj 0 -25 Td (barrel) Tj 3 Tr (old) Tj ET 0 10 99 25 re f"
        field = b"<</FT/Sig/T(Signature)/V<</Type/Sig/ByteRange[0 1 2 3]/Contents<00>>>>>"
        signed = self.write("signed.pdf", pdf(drawing, field, catalog="/AcroForm<</SigFlags 3/Fields[5 0 R]>>"))
        source = self.write("in.pdf", tool("qpdf", "--encrypt", "", "owner", "256", "--", signed, "-"))
        self.assertIn("rendered", self.ocr("run", source, "-o", "out.pdf").stderr)
        self.assertEqual(tool("pdftotext", self.folder / "out.pdf", "-").split(), b"The anchor is here".split())

    def test_a_digital_table_has_the_cells_of_its_scan(self) -> None:
        cells = [(40, str.title), (150, str.upper), (250, lambda word: f"{37 * len(word)}.50")]
        drawing = " ".join(
            f"BT /F 11 Tf {x} {170 - 18 * row} Td ({cell(word)}) Tj ET"
            for row, word in enumerate(WORDS[:7])
            for x, cell in cells
        )
        source = self.write("in.pdf", pdf(drawing, size="330 200"))
        table = self.ocr("run", source, "--quality", "better", "--format", "tables").stdout
        for word in WORDS[:7]:
            self.assertIn(",".join(cell(word) for _, cell in cells), table)

    def test_a_sideways_page_is_extracted_in_order_and_not_turned(self) -> None:
        for degrees in (90, 180, 270):
            source = self.write(f"{degrees}.pdf", typeset("anchor", page=f"/Rotate {degrees}"))
            text = " ".join(self.ocr("run", source).stdout.split())
            self.assertEqual(text, "The register lists the anchor today and nothing else of value")
            self.ocr("run", source, "-o", "out.pdf")
            self.assertEqual(pixels(self.folder / "out.pdf"), pixels(source))


class ArchiveContentTests(DocumentTest):
    def test_a_tar_file_without_its_end_marker_is_marked(self) -> None:
        whole = tar({"1.png": image("anchor"), "2.png": image("barrel")})
        cut = whole[: whole.index(b"2.png")]
        for name, content in {
            "a.tar": whole,
            "b.tar": cut,
            "c.tgz": gzip.compress(whole),
            "d.tgz": gzip.compress(cut),
            "e.tar": cut.ljust(-(-len(cut) // 10_240) * 10_240 + 20_480, b"\0"),
        }.items():
            self.write(f"in/{name}", content)
        rows = self.rows("in", status=1)
        self.assertEqual(["end marker" in json.dumps(row) for row in rows], [False, True, False, True, True])

    def test_the_further_frames_of_a_jpeg_xl_file_are_named(self) -> None:
        frames = [Image.open(io.BytesIO(image(word))) for word in WORDS[:2]]
        frames[0].save(self.folder / "two.png", save_all=True, append_images=frames[1:], duration=100)
        tool("cjxl", self.folder / "two.png", self.folder / "two.jxl")
        (row,) = self.rows("two.jxl", status=1)
        self.assertEqual((words_in(row["text"]), "first" in row["damage"]), (["anchor"], True))

    def test_a_zip_file_before_another_is_named(self) -> None:
        (row,) = self.rows(
            self.write("in.zip", archive({"1.png": image("anchor")}) + archive({"2.png": image("barrel")})), status=1
        )
        self.assertIn("another archive", row["damage"])

    def test_members_are_found_wherever_they_are(self) -> None:
        chance = random.Random(1)
        names = chance.sample(range(len(WORDS)), len(WORDS))
        # Enough between the pages for several checkpoints of the decompressor.
        members = {
            name: content
            for number in names
            for name, content in ((f"{number}.png", image(WORDS[number])), (f"{number}.bin", chance.randbytes(150_000)))
        }
        packed = tar(members)
        books = {
            "plain.tar": packed,
            "joined.tgz": gzip.compress(packed[:700_000]) + gzip.compress(packed[700_000:]) + bytes(99),
            "deflated.zip": archive(members),
            "stored.zip": self.streamed(members),
            "nested.tgz": gzip.compress(tar({"inner.zip": archive(members)})),
        }
        for name, content in books.items():
            self.assertEqual(words_in(self.ocr("run", self.write(name, content)).stdout), WORDS, name)

    @staticmethod
    def streamed(members: dict[str, bytes]) -> bytes:
        """A ZIP file written to a pipe, whose headers lack the sizes."""

        class Pipe(io.BytesIO):
            def seek(self, *_: Any) -> int:
                raise OSError

        pipe = Pipe()
        with zipfile.ZipFile(pipe, "w") as written:
            for name, content in members.items():
                written.writestr(name, content)
        return pipe.getvalue()

    def test_names_sort_as_a_file_manager_shows_them(self) -> None:
        names = ["MXller/1.png", "MXller/2.png", "MYller/1.png", "page1.png", "Page2.png", "scan.png", "scan (2).png"]
        content = archive(dict(reversed([(name, image(word)) for name, word in zip(names, WORDS, strict=False)])))
        (row,) = self.rows(
            self.write("in.zip", content.replace(b"MXller", b"M\x81ller").replace(b"MYller", b"M\x94ller"))
        )
        self.assertEqual(words_in(row["text"]), WORDS[: len(names)])
        self.assertEqual([page["member"] for page in row["page_results"][1:3]], ["Müller/2.png", "Möller/1.png"])

    def test_a_constant_limit_does_not_advise_a_setting(self) -> None:
        deep = self.write("deep.zip", archive({"a.zip": archive({"b.zip": archive({"1.png": image("anchor")})})}))
        self.assertNotIn("max_bytes", self.ocr("run", deep, status=1).stderr)
        wide = self.write("wide.pdf", pdf("", size="14000 72"))
        self.assertNotIn("max_pixels", self.ocr("run", wide, "--dpi", "300", status=1).stderr)


class ManifestContentTests(DocumentTest):
    def joined(self, manifest: str, *options: str, status: int = 0) -> tuple[list[str], str]:
        ran = self.ocr("run", "--manifest", manifest, "--join", manifest, *options, status=status)
        return words_in(ran.stdout), ran.stderr

    def serve(self, files: dict[str, bytes], status: int = 404) -> str:
        """The URL of a server that has these paths, and answers others with `status`."""

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = files.get(self.path, b"")
                self.send_response(200 if body else status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        return f"http://127.0.0.1:{start_server(Handler, self.addCleanup)}"

    def test_mets_pages_keep_their_order_and_repeats(self) -> None:
        for word in WORDS[:3]:
            self.write(f"leaf {word}.png", image(word))
        groups = group("PREVIEW", p="leaf%20cargo.png") + group("DEFAULT", **{w: f"leaf%20{w}.png" for w in WORDS[:3]})
        issues = [page(2, "anchor") + page(1, "cargo"), page(1, "p", "anchor") + page(2, "barrel")]
        self.write("m.xml", mets(groups, f'<div ORDER="2">{issues[0]}</div><div ORDER="1">{issues[1]}</div>'))
        expected = ["anchor", "barrel", "cargo", "anchor"]
        self.assertEqual(self.joined("m.xml")[0], expected)
        self.joined("m.xml", "-o", "out.pdf")
        self.assertEqual(words_of(self.folder / "out.pdf"), expected)
        self.rows("--manifest", "m.xml")
        self.ocr("export", *self.batch, "--format", "text", "--join", "m.xml", "-o", "out")
        self.assertEqual(words_in(next((self.folder / "out").rglob("*.txt")).read_text()), expected)

    def test_a_missing_master_gives_way_to_a_copy_but_not_to_a_thumbnail(self) -> None:
        for name, word in {"m1": "anchor", "d1": "ferry", "d2": "barrel"}.items():
            self.write(f"{name}.png", image(word))
        self.write("t3.png", png(typeset("cargo"), 40))
        uses = {"MASTER": ["m1", "m2", "m3"], "DEFAULT": ["d1", "d2"], "THUMBS": ["t3"]}
        groups = "".join(group(use, **{name: f"{name}.png" for name in names}) for use, names in uses.items())
        self.write("m.xml", mets(groups, page(1, "d1", "m1") + page(2, "m2", "d2") + page(3, "m3", "t3")))
        words, messages = self.joined("m.xml", status=1)
        self.assertEqual(words, ["anchor", "barrel"])
        self.assertRegex(messages, "(?s)of another group.*m3.png")

    def test_mets_without_pages_gives_every_volume(self) -> None:
        for word in WORDS[:3]:
            self.write(f"{word}.png", image(word))
        volumes = group("volume 1", a="anchor.png") + group("volume 2", b="barrel.png")
        self.write("m.xml", mets(f'<fileGrp USE="MASTER">{volumes}</fileGrp>' + group("DEFAULT", c="cargo.png"), ""))
        self.assertEqual(self.joined("m.xml")[0], WORDS[:3], "a name alone makes no copy")

    def test_a_mets_page_without_an_image_fails(self) -> None:
        self.write("a.png", image("anchor"))
        self.write("m.xml", mets(group("MAX", a="a.png"), page(1, "a", kind="leaf") + page(2, "gone", kind="leaf")))
        words, messages = self.joined("m.xml", status=1)
        self.assertEqual((words, "page 2 has no image" in messages), (["anchor"], True))

    def test_mets_takes_the_best_group_that_can_be_reached_unless_one_is_named(self) -> None:
        groups = (
            group("MASTER", m="file:///goobi/1.png")
            + group("DEFAULT", d="file://./x/../1.png")
            + group("MIN", s="s.png")
        )
        document = mets(groups, page(1, "m", "d", "s"))
        files = {"/book/m.xml": document, "/book/1.png": image("anchor"), "/book/s.png": image("barrel")}
        url = self.serve(files) + "/book/m.xml"
        words, messages = self.joined(url)
        self.assertEqual((words, "MASTER cannot be reached" in messages), (["anchor"], True))
        self.assertEqual(self.joined(url, "--file-group", "min")[0], ["barrel"])
        self.assertIn("DEFAULT, MASTER, MIN", self.joined(url, "--file-group", "MAX", status=3)[1])

    def test_iiif_with_a_late_context_and_a_server_that_limits_the_size(self) -> None:
        url = self.serve({"/one/full/max/0/default.jpg": image("anchor")}, status=403)
        service = {"@id": f"{url}/one", "profile": "http://iiif.io/api/image/2/level1.json"}
        manifest = {
            "description": "long " * 5_000,
            "sequences": [{"canvases": [{"images": [{"resource": {"service": service}}]}]}],
            "@context": "http://iiif.io/api/presentation/2/context.json",
        }
        for indent in (None, 2):
            self.write("m.json", json.dumps(manifest, indent=indent).encode())
            self.assertEqual(self.joined("m.json")[0], ["anchor"])
        self.write("other.json", json.dumps({"rows": list(range(99))}, indent=2).encode())
        self.assertIn("not a IIIF manifest", self.joined("other.json", status=3)[1])

    def test_a_quiet_run_says_why_no_row_was_accepted(self) -> None:
        self.write("a.png", image("anchor"))
        self.write("list.csv", b"source,language\na.png,klingon\n")
        self.assertIn("klingon", self.ocr("run", "-q", "--manifest", "list.csv", status=1).stderr)
