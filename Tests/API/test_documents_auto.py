"""The default, `--quality auto`, reads each page with the stages that it needs, and with the models that its batch has
recorded. Work that was begun under a default of plain continues as it was."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any

from api_nodes import NOTICE, NOTICE_WORD, ROOT, SCAN, Node, command, scratch, until
from documents import DocumentTest, pdf, png
from test_documents_orientation import BODIES, page, prose
from test_documents_review import unruled_register

FRENCH = ROOT / "Samples/fra_typescript.jpg"
SWEDISH = "Det var en gang en man som inte hade sett havet och han skulle resa till staden efter att hon var hemma"


def is_plain(row: Any) -> bool:
    return "rules" not in row["engine"]


class AutoTest(DocumentTest):
    quality = ""

    def test_each_page_gets_its_rotation_language_and_table(self) -> None:
        for degrees, matrix in BODIES.items():
            self.write(f"pages/{degrees:03}.png", page(prose(), matrix))
        self.write("pages/french.jpg", FRENCH.read_bytes())
        self.write("pages/register.png", unruled_register())
        *turned, french, register = sorted(self.rows(self.folder / "pages"), key=lambda row: row["source"])
        self.assertEqual([(row["rotation"], row["language"]) for row in turned], [(angle, "eng") for angle in BODIES])
        self.assertEqual(french["language"], "fra")
        self.assertRegex(register["text"], "Abbott.*\t.*1850")

    def test_a_language_without_a_model_is_named_and_counted(self) -> None:
        lines = f"({SWEDISH}) ' " * 8
        scan = self.write("swedish.png", png(pdf(f"BT /F 10 Tf 14 TL 10 140 Td {lines} ET", size="520 160"), 250))
        note = "1 page seems to be in a language that is not installed"
        [row] = self.rows(scan)
        self.assertIn("seems to be in the language swe, for which the batch has no model", row["remark"])
        self.assertIn(note, self.ocr("status", *self.batch).stdout)
        self.assertEqual(json.loads(self.ocr("status", "--json").stdout)["work"]["other_language_pages"], 1)
        self.assertRegex(self.ocr("run", scan).stderr, f"(?s)the language swe.*{note}")

    def test_it_is_the_default_of_the_api_and_the_dashboard(self) -> None:
        answer = self.node.json("POST", "/v1/ocr", params={"format": "json"}, data=FRENCH.read_bytes())
        self.assertEqual(answer["pages"][0]["language"], "fra")
        self.node.upload("uploads", "notice.webp", NOTICE)
        self.node.final("/v1/batches/uploads")
        self.assertFalse(is_plain(json.loads(self.ocr("export", "--batch", "uploads").stdout)))
        form = self.node.json("GET", "/api/upload-options")
        self.assertEqual((form["default_quality"], form["default_language"]), ("auto", "auto"))

    def test_a_lack_of_tables_is_not_blamed_on_the_quality_level(self) -> None:
        scan = self.write("scan.gif", SCAN)
        self.rows(scan)
        for arguments in ["export", *self.batch, "-o", "exported"], ["run", scan, "--to", "out"]:
            self.assertIn("no tables were found\n", self.ocr(*arguments, "--format", "tables").stderr)

    def test_it_is_the_default_of_a_watch(self) -> None:
        self.write("inbox/notice.webp", NOTICE)
        self.ocr("submit", "--watch", "inbox", *self.batch)
        self.ocr("wait", *self.batch)
        self.assertFalse(is_plain(json.loads(self.ocr("export", *self.batch).stdout)))

    def test_it_is_the_default_of_plan(self) -> None:
        ran = command("plan", self.write("notice.webp", NOTICE), "-j", "1", "--json", cwd=self.folder, NODE_QUALITY="")
        self.assertEqual(json.loads(ran.stdout)["quality"], "auto")

    def test_a_second_pass_at_auto_detects_the_language(self) -> None:
        self.ocr("submit", self.write("french.jpg", FRENCH.read_bytes()), *self.batch, "--quality", "plain")
        self.ocr("wait", *self.batch)
        self.ocr("redo", *self.batch, "--below-accuracy", "100", "--quality", "auto")
        self.ocr("wait", *self.batch)
        self.assertEqual(json.loads(self.ocr("export", *self.batch).stdout)["found_language"], "fra")

    def test_a_flag_that_auto_overrides_is_reported(self) -> None:
        scan = self.write("notice.webp", NOTICE)
        for verb in ["run"], ["submit", *self.batch]:
            self.assertIn("only at quality plain", self.ocr(*verb, scan, "--no-rotate-pages").stderr)

    def test_plain_is_english_and_does_not_become_the_default_of_its_sources(self) -> None:
        scan = self.write("french.jpg", FRENCH.read_bytes())
        for options, language in (["--quality", "plain"], "eng"), ([], "fra"):
            self.ocr("run", scan, "--to", language, "--format", "jsonl", *options)
            row = json.loads((self.folder / language / "results.jsonl").read_text())
            self.assertEqual((row["language"], is_plain(row)), (language, language == "eng"))


class RunTest(unittest.TestCase):
    """Runs with temporary nodes, whose models and defaults change in between."""

    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        for name in "models", "scans":
            (self.folder / name).mkdir()
        (self.folder / "scans/1.webp").write_bytes(NOTICE)
        self.install("eng", "osd")

    def install(self, *names: str) -> None:
        for name in names:
            model = next(Path("/usr/share").glob(f"tesseract-ocr/*/tessdata/{name}.traineddata"))
            (self.folder / "models" / model.name).symlink_to(model)

    def ran(self, default: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        return command(
            *("run", *arguments, "--to", "out", "--json", "-j", "1", "--source-patience", "1s"),
            cwd=self.folder,
            NODE_QUALITY=default,
            TESSDATA_PREFIX=str(self.folder / "models"),
            XDG_STATE_HOME=str(self.folder / "state"),
        )

    def recognised(self, default: str, *arguments: str) -> int:
        ran = self.ran(default, *arguments)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.said = ran.stderr
        return int(json.loads(ran.stdout)["recognised"])

    def test_a_plain_folder_continues_until_auto_is_asked_for(self) -> None:
        self.assertEqual([self.recognised(default, "scans", "-l", "eng") for default in ("plain", "")], [1, 0])
        self.assertEqual(self.recognised("", "scans"), 0)
        self.assertEqual(self.recognised("", "scans", "--quality", "auto"), 1)

    def test_a_plain_folder_continues_when_a_wildcard_names_more_files(self) -> None:
        self.assertEqual(self.recognised("plain", "scans/1.webp"), 1)
        (self.folder / "scans/2.gif").write_bytes(SCAN)
        self.assertEqual(self.recognised("", "scans/1.webp", "scans/2.gif"), 1)

    def test_a_new_language_recognises_nothing_again(self) -> None:
        self.assertEqual(self.recognised("", "scans"), 1)
        self.install("deu")
        self.assertEqual(self.recognised("", "scans"), 0)

    def test_a_new_language_is_used_when_auto_is_asked_for(self) -> None:
        (self.folder / "scans/1.webp").unlink()
        (self.folder / "scans/french.jpg").write_bytes(FRENCH.read_bytes())
        self.assertEqual(self.recognised("", "scans"), 1)
        self.install("fra")
        self.assertEqual(self.recognised("", "scans"), 0)
        self.assertIn("to use fra too, add --quality auto", self.said)
        self.assertEqual([self.recognised("", "scans", "--quality", "auto") for _ in range(2)], [1, 0])
        self.assertEqual(self.recognised("", "scans"), 0)
        self.assertNotIn("fra", self.said.replace(str(self.folder), ""))

    def test_a_language_that_was_removed_is_named(self) -> None:
        self.install("fra")
        self.assertEqual(self.recognised("", "scans"), 1)
        (self.folder / "models/fra.traineddata").unlink()
        self.assertIn("the batch also detects fra, which no node has", self.ran("", "scans").stderr)

    def test_the_results_of_other_sources_are_kept(self) -> None:
        (self.folder / "2.gif").write_bytes(SCAN)
        for source, mode in ("scans", "3"), ("scans", "6"), ("2.gif", "6"):
            self.recognised("plain", source, "--format", "jsonl", "--psm", mode)
            # As on a file system without extended attributes.
            results = self.folder / "out/results.jsonl"
            for name in os.listxattr(results):
                if name.startswith("user."):
                    os.removexattr(results, name)
        kept = {path.name: json.loads(path.read_text())["source"][-5:] for path in self.folder.glob("out/results*")}
        self.assertEqual(kept, {"results.jsonl": "2.gif", "results.jsonl~": ".webp"})

    def test_pages_are_read_and_deduplicated_without_the_orientation_model(self) -> None:
        (self.folder / "models/osd.traineddata").unlink()
        (self.folder / "scans/2.webp").write_bytes(NOTICE)
        for options in [], ["-l", "eng"]:
            self.assertEqual(self.recognised("", "scans", *options), 1)
            self.assertIn(NOTICE_WORD, (self.folder / "out/1.webp.txt").read_text())

    def test_an_unknown_default_is_refused(self) -> None:
        ran = command("run", "scans", cwd=self.folder, NODE_QUALITY="finest")
        self.assertEqual((ran.returncode, "NODE_QUALITY" in ran.stderr), (78, True), ran.stderr)


class ContinuationTest(unittest.TestCase):
    def test_plain_batches_watches_and_sinks_continue(self) -> None:
        folder = scratch(self.addCleanup)
        for name in "inbox", "sink":
            (folder / name).mkdir()
        (folder / "inbox/1.webp").write_bytes(NOTICE)
        submissions = {"kept": [], "watched": ["--watch"], "sunk": ["--sink", str(folder / "sink")]}

        def submit(node: Node, batch: str, count: int) -> list[Any]:
            node.run("submit", folder / "inbox", "--batch", batch, *submissions[batch])
            until("all files are read", lambda: node.json("GET", f"/v1/batches/{batch}")["jobs"]["done"] == count)
            node.run("wait", "--batch", batch)
            return [json.loads(line) for line in node.run("export", "--batch", batch).splitlines()]

        node = Node(folder / "node", self.addCleanup)
        before = {batch: submit(node, batch, 1) for batch in submissions}
        node.kill()
        (folder / "inbox/2.gif").write_bytes(SCAN)
        for batches in ["kept", "watched"], ["sunk"]:
            node = Node(folder / "node", self.addCleanup, quality="")
            for batch in batches:
                old, new = submit(node, batch, 2)
                self.assertEqual(old["milliseconds"], before[batch][0]["milliseconds"], batch)
                self.assertEqual((is_plain(old), is_plain(new), new["language"]), (True, True, "eng"), batch)
            node.kill()
            # Only the sink knows the next batch.
            shutil.rmtree(node.data)


class MixedClusterTest(unittest.TestCase):
    def test_a_node_with_fewer_languages_takes_only_jobs_that_it_reads_alike(self) -> None:
        folder = scratch(self.addCleanup)
        (folder / "models").mkdir()
        english = next(Path("/usr/share").glob("tesseract-ocr/*/tessdata/eng.traineddata"))
        (folder / "models" / english.name).symlink_to(english)
        full = Node(folder / "full", self.addCleanup, quality="")
        Node(folder / "bare", self.addCleanup, f'[ocr]\ntessdata = "{folder}/models"\n', seed=full, quality="")
        until("both have joined", lambda: "2 of 2 nodes alive" in full.run("status"))
        full.run("submit", FRENCH, "--batch", "b")
        full.run("wait", "--batch", "b")
        self.assertEqual(json.loads(full.run("export", "--batch", "b"))["language"], "fra")
