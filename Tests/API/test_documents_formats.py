"""Every format comes from the stored page model: Tesseract's bytes, at any later time."""

from __future__ import annotations

import json
import os
import sqlite3
import subprocess
import tarfile
from contextlib import closing
from pathlib import Path
from xml.etree import ElementTree

from api_nodes import NOTICE, ROOT, Node
from documents import DocumentTest, archive, image, tool, words_in, words_of

FIXTURES = ROOT / "Tests/Fixtures"
FORMATS = "hocr", "alto", "tsv", "words", "markdown"
VARIABLES: tuple[list[str], ...] = (
    [],
    ["hocr_char_boxes=1", "hocr_font_info=1", "preserve_interword_spaces=1"],
    ["lstm_choice_mode=1"],
    ["lstm_choice_mode=2", "hocr_char_boxes=1"],
)


class Formats(DocumentTest):
    def exported(self, kind: str, *origin: str | Path) -> bytes:
        """The one document of an export."""
        folder = self.folder / f"out-{len(list(self.folder.glob('out-*')))}"
        self.ocr("export", *origin, "--format", kind, "-o", folder)
        [document] = folder.rglob("a.png.*")
        return document.read_bytes()

    def test_plain_quality_gives_the_bytes_of_tesseract(self) -> None:
        def pages(hocr: str) -> str:
            return hocr[hocr.index("; ppageno") : hocr.index(" </body>")]

        scans = [(FIXTURES / name, VARIABLES[0]) for name in ("tables/grid.tif", "images/eng_sideways.png")]
        scans += [(self.write("a.png", image("anchor")), variables) for variables in VARIABLES]
        for scan, variables in scans:
            options = [part for variable in variables for part in ("-c", variable)]
            own = self.folder / "own"
            command = ["tesseract", str(scan), str(own), *options, "txt", "hocr", "tsv"]
            subprocess.run(command, check=True, capture_output=True, env=os.environ | {"OMP_THREAD_LIMIT": "1"})
            ours = self.folder / f"ours-{len(list(self.folder.glob('ours-*')))}"
            self.ocr("run", scan, "--to", ours, "--format", "text,hocr,tsv", *options)
            with self.subTest(scan=scan.name, variables=variables):
                for ending, part in (".txt", str), (".tsv", str), (".hocr", pages):
                    written = (ours / (scan.name + ending)).read_text()
                    self.assertEqual(part(written), part(own.with_suffix(ending).read_text()))

    def test_any_format_is_exported_later_as_if_it_had_been_asked_for(self) -> None:
        scan, sink = self.write("a.png", image("anchor")), self.folder / "sink"
        sink.mkdir()
        self.ocr("run", scan, "--to", "asked", "--format", ",".join(FORMATS))
        [row] = self.rows(scan)
        delivered = ["--batch", self.batch[1] + "-sink"]
        self.ocr("submit", scan, *delivered, "--sink", sink)
        self.ocr("wait", *delivered)
        self.ocr("backup", "all.backup", *self.batch)
        restored = Node(self.folder / "restored", self.addCleanup)
        restored.run("restore", self.folder / "all.backup")
        for kind in FORMATS:
            ending = {"alto": "alto.xml", "words": "words.jsonl", "markdown": "md"}.get(kind, kind)
            route = f"/v1/jobs/{row['job']}/document"
            later = [node.call("GET", route, params={"format": kind}).content for node in (self.node, restored)]
            later += [self.exported(kind, *origin) for origin in (self.batch, delivered, ["--from", sink])]
            for document in later:
                # The head of ALTO names the profile, of which the outputs are a part.
                asked = (self.folder / f"asked/a.png.{ending}").read_bytes()
                self.assertEqual(document.split(b"<Layout>")[-1], asked.split(b"<Layout>")[-1], kind)
        for origin in self.batch, ["--from", sink]:
            self.assertEqual(words_of(self.write("later.pdf", self.exported("pdf", *origin))), ["anchor"])
        served = self.node.call("GET", f"/v1/jobs/{row['job']}/document", params={"format": "pdf"}).content
        self.assertIn("anchor", words_of(self.write("served.pdf", served)))
        shown = self.node.call("GET", "/api/page", params={"job": row["job"]}).json()
        self.assertEqual(shown["words"], json.loads(self.exported("words", *self.batch)))

    def test_a_run_writes_the_bytes_of_an_export(self) -> None:
        for word in "anchor", "barrel":
            self.write(f"in/{word}.png", image(word))
        names = ["jsonl", "csv", "sqlite", "pages.jsonl", "dolma.jsonl", "opensearch.jsonl"]
        formats = [name.partition(".")[0] for name in names]
        ran = json.loads(self.ocr("run", "in", "--to", "out", "--format", ",".join(formats), "--json").stdout)
        for kind, name in zip(formats, names, strict=True):
            self.ocr("export", "--batch", ran["batch"], "--format", kind, "-o", name)
            self.assertEqual((self.folder / f"out/results.{name}").read_bytes(), (self.folder / name).read_bytes())
        self.assertEqual(words_in((self.folder / "out/anchor.png.txt").read_text()), ["anchor"])

    def test_the_name_of_a_file_selects_an_export_and_an_edited_one_is_kept(self) -> None:
        scan = self.write("in/a.png", image("anchor"))
        self.write("in/b.png", b"no image")
        self.write("all.db", b"edited")
        for name in "all.db", "all.pages.jsonl.zst", "all.alto.tar":
            self.ocr("run", "in", "-o", name, status=1)
        with closing(sqlite3.connect(self.folder / "all.db")) as database:
            self.assertEqual(database.execute("SELECT source FROM search('anchor')").fetchall(), [(str(scan),)])
        self.assertEqual((self.folder / "all.db~").read_bytes(), b"edited")
        rows = tool("zstd", "-dc", self.folder / "all.pages.jsonl.zst").splitlines()
        self.assertEqual([json.loads(row)["status"] for row in rows], ["done", "failed"])
        with tarfile.open(self.folder / "all.alto.tar") as members:
            self.assertTrue(any(name.endswith("a.png.alto.xml") for name in members.getnames()))
        self.assertEqual(json.loads(self.ocr("run", scan, "--format", "jsonl").stdout)["source"], str(scan))
        self.ocr("run", scan, "-o", "words.jsonl")
        self.assertIn("box", json.loads((self.folder / "words.jsonl").read_text())[0])
        self.assertEqual(list(self.folder.glob("*.partial")), [])

    def test_alto_names_the_language(self) -> None:
        for language, tag in ("deu", "de"), ("eng+heb", "en"):
            alto = self.ocr("run", self.write("a.png", image("anchor")), "-l", language, "--format", "alto").stdout
            blocks = ElementTree.fromstring(alto).iterfind(".//{*}TextBlock")
            self.assertEqual({block.get("LANG") for block in blocks}, {tag})

    def test_the_dashboard_shows_a_page_upright_whatever_its_coordinates(self) -> None:
        upright = self.write("upright.pdf", self.node.call("POST", "/v1/ocr?format=pdf", data=NOTICE).content)
        turned = tool("qpdf", "--rotate=90", upright, "-")
        scan = self.write("turned.png", tool("pdftoppm", "-scale-to", "1400", "-gray", "-png", "-", given=turned))
        shown = []
        for system in "upright", "source":
            self.batch = ["--batch", f"coordinates-{system}"]
            [row] = self.rows(scan, "--rotate-pages", "--coordinates", system)
            page = self.node.json("GET", "/api/page", params={"job": row["job"]})
            shown.append([page[key] for key in ("rotation", "width", "height", "words")])
        self.assertEqual(shown[1][0], 270)
        self.assertEqual(shown[1], shown[0])

    def test_a_remark_is_not_called_a_loss(self) -> None:
        self.rows(self.write("a.cbz", archive({"1.png": image("anchor"), "notes.txt": b"no image"})))
        self.assertIn("pages with a remark: 1;", self.ocr("export", *self.batch).stderr)
