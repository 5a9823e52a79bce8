"""Older text never stands in for newer text in a sink that was rolled back, or that two clusters share."""

from __future__ import annotations

import json
import os
import shutil
import subprocess

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, command, scratch
from documents import image
from inboxes import InboxTest


class Histories(InboxTest):
    def test_older_text_does_not_stand_in_for_a_lost_segment_of_a_watch(self) -> None:
        sink = scratch(self.addCleanup)
        self.watch("--sink", sink)
        shutil.copytree(sink / "b", self.folder / "snapshot")
        self.add("barrel", name="anchor")
        self.submit()
        # Otherwise, a repair would race the exports.
        self.ocr("pause")
        (sink / "b").rename(self.folder / "lost")
        (self.folder / "snapshot").rename(sink / "b")
        self.ocr("export", "--batch", "b", status=2)
        self.ocr("watch", "stop", "--batch", "b")
        self.ocr("export", "--batch", "b", status=2)

    def test_an_export_refuses_an_older_copy_of_the_sink_on_its_own_machine(self) -> None:
        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        shutil.copytree(sink, self.folder / "copy")
        self.add("barrel", name="anchor")
        self.submit()
        ran = subprocess.run(
            ["unshare", "-m", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"', self.folder / "copy", sink,
             BINARY, "export", "--batch", "b", "--data-dir", self.node.data],
            env=ENVIRONMENT, capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
        self.assertEqual((ran.returncode, ran.stdout), (2, ""), ran.stderr)

    def test_a_rollback_is_noticed_without_the_record_of_a_reopening(self) -> None:
        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        shutil.copytree(sink / "b", self.folder / "snapshot")
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu", "--redo")
        self.ocr("wait")
        self.ocr("pause")
        inventory = self.folder / "snapshot/inventory.json"
        reopening = json.loads((sink / "b/inventory.json").read_text())["reopening"]
        inventory.write_text(json.dumps(json.loads(inventory.read_text()) | {"reopening": reopening}))
        (sink / "b").rename(self.folder / "lost")
        (self.folder / "snapshot").rename(sink / "b")
        ran = command("export", "--batch", "b", "--data-dir", self.node.data, cwd=self.folder)
        # The repair may already have delivered the same text again.
        self.assertTrue(ran.returncode == 2 or json.loads(ran.stdout)["language"] == "deu", ran.stdout)

    def test_an_obsolete_version_does_not_win_when_lost_objects_come_back(self) -> None:
        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        shutil.copytree(sink / "b", self.folder / "snapshot")
        for word in "barrel", "cargo":
            self.add(word, name="anchor")
            self.submit()
        self.node.run("stop")
        (sink / "b").rename(self.folder / "lost")
        (self.folder / "snapshot").rename(sink / "b")
        self.node = self.start("next")
        self.add("anchor")
        self.submit("--sink", sink)
        subprocess.run(["cp", "-rn", f"{self.folder}/lost/.", sink / "b"], check=False)
        self.assertIn("other versions", self.ocr("wait", status=2))
        self.ocr("export", "--from", sink, status=2)
        self.submit()
        self.assertEqual(self.words(), ["anchor"])

    def test_an_obsolete_relabel_does_not_win_when_lost_objects_come_back(self) -> None:
        def relabel(language: str) -> None:
            self.ocr("relabel", "--batch", "b", "--match", "*", "--language", language, "--redo")
            self.ocr("wait")

        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        shutil.copytree(sink / "b", self.folder / "snapshot")
        relabel("fra")
        relabel("eng")
        self.node.run("stop")
        (sink / "b").rename(self.folder / "lost")
        (self.folder / "snapshot").rename(sink / "b")
        self.node = self.start("next")
        self.submit("--sink", sink)
        relabel("deu")
        subprocess.run(["cp", "-rn", f"{self.folder}/lost/.", sink / "b"], check=False)
        self.assertIn("two clusters have relabelled", self.ocr("wait", status=2))
        self.ocr("export", "--from", sink, status=2)
        relabel("deu")
        self.assertEqual(json.loads(self.node.run("export", "--batch", "b"))["language"], "deu")

    def test_a_submission_sees_what_another_cluster_has_just_delivered(self) -> None:
        sink = scratch(self.addCleanup)
        first, second = self.node, self.start("second")
        self.submit("--sink", sink)
        self.node = second
        self.add("barrel", name="anchor")
        self.submit("--sink", sink)
        self.node = first
        (self.folder / "anchor").replace(self.inbox / "anchor.png")
        self.submit()
        self.assertEqual(self.words(), ["anchor"])

    def test_a_relabel_wins_over_the_same_text_in_a_later_epoch(self) -> None:
        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        first, self.node = self.node, self.start("second")
        for seconds in 2_000_000_000, 2_000_000_001:
            os.utime(self.inbox / "anchor.png", (seconds, seconds))
            self.submit("--sink", sink)
        self.node.run("stop")
        self.node = first
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu", "--redo")
        self.ocr("wait")
        self.assertEqual(json.loads(self.node.run("export", "--batch", "b"))["language"], "deu")

    def test_a_watch_offers_a_file_again_of_which_another_cluster_has_read_another_version(self) -> None:
        sink = scratch(self.addCleanup)
        self.watch("--sink", sink)
        first, self.node = self.node, self.start("second")
        self.add("barrel", name="anchor")
        self.submit("--sink", sink)
        self.node.run("stop")
        self.node = first
        (self.inbox / "anchor.png").unlink()
        (self.inbox / "anchor.png").hardlink_to(self.folder / "anchor")
        self.ocr("wait")
        self.ocr("watch", "stop", "--batch", "b")
        self.assertEqual(self.words(), ["anchor"])

    def test_a_sink_that_was_rolled_back_is_repaired(self) -> None:
        sink = scratch(self.addCleanup)
        self.submit("--sink", sink)
        shutil.copytree(sink / "b", self.folder / "snapshot")
        self.add("barrel", name="anchor")
        self.submit()
        (sink / "b").rename(self.folder / "lost")
        (self.folder / "snapshot").rename(sink / "b")
        (self.folder / "cargo.png").write_bytes(image("cargo"))
        self.ocr("submit", "cargo.png", "--batch", "b")
        self.assertEqual(sorted(self.words()), ["barrel", "cargo"], "a later opening hides the rollback")
