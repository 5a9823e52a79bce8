"""Machines that have different files under one path."""

from __future__ import annotations

import json
import shutil
import subprocess

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, scratch
from documents import image, words_in
from inboxes import InboxTest


class Senders(InboxTest):
    def send(self, host: str, word: str, is_shared: bool = True) -> int:
        """Submits one scan with `--server` from a machine of that name, and returns the exit status."""
        own = scratch(self.addCleanup)
        (own / "page.png").write_bytes(image(word))
        if is_shared:
            self.add(word, "page")
        setup = f'echo {host} > /proc/sys/kernel/hostname && mount --bind "{own}" "{self.inbox}" && exec "$0" "$@"'
        submit = [BINARY, "submit", str(self.inbox / "page.png"), "--batch", "b", "--server", self.node.url]
        arguments = ["unshare", "--uts", "--mount", "sh", "-c", setup, *submit]
        return subprocess.run(
            arguments, env=ENVIRONMENT, capture_output=True, timeout=LIMIT_SECONDS, check=False
        ).returncode

    def texts(self, status: int) -> list[str]:
        self.ocr("wait", "--batch", "b", status=status)
        rows = map(json.loads, self.node.run("export", "--batch", "b", "--allow-failed").splitlines())
        return [word for row in rows for word in words_in(row["text"] or "")]

    def test_only_the_client_that_sent_a_file_replaces_it(self) -> None:
        self.assertEqual([self.send("desk0", "barrel"), self.send("desk1", "barrel")], [0, 0])
        self.assertEqual(self.send("desk1", "cargo"), 1)
        self.assertIn("from another client", self.ocr("submit", self.inbox / "page.png", "--batch", "b", status=1))
        self.assertEqual(self.texts(status=1), ["barrel"])
        self.assertEqual(self.send("desk0", "ferry"), 0)
        self.assertEqual(self.texts(status=1), ["ferry"])

    def test_a_client_replaces_the_file_of_a_node_only_if_they_share_it(self) -> None:
        self.add("barrel", "page")
        self.ocr("submit", self.inbox / "page.png", "--batch", "b")
        self.ocr("wait")
        self.assertEqual(self.send("desk1", "ferry", is_shared=False), 1)
        self.assertEqual(self.send("desk0", "cargo"), 0)
        self.assertEqual(self.texts(status=1), ["cargo"])

    def test_a_sink_remembers_the_sender(self) -> None:
        sink = str(scratch(self.addCleanup))
        self.add("keel", "other")
        self.ocr("submit", self.inbox / "other.png", "--batch", "b", "--sink", sink)
        self.assertEqual(self.send("desk0", "barrel"), 0)
        self.ocr("wait")
        self.node.kill()
        self.node = self.start("next")
        self.ocr("submit", self.inbox / "other.png", "--batch", "b", "--sink", sink)
        self.assertEqual([self.send("desk1", "cargo"), self.send("desk0", "ferry")], [1, 0])

    def test_a_path_stays_with_a_node_that_has_left(self) -> None:
        self.submit()
        second = self.start("second", seed=self.node)
        self.ocr("drain", "--allow-fewer-replicas")
        self.node = second
        shutil.move(self.inbox, self.folder / "elsewhere")
        self.add("barrel", "anchor")
        self.assertIn("another file with this path", self.ocr("submit", self.inbox, "--batch", "b", status=1))
        self.assertEqual(self.texts(status=1), ["anchor"])
