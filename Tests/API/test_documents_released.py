"""Unfinished work and backups that released binaries left (Tests/Fixtures/README.md#released-formats)."""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import unittest
from pathlib import Path

from api_nodes import ROOT, SCAN_WORD, Node, command, scratch
from documents import tool

# Jobs name their scans by absolute paths, so the archives are unpacked where they were recorded.
RECORDED = Path("/tmp/ocr-cluster-fixture")


class ReleasedWork(unittest.TestCase):
    def start(self, release: str) -> Node:
        """A node with the recorded data, which has finished the recorded jobs."""
        lock = os.open("/tmp", os.O_RDONLY)
        self.addCleanup(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(RECORDED, ignore_errors=True)
        RECORDED.mkdir()
        self.addCleanup(shutil.rmtree, RECORDED)
        tool("tar", "--no-same-owner", "-xzf", ROOT / f"Tests/Fixtures/releases/{release}-work.tar.gz", "-C", RECORDED)
        folder = scratch(self.addCleanup) / "fixture"
        shutil.copytree(RECORDED / "data", folder / "data", ignore=shutil.ignore_patterns("cluster.keys"))
        node = Node(folder, self.addCleanup)
        node.run("resume")
        node.run("wait")
        return node

    def assert_opens(self, node: Node, word: str) -> None:
        """The upload is read from the spool, and the PDF layer is in both the ledger and the backup."""
        self.assertIn(SCAN_WORD, node.run("export", "--batch", "uploaded"))
        for name in ("ledger", "backup"):
            node.run("export", "--batch", "layered", "--format", "pdf", "-o", RECORDED / name)
            self.assertIn(word.encode(), tool("pdftotext", RECORDED / name / "eng_hyphenated.png.pdf", "-"), name)
            node.run("batch", "rm", "layered", "--yes")
            node.run("restore", RECORDED / "all.backup", "--batch", "layered")

    def test_a_spool_a_pdf_layer_and_a_backup_of_0_2_0(self) -> None:
        self.assert_opens(self.start("0.2.0"), "Petition")

    def test_page_models_corrections_and_existing_ocr_of_0_5_0(self) -> None:
        node = self.start("0.5.0")
        self.assert_opens(node, "Protest")
        self.assertIn("Protest", node.run("export", "--batch", "existing"))
        node.run("export", "--from", RECORDED / "sink", "--format", "hocr", "-o", RECORDED / "hocr")
        self.assertIn(">Protest<", (RECORDED / "hocr/eng_hyphenated.png.hocr").read_text())
        found = command("search", "Petition", "--from", "text", "--json", cwd=RECORDED, XDG_CACHE_HOME=str(RECORDED))
        self.assertTrue(json.loads(found.stdout.splitlines()[0])["box"], found.stdout + found.stderr)
