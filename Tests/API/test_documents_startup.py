"""The workers that the temporary node of `run` starts."""

from __future__ import annotations

import json
import shutil
import subprocess
import unittest
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, SCAN, SCAN_WORD, command, scratch, start_server
from documents import archive, image, tool, words_in


def english_model() -> Path:
    return Path(tool("tesseract", "--list-langs").decode().split('"')[1]) / "eng.traineddata"


class OnDemand(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        (self.folder / "cluster.conf").write_text('[log]\nlevel = "debug"\n[worker]\nnice = 0\n')

    def read(self, source: Path, workers: int) -> tuple[str, int]:
        """The text of a run, and how many workers became ready during it."""
        log = self.folder / "data/node.log"
        log.unlink(missing_ok=True)
        options = ["--data-dir", "data", "--config", "cluster.conf", "-j", str(workers)]
        ran = command("run", source, *options, cwd=self.folder)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout, sum(": worker " in line and " is ready (" in line for line in log.read_text().splitlines())

    def test_one_image_starts_one_worker(self) -> None:
        scan = self.folder / "scan.gif"
        scan.write_bytes(SCAN)
        text, started = self.read(scan, workers=3)
        self.assertEqual((SCAN_WORD in text, started), (True, 1))

    def run_after(self, fault: Callable[[], object], program: Path | str = BINARY) -> subprocess.CompletedProcess[str]:
        """A run on one URL. The fault happens during the download, and so before the first worker starts."""

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                fault()
                self.send_response(200)
                self.send_header("Content-Length", str(len(SCAN)))
                self.end_headers()
                self.wfile.write(SCAN)

            def log_message(self, *_: object) -> None:
                pass

        url = f"http://127.0.0.1:{start_server(Handler, self.addCleanup)}/scan.gif"
        options = ["--data-dir", "data", "--config", "cluster.conf", "-j", "1", "--source-patience", "1s"]
        return subprocess.run(
            [program, "run", url, *options],
            cwd=self.folder,
            env=ENVIRONMENT,
            text=True,
            capture_output=True,
            timeout=LIMIT_SECONDS,
            check=False,
        )

    def test_a_run_on_urls_names_the_fault_if_no_worker_can_start(self) -> None:
        program = Path(shutil.copy(BINARY, self.folder))
        ran = self.run_after(lambda: program.chmod(0o600), program)
        self.assertEqual((ran.returncode, "cannot start 1 of 1 workers" in ran.stderr), (2, True), ran.stderr)

    def test_a_run_ends_and_names_its_language_if_that_is_removed(self) -> None:
        (self.folder / "models").mkdir()
        model = Path(shutil.copy(english_model(), self.folder / "models"))
        (self.folder / "cluster.conf").write_text(f'[ocr]\ntessdata = "{model.parent}"\n')
        ran = self.run_after(lambda: model.unlink(missing_ok=True))
        error = ran.stderr.partition("error: ")[2]
        self.assertEqual((ran.returncode, "no node has the language eng" in error), (2, True), ran.stderr)
        self.assertIn("shows the command); then rerun the command", error)

    def run_with_damaged_model(self, *options: str) -> subprocess.CompletedProcess[str]:
        """A run on two scans, of which only the one that says "barrel" has a model that loads."""
        whole = english_model().read_bytes()
        # A truncated model would be refused before any work.
        damaged = whole[: len(whole) // 2].ljust(len(whole), b"\0")
        for name, content in (("models/eng.traineddata", whole), ("models/deu.traineddata", damaged),
                              ("scans/1.png", image("anchor")), ("scans/2.png", image("barrel"))):
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_bytes(content)
        (self.folder / "cluster.conf").write_text(f'[ocr]\ntessdata = "{self.folder / "models"}"\n')
        usual = ["--config", "cluster.conf", "-j", "1", "--source-patience", "1s", "--language-for", "*1.png=deu"]
        ran = command("run", "scans", "--data-dir", "data", *usual, *options, cwd=self.folder)
        self.assertEqual((ran.returncode, "cannot use the model" in ran.stderr), (2, True), ran.stderr)
        return ran

    def test_a_run_with_a_damaged_model_writes_and_counts_what_the_others_have_read(self) -> None:
        result = json.loads(self.run_with_damaged_model("--to", "out", "--json").stdout)
        self.assertIn("cannot use the model", result["error"]["message"])
        self.assertEqual((result.get("done"), result.get("pending")), (1, 1), result)
        self.assertEqual([words_in(path.read_text()) for path in (self.folder / "out").glob("*.txt")], [["barrel"]])

    def test_a_run_that_gives_up_creates_its_output_file_but_replaces_none(self) -> None:
        output = self.folder / "all.txt"
        self.run_with_damaged_model("-o", output.name)
        self.assertEqual(words_in(output.read_text()), ["barrel"])
        output.write_text("anchor barrel")
        ran = self.run_with_damaged_model("-o", output.name)
        self.assertEqual((output.read_text(), list(self.folder.glob("all.txt.*"))), ("anchor barrel", []))
        self.assertIn("all.txt was not written", ran.stderr)

    def test_a_worker_is_replaced_once_for_the_optional_codecs_whatever_files_are_called(self) -> None:
        encoded = {}
        for word in ("barrel", "cargo", "dinghy"):
            (self.folder / "page.png").write_bytes(image(word))
            tool("cjxl", self.folder / "page.png", self.folder / "page.jxl")
            encoded[word] = (self.folder / "page.jxl").read_bytes()
        scans = self.folder / "scans"
        scans.mkdir()
        for name, content in (("1.png", image("anchor")), ("2.png", encoded["barrel"]), ("3.jxl", encoded["cargo"])):
            (scans / name).write_bytes(content)
        text, started = self.read(scans, workers=1)
        self.assertEqual((words_in(text), started), (["anchor", "barrel", "cargo"], 2))
        book = self.folder / "book.zip"
        book.write_bytes(archive({"1.jxl": encoded["dinghy"]}))
        self.assertEqual(words_in(self.read(book, workers=1)[0]), ["dinghy"])
