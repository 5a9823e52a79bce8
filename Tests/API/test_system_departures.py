"""Watches, drains and backups report success only if they have accounted for every file."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, APITest, Node, command, scratch, until
from documents import image, pdf, words_in


class Departures(APITest):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.inbox = self.folder / "in"
        self.add("anchor")
        self.node = self.start("first")

    def start(self, name: str, seed: Node | None = None) -> Node:
        node = Node(self.folder / name, self.addCleanup, seed=seed)
        if seed:
            until("they are a cluster", lambda: node.is_settled(2) and seed.is_settled(2))
        return node

    def add(self, word: str, name: str = "") -> None:
        """A hard link causes no event that a watch listens for."""
        self.inbox.mkdir(exist_ok=True)
        (self.folder / word).write_bytes(image(word))
        link = self.inbox / f"{name or word}.png"
        link.unlink(missing_ok=True)
        link.hardlink_to(self.folder / word)

    def ocr(self, *arguments: str | Path, status: int = 0) -> str:
        ran = command(*arguments, "--data-dir", self.node.data, cwd=self.folder)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def submit(self, *options: str | Path) -> None:
        self.ocr("submit", self.inbox, "--batch", "b", *options)
        self.ocr("wait")

    def watch(self, *options: str | Path) -> None:
        self.submit("--watch", "--interval", "1h", *options)

    def words(self) -> list[str]:
        self.ocr("wait", "--allow-failed")
        rows = self.node.run("export", "--batch", "b", "--allow-failed").splitlines()
        return words_in(" ".join(json.loads(row)["text"] or "" for row in rows))

    def test_a_watch_scans_once_more_when_another_node_stops_it(self) -> None:
        self.watch()
        self.node = self.start("second", seed=self.node)
        self.add("barrel")
        self.ocr("watch", "stop", "--batch", "b")
        self.assertEqual(self.words(), ["anchor", "barrel"])

    def test_a_cluster_is_not_safe_with_a_file_that_came_after_the_last_scan(self) -> None:
        sink = scratch(self.addCleanup)
        self.watch("--sink", sink)
        self.assertIn(f"EXCEPT the storage of {sink}", self.ocr("drain", "--cluster", "--dry-run"))
        self.ocr("pause")
        self.add("barrel")
        self.assertIn("KEEP THE DISKS", self.ocr("drain", "--cluster", status=2))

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

    def test_a_node_refuses_to_drain_while_a_scan_is_being_written(self) -> None:
        self.start("second", seed=self.node)
        self.watch()
        with (self.inbox / "open.png").open("wb", buffering=0) as file:
            file.write(image("barrel"))
            self.ocr("drain", "--allow-fewer-replicas", status=3)

    def test_a_watch_fails_while_an_older_folder_is_in_its_place(self) -> None:
        self.inbox.rename(self.folder / "mount point")
        self.add("barrel")
        self.watch()
        self.inbox.rename(self.folder / "share")
        (self.folder / "mount point").rename(self.inbox)
        until("the watch fails", lambda: "is not the folder that was watched" in self.ocr("watch", "ls"))
        self.watch()
        self.assertEqual(self.words(), ["anchor", "barrel"])

    def test_the_same_path_on_another_machine_replaces_no_text(self) -> None:
        self.submit()
        first, self.node = self.node, self.start("second", seed=self.node)
        self.add("cargo", name="anchor")
        self.submit()
        self.assertEqual(self.words(), ["cargo"], "both nodes see the new version")
        self.node.run("stop")
        self.node = first
        self.add("barrel", name="anchor")
        self.assertIn("on node second", self.ocr("submit", self.inbox, "--batch", "b", status=1))
        self.ocr("wait", status=1)
        self.assertEqual(self.words(), ["cargo"])

    def test_the_same_path_on_another_machine_clears_no_failure(self) -> None:
        first, self.node = self.node, self.start("second", seed=self.node)
        (self.folder / "list.csv").write_text("source,language\nin/anchor.png,xyz\n")
        self.ocr("submit", "--manifest", "list.csv", "--batch", "b", status=1)
        self.node.run("stop")
        self.node = first
        self.assertIn("on node second", self.ocr("submit", self.inbox, "--batch", "b", status=1))

    def test_an_open_standard_input_keeps_the_fleet_from_being_idle(self) -> None:
        words = [BINARY, "submit", "--watch", "-", "--batch", "b", "--data-dir", str(self.node.data)]
        with subprocess.Popen(words, env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as submit:
            until("it counts", lambda: "running watches: 1" in self.why())
            submit.communicate(timeout=LIMIT_SECONDS)
        until("it has ended", lambda: "running watches: 1" not in self.why())

    def why(self) -> str:
        return command("status", "--why", "--json", "--data-dir", self.node.data, cwd=self.folder).stdout

    def test_a_backup_replaces_only_what_the_cluster_has_or_has_removed(self) -> None:
        self.submit()
        self.ocr("backup", "file")
        first, self.node = self.node, self.start("replacement")
        self.ocr("submit", self.inbox, "--batch", "c")
        for options in ([], ["--batch", "c"]):
            self.assertIn("jobs of batch b", self.ocr("backup", "file", *options, status=2))
        self.node = first
        self.ocr("batch", "rm", "b", "--yes")
        self.ocr("submit", self.inbox, "--batch", "c")
        self.ocr("backup", "file")

    def test_new_jobs_do_not_make_up_for_those_that_only_a_backup_has(self) -> None:
        self.submit()
        self.ocr("backup", "older")
        self.add("barrel")
        self.submit()
        self.ocr("backup", "newer")
        self.node = self.start("replacement")
        self.ocr("restore", "older")
        (self.inbox / "barrel.png").rename(self.inbox / "other.png")
        self.submit()
        self.ocr("backup", "newer", status=2)
        self.ocr("backup", "older")
        (self.folder / "older").write_bytes((self.folder / "older").read_bytes()[:-1])
        self.assertIn("cannot be read", self.ocr("backup", "older", status=2))

    def test_a_backup_keeps_a_text_that_was_corrected_later(self) -> None:
        self.submit()
        self.ocr("backup", "older")
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu", "--redo")
        self.ocr("wait")
        self.ocr("backup", "newer")
        self.node = self.start("replacement")
        self.ocr("restore", "older")
        self.ocr("backup", "newer", status=2)

    def test_a_backup_keeps_the_text_of_an_older_file_that_was_put_back(self) -> None:
        self.add("barrel", name="anchor")
        self.submit()
        self.ocr("backup", "mistaken")
        (self.folder / "anchor").rename(self.inbox / "anchor.png")
        self.submit()
        shutil.copy(self.folder / "mistaken", self.folder / "corrected")
        self.ocr("backup", "corrected")
        self.node = self.start("replacement")
        self.ocr("restore", "mistaken")
        self.ocr("submit", self.inbox, "--batch", "c")
        for options in ([], ["--batch", "c"]):
            self.ocr("backup", "corrected", *options, status=2)

    def test_the_last_scan_of_a_watch_corrects_what_another_submission_has_changed(self) -> None:
        self.watch()
        self.add("barrel", name="anchor")
        self.submit()
        (self.inbox / "anchor.png").unlink()
        (self.inbox / "anchor.png").hardlink_to(self.folder / "anchor")
        self.ocr("watch", "stop", "--batch", "b")
        self.assertEqual(self.words(), ["anchor"])

    def test_a_rejected_version_of_a_known_file_fails_its_batch_until_it_is_accepted(self) -> None:
        self.submit()
        self.add("barrel", name="anchor")
        for language, status in (("xyz", 1), ("eng", 0)):
            (self.folder / "list.csv").write_text(f"source,language\nin/anchor.png,{language}\n")
            self.ocr("submit", "--manifest", "list.csv", "--batch", "b", status=status)
            self.ocr("wait", status=status)

    def test_scans_in_the_output_folder_of_a_new_sink_are_not_skipped(self) -> None:
        (self.inbox / "pdf").mkdir()
        (self.inbox / "pdf/scan.pdf").write_bytes(pdf(""))
        self.ocr("submit", self.inbox, "--batch", "in", "--sink", self.folder, "--outputs", "pdf-layer", status=3)

    def test_a_restored_batch_is_incomplete_until_its_watch_runs(self) -> None:
        self.watch()
        self.inbox.rename(self.folder / "away")
        self.ocr("backup", "file")
        self.node = self.start("replacement")
        self.ocr("restore", "file", status=2)
        self.ocr("wait", status=2)
        (self.folder / "away").rename(self.inbox)
        self.ocr("restore", "file")
        self.assertEqual(self.words(), ["anchor"])

    def test_a_restore_keeps_the_text_of_a_later_version(self) -> None:
        for word in ("barrel", "cargo", "dinghy"):
            self.add(word, name="anchor")
            self.submit()
            self.ocr("backup", f"{word}.backup")
        self.node = self.start("replacement")
        self.ocr("restore", "barrel.backup")
        self.ocr("backup", "dinghy.backup", status=2)
        self.add("ensign", name="anchor")
        shutil.copystat(self.folder / "dinghy", self.folder / "ensign")
        self.submit()
        self.ocr("restore", "dinghy.backup")
        (self.inbox / "anchor.png").unlink()
        self.assertIn("another version of 1 ", self.ocr("restore", "dinghy.backup", status=2))
        self.ocr("wait", status=2)
        self.ocr("batch", "accept", "b", "--yes")
        self.assertEqual(self.words(), ["ensign"])
