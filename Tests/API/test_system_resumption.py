"""Only its own inputs finish an interrupted submission or watch, and a watch that has all its files stops cleanly."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

from api_nodes import BINARY, ENVIRONMENT, Node, scratch, until
from documents import image
from inboxes import InboxTest


class Resumption(InboxTest):
    def start(self, name: str, seed: Node | None = None) -> Node:
        """Permissions apply to these nodes, although the tier runs as root."""
        program = self.folder / f"{name}.sh"
        program.write_text(f'#!/bin/sh\nexec setpriv --bounding-set=-dac_override,-dac_read_search "{BINARY}" "$@"\n')
        program.chmod(0o755)
        return Node(self.folder / name, self.addCleanup, f'[api]\nsources = ["{self.inbox}"]\n', seed, program=program)

    def setUp(self) -> None:
        super().setUp()
        self.sink = scratch(self.addCleanup)

    @contextlib.contextmanager
    def sink_mode(self, mode: int) -> Iterator[None]:
        (self.sink / "b").chmod(mode)
        yield
        (self.sink / "b").chmod(0o700)

    @contextlib.contextmanager
    def unmounted(self, folder: Path) -> Iterator[None]:
        folder.rename(self.folder / "share")
        folder.mkdir()
        yield
        folder.rename(scratch(self.addCleanup) / "mount point")
        (self.folder / "share").rename(folder)

    def test_other_inputs_do_not_finish_a_submission(self) -> None:
        self.submit("--sink", self.sink)
        submit = ("submit", self.inbox, "--batch", "b")
        with self.sink_mode(0o500):
            self.ocr(*submit, status=3)
        (self.inbox / "anchor.png").unlink()
        self.assertIn("stays unfinished", self.ocr(*submit, status=1))
        self.add("barrel")
        with self.unmounted(self.inbox):
            self.add("cargo")
            self.add("dinghy")
            for _ in range(2):
                self.assertIn("another folder", self.ocr(*submit, status=1))
        self.submit()

    def test_a_mount_point_does_not_finish_the_submission_of_another_fleet(self) -> None:
        other = scratch(self.addCleanup)
        (other / "barrel.png").write_bytes(image("barrel"))
        submit = ("submit", self.inbox, other, "--batch", "b", "--sink", self.sink)
        self.ocr("pause")
        self.ocr(*submit)
        self.node.kill()
        self.node = self.start("next")
        with self.unmounted(self.inbox):
            for _ in range(2):
                self.assertIn("another folder", self.ocr(*submit, status=1))
        self.ocr(*submit)

    def test_a_mount_point_does_not_resume_the_watch_of_another_fleet(self) -> None:
        watch = ("submit", "--watch", self.inbox, "--batch", "b", "--sink", self.sink)
        self.ocr(*watch)
        self.ocr("wait")
        self.ocr("backup", self.folder / "backup")
        for name, command, status in ("second", watch, 3), ("third", ("restore", self.folder / "backup"), 2):
            self.node.kill()
            self.node = self.start(name)
            with self.unmounted(self.inbox):
                (self.inbox / "not mounted.txt").touch()
                (self.inbox / "barrel.png.part").write_bytes(image("barrel"))
                self.assertIn("another folder", self.ocr(*command, status=status))
                self.ocr("backup", self.folder / "later", status=2)
            self.ocr(*watch)

    def start_with_mount(self, point: Path, seed: Node | None = None) -> Node:
        """A node that alone has an empty folder mounted there."""
        share, program = scratch(self.addCleanup), self.folder / "mounted.sh"
        mount = f'mount --bind "{share}" "{point}" && exec "$0" "$@"'
        program.write_text(f"#!/bin/sh\nexec unshare -m sh -c '{mount}' '{BINARY}' \"$@\"\n")
        program.chmod(0o755)
        return Node(self.folder / "own", self.addCleanup, seed=seed, program=program)

    def test_the_only_node_that_has_a_sink_is_not_safe_to_terminate(self) -> None:
        self.submit("--sink", self.sink)
        self.assertIn("EXCEPT the storage", self.ocr("status", "--why"))
        blind = self.start_with_mount(self.sink, seed=self.node)
        self.ocr("wait")
        second = self.start("second", seed=self.node)
        self.assertIn("only these nodes", self.ocr("drain", self.node.name, "second", "--dry-run", status=3))
        second.run("drain", "--allow-fewer-replicas")
        (self.sink / "b/batch.json").unlink()
        for option, status in ("--dry-run", 3), ("--allow-fewer-replicas", 3), ("--force", 2):
            self.assertIn("no remaining node can read it", self.ocr("drain", option, status=status))
        name, self.node = self.node.name, blind
        until("the sink is named", lambda: "EXCEPT the storage" in self.ocr("drain", name, status=1))

    def test_a_mount_below_a_watch_is_missed_by_the_next_process_too(self) -> None:
        point = self.inbox / "share"
        point.mkdir()
        self.node = self.start_with_mount(point)
        self.ocr("submit", "--watch", self.inbox, "--batch", "b")
        self.ocr("wait")
        self.node.kill()
        (point / "stray.png").write_bytes(image("barrel"))
        self.node = self.start("own")
        until("the watch fails", lambda: "has lost the mount" in self.ocr("watch", "ls"))
        self.ocr("watch", "stop", "--batch", "b")
        self.ocr("submit", self.inbox, "--batch", "b")
        self.ocr("wait", status=2)
        self.ocr("batch", "accept", "b", "--yes")
        self.ocr("submit", "--watch", self.inbox, "--batch", "b")
        self.ocr("wait")

    def test_status_proves_no_shutdown_while_a_watch_runs(self) -> None:
        self.ocr("submit", "--watch", self.inbox, "--batch", "b", "--sink", self.sink)
        self.ocr("wait")
        self.assertIn("may be terminated: NOT proved", self.ocr("status", "--why"))

    def test_an_open_standard_input_keeps_the_disks(self) -> None:
        submit = [BINARY, "submit", "--watch", "-", "--batch=b", f"--sink={self.sink}", f"--data-dir={self.node.data}"]
        with subprocess.Popen(submit, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=ENVIRONMENT) as client:
            assert client.stdin
            client.stdin.write(f"{self.inbox}/anchor.png\n".encode())
            client.stdin.flush()
            until("the scan is read", lambda: "1 done" in self.node.run("wait"))
            self.assertIn("submissions in progress", self.ocr("drain", "--cluster", "--dry-run", status=3))
            self.assertIn("standard input", self.ocr("drain", status=3))
        self.ocr("drain", "--cluster")

    def test_a_backup_is_not_replaced_while_it_has_text_that_the_sink_has_lost(self) -> None:
        self.ocr("pause")
        self.ocr("submit", self.inbox, "--batch", "b", "--sink", self.sink)
        with self.sink_mode(0o500):
            self.ocr("resume")
            until("the scan is read", lambda: '"done"' in self.node.run("jobs", "--json"))
            self.ocr("backup", "file")
        self.ocr("wait")
        (self.inbox / "anchor.png").unlink()
        [segment] = self.sink.glob("b/*.jsonl.zst")
        segment.rename(self.folder / "segment")
        self.ocr("backup", "file", status=2)
        (self.folder / "segment").rename(segment)
        self.ocr("backup", "file")

    def test_a_broken_link_fails_a_watch(self) -> None:
        (self.inbox / "linked.png").symlink_to("/unmounted/linked.png")
        self.assertIn("broken symbolic link", self.ocr("submit", "--watch", self.inbox, "--batch", "b"))

    def test_a_request_with_the_same_first_file_does_not_finish_another(self) -> None:
        self.submit("--sink", self.sink)

        def post(word: str) -> int:
            (self.inbox / f"{word}.png").write_bytes(image(word))
            sources = [f"{self.inbox}/{name}.png" for name in ("anchor", word)]
            return int(self.node.call("POST", "/v1/batches", json={"batch": "b", "sources": sources}).status_code)

        with self.sink_mode(0o500):
            self.assertEqual(post("barrel"), 409)
        self.assertEqual(post("cargo"), 202)
        self.ocr("wait", status=2)
        self.assertEqual(post("barrel"), 202)
        self.ocr("wait")

    def test_a_mount_point_does_not_finish_an_interrupted_watch(self) -> None:
        self.submit("--sink", self.sink)
        self.add("barrel")
        submit = ("submit", self.inbox, "--batch", "b")
        with self.sink_mode(0o500):
            self.assertIn("has recorded the watch", self.ocr(*submit, "--watch", status=2))
            self.ocr("watch", "stop", "--batch", "b")
        with self.unmounted(self.inbox):
            self.ocr(*submit, status=1)
            self.ocr(*submit, "--watch", status=3)
            self.ocr("wait", status=2)
        self.submit()

    def test_a_watch_stops_cleanly_during_a_sink_outage(self) -> None:
        self.submit("--sink", self.sink)
        self.watch()
        with self.sink_mode(0):
            self.assertNotIn("warning", self.ocr("watch", "stop", "--batch", "b"))
        self.ocr("wait")

    def test_an_outage_does_not_hide_another_writer_from_a_watch_that_stops(self) -> None:
        self.watch("--sink", self.sink)
        first, self.node = self.node, self.start("second")
        (self.folder / "barrel.png").write_bytes(image("barrel"))
        self.ocr("submit", "barrel.png", "--batch", "b", "--sink", self.sink)
        until("it has delivered", lambda: len(list(self.sink.glob("b/*.jsonl.zst"))) > 1)
        self.node.kill()
        self.node = first
        with self.sink_mode(0):
            self.ocr("watch", "stop", "--batch", "b")
        self.assertIn("interrupted", self.ocr("wait", status=2))

    def test_a_watch_stops_cleanly_after_its_node_has_drained(self) -> None:
        second = self.node
        self.node = super().start("scanner", seed=second)
        # Only the scanner's node can read it now.
        self.inbox.chmod(0)
        self.watch()
        self.ocr("drain", "--allow-fewer-replicas")
        self.node = second
        self.assertNotIn("warning", self.ocr("watch", "stop", "--batch", "b"))
        self.ocr("wait")
