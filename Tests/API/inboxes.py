"""A node with a folder of scans, each of which has one known word."""

from __future__ import annotations

import json
from pathlib import Path

from api_nodes import APITest, Node, command, scratch, until
from documents import image, words_in


class InboxTest(APITest):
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
