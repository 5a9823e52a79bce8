"""`--quality auto` reads each page with the stages that it needs, and with the models that its batch has recorded."""

from __future__ import annotations

import json
import unittest
from pathlib import Path

from api_nodes import ROOT, Node, command, scratch
from documents import DocumentTest, pdf, png
from test_documents_orientation import BODIES, page, prose
from test_documents_review import unruled_register

AUTO = ("--quality", "auto")
SWEDISH = "Det var en gang en man som inte hade sett havet och han skulle resa till staden efter att hon var hemma"


class AutoTest(DocumentTest):
    def test_each_page_gets_its_rotation_language_and_table(self) -> None:
        for degrees, matrix in BODIES.items():
            self.write(f"pages/{degrees:03}.png", page(prose(), matrix))
        self.write("pages/french.jpg", (ROOT / "Samples/fra_typescript.jpg").read_bytes())
        self.write("pages/register.png", unruled_register())
        *turned, french, register = sorted(self.rows(self.folder / "pages", *AUTO), key=lambda row: row["source"])
        self.assertEqual([(row["rotation"], row["language"]) for row in turned], [(angle, "eng") for angle in BODIES])
        self.assertEqual(french["language"], "fra")
        self.assertRegex(register["text"], "Abbott.*\t.*1850")

    def test_a_language_without_a_model_is_named(self) -> None:
        lines = f"({SWEDISH}) ' " * 8
        scan = self.write("swedish.png", png(pdf(f"BT /F 10 Tf 14 TL 10 140 Td {lines} ET", size="520 160"), 250))
        [row] = self.rows(scan, *AUTO)
        self.assertIn("seems to be in the language swe, for which no model is installed", row["remark"])


class DefaultTest(unittest.TestCase):
    """Runs with temporary nodes, whose models and defaults change in between."""

    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        (self.folder / "models").mkdir()
        self.install("eng", "osd")

    def install(self, *names: str) -> None:
        for name in names:
            model = next(Path("/usr/share").glob(f"tesseract-ocr/*/tessdata/{name}.traineddata"))
            (self.folder / "models" / model.name).symlink_to(model)

    def recognised(self, quality: str, *options: str) -> int:
        (self.folder / "cluster.conf").write_text(f'[ocr]\ntessdata = "{self.folder}/models"\nquality = "{quality}"\n')
        ran = command(
            *("run", str(ROOT / "Samples/eng_notice.webp"), "--to", "out", "--json", *options),
            *("--config", "cluster.conf", "--data-dir", "data"),
            cwd=self.folder,
        )
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return int(json.loads(ran.stdout)["recognised"])

    def test_a_default_of_auto_continues_a_plain_run(self) -> None:
        self.assertEqual([self.recognised("plain"), self.recognised("auto"), self.recognised("auto", *AUTO)], [1, 0, 1])

    def test_a_default_of_auto_resumes_a_plain_sink(self) -> None:
        (self.folder / "sink").mkdir()
        for quality in "plain", "auto":
            node = Node(self.folder / quality, self.addCleanup, f'[ocr]\nquality = "{quality}"\n')
            node.run("submit", str(ROOT / "Samples/eng_notice.webp"), "--batch", "b", "--sink", f"{self.folder}/sink")
            node.run("wait")
            self.assertNotIn("rules", json.loads(node.run("export", "--batch", "b"))["engine"])

    def test_a_new_language_recognises_nothing_again(self) -> None:
        self.assertEqual(self.recognised("auto"), 1)
        self.install("deu")
        self.assertEqual(self.recognised("auto"), 0)
