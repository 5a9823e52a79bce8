"""Archives, folders of pages, library manifests, further image formats and coordinates."""

from __future__ import annotations

import gzip
import io
import json
import math
import tarfile
from pathlib import Path
from xml.etree import ElementTree

from api_nodes import NOTICE, SCAN, SCAN_WORD, WebServer
from documents import WORDS, DocumentTest, archive, image, pdf, png, scanned, tool, words_in, words_of

METS = """<mets xmlns="http://www.loc.gov/METS/" xmlns:xlink="http://www.w3.org/1999/xlink"><fileSec>
<fileGrp USE="THUMBS"><file ID="t1" MIMETYPE="image/png"><FLocat xlink:href="small.png"/></file></fileGrp>
<fileGrp USE="MAX"><file ID="m1" MIMETYPE="image/png"><FLocat xlink:href="z.png"/></file>
<file ID="m2" MIMETYPE="image/png"><FLocat xlink:href="a.png"/></file></fileGrp></fileSec>
<structMap TYPE="PHYSICAL"><div><div ORDER="2"><fptr FILEID="m2"/></div>
<div ORDER="1"><fptr FILEID="t1"/><fptr FILEID="m1"/></div></div></structMap></mets>"""


def spread(left_degrees: float, right_degrees: float) -> bytes:
    """An open book whose pages lean. Each has a line for every word of `WORDS`."""
    content = ""
    for left, angle in ((20, math.radians(left_degrees)), (310, math.radians(right_degrees))):
        cos, sin = math.cos(angle), math.sin(angle)
        lines = " ".join(f"(The register of the port lists the {word} and its owner) '" for word in WORDS)
        content += f"BT /F 10 Tf 14 TL {cos:f} {sin:f} {-sin:f} {cos:f} {left} 190 Tm {lines} ET "
    return png(pdf(content, size="576 216"), 200)


class BookTests(DocumentTest):
    def test_a_zip_is_split_and_read_in_natural_order(self) -> None:
        members = {f"page{number}.png": image(word) for number, word in enumerate(WORDS, 1)}
        book = self.write("book.cbz", archive(dict(sorted(members.items())) | {"__MACOSX/._page1.png": b"x"}))
        rows = self.rows(book, "--outputs", "pdf-layer")
        self.assertEqual([row["page"] for row in rows], [1, 5, 9])
        self.assertEqual([page["member"] for row in rows for page in row["page_results"]], list(members))
        self.ocr("export", *self.batch, "--format", "pdf", "-o", "out")
        self.assertEqual(words_of(next((self.folder / "out").glob("*.pdf"))), WORDS)

    def test_a_tar_of_pdfs_gives_the_text_of_all(self) -> None:
        with tarfile.open(self.folder / "three.tar", "w") as written:
            for word in WORDS[:3]:
                member, content = tarfile.TarInfo(f"{word}.pdf"), scanned(word)
                member.size = len(content)
                written.addfile(member, io.BytesIO(content))
        self.assertEqual(words_in(self.ocr("run", "three.tar").stdout), WORDS[:3])
        for name in ("in/a.tar.gz", "in/b.tgz", "in/log.gz"):
            self.write(name, gzip.compress((self.folder / "three.tar").read_bytes()))
        self.assertEqual([words_in(row["text"]) for row in self.rows("in")], [WORDS[:3]] * 2)

    def test_an_unreadable_member_is_reported(self) -> None:
        book = self.write("book.zip", archive({"1.png": image("anchor"), "2.png": image("barrel")[:99]}))
        ran = self.ocr("run", book, status=1)
        self.assertEqual(words_in(ran.stdout), ["anchor"])
        self.assertIn("2.png", ran.stderr)

    def test_archives_beyond_the_limits_are_refused(self) -> None:
        self.write("in/many.zip", archive({f"{number}.png": b"" for number in range(20_001)}))
        self.write("in/office.zip", archive({"[Content_Types].xml": b"<a/>", "word/media/1.png": image("anchor")}))
        self.write("in/deep.zip", archive({"a.zip": archive({"b.zip": archive({"1.png": image("anchor")})})}))
        rows = self.rows("in", status=1)
        self.assertEqual([row["outcome"] for row in rows], ["failed"] * 3)
        self.assertIn("20000", rows[1]["reason"].replace(",", ""))

    def test_a_folder_becomes_one_document_of_the_selected_pages(self) -> None:
        for name, word in {"2.png": "anchor", "10.png": "barrel", "thumbs/2.png": "cargo"}.items():
            self.write(f"books/log/{name}", image(word))
        self.write("books/log/3.jpg", image("dinghy", "-jpeg"))
        selected = ["run", "books", "--include", "*.png", "--exclude", "thumbs/"]
        self.ocr(*selected, "--join", "folder", "--format", "pdf", "--to", "joined")
        self.assertEqual([words_of(path) for path in (self.folder / "joined").rglob("*.pdf")], [["anchor", "barrel"]])
        self.ocr(*selected, "--strip-extension", "--to", "pages")
        self.assertEqual(sorted(path.name for path in (self.folder / "pages").rglob("*.txt")), ["10.txt", "2.txt"])

    def test_mets_gives_the_best_images_in_page_order(self) -> None:
        for name, word in {"z.png": "anchor", "a.png": "barrel", "small.png": "cargo"}.items():
            self.write(name, image(word))
        mets = self.write("mets.xml", METS.encode())
        self.assertEqual(len(self.rows("--manifest", mets)), 2)
        self.ocr("export", *self.batch, "--format", "text", "--join", mets, "-o", "out")
        (text,) = (self.folder / "out").rglob("*.txt")
        self.assertEqual(words_in(text.read_text()), ["anchor", "barrel"])

    def test_a_joined_document_that_lacks_a_listed_file_is_incomplete(self) -> None:
        self.write("z.png", image("anchor"))
        self.write("a.png", image("barrel"))
        joined: list[str | Path] = ["--format", "text", "--join", self.write("mets.xml", METS.encode())]
        self.rows("z.png")
        self.assertIn("lacks 1 of", self.ocr("export", *self.batch, *joined, "-o", "out", status=2).stderr)
        self.assertFalse((self.folder / "out").exists())
        self.assertIn("lacks 1 of", self.ocr("export", *self.batch, *joined, "-o", "out", "--partial").stderr)
        self.assertIn("lacks 1 of", self.ocr("run", "z.png", *joined, "--to", "run", status=2).stderr)
        self.ocr("run", "--manifest", "mets.xml", *joined, "--to", "whole")

    def test_iiif_gives_full_size_images(self) -> None:
        server = WebServer(self.addCleanup)
        context = "http://iiif.io/api/presentation/{}/context.json"
        old = {
            "@id": f"{server.url}/small.jpg",
            "service": {"@id": f"{server.url}/two", "@context": "http://iiif.io/api/image/2/context.json"},
        }
        new = {
            "id": f"{server.url}/small.jpg",
            "type": "Image",
            "service": [{"id": f"{server.url}/three", "type": "ImageService3"}],
        }
        first = {"width": 900, "service": {"@id": f"{server.url}/one", "@type": "ImageService1"}}
        choice = {"type": "Choice", "items": [{"id": f"{server.url}/small.jpg", "width": 90}, first]}
        sequence = {"canvases": [{"@id": "one", "images": [{"resource": old}]}]}
        manifests = {
            1: {"type": "Manifest", "items": [{"type": "Canvas", "items": [{"items": [{"body": choice}]}]}]},
            2: {"@type": "sc:Manifest", "sequences": [{}, sequence, sequence]},
            3: {"type": "Manifest", "items": [{"type": "Canvas", "items": [{"items": [{"body": new}]}]}]},
        }
        for version, manifest in manifests.items():
            path = self.write(f"{version}.json", json.dumps({"@context": context.format(version)} | manifest).encode())
            self.assertIn(SCAN_WORD, self.rows("--manifest", path)[0]["text"])
        full = {"/one/full/full/0/native.jpg", "/two/full/full/0/default.jpg", "/three/full/max/0/default.jpg"}
        self.assertEqual(set(server.paths), full)

    def test_an_image_url_shows_its_service_without_a_profile(self) -> None:
        server = WebServer(self.addCleanup)
        small = f"{server.url}/{{}}/full/!200,200/0/{{}}.jpg".format
        resources = [
            {"@id": small("a", "default"), "service": {"@id": f"{server.url}/a"}},
            {"@id": small("b", "native").replace(",", "%2C") + "?key=a/b", "service": f"{server.url}/b/info.json"},
            {"id": small("c", "default"), "service": [{"id": f"{server.url}/login"}, {"id": f"{server.url}/c"}]},
            {"@id": f"{server.url}/d/page.jpg", "service": {"@id": f"{server.url}/d"}},
            {"id": small("e", "default"), "service": [server.url, {"id": f"{server.url}/f", "type": "ImageService2"}]},
            {"@id": small("g", "default"), "service": {"@id": f"{server.url}/login", "profile": "auth/1/login"}},
            {"@id": f"{server.url}/t.jpg", "service": {"@id": f"{server.url}/h", "profile": [{}, "image/2/level1"]}},
            {"id": f"{server.url}/t.jpg", "service": {"id": f"{server.url}/i", "protocol": "iiif.io/api/image"}},
        ]
        manifest = {"sequences": [{"canvases": [{"images": [{"resource": own}]} for own in resources]}]}
        self.rows("--manifest", self.write("book.json", json.dumps(manifest).encode()))
        full = ["/a/full/full/0/default.jpg", "/b/full/full/0/native.jpg", "/c/full/max/0/default.jpg", "/d/page.jpg"]
        full += ["/f/full/full/0/default.jpg", "/g/full/!200,200/0/default.jpg", "/h/full/full/0/default.jpg"]
        self.assertEqual(set(server.paths), {*full, "/i/full/max/0/default.jpg"})

    def test_parts_of_a_manifest_that_are_not_read_get_a_warning(self) -> None:
        self.write("a.png", image("anchor"))
        painted = {"items": [{"body": {"id": "a.png", "type": "Image"}}]}
        canvas, other = {"type": "Canvas", "items": [painted]}, {"items": [{"body": "more"}]}
        composite = {"type": "Composite", "items": ["a.png", {"id": "more", "type": "Text"}]}
        for manifest in [
            {"items": [{"type": "Canvas", "items": [painted, {"id": "more"}]}]},
            {"items": [{"type": "Canvas", "items": [painted, {"items": [{"body": {"id": "more", "type": "Text"}}]}]}]},
            {"sequences": [{"canvases": [{"images": [{"resource": {"@id": "a.png"}}]}]}, {"@id": "more"}]},
            {"sequences": [{"canvases": [{"images": [{"resource": {"@id": "a.png"}}, {"@id": "more"}]}]}]},
            {"items": [canvas], "structures": [{"members": [{"@id": "more", "@type": "sc:Canvas"}]}]},
            {"items": [{"id": "c", **canvas}], "structures": [{"canvases": ["c#xywh=0,0,9,9", "more"]}]},
            {"items": [{**canvas, "otherContent": [{"resources": [{"resource": {"id": "more", "type": "Image"}}]}]}]},
            {"items": [canvas], "mediaSequences": [{"elements": [{"@id": "more"}]}]},
            {"items": [canvas], "structures": [{"items": [{"id": "c", "type": "Canvas", "items": [other]}]}]},
            {"items": [{"type": "Canvas", "items": [{"items": [{"body": composite}]}]}]},
            {"items": [canvas], "annotations": [{"items": [{"body": {"id": "more", "type": "Image"}}]}]},
            {"items": [{**canvas, "annotations": [{"items": [{"body": {"id": "more", "width": 380}}]}]}]},
            {"items": [canvas], "structures": [{"type": "Range", "items": ["more"]}]},
            {"items": [{**canvas, "annotations": [{"id": "more", "type": "AnnotationPage"}]}]},
            {"items": [{**canvas, "accompanyingCanvas": {"items": [other]}}]},
            {"items": [{**canvas, "unknown": {"list": [{"id": "more", "format": "application/pdf"}]}}]},
            {"items": [canvas], "structures": [{"items": [{"id": "more", "type": "Manifest", "format": "text/json"}]}]},
            {"items": [{**canvas, "unknown": {"id": "more", "format": "application/vnd.openxmlformats-document"}}]},
            {"items": [{"items": [{"items": [{"body": {"type": "Choice", "items": ["a.png", "more"]}}]}]}]},
        ]:
            ran = self.ocr("run", "--manifest", self.write("book.json", json.dumps(manifest).encode()))
            self.assertRegex(ran.stderr, "not read, because.*: 1, such as more;")
        comments = {"id": "page", "items": [{"body": {"id": "note", "value": "Text"}, "target": "elsewhere"}]}
        described = {"id": "c", "thumbnail": [{"id": "t", "type": "Image"}], "annotations": [comments], **canvas}
        ranges = [{"id": "r", "items": ["c#xywh=0,0,9,9"]}, {"items": ["r"]}]
        whole = {"items": [described], "structures": ranges, "rendering": [{"id": "all", "format": "application/pdf"}]}
        ran = self.ocr("run", "--manifest", self.write("book.json", json.dumps(whole).encode()))
        self.assertNotIn("not read", ran.stderr)

    def test_a_manifest_of_thumbnails_gets_a_warning(self) -> None:
        self.write("small.png", png(pdf("BT /F 14 Tf 12 44 Td (anchor) Tj ET"), 40))
        manifest = {"sequences": [{"canvases": [{"images": [{"resource": {"@id": "small.png"}}]}]}]}
        ran = self.ocr("run", "--manifest", self.write("book.json", json.dumps(manifest).encode()))
        self.assertIn("may be too small to read (160 × 40 pixels)", ran.stderr)

    def test_further_image_formats_are_read(self) -> None:
        colour, grey = self.write("page.png", image("anchor")), self.write("page.pgm", image("anchor", "-gray"))
        header, _, samples = grey.read_bytes().partition(b"\n255\n")
        deep = b"".join((16 * sample).to_bytes(2, "big") for sample in samples)
        folder = self.write("in/twelve-bits.pgm", header + b"\n4095\n" + deep).parent
        tool("cjxl", colour, folder / "page.jxl")
        tool("avifenc", "--speed", "10", colour, folder / "page.avif")
        tool("heif-enc", colour, "-o", folder / "page.heic")
        tool("c44", "-dpi", "200", grey, folder / "page.djvu")
        self.assertEqual([words_in(row["text"]) for row in self.rows(folder)], [["anchor"]] * 5)
        self.assertIn(SCAN_WORD, self.ocr("run", self.write("no-trailer.gif", SCAN[:-1])).stdout)

    def test_an_error_of_a_heif_decoder_names_the_plug_ins(self) -> None:
        # Newer versions of libheif report a missing decoder like this one.
        avif = self.write("garbled.avif", b"")
        tool("avifenc", "--speed", "10", self.write("page.png", image("anchor")), avif)
        head, mark, samples = avif.read_bytes().partition(b"mdat")
        # After the delimiter and the sequence header comes the frame, which is relabelled as padding.
        frame = 4 + samples[3]
        avif.write_bytes(head + mark + samples[:frame] + b"\x7a" + samples[frame + 1 :])
        self.assertIn("libheif-plugin-libde265", self.ocr("run", avif, status=1).stderr)

    def test_source_coordinates_are_pixels_of_the_turned_file(self) -> None:
        # Detecting the orientation needs a page of text.
        upright = self.write("upright.pdf", self.node.call("POST", "/v1/ocr?format=pdf", data=NOTICE).content)
        turned = tool("qpdf", "--rotate=180", upright, "-")
        source = self.write("turned.png", tool("pdftoppm", "-scale-to", "1400", "-gray", "-png", "-", given=turned))
        pages = {}
        for system in ("upright", "source"):
            alto = self.ocr("run", source, "--rotate-pages", "--coordinates", system, "--format", "alto").stdout
            self.assertIn('ROTATION="180', alto)
            (pages[system],) = ElementTree.fromstring(alto).findall(".//{*}Page")
        level, stored = (page.findall(".//{*}String")[0].attrib for page in pages.values())
        self.assertEqual(level["CONTENT"], stored["CONTENT"])
        for start, size in (("HPOS", "WIDTH"), ("VPOS", "HEIGHT")):
            whole = int(pages["source"].attrib[size])
            self.assertAlmostEqual(int(stored[start]), whole - int(level[start]) - int(level[size]), delta=1)
        self.assertTrue(0 < float(stored["WC"]) <= 1)

    def test_facing_pages_are_deskewed_separately(self) -> None:
        (row,) = self.rows(self.write("spread.png", spread(3, -3)), "--deskew")
        self.assertEqual(sorted(words_in(row["text"])), sorted(2 * WORDS))
        self.assertNotIn("unread_ink", row)

    def test_a_page_with_much_unread_ink_is_flagged(self) -> None:
        # Tesseract reads the level page, and passes over the other.
        (row,) = self.rows(self.write("spread.png", spread(0, -6)))
        self.assertIn(len(words_in(row["text"])), range(len(WORDS), 2 * len(WORDS)))
        self.assertTrue(row["unread_ink"])

    def test_a_manifest_in_windows_1252_is_read(self) -> None:
        self.write("Bücher €.png", image("anchor"))
        manifest = self.write("list.csv", "Datei;Sprache\r\nBücher €.png;eng\r\n".encode("cp1252"))
        self.assertEqual(words_in(self.rows("--manifest", manifest)[0]["text"]), ["anchor"])
