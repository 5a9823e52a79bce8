"""The `tesseract` command with and without `accelerate`."""

from __future__ import annotations

import re
import subprocess
import unittest
from dataclasses import dataclass, field
from pathlib import Path

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, ROOT, scratch

ACCELERATOR = Path(BINARY).resolve().parent / "accelerate"
ACCELERATE = [BINARY, "accelerate"]
# A few lines of text.
LINES = ROOT / "Tests/Fixtures/images/eng_simple.gif"


@dataclass
class Ran:
    """All that a caller can see of a command, and the accelerator's log, which does not count in comparisons."""

    status: int
    out: bytes
    errors: bytes
    files: dict[str, bytes]
    log: list[str] = field(compare=False)


def without_dates(content: bytes) -> bytes:
    """Keeps the length, and so the offsets of a PDF."""
    return re.sub(rb"/CreationDate \(D:[^)]*\)|<(Created|LastChange)>[^<]*", lambda date: b" " * len(date[0]), content)


class AcceleratedTest(unittest.TestCase):
    """Every test has a home and a temporary folder of its own, and so an empty self-test cache."""

    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.home, self.temporary = self.folder / "home", self.folder / "tmp"
        self.home.mkdir()
        self.temporary.mkdir()
        self.cache = self.home / ".cache/ocr-cluster/self-tests"
        # On a busy machine, Tesseract's threads wait for each other most of the time.
        self.environment = {name: value for name, value in ENVIRONMENT.items() if name != "XDG_CACHE_HOME"} | {
            "HOME": str(self.home), "TMPDIR": str(self.temporary), "OMP_THREAD_LIMIT": "1"}

    def call(self, *command: str | bytes | Path, given: bytes = b"", **variables: str) -> Ran:
        """Runs a command in an empty folder."""
        folder, log = scratch(self.addCleanup), self.folder / "log"
        log.write_text("")
        ran = subprocess.run(command, cwd=folder, env=self.environment | {"NODE_ACCELERATE_LOG": str(log)} | variables,
                             input=given, capture_output=True, timeout=LIMIT_SECONDS, check=False)
        files = {file.name: without_dates(file.read_bytes()) for file in folder.iterdir()}
        lines = [line.removeprefix("accelerate: ") for line in log.read_text().splitlines()]
        return Ran(ran.returncode, ran.stdout, ran.stderr, files, lines)

    def compare(self, outcome: str | None, *arguments: str | Path, given: bytes = b"", **variables: str) -> Ran:
        """Both commands must do the same. `outcome` matches the one line of the log; None expects no line."""
        plain = self.call("tesseract", *arguments, given=given, **variables)
        ours = self.call(*ACCELERATE, "tesseract", *arguments, given=given, **variables)
        self.assertEqual(ours, plain, arguments)
        self.assertEqual(plain.log, [])
        self.assert_outcome(ours, outcome)
        return ours

    def assert_outcome(self, ran: Ran, outcome: str | None) -> None:
        self.assertEqual(len(ran.log), 0 if outcome is None else 1, ran)
        if outcome is not None:
            self.assertRegex(ran.log[0], outcome)

    def models(self) -> Path:
        """The folder of the installed models."""
        return Path(self.call("tesseract", "--list-langs").out.decode().split('"')[1])
