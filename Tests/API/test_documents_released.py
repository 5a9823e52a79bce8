"""Unfinished work, backups, adapted models and sinks that released binaries left (Tests/Fixtures/README.md)."""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import unittest
from pathlib import Path

from api_nodes import ROOT, SCAN, SCAN_WORD, Node, command, scratch
from documents import tool

# Jobs name their scans by absolute paths, so the archives are unpacked where they were recorded.
RECORDED = Path("/tmp/ocr-cluster-fixture")
MODEL = "own@bc93b547313215e9"


class ReleasedTest(unittest.TestCase):
    def unpack(self, archive: str) -> None:
        """Puts an archive at `RECORDED` for the rest of the test."""
        lock = os.open("/tmp", os.O_RDONLY)
        self.addCleanup(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(RECORDED, ignore_errors=True)
        RECORDED.mkdir()
        self.addCleanup(shutil.rmtree, RECORDED)
        tool("tar", "--no-same-owner", "-xzf", ROOT / f"Tests/Fixtures/releases/{archive}.tar.gz", "-C", RECORDED)

    def new_node(self) -> Node:
        return Node(scratch(self.addCleanup) / "new", self.addCleanup)

    def recorded_node(self) -> Node:
        """A node with the recorded data, which has resumed the recorded jobs."""
        folder = scratch(self.addCleanup) / "fixture"
        shutil.copytree(RECORDED / "data", folder / "data", symlinks=True)
        (folder / "data/cluster.keys").unlink()
        node = Node(folder, self.addCleanup)
        node.run("resume")
        return node


class ReleasedWork(ReleasedTest):
    def start(self, release: str) -> Node:
        """A node with the recorded data, which has finished the recorded jobs."""
        self.unpack(f"{release}-work")
        node = self.recorded_node()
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


class ReleasedAdaptedModel(ReleasedTest):
    """The model is installed nowhere, and no other model reads the scan as BEACON."""

    def setUp(self) -> None:
        self.unpack("0.4.0-adapted")

    def assert_used(self, node: Node, batch: str, count: int) -> None:
        node.run("wait", "--batch", batch)
        rows = [json.loads(line) for line in node.run("export", "--batch", batch).splitlines()]
        results = [(row["language"], row["text"], row["reused"]) for row in rows]
        self.assertEqual(results, [(MODEL, "BEACON\n", None)] * count)

    def test_a_pending_job_uses_the_model_in_the_data_directory(self) -> None:
        self.assert_used(self.recorded_node(), "pending", 1)

    def test_a_restored_job_uses_the_model_in_the_backup(self) -> None:
        node = self.new_node()
        node.run("restore", RECORDED / "all.backup")
        self.assert_used(node, "pending", 1)

    def test_a_new_cluster_uses_the_model_in_the_sink(self) -> None:
        node = self.new_node()
        (RECORDED / "scans/later.gif").write_bytes(SCAN)
        node.run("submit", RECORDED / "scans", "--batch", "sunk", "--sink", RECORDED / "sink", "--language", "own")
        self.assert_used(node, "sunk", 2)


class ReleasedObjectList(ReleasedTest):
    def test_a_new_cluster_notices_that_an_object_of_0_4_0_is_gone(self) -> None:
        self.unpack("0.4.0")
        (journal,) = (RECORDED / "sink/sunk").glob("*.journal")
        node = self.new_node()
        # Until its own jobs have finished, a cluster has only the inventory to compare the sink with.
        node.run("pause")
        (RECORDED / "later.gif").write_bytes(SCAN)
        node.run("submit", RECORDED / "later.gif", "--batch", "sunk", "--sink", RECORDED / "sink")
        self.assertIn("[Petition]", node.run("search", "Petition"))
        # A journal holds no results, so the totals stay the same, and only the list of objects shows the loss.
        journal.unlink()
        found = command("search", "Petition", "--data-dir", node.data, cwd=RECORDED)
        self.assertEqual(found.returncode, 2, found.stdout + found.stderr)
        self.assertIn("has lost results", found.stderr)
