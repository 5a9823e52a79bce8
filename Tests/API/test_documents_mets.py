"""A METS file's images are chosen by their size, and the choice is explained. Pillow writes the images."""

from __future__ import annotations

import contextlib
import functools
import io
import json
import subprocess
from http.server import BaseHTTPRequestHandler
from typing import Any

from PIL import Image

from api_nodes import Node, command, start_server
from documents import DocumentTest, image, scanned, words_in


@functools.cache
def blank(width: int, height: int, kind: str = "PNG", **options: Any) -> bytes:
    file = io.BytesIO()
    Image.new("L", (width, height), 255).save(file, kind, **options)
    return file.getvalue()


def directory_last(width: int, height: int) -> bytes:
    """An uncompressed TIFF whose directory is repeated at its end, where libtiff writes it."""
    file = blank(width, height, "TIFF")
    return file[:4] + len(file).to_bytes(4, "little") + file[8:] + file[8:1000]


def mets(groups: dict[str, list[str]], media_type: str = "image/png") -> bytes:
    """Each group has the locations of its pages."""
    files = "".join(
        f'<m:fileGrp USE="{use}">'
        + "".join(
            f'<m:file ID="{use}-{number}" MIMETYPE="{media_type}"><m:FLocat xlink:href="{location}"/></m:file>\n'
            for number, location in enumerate(locations)
        )
        + "</m:fileGrp>\n"
        for use, locations in groups.items()
    )
    pages = "".join(
        '<m:div TYPE="page">' + "".join(f'<m:fptr FILEID="{use}-{number}"/>' for use in groups) + "</m:div>\n"
        for number in range(max(map(len, groups.values())))
    )
    return (
        '<m:mets xmlns:m="http://www.loc.gov/METS/" xmlns:xlink="http://www.w3.org/1999/xlink">\n'
        f'<m:fileSec>{files}</m:fileSec><m:structMap TYPE="PHYSICAL"><m:div>{pages}</m:div></m:structMap></m:mets>'
    ).encode()


class METSTests(DocumentTest):
    def serve(self, files: dict[str, bytes | int], has_ranges: bool = True) -> str:
        """The URL of a server with a body or a status for each folder. It notes the ranges in `requests`."""
        requests: list[str | None] = []
        self.requests = requests

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                requests.append(self.headers["Range"])
                found = files[self.path.split("/")[1]]
                status, body = (found, b"") if isinstance(found, int) else (200, found)
                start = int(self.headers["Range"][6:-1]) if has_ranges and self.headers["Range"] else 0
                self.send_response(206 if start else status)
                if start:
                    self.send_header("Content-Range", f"bytes {start}-{len(body) - 1}/{len(body)}")
                self.send_header("Content-Length", str(len(body) - start))
                self.end_headers()
                with contextlib.suppress(ConnectionError):
                    self.wfile.write(body[start:])

            def log_message(self, *_: Any) -> None:
                pass

        return f"http://127.0.0.1:{start_server(Handler, self.addCleanup)}"

    def remote(self, files: dict[str, bytes | int], pages: int = 1, has_ranges: bool = True) -> None:
        """Writes `m.xml` with a group on a server for each of `files`."""
        url = self.serve(files, has_ranges)
        self.write("m.xml", mets({use: [f"{url}/{use}/{number}" for number in range(pages)] for use in files}))

    def submit(self, *options: str) -> subprocess.CompletedProcess[str]:
        return self.ocr("submit", "--manifest", "m.xml", *self.batch, *options)

    def test_every_page_is_joined_or_fails(self) -> None:
        for name in "anchor", "barrel":
            self.write(f"{name}.png", image(name))
        book, groups = mets({"A": ["anchor.png", "barrel.png"]}), mets({"A": ["anchor.png"], "B": ["barrel.png"]})
        last, other = b'<m:div TYPE="page"><m:fptr FILEID="A-1"/></m:div>', b'<m:fptr FILEID="B-0"/>'
        volume = b'</m:div></m:div></m:structMap><m:structMap TYPE="PHYSICAL"><m:div><m:div>'
        for message, status, document in [
            ("B is taken as further pages", 0, groups.replace(b'"page"', b'"leaf"')),
            ("B is taken as further pages", 0, groups.replace(other, b"")),
            ("B is taken as further pages", 0, groups.replace(other, volume + other)),
            ("out of order", 0, book.replace(last, b"")),
            ("those files separately", 1, book.replace(last, last + b'<m:div><m:mptr xlink:href="2.xml"/></m:div>')),
        ]:
            with self.subTest(message):
                self.write("m.xml", document)
                ran = self.ocr("run", "m.xml", "--join", "m.xml", "--to", "out", "--overwrite", status=status)
                [joined] = (self.folder / "out").rglob("*.txt")
                self.assertEqual(words_in(joined.read_text()), ["anchor", "barrel"])
                self.assertEqual(ran.stderr.count(message), 1, ran.stderr)
                joined.unlink()

    def test_a_manifest_that_is_a_failed_job_itself_is_joined(self) -> None:
        pages = [self.write(f"{name}.png", image(name)) for name in ("anchor", "barrel")]
        manifests = {"m.xml": mets({"A": ["anchor.png", "barrel.png"]}), "a.csv": b"source\nanchor.png\nbarrel.png\n"}
        for name, content in manifests.items():
            with self.subTest(name):
                batch = ("--batch", f"{self.batch[1]}-{name}")
                self.write("list", "\n".join(map(str, ["source", self.write(name, content), *pages])).encode())
                self.ocr("submit", "--manifest", "list", *batch, status=int(name == "m.xml"))
                self.assertIn("1 failed", self.ocr("wait", *batch, status=1).stdout)
                ran = self.ocr("export", *batch, "--format", "text", "--join", name, "-o", f"out-{name}", status=2)
                [joined] = (self.folder / f"out-{name}").rglob("*.txt")
                self.assertEqual(words_in(joined.read_text()), ["anchor", "barrel"])
                self.assertIn("1 failed", ran.stdout + ran.stderr)

    def test_whatever_may_have_pages_is_read_or_reported(self) -> None:
        for name in "anchor", "barrel":
            self.write(f"{name}.png", image(name))
        self.write("x.doc", b"A letter to the editor" * 10)
        book = mets({"A": ["anchor.png"]})
        pointer, located = b'<m:fptr FILEID="X"/>', b'<m:FLocat xlink:href="%s"/>'
        second = (b'"A-0"/></m:div>', b'"A-0"/>' + pointer + b"</m:div>")
        whole = (b'"PHYSICAL"><m:div>', b'"PHYSICAL"><m:div>' + pointer)
        supplement = (b"</m:structMap>", b"</m:structMap><m:structMap><m:div><m:div>%s</m:div></m:div></m:structMap>")
        logical = b'<m:structMap TYPE="LOGICAL"><m:div><m:mptr/><m:div/></m:div></m:structMap>'
        series = (b"</m:mets>", logical + b"</m:mets>")
        linked = b"<m:div><m:div><m:mptr/><m:div/></m:div></m:div>"

        def further(content: bytes) -> tuple[bytes, bytes]:
            return b"</m:div></m:structMap>", b"<m:div>%s</m:div></m:div></m:structMap>" % content
        sizes = located % b"barrel.png" + located % b"anchor.png"
        document, unread = (b"application/pdf", located % b"x.pdf"), "not read, because"
        for number, (file, change, status, message) in enumerate([
            (None, second, 0, unread),
            ((b"image/png", located % b""), second, 0, unread),
            ((b"image/png", b"<m:FContent/>"), (b"", b""), 0, unread),
            (document, (b"", b""), 0, unread),
            (document, (supplement[0], supplement[1] % pointer), 0, unread),
            (document, further(pointer + b"<m:div/>"), 1, "those files separately"),
            (None, further(b"<m:mptr/><m:div><m:div/></m:div>"), 1, "those files separately"),
            ((b"text/plain", located % b"barrel.png"), further(pointer), 0, "barrel"),
            ((b"application/vnd.openxmlformats-document", located % b"x.docx"), further(pointer), 1, "separately"),
            ((b"application/vnd.openxmlformats-document", located % b"x.docx"), (b"", b""), 0, unread),
            ((b"application/msword", located % b"x.doc"), (b"", b""), 0, unread),
            ((b"text/xml", located % b"x.xml"), (supplement[0], supplement[1] % pointer), 0, unread),
            ((b"image/png", located % b"barrel.png"), (b'ID="X"', b'ID="A-0"'), 0, "files have the ID"),
            ((b"application/mets+xml", located % b"x.xml"), (b"", b""), 0, unread),
            ((b"image/png", sizes), further(pointer), 0, "several locations"),
            ((b"image/png", located % b"barrel.png"), second, 0, "several images of one file group"),
            (None, whole, 0, unread),
            (None, (supplement[0], supplement[1] % pointer), 0, unread),
            (None, (second[0], b'"A-0"/><m:mptr/></m:div>'), 0, unread),
            (None, (series[0], series[1].replace(b"<m:div><m:mptr/><m:div/></m:div>", linked)), 0, unread),
            (None, (series[0], series[1].replace(b"<m:div/>", b"<m:div><m:mptr/><m:div/></m:div><m:div/>")), 0, unread),
            (document, second, 0, None),
            (document, whole, 0, None),
            ((b"text/xml", located % b"x.xml"), second, 0, None),
            (None, series, 0, None),
        ]):
            with self.subTest(number):
                own = b'<m:file ID="X" MIMETYPE="%s">%s</m:file>' % file if file else b""
                self.write("m.xml", book.replace(b"</m:fileGrp>", own + b"</m:fileGrp>").replace(*change))
                ran = self.ocr("run", "m.xml", status=status)
                self.assertIn(message or "anchor", ran.stdout + ran.stderr)
                self.assertEqual("warning" in ran.stderr, message is not None, ran.stderr)
                is_document = file is not None and file[0].endswith((b"pdf", b"document"))
                self.assertEqual("archives are not read: 1" in ran.stderr, is_document, ran.stderr)

    def test_a_division_inside_a_page_is_read_or_reported(self) -> None:
        self.write("page.png", blank(1000, 1400))
        pointer = b'<m:fptr FILEID="B-0"/>'
        book = mets({"A": ["page.png"], "B": ["insert.tif"]}).replace(pointer, b"<m:div>%s</m:div>" % pointer)
        self.write("m.xml", book)
        for side, skipped in (700, "insert.tif"), (2000, "page.png"):
            self.write("insert.tif", blank(side, side, "TIFF"))
            self.assertRegex(self.submit("--dry-run").stderr, f"warning: .*not read: 1, such as .*{skipped}")

    def test_a_larger_cover_does_not_replace_a_file_of_several_pages(self) -> None:
        first, second = (Image.open(io.BytesIO(image(name))) for name in ("anchor", "barrel"))
        first.save(self.folder / "all.tif", save_all=True, append_images=[second])
        self.write("cover.png", blank(1400, 2000))
        book = mets({"ARCHIVE": ["all.tif"], "DEFAULT": ["cover.png"]})
        self.write("m.xml", book.replace(b'"page"', b'"document"'))
        self.assertEqual(words_in(self.ocr("run", "m.xml").stdout), ["anchor", "barrel"])
        self.write("one.tif", blank(800, 1200, "TIFF"))
        for content in (self.folder / "all.tif").read_bytes(), scanned("anchor"):
            self.write("all.dat", content)
            self.write("m.xml", mets({"ARCHIVE": ["all.dat"] + ["one.tif"] * 7, "DEFAULT": ["cover.png"] * 8}))
            self.assertIn("ARCHIVE is left out as a copy", self.submit("--dry-run").stderr)

    def test_the_images_of_a_sequence_are_no_copies(self) -> None:
        self.write("page.png", blank(1000, 1400))
        self.write("insert.tif", blank(700, 700, "TIFF"))
        pointers = b'<m:fptr FILEID="A-0"/><m:fptr FILEID="B-0"/>'
        areas = b'<m:fptr><m:seq><m:seq><m:area FILEID="A-0"/></m:seq><m:area FILEID="B-0"/></m:seq></m:fptr>'
        self.write("m.xml", mets({"A": ["page.png"], "B": ["insert.tif"]}).replace(pointers, areas))
        self.assertRegex(self.submit("--dry-run").stderr, "warning: .*not read: 1, such as .*insert.tif")

    def test_a_thumbnail_without_a_page_is_reported(self) -> None:
        self.write("page.png", blank(1000, 1400))
        for name in "1.png", "2.png":
            self.write(name, blank(100, 140))
        unlisted = b'<m:file ID="X"><m:FLocat xlink:href="2.png"/></m:file></m:fileGrp></m:fileSec>'
        book = mets({"MAX": ["page.png"], "THUMBS": ["1.png"]})
        self.write("m.xml", book.replace(b"</m:fileGrp>\n</m:fileSec>", unlisted))
        self.assertIn("pages may be missing: the file group THUMBS", self.submit("--dry-run").stderr)

    def test_the_order_comes_from_a_physical_map_of_any_spelling(self) -> None:
        for name in "harbour", "garden", "anchor":
            self.write(f"{name}.png", image(name))
        book = mets({"A": ["harbour.png", "garden.png", "anchor.png"]})
        book = book.replace(b'"PHYSICAL"', b'"LOGICAL"/><m:structMap TYPE="physical_map"')
        self.write("m.xml", book.replace(b'TYPE="page"', b'ORDER=" 2"', 1).replace(b'TYPE="page"', b'ORDER="1.0"', 1))
        self.assertIn("their ORDER", self.ocr("run", "m.xml", "--join", "m.xml", "--to", "out").stderr)
        self.assertRegex(next((self.folder / "out").rglob("*.txt")).read_text(), "(?s)garden.*harbour.*anchor")

    def test_a_second_order_of_the_pages_gets_a_warning(self) -> None:
        for name in "harbour", "garden":
            self.write(f"{name}.png", image(name))
        files = mets({"A": ["garden.png", "harbour.png"]}).partition(b"<m:structMap")[0].decode()
        first, second = (f'<m:div><m:fptr FILEID="A-{number}"/></m:div>' for number in (0, 1))
        paged = (first + second).replace("<m:div>", '<m:div TYPE="page">')
        numbered = files.replace('"A-0"', '"A-0" SEQ="2"').replace('"A-1"', '"A-1" SEQ="1"')
        structure = '<m:structMap TYPE="{}"><m:div>{}</m:div></m:structMap>'.format
        for number, book in enumerate([
            files + structure("LOGICAL", second + first) + structure("", first + second),
            files + structure("articles", second + first) + structure("LOGICAL", paged),
            files + structure("physical", first + second) + structure("physical", second + first),
            numbered,
            numbered + structure("physical", first + second),
        ]):
            self.write("m.xml", f"{book}</m:mets>".encode())
            ran = self.ocr("run", "m.xml", "--join", "m.xml", "--to", f"{number}")
            self.assertIn("may be out of order", ran.stderr)
            self.assertRegex(next((self.folder / f"{number}").rglob("*.txt")).read_text(), "(?s)garden.*harbour")

    def test_an_order_that_is_not_followed_gets_a_warning(self) -> None:
        for name in "abc":
            self.write(f"{name}.png", blank(1000, 1400))
        book = mets({"A": ["a.png", "b.png", "c.png"]}).partition(b"<m:structMap")[0].decode()
        page = '<m:div ORDER="{}"><m:fptr FILEID="A-{}"/></m:div>'.format
        area = '<m:area ORDER="{}" FILEID="A-{}"/>'.format
        volume = '</m:div></m:structMap><m:structMap><m:div ORDER="{}">'.format
        for pages, is_warned in [
            (page(1, 0) + page(2, 1) + page(1, 2), True),
            (f"<m:div>{page(1, 0)}{page(3, 2)}</m:div>{page(2, 1)}", True),
            (f"<m:div><m:fptr><m:seq>{area(2, 1)}{area(1, 0)}</m:seq></m:fptr></m:div>{page(3, 2)}", True),
            (f"<m:div>{page(1, 0)}{page(2, 1)}</m:div><m:div>{page(1, 2)}</m:div>", False),
            (f"{page(1, 0)}{page(3, 2)}</m:div></m:structMap><m:structMap><m:div>{page(2, 1)}", True),
            (page(1, 0) + volume(3) + page(1, 2) + volume(2) + page(1, 1), True),
            (page("p2", 1) + page("p1", 0) + page("p3", 2), True),
            (page("1.8", 0) + page("1.9", 1) + page("1.10", 2), True),
            (page(3, 2) + page(1, 0) + page(2, 1), False),
        ]:
            self.write("m.xml", f"{book}<m:structMap><m:div>{pages}</m:div></m:structMap></m:mets>".encode())
            self.assertEqual("their ORDER" in self.submit("--dry-run").stderr, is_warned, pages)

    def test_every_format_is_measured_here_and_on_a_server(self) -> None:
        pyramid = io.BytesIO()
        small, large = Image.new("L", (105, 150)), Image.new("L", (1050, 1500))
        small.save(pyramid, "TIFF", save_all=True, append_images=[large], tiffinfo={254: 1}, compression="tiff_lzw")
        files: dict[str, bytes | int] = {
            "a": blank(1010, 1500, "JPEG", icc_profile=bytes(200_000)),
            "b": blank(1020, 1500, "JPEG2000"),
            "c": blank(1030, 1500, "TIFF", big_tiff=True),
            "d": directory_last(1040, 1500),
            "e": pyramid.getvalue(),
            "f": blank(1060, 1500, "GIF"),
        }
        expected = [f"{use} ({1010 + 10 * number} × 1500 pixels)" for number, use in enumerate(files)]
        for use, content in files.items():
            assert isinstance(content, bytes)
            self.write(use, content)
        self.write("m.xml", mets({use: [use] for use in files}, "application/octet-stream"))
        messages = [self.submit("--dry-run").stderr]
        for has_ranges in (True, False):
            self.remote(files, has_ranges=has_ranges)
            messages.append(self.submit("--dry-run").stderr)
            self.assertEqual((len(self.requests), self.requests.count(None)), (7, 6))
        for message in messages:
            self.assertEqual([size for size in expected if size in message], expected, message)
            self.assertNotIn("cannot", message)

    def test_requests_are_limited_and_groups_beyond_the_limit_are_named(self) -> None:
        self.remote({f"g{number}": directory_last(1000, 1000 + 400 * (number == 17)) for number in range(19)}, pages=9)
        messages = self.submit("--dry-run").stderr
        self.assertEqual(len(self.requests), 36)
        self.assertRegex(messages, r"(?s)taking the file group g17 .*warning: .* g18 cannot be measured \(only 18")

    def test_a_group_that_cannot_be_measured_is_never_passed_over_silently(self) -> None:
        obstacles: list[tuple[bytes | int, str]] = [
            (403, "access is denied"),
            (b"<html>Please log in</html>", "login pages"),
            (blank(2000, 3000, "JPEG")[:30], "damaged"),
            (scanned("anchor"), "PDF"),
        ]
        for master, reason in obstacles:
            for side, taken in ((1500, "COPY"), (150, "SCAN")):
                self.remote({"COPY": blank(side, side), "SCAN": master})
                self.assertRegex(
                    self.submit("--dry-run").stderr, f"(?s)taking the file group {taken} .*warning: .*SCAN.*{reason}"
                )

    def test_credentials_that_only_the_nodes_can_read_do_not_prevent_a_submission(self) -> None:
        self.remote({"DEFAULT": 403, "MAX": 403})
        self.write("client.conf", b'[http]\ncredentials_file = "/nonexistent"\n')
        messages = self.submit("--dry-run", "--config", "client.conf").stderr
        self.assertRegex(messages, "warning: .*MAX cannot be reached .*credentials_file.*taken unmeasured")

    def test_small_images_are_taken_with_a_warning(self) -> None:
        self.write("small.png", blank(140, 200))
        self.write("large.png", image("anchor"))
        self.write("m.xml", mets({"MASTER": ["small.png"], "THUMBS": ["large.png"]}))
        ran = self.ocr("run", "-q", "m.xml")
        self.assertEqual((words_in(ran.stdout), ran.stderr), (["anchor"], ""))
        self.assertRegex(self.ocr("run", "-q", "m.xml", "--file-group", "master").stderr, "too small.*140 × 200")

    def test_a_batch_keeps_its_group_and_is_joined_from_what_it_has(self) -> None:
        larger = io.BytesIO()
        Image.open(io.BytesIO(image("barrel"))).resize((1000, 250)).save(larger, "PNG")
        files: dict[str, bytes | int] = {"MAX": 403, "DEFAULT": image("anchor")}
        self.remote(files)

        def exported(folder: str) -> dict[bool, list[str]]:
            """The words of the joined document, and of any other."""
            self.ocr("wait", *self.batch)
            self.ocr("export", *self.batch, "--format", "text", "--join", "m.xml", "-o", folder)
            return {"m.xml" in path.name: words_in(path.read_text()) for path in (self.folder / folder).rglob("*.txt")}

        self.submit()
        files["MAX"] = larger.getvalue()
        again = self.submit()
        self.assertIn("0 submitted", again.stdout)
        self.assertRegex(again.stderr, "warning: .*DEFAULT is kept.*would take MAX")
        self.assertEqual(exported("first"), {True: ["anchor"]})
        self.assertRegex(self.submit("--file-group", "MAX").stderr, "warning: .*DEFAULT, and now has them twice")
        self.assertEqual(exported("second"), {True: ["barrel"], False: ["anchor"]})

    def test_a_new_cluster_keeps_the_group_that_its_sink_has(self) -> None:
        self.remote({"MAX": blank(1000, 1400), "DEFAULT": blank(500, 700)})
        sink = ["--sink", str(self.write("sink/.keep", b"").parent)]
        self.submit("--file-group", "DEFAULT", *sink)
        self.ocr("wait", *self.batch)
        other = Node(self.folder / "other", self.addCleanup)
        again = command("submit", "m.xml", *self.batch, *sink, "--data-dir", other.data, cwd=self.folder)
        self.assertIn("0 submitted", again.stdout)
        self.assertRegex(again.stderr, "warning: .*DEFAULT is kept.*would take MAX")

    def test_a_group_whose_images_are_gone_still_counts_as_submitted(self) -> None:
        small = self.write("small.png", blank(500, 700))
        self.write("large.png", blank(1000, 1400))
        self.write("m.xml", mets({"MAX": ["large.png"], "DEFAULT": ["small.png"]}))
        self.submit("--file-group", "DEFAULT")
        self.ocr("wait", *self.batch)
        small.unlink()
        self.assertRegex(self.submit().stderr, "warning: .*DEFAULT, and now has them twice")

    def test_the_fragment_of_its_address_is_no_folder(self) -> None:
        url = self.serve({"m.xml": mets({"MAX": ["scan"]}), "scan": image("anchor")})
        self.assertEqual(words_in(self.ocr("run", f"{url}/m.xml#page/2").stdout), ["anchor"])

    def test_a_page_with_only_a_thumbnail_fails_in_its_position(self) -> None:
        self.write("small.png", blank(140, 200))
        self.write("large.png", image("anchor"))
        document = mets({"A": ["small.png", "small.png"], "B": ["large.png"]})
        self.write("m.xml", document.replace(b'<m:fptr FILEID="B-1"/>', b""))
        ran = self.ocr("run", "m.xml", status=1)
        self.assertEqual((words_in(ran.stdout), "page 2 has no image" in ran.stderr), (["anchor"], True))

    def test_names_are_read_in_the_encoding_of_the_file(self) -> None:
        names = {
            "ISO-8859-1": "Müller",
            "windows-1252": "Œuvre",
            "ISO-8859-2": "Łódź",
            "KOI8-R": "Том",
            "UTF-16": "Łüм",
        }
        for encoding, name in names.items():
            with self.subTest(encoding):
                self.write(f"{name}.png", image("anchor"))
                document = f"<?xml version='1.0' encoding = '{encoding}'?>" + mets({"MAX": [f"{name}.png"]}).decode()
                self.write("m.xml", document.encode(encoding))
                self.assertEqual(words_in(self.ocr("run", "m.xml").stdout), ["anchor"])
        # An editor has saved it as UTF-8, and left the declaration.
        self.write("m.xml", b'<?xml version="1.0" encoding="ISO-8859-1"?>' + mets({"MAX": ["Müller.png"]}))
        self.assertEqual(words_in(self.ocr("run", "m.xml").stdout), ["anchor"])

    def test_manifests_are_recognised_among_the_sources(self) -> None:
        self.write("z.png", image("anchor"))
        self.write("a.png", image("barrel"))
        document = mets({"MAX": ["z.png", "a.png"]})
        self.write("book", b"<OAI-PMH><metadata>" + document + b"</metadata></OAI-PMH>")
        self.assertEqual(words_in(self.ocr("run", "book").stdout), ["anchor", "barrel"])
        for prolog in b"<!--" + b" Terms of use." * 3000 + b"-->", b"<?editor saved?>\n" * 3000:
            self.write("late.xml", prolog + document)
            self.assertEqual(words_in(self.ocr("run", "late.xml").stdout), ["anchor", "barrel"])
        files: dict[str, bytes | int] = {"page": image("cargo")}
        url = self.serve(files)
        canvas = {"type": "Canvas", "items": [{"items": [{"body": {"id": f"{url}/page", "type": "Image"}}]}]}
        files["manifest"] = json.dumps({"items": [canvas]}).encode()
        self.assertEqual(words_in(self.ocr("run", f"{url}/manifest").stdout), ["cargo"])
        self.write("second.xml", document)
        ran = self.ocr("submit", "book", "second.xml", *self.batch, status=1)
        self.assertIn("2 submitted", ran.stdout)
        self.assertRegex(ran.stderr, "second.xml.*submit each with --manifest")
