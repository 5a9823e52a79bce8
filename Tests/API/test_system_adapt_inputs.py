"""What `adapt` learns from, and when it installs nothing. Most pages are in plain type, which needs little training."""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, command, scratch, until
from declared_models import adapted, install
from documents import archive, pdf, png
from unusual_typeface import document, model_folder, scan, text

TEXTS = [text(seed, 7 + seed) for seed in range(3)]
# Tells the pages apart by the height in their PNG header.
READER = """
import json, sys
for request in map(json.loads, sys.stdin):
    text = json.loads(sys.argv[1])[open(request["path"], "rb").read(24)[20:].hex()]
    print(json.dumps({"id": request["id"], "ok": True, "text": text}), flush=True)
"""


def scribble(seed: int) -> bytes:
    """Lines of joined loops."""
    generator = random.Random(seed)
    strokes = ["0.7 w"]
    for y in range(20, 150, 20):
        for left in range(14, 250, 50):
            strokes.append(f"{left} {y} m")
            for x in range(left, left + 40, 5):
                top = y + generator.choice([5, 7, 14, -9])
                strokes.append(f"{x + generator.randint(4, 12)} {top} {x} {top} {x + 5} {y} c")
    return png(pdf(" ".join(strokes) + " S", size="280 170"), 200)


class AdaptInputTests(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.models = model_folder(self.folder / "tessdata")
        (self.folder / "tmp").mkdir()
        self.variables = {"TESSDATA_PREFIX": str(self.models), "TMPDIR": str(self.folder / "tmp"),
                          "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        for number, content in enumerate(TEXTS):
            self.write(f"scans/{number}.png", scan(content, is_unusual=False))

    def write(self, name: str, content: str | bytes) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def transcribe(self, texts: list[str]) -> None:
        for number, content in enumerate(texts):
            self.write(f"truth/{number}.txt", content)

    def adapt(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return command("adapt", *arguments, "--name", "own", "-j", "1", cwd=self.folder, **self.variables)

    def assert_nothing_is_left(self) -> None:
        self.assertEqual(sorted(path.stem for path in self.models.iterdir()), ["eng", "osd"])
        self.assertEqual(list((self.folder / "tmp").iterdir()), [])

    def refusal(self, message: str, *arguments: str) -> Any:
        """The report of a command that must install nothing."""
        ran = self.adapt(*arguments, "--json")
        self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
        self.assertRegex(ran.stderr, f"{message}.*\n +hint: ")
        self.assert_nothing_is_left()
        return json.loads(ran.stdout)

    def test_a_model_that_is_no_better_is_not_installed(self) -> None:
        # No model can read a word that is not on the page.
        self.transcribe([content.replace("e", "ж", 1) + "unprinted" for content in TEXTS])
        self.write("scans/broken.png", scan(TEXTS[0])[:30])
        self.write("truth/broken.txt", TEXTS[0])
        self.write("truth/stray.txt", TEXTS[0])
        report = self.refusal("did not improve", "scans", "--truth", "truth")
        self.assertEqual([Path(row["page"]).name for row in report["unused_pages"]], ["broken.png", "stray.txt"])
        self.assertEqual([row["reason"] for row in report["unused_lines"]], ["unknown_characters"] * 2)

    def test_unsuitable_material_is_named(self) -> None:
        self.transcribe(TEXTS)
        self.refusal("too little text", "scans/0.png", "--truth", "truth")
        self.transcribe(["It was resolved by a majority of those present to adjourn until Monday."] * 3)
        self.refusal("of other pages", "scans", "--truth", "truth")
        self.write("hand/0.png", scribble(0))
        self.refusal("handwriting", "hand", "--truth", "truth")

    def test_a_model_may_begin_with_the_name_of_a_language_but_not_take_it(self) -> None:
        for name, status in ("deu", 64), ("french", 64), ("deu_letters", 1):
            ran = command("adapt", "scans/0.png", "--name", name, cwd=self.folder, **self.variables)
            self.assertEqual(ran.returncode, status, ran.stderr)

    def test_plan_says_when_its_scores_mislead(self) -> None:
        install(self.models, adapted())
        self.write("pairs/1.png", scan("stone pier", is_unusual=False))
        self.write("pairs/1.gt.txt", "\ueadaone pier")
        ran = command("plan", "pairs", "--truth", "pairs", "-j", "1", cwd=self.folder, **self.variables)
        for warning in "U+EADA", "--psm 7", "letters are too good":
            self.assertIn(warning, ran.stderr)

    def test_another_scan_of_a_page_cannot_test_what_was_learnt_from_it(self) -> None:
        for dpi in 200, 240:
            self.write(f"copies/{dpi}.png", png(document(TEXTS[0], is_unusual=False), dpi))
            self.write(f"truth/{dpi}.txt", TEXTS[0])
        for options in ("--truth", "truth"), ():
            report = self.refusal("too little text", "copies", *options)
            self.assertEqual([row["reason"] for row in report["unused_pages"]], ["it repeats another page"])
        self.write("truth/240.txt", TEXTS[0].replace("e", "c"))
        unused = self.refusal("too little text", "copies", "--truth", "truth")["unused_pages"]
        self.assertEqual([Path(row["page"]).name for row in unused], ["200.png"], "the edited copy is kept")

    def test_a_cover_sheet_does_not_displace_the_page_that_repeats_it(self) -> None:
        self.transcribe(TEXTS)
        self.write("scans/-.png", scan(text(0, 4), is_unusual=False))
        self.write("truth/-.txt", text(0, 4))
        report = self.refusal("without errors", "scans", "--truth", "truth")
        self.assertEqual([Path(row["page"]).name for row in report["unused_pages"]], ["-.png"])

    def test_a_draft_hides_no_transcription_and_is_named_until_it_is_corrected(self) -> None:
        self.transcribe([TEXTS[0]])
        drafts = json.loads(self.adapt("scans", "--draft", "truth", "--json").stdout)["drafts"]
        self.assertCountEqual([Path(row["path"]).name for row in drafts], ["1.png.txt", "2.png.txt"])
        self.assertIn("2.png may be an uncorrected draft", self.adapt("scans", "--truth", "truth").stderr)

    def test_drafts_are_paired_with_their_pages_and_never_replaced(self) -> None:
        pages = {f"{seed}.png": scan(text(seed), is_unusual=False) for seed in (3, 4)}
        self.write("scans/more/book.cbz", archive(pages))
        drafts = json.loads(self.adapt("scans", "--draft", "truth", "--json").stdout)["drafts"]
        report = self.refusal("without errors", "scans", "--truth", "truth")
        self.assertCountEqual(report["training_pages"] + report["held_out_pages"], [row["page"] for row in drafts])
        self.assertEqual(len(drafts), 5)
        corrected = self.write(drafts[0]["path"], "corrected")
        self.assertIn("already has drafts", self.adapt("scans", "--draft", "truth").stderr)
        self.assertEqual(corrected.read_text(), "corrected")

    def test_line_pairs_and_a_book_without_page_breaks_are_matched(self) -> None:
        for number, line in enumerate(text(5, 3).splitlines()):
            self.write(f"pairs/{number}.bin.png", scan(line, is_unusual=False))
            self.write(f"pairs/{number}.gt.txt", line)
        pages = {path.name: path.read_bytes() for path in sorted(self.folder.glob("scans/*"))}
        self.write("pairs/book.cbz", archive(pages))
        self.write("pairs/book.txt", " ".join("".join(TEXTS).split()))
        report = self.refusal("without errors", "pairs", "--truth", "pairs")
        self.assertEqual(len(report["training_pages"] + report["held_out_pages"]), 6)
        self.assertEqual(report["unused_pages"] + report["unused_lines"], [])

    def test_a_fallback_engine_labels_every_page(self) -> None:
        answers = {scan(content, is_unusual=False)[20:24].hex(): content for content in TEXTS}
        program = json.dumps([str(Path(sys.executable).resolve()), "-c", READER, json.dumps(answers)])
        self.write("cluster.conf", f'[readers.r]\ncommand = {program}\nreadable = ["{sys.base_prefix}"]\n')
        report = self.refusal("without errors", "scans", "--reader", "r")
        self.assertEqual((report["labels"], len(report["training_pages"]), report["unused_lines"]), ("reader", 2, []))

    def test_without_transcriptions_it_says_that_the_gain_is_unknown(self) -> None:
        ran = self.adapt("scans")
        self.assertIn("cannot be measured without transcriptions", ran.stdout)
        self.assertEqual((self.models / "own.traineddata").exists(), ran.returncode == 0)

    def test_a_failure_of_the_trainer_is_reported(self) -> None:
        self.write("bin/lstmtraining", "#!/bin/sh\necho out of memory\nexit 7\n").chmod(0o755)
        self.refusal("status 7; out of memory", "scans")

    def test_the_trainer_is_sandboxed_and_an_interruption_leaves_nothing(self) -> None:
        self.write("bin/lstmtraining", "#!/bin/sh\necho $$ >new\nmv new pid\nexec sleep infinity\n").chmod(0o755)
        process = subprocess.Popen([BINARY, "adapt", "scans", "--name", "own", "-j", "1", "--json"], cwd=self.folder,
                                   env=ENVIRONMENT | self.variables, stderr=subprocess.DEVNULL)
        self.addCleanup(process.kill)
        until("training starts", lambda: list(self.folder.glob("tmp/*/*/pid")))
        trainer = Path("/proc", next(self.folder.glob("tmp/*/*/pid")).read_text().strip())
        self.assertRegex((trainer / "status").read_text(), r"(?s)CapEff:\t0+\n.*NoNewPrivs:\t1\nSeccomp:\t2")
        process.terminate()
        self.assertEqual(process.wait(LIMIT_SECONDS), 130)
        until("the trainer ends", lambda: not os.access(trainer / "exe", os.F_OK))
        self.assert_nothing_is_left()
