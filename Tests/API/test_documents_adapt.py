"""`adapt` teaches `eng` an unusual typeface. Its other modes and its refusals are in test_system_adapt_inputs.py."""

from __future__ import annotations

import re
import unittest

from api_nodes import Node, command, scratch
from unusual_typeface import missed_words, model_folder, scan, text, write_pages


class AdaptTests(unittest.TestCase):
    def test_errors_fall_on_pages_that_were_not_trained_on(self) -> None:
        folder = scratch(self.addCleanup)
        models = model_folder(folder / "tessdata")
        write_pages(folder / "scans", folder / "corrected")
        (folder / "new.png").write_bytes(scan(text(9)))
        (models / "own.traineddata").write_text("earlier")

        def ocr(*arguments: str, status: int = 0) -> str:
            ran = command(*arguments, "--workers", "1", cwd=folder, TESSDATA_PREFIX=str(models))
            self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
            return ran.stdout + ran.stderr

        adapt = ["adapt", "scans", "--truth", "corrected", "--language", "eng", "--name", "own"]
        self.assertIn("--overwrite", ocr(*adapt, status=3))
        self.assertEqual((models / "own.traineddata").read_text(), "earlier")

        printed = ocr(*adapt, "--overwrite")
        self.assertIn("2 for training, 1 held out", printed)
        self.assertRegex(printed, r"Training: (\d+) of \1\n")
        for kind in "Character", "Word":
            ((before, after),) = re.findall(rf"{kind} errors +([\d.]+) % +([\d.]+) %", printed)
            self.assertLess(float(after), float(before) / 2)
        self.assertIn(b"\nocr-cluster: adapted=1 base=eng", (models / "own.traineddata").read_bytes()[-200:])
        old, new = (missed_words(ocr("run", "new.png", "--language", name), 9) for name in ("eng", "own"))
        self.assertLess(new, old / 2)

    def test_a_running_node_takes_the_model_from_a_new_directory(self) -> None:
        folder = scratch(self.addCleanup)
        node = Node(folder, self.addCleanup, f'[ocr]\nmodel_dir = "{folder}/models"\n')
        write_pages(folder / "scans", folder / "corrected")
        (folder / "new.png").write_bytes(page := scan(text(9)))
        node.run("adapt", "scans", "--truth", "corrected", "--language", "eng", "--name", "own", "--workers", "1")
        served = node.call("POST", "/v1/ocr", params={"language": "own", "format": "text"}, data=page)
        self.assertEqual(served.status_code, 200, served.text)
        self.assertEqual(node.run("run", "new.png", "--language", "own"), served.text)
        self.assertLess(missed_words(served.text, 9), missed_words(node.run("run", "new.png", "-l", "eng"), 9) / 2)
