"""Every format comes from the stored page model: Tesseract's bytes, at any later time."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

from api_nodes import ROOT, Node
from documents import DocumentTest, image, words_of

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
