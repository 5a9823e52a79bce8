"""ALTO, PAGE and hOCR that come with the images."""

from __future__ import annotations

import functools
import io
import json
import os
import re
import shutil
import zipfile
from http.server import BaseHTTPRequestHandler
from typing import Any
from urllib.parse import parse_qs, urlsplit

from api_nodes import Node, command, scratch, start_server, until
from documents import DocumentTest, pdf, png, tool

LINES = [
    "The harbour register lists every vessel",
    "which entered during the second quarter,",
    "together with its master and cargo.",
]
OTHER = [
    "Several farmers gathered before sunrise",
    "because another market opened outside,",
    "selling cheese, butter and apples.",
]
# Tesseract's English model has no long s, so only existing OCR can give this word.
MARK = "regi\u017fter"
Box = tuple[float, ...]
Words = list[list[tuple[str, Box]]]


def document(lines: list[str], more: str = "") -> bytes:
    return pdf("BT /F 14 Tf 20 TL 12 80 Td " + " ".join(f"({line}) '" for line in lines) + f" ET {more}")


@functools.cache
def scan(more: str = "") -> bytes:
    """`LINES` in 800 by 200 pixels."""
    return png(document(LINES, more), 200)


def words(lines: list[str] = LINES, unit: float = 200, misread: str = "") -> Words:
    """The words of each line with their boxes, of which `unit` make an inch. The letters `misread` become c."""
    found = tool("pdftotext", "-bbox", "-", "-", given=document(lines)).decode()
    boxes = iter(re.findall(r'xMin="(.*?)" yMin="(.*?)" xMax="(.*?)" yMax="(.*?)"', found))
    table = str.maketrans(misread, "c" * len(misread))
    return [
        [
            (word.replace("register", MARK).translate(table), tuple(round(float(n) * unit / 72) for n in next(boxes)))
            for word in line.split()
        ]
        for line in lines
    ]


def alto(lines: Words, size: tuple[int, int] = (800, 200), unit: str = "pixel", image: str = "") -> bytes:
    body = "".join(
        "<TextLine>"
        + "<SP/>".join(
            f'<String CONTENT="{text}" HPOS="{left}" VPOS="{top}" WIDTH="{right - left}" HEIGHT="{bottom - top}"/>'
            for text, (left, top, right, bottom) in line
        )
        + "</TextLine>"
        for line in lines
    )
    return (
        f"<alto><Description><MeasurementUnit>{unit}</MeasurementUnit><fileName>{image}</fileName></Description>"
        f'<Layout><Page WIDTH="{size[0]}" HEIGHT="{size[1]}"><TextBlock>{body}</TextBlock></Page></Layout></alto>'
    ).encode()


def page(lines: Words) -> bytes:
    """With boxes only for the lines."""
    body = "".join(
        f'<TextLine><Coords points="{line[0][1][0]},{line[0][1][1]} {line[-1][1][2]},{line[-1][1][3]}"/>'
        f"<TextEquiv><Unicode>{' '.join(text for text, _ in line)}</Unicode></TextEquiv></TextLine>"
        for line in lines
    )
    return f'<PcGts><Page imageWidth="800" imageHeight="200"><TextRegion>{body}</TextRegion></Page></PcGts>'.encode()


def origins(rows: list[Any]) -> list[tuple[str | None, bool]]:
    """Of each page, its `text_origin` and whether it has the existing text."""
    return [(row.get("text_origin"), MARK in row["text"]) for row in rows]


KEPT, IMPROVED, NEW = ("existing", True), ("improved", False), (None, False)


def serve(add_cleanup: Any, files: dict[str, bytes]) -> int:
    """A web server that is also a bucket, whose listing has two keys on a page."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            url = urlsplit(self.path)
            query = {name: values[0] for name, values in parse_qs(url.query).items()}
            body = files.get(url.path.removeprefix("/bucket/"))
            if "list-type" in query:
                after = query.get("continuation-token", query.get("start-after", ""))
                keys = sorted(key for key in files if key.startswith(query.get("prefix", "")) and key > after)
                more = f"<NextContinuationToken>{keys[1]}</NextContinuationToken>" if len(keys) > 2 else ""
                contents = "".join(
                    f'<Contents><Key>{key}</Key><Size>{len(files[key])}</Size><ETag>"1"</ETag>'
                    "<LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>"
                    for key in keys[:2]
                )
                truncated = f"<IsTruncated>{str(bool(more)).lower()}</IsTruncated>"
                body = f"<ListBucketResult>{truncated}{more}{contents}</ListBucketResult>".encode()
            self.send_response(500 if "broken" in url.path else 404 if body is None else 200)
            self.send_header("Content-Length", str(len(body or b"")))
            self.send_header("ETag", '"1"')
            self.end_headers()
            self.wfile.write(body or b"")

        def log_message(self, *_: Any) -> None:
            pass

    return start_server(Handler, add_cleanup)


class ExistingOCRTests(DocumentTest):
    quality = "auto"
    configuration = '[ocr]\nlanguage = "eng"\n'

    def pairs(self, *sidecars: bytes | None) -> None:
        """Writes equal images `in/N.png`, each with its existing OCR."""
        for number, content in enumerate(sidecars):
            self.write(f"in/{number}.png", scan())
            if content is not None:
                self.write(f"in/{number}.xml", content)

    def test_each_page_keeps_the_better_reading_and_the_summary_counts_them(self) -> None:
        # The images are equal, so deduplication must not give one the result of another.
        self.pairs(None, alto(words()), alto(words(misread="eo")), page(words()), alto(words()[:1]), None)
        self.assertEqual(origins(self.rows("in")), [NEW, KEPT, IMPROVED, KEPT, IMPROVED, NEW])
        self.assertIn("existing OCR: 2 pages kept, 2 improved", self.ocr("run", "in", "--to", "out").stderr)
        self.assertEqual(self.ocr("search", MARK, *self.batch, "--json").stdout.count("1.png"), 1)

    def test_the_options_choose_one_reading(self) -> None:
        self.pairs(alto(words(misread="o")))
        self.assertIn("harbcur", self.ocr("run", "in", "--existing-text", "keep").stdout)
        self.pairs(alto(words()))
        self.assertNotIn(MARK, self.ocr("run", "in", "--existing-text", "ignore").stdout)
        plain = self.ocr("run", "in", "--quality", "plain")
        self.assertNotIn(MARK, plain.stdout)
        self.assertIn("existing OCR of these images is not read at --quality plain", plain.stderr)

    def test_trusted_ocr_is_converted_without_decoding_the_image(self) -> None:
        self.write("in/a.png", scan()[:200])
        self.write("in/a.xml", alto(words(unit=1200), (4800, 1200), "inch1200"))
        self.write("in/b.png", scan())
        self.write(
            "in/b.xml",
            b'<?xml version="1.0" encoding="UTF-16"?>'.decode().encode("utf-16")
            + page(words()).decode().encode("utf-16-le"),
        )
        self.assertEqual(origins(self.rows("in", "--existing-text", "keep")), [KEPT, KEPT])
        self.ocr("run", "in/a.png", "--existing-text", "keep", "--to", "out", "--format", "words")
        found = json.loads(next((self.folder / "out").glob("a.*json*")).read_text())
        for word, (text, box) in zip(found, [word for line in words() for word in line], strict=True):
            self.assertEqual(word["text"], text)
            self.assertLessEqual(max(abs(a - b) for a, b in zip(word["box"], box, strict=True)), 1)
        self.ocr("run", "in/b.png", "--existing-text", "keep", "-o", "b.pdf")
        self.assertRegex(tool("pdftotext", self.folder / "b.pdf", "-").decode(), "harbour regi[\u017fs]ter lists")
        self.assertIn("288 x 72 pts", tool("pdfinfo", self.folder / "b.pdf").decode())

    def test_the_usual_folders_are_searched(self) -> None:
        layouts = {
            "a/1.png": "a/page/1.xml",
            "b/images/1.png": "b/ocr/1.alto.xml",
            "c/OCR-D-IMG/OCR-D-IMG_1.png": "c/OCR-D-OCR-TESS/OCR-D-OCR-TESS_1.xml",
            "d/tif/volume/1.png": "d/alto/volume/1.png.xml",
            "e/images-1851/1.png": "e/alto-1850/1.xml",
            "f/letters/1.png": "f/alto/1.xml",
        }
        for image, sidecar in layouts.items():
            self.write(f"in/{image}", scan())
            self.write(f"in/{sidecar}", alto(words()))
        self.write("in/a/1.xml", b"<mods/>")
        self.assertEqual(origins(self.rows("in", "--existing-text", "keep")), [KEPT] * 4 + [NEW] * 2)
        self.write("in/a/page/1.xml", b"<!--" + b" " * 2000 + b"-->" + alto(words()))
        self.assertIn("the OCR of an image", self.ocr("submit", "in/a/page", "in/b/images", "--dry-run").stderr)

    def test_an_export_is_read_from_its_archive(self) -> None:
        latin2 = '<?xml version="1.0" encoding="ISO-8859-2"?>' + alto(words()).decode().replace(MARK, "r\u0119gister")
        members = {
            "7/a/1.png": scan(),
            "7/a/1.xml": b"<mods/>",
            "7/a/page/1.xml": page(words()),
            "7/a/2.png": scan(),
            "7/b/1.png": scan(),
            "7/b/1.xml": alto(words())[:-30],
            "7/images/1.png": scan(),
            "7/alto/1.xml": latin2.encode("iso-8859-2"),
        }
        inner = io.BytesIO()
        with zipfile.ZipFile(inner, "w") as archive:
            archive.writestr("1.hocr", b"<html><head/></html>")
            archive.writestr("1.xml", alto(words()))
            archive.writestr("1.png", scan())
        for name, content in (members | {"8.zip": inner.getvalue()}).items():
            self.write(f"tree/{name}", content)
        for kind, mode in (("zip", "replace"), ("gztar", "keep")):
            self.batch = ["--batch", kind]
            made = shutil.make_archive(str(self.folder / "export"), kind, self.folder / "tree")
            [file] = self.rows(made, "--existing-text", mode)
            pages = self.ocr("export", *self.batch, "--format", "pages").stdout
            rows = [json.loads(line) for line in pages.splitlines()]
            self.assertEqual([MARK in row["text"] for row in rows], [True, False, False, False, True])
            self.assertRegex(file["remark"], r"not images \(2\)")
            self.assertRegex(file["remark"], "b/1.xml was not used: it is not valid ALTO")
            self.assertRegex(file["remark"], "alto/1.xml was not used: its encoding")
        self.ocr("export", *self.batch, "--format", "page", "-o", "delivered")
        names = [re.findall(r'imageFilename="(.*?)"', file.read_text()) for file in self.folder.glob("delivered/*.xml")]
        self.assertEqual(sorted(names), [["1.png"]] * 4 + [["2.png"]])
        self.assertNotIn(MARK, self.ocr("run", made, "--quality", "plain").stdout)

    def test_a_file_that_does_not_fit_costs_no_page_and_is_named(self) -> None:
        cases = {
            "it is not valid ALTO": alto(words())[:-30],
            "is empty": b"",
            "it has 2 pages": alto(words()).replace(b"</Page>", b"</Page><Page/>"),
            "its size does not fit": alto(words(OTHER), (200, 800)),
            "it seems to be of another page": alto(words(OTHER), image="7.png"),
        }
        self.pairs(*cases.values(), b"<mods/>")
        for mode in ("replace", "keep"):
            self.batch = ["--batch", mode]
            rows = self.rows("in", "--existing-text", mode)
            self.assertEqual([row["text"].split() for row in rows], [" ".join(LINES).split()] * len(rows))
            for number, (row, reason) in enumerate(zip(rows, cases, strict=False)):
                self.assertRegex(row["remark"], f"OCR in {number}.xml was not used: .*{reason}")
            self.assertIsNone(rows[-1].get("remark"))

    def test_the_ocr_of_another_cut_gets_the_boxes_of_this_image(self) -> None:
        moved: Words = [[(text, (a + 900, b + 700, c + 900, d + 700)) for text, (a, b, c, d) in x] for x in words()]
        self.pairs(alto(moved, (2000, 3000)))
        self.ocr("run", "in", "--to", "out", "--format", "words")
        third = json.loads(next((self.folder / "out").glob("0.*json*")).read_text())[2]
        self.assertEqual(third["text"], MARK)
        self.assertAlmostEqual(third["box"][0], words()[0][2][1][0], delta=8)

    def test_words_that_were_redacted_since_are_left_out(self) -> None:
        for number, colour in enumerate("01"):
            left, top, right, bottom = words(unit=72)[2][3][1]
            bar = f"{colour} g {left - 1} {72 - bottom - 1} {right - left + 2} {bottom - top + 2} re f"
            self.write(f"in/{number}.png", scan(bar))
            self.write(f"in/{number}.xml", alto(words()))
        rows = self.rows("in")
        self.assertEqual(origins(rows), [KEPT, KEPT])
        for row in rows:
            self.assertNotIn("master", json.dumps(row))
            self.assertIn("left out: 1", row["remark"])

    def test_an_erased_word_is_left_out_of_a_line_without_word_boxes(self) -> None:
        erased = {"harbour": (0, 1), "quarter,": (1, 5), "together": (2, 0)}
        boxes = [words(unit=72)[line][word][1] for line, word in erased.values()]
        patches = " ".join(f"1 g {a - 1} {71 - d} {c - a + 2} {d - b + 2} re f" for a, b, c, d in boxes)
        self.write("in/0.png", scan(patches))
        self.write("in/0.xml", page(words()))
        # A wide space, and a word that is too pale to be read.
        spaced = [line.replace(" its ", "        its ") for line in LINES]
        self.write("in/1.png", png(document([line.replace("cargo", ") Tj 0.7 g (cargo") for line in spaced]), 200))
        self.write("in/1.xml", page(words(spaced)))
        redacted, whole = self.rows("in")
        expected = [text for line in words() for text, _ in line]
        self.assertEqual(redacted["text"].split(), [text for text in expected if text not in erased])
        self.assertIn("left out: 3", redacted["remark"])
        self.assertEqual((whole["text"].split(), whole.get("remark")), (expected, None))

    def test_an_erased_initial_and_erased_characters_without_spaces_are_left_out(self) -> None:
        lines = [LINES[0], "which entered dock B during the quarter,", LINES[2]]
        boxes = [words(lines, unit=72)[line][word][1] for line, word in ((1, 3), (2, 3))]
        patches = " ".join(f"1 g {a - 1} {71 - d} {c - a + 2} {d - b + 2} re f" for a, b, c, d in boxes)
        self.write("in/0.png", png(document(lines, patches), 200))
        # A kept file is checked against the scan if it names another image.
        old = page(words(lines)).replace(b"<Page ", b'<Page imageFilename="1.png" ')
        self.write("in/0.xml", old.replace(b" master ", "山田太郎花子".encode()))
        [row] = self.rows("in", "--existing-text", "keep")
        self.assertEqual(origins([row]), [KEPT])
        expected = ["which entered dock during the quarter,", "together with itsand cargo."]
        self.assertEqual(row["text"].strip().splitlines()[1:], expected)
        self.assertIn("left out: 2", row["remark"])

    def test_only_a_changed_file_makes_a_run_read_a_page_again(self) -> None:
        self.pairs(alto(words(misread="eo")), None)
        arguments = ["run", "in", "--to", "in/alto", "--format", "text,alto", "--json"]
        self.assertEqual(json.loads(self.ocr(*arguments).stdout)["improved_pages"], 1)
        self.assertEqual(json.loads(self.ocr(*arguments).stdout)["unchanged"], 2)
        self.write("in/0.xml", alto(words()))
        summary = json.loads(self.ocr(*arguments).stdout)
        self.assertEqual((summary["unchanged"], summary["kept_pages"]), (1, 1))
        self.assertIn(MARK, (self.folder / "in/alto/0.png.txt").read_text())

    def test_mets_and_iiif_name_the_files(self) -> None:
        groups = {"OCR-D-IMG": "p.png", "OCR-D-SEG-PAGE": "s.xml", "OCR-D-OCR": "x/o.xml", "OCR-D-BIN": "s.xml"}
        files = "".join(
            f'<fileGrp USE="{use}"><file ID="{use}"><FLocat href="{name}"/></file></fileGrp>'
            for use, name in groups.items()
        )
        pointers = "".join(f'<fptr FILEID="{use}"/>' for use in groups)
        structure = f'<structMap TYPE="PHYSICAL"><div><div>{pointers}</div></div></structMap>'
        mets = f"<mets><fileSec>{files}</fileSec>{structure}</mets>"
        served = {"p.png": scan(), "s.xml": page([]), "x/o.xml": alto(words()), "mets.xml": mets.encode()}
        for name, content in served.items():
            self.write(name, content)
        url = f"http://127.0.0.1:{serve(self.addCleanup, served)}/bucket"
        for source in ("mets.xml", f"{url}/mets.xml"):
            self.assertIn(MARK, self.ocr("run", source, "--existing-text", "keep").stdout)

        links = [("seeAlso", "x/o.xml"), ("rendering", "x/o.xml"), ("seeAlso", "gone.xml")]
        links += [("seeAlso", "x/o.xml?X-Amz-Signature=secret"), ("seeAlso", "broken.xml")]
        canvases = [
            {
                "type": "Canvas",
                "items": [{"items": [{"body": {"id": f"{url}/p.png?n={number}", "type": "Image"}}]}],
                member: [
                    {"id": f"{url}/{name}", "format": "text/xml", "profile": "http://www.loc.gov/standards/alto/"}
                ],
            }
            for number, (member, name) in enumerate(links)
        ]
        manifest = {"@context": "http://iiif.io/api/presentation/3/context.json", "items": canvases}
        rows = self.rows(self.write("manifest.json", json.dumps(manifest).encode()))
        self.assertEqual(origins(rows), [KEPT, KEPT, NEW, NEW, NEW])
        self.assertIn("gone.xml was not used", rows[2]["remark"])
        self.assertIn("broken.xml was not used", rows[4]["remark"])

    def test_a_listing_pairs_objects_across_its_pages(self) -> None:
        files = {f"books/a/images/{number}.png": scan() for number in range(5)}
        files |= {f"books/a/ocr/{number}.xml": alto(words()) for number in range(5)}
        files |= {"books/b/0.md": b"x", "books/b/1.png": scan(), "books/b/1.xml": alto(words())}
        endpoint = f"http://127.0.0.1:{serve(self.addCleanup, files)}"
        configuration = f'[s3]\nendpoint = "{endpoint}"\nanonymous = true\n'
        self.node = Node(scratch(self.addCleanup) / "s3", self.addCleanup, configuration)  # type: ignore[misc]
        self.assertEqual(origins(self.rows("s3://bucket/books/", "--existing-text", "keep")), [KEPT] * 6)

    def test_a_watch_takes_it_too(self) -> None:
        self.pairs(alto(words()))
        self.ocr("submit", "in", "--watch", *self.batch)
        until("the page is done", lambda: "harbour" in self.ocr("export", *self.batch, "--partial").stdout)
        self.assertIn(MARK, self.ocr("export", *self.batch, "--partial").stdout)

    def test_it_is_uploaded_with_its_image_and_reaches_a_sink(self) -> None:
        self.pairs(alto(words(misread="eo")))
        (self.folder / "sink").mkdir()
        for expected in (IMPROVED, KEPT):
            ran = command("run", "in", "--to", "out", "--server", self.node.url, cwd=self.folder, NODE_QUALITY="auto")
            self.assertEqual(MARK in (self.folder / "out/0.png.txt").read_text(), expected[1], ran.stderr)
            self.assertEqual(origins(self.rows("in", "--sink", self.folder / "sink")), [expected])
            self.write("in/0.xml", alto(words()))

    def test_another_node_gets_it_from_the_origin(self) -> None:
        folder = scratch(self.addCleanup)
        self.node = Node(folder / "origin", self.addCleanup)  # type: ignore[misc]
        Node(folder / "other", self.addCleanup, seed=self.node)
        until("the cluster has formed", lambda: self.node.is_settled(2))
        self.pairs(alto(words()))
        self.ocr("pause", "origin")
        self.ocr("pause", "other")
        self.ocr("submit", "in", "--existing-text", "keep", *self.batch)
        # With another time, it does not pass for a shared file.
        os.utime(self.folder / "in/0.xml", (1, 1))
        self.ocr("resume", "other")
        self.ocr("wait", *self.batch)
        row = json.loads(self.ocr("export", *self.batch).stdout)
        self.assertEqual((origins([row]), row["node"]), ([KEPT], "other"))

    def test_a_drain_hands_it_over_with_its_image(self) -> None:
        folder = scratch(self.addCleanup)
        self.node = origin = Node(folder / "origin", self.addCleanup)  # type: ignore[misc]
        other = Node(folder / "other", self.addCleanup, seed=origin)
        until("the cluster has formed", lambda: origin.is_settled(2))
        self.pairs(alto(words()), alto(words()), alto(words()), b"")
        self.ocr("pause", "origin")
        self.ocr("pause", "other")
        self.ocr("submit", "in", "--existing-text", "keep", *self.batch)
        # With another time, a file does not pass for a shared one.
        os.utime(self.folder / "in/0.xml", (1, 1))
        self.ocr("drain", "--allow-fewer-replicas")
        (self.folder / "in/0.xml").unlink()
        os.utime(self.folder / "in/2.xml", (1, 1))
        self.node = other  # type: ignore[misc]
        self.ocr("resume", "other")
        self.ocr("wait", *self.batch)
        rows = [json.loads(line) for line in self.ocr("export", *self.batch).stdout.splitlines()]
        self.assertEqual(origins(rows), [KEPT, KEPT, KEPT, NEW])
