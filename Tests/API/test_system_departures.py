"""Watches, drains and backups report success only if they have accounted for every file."""

from __future__ import annotations

import shutil
import subprocess

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, command, scratch, until
from documents import image, pdf
from inboxes import InboxTest


class Departures(InboxTest):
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

    def test_a_drain_waits_for_a_submission_and_names_the_sources_to_keep(self) -> None:
        second = self.start("second", seed=self.node)
        (self.folder / "broken.png").write_text("no image")
        self.ocr("submit", "broken.png", "--batch", "c")
        self.ocr("wait", status=1)
        forecast = ["drain", "--dry-run", "--allow-fewer-replicas"]
        self.assertIn("keep the sources of the jobs that have failed (1)", self.ocr(*forecast))
        words = [BINARY, "submit", "-", "--batch", "b", "--data-dir", str(self.node.data)]
        with subprocess.Popen(words, env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as submit:
            until("it counts", lambda: "uploads in progress: 1" in self.why())
            self.assertIn("running requests: 1", self.ocr(*forecast, status=3))
            self.ocr("pause", "--cluster")
            self.ocr("drain", "--allow-fewer-replicas", "--deadline", "4m", "--detach")
            until("its records are safe", lambda: "drain: safe" in (self.node.folder / "log").read_text())
            submit.communicate(bytes(self.inbox / "anchor.png"), LIMIT_SECONDS)
        self.assertEqual((submit.returncode, self.node.process.wait(LIMIT_SECONDS)), (0, 0))
        self.node = second
        self.ocr("resume", "--cluster")
        self.assertEqual(self.words(), ["anchor"])

    def test_a_drain_names_a_submission_that_is_interrupted_while_it_waits(self) -> None:
        self.start("second", seed=self.node)
        data = ["--data-dir", str(self.node.data)]
        with subprocess.Popen([BINARY, "submit", "-", "--batch", "b", *data], env=ENVIRONMENT,
                              stdin=subprocess.PIPE, bufsize=0) as submit:
            assert submit.stdin
            submit.stdin.write(bytes(self.inbox / "anchor.png") + b"\n")
            until("it is recorded", lambda: "submissions in progress: 1" in self.why())
            with subprocess.Popen([BINARY, "drain", "--allow-fewer-replicas", "--deadline", "4m", *data],
                                  env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as drain:
                until("it drains", lambda: "draining within" in (self.node.folder / "log").read_text())
                submit.kill()
                self.assertIn("unfinished submission", drain.communicate(timeout=LIMIT_SECONDS)[0])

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
