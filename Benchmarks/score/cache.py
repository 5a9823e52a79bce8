"""Keeps what a binary read, so that only a change of binary, flags, environment or page costs recognition time."""

from __future__ import annotations

import hashlib
import json
import os
from dataclasses import asdict, dataclass, field
from functools import cached_property
from pathlib import Path

from score.cells import Row
from score.pages import Page, file_digest

# Raise this when `Reading` or the way in which the runner fills it changes. Changes to measures need no new readings.
REVISION = 2


@dataclass(frozen=True)
class Side:
    """A binary with the flags of `run` and the environment variables that it is scored with."""

    binary: Path
    flags: tuple[str, ...] = ()
    environment: dict[str, str] = field(default_factory=dict)

    @cached_property
    def digest(self) -> str:
        """Identifies the side by the binary's content, not by its path."""
        return digest_of(file_digest(self.binary), self.flags, self.environment)


@dataclass(frozen=True)
class Reading:
    """The product's output for one page."""

    text: str
    table_rows: list[Row] = field(default_factory=list)
    is_listed: bool = False
    cpu_seconds: float = 0
    has_failed: bool = False
    remark: str = ""
    # The estimated word error rate and the model's inputs. Releases up to 0.4 have neither.
    estimate: float | None = None
    evidence: list[float] = field(default_factory=list)


def digest_of(*values: object) -> str:
    """The SHA-256 of values that JSON can represent."""
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()


@dataclass(frozen=True)
class Cache:
    """A folder with one subfolder per side and setting. Any of them can be deleted."""

    folder: Path

    def path(self, side: Side, setting: tuple[str, ...], page: Page) -> Path:
        """Where the reading of a page is kept."""
        return (self.folder / digest_of(REVISION, side.digest, setting)[:16]
                / f"{page.digest[:32]}-{page.language}.json")

    def load(self, side: Side, setting: tuple[str, ...], page: Page) -> Reading | None:
        """The stored reading, if there is one."""
        path = self.path(side, setting, page)
        return Reading(**json.loads(path.read_bytes())) if path.is_file() else None

    def store(self, side: Side, setting: tuple[str, ...], page: Page, reading: Reading) -> None:
        """Keeps a reading, unless it failed: the cause may have been a lack of memory or time."""
        if not reading.has_failed:
            write_atomically(self.path(side, setting, page), json.dumps(asdict(reading)))


def write_atomically(path: Path, text: str) -> None:
    """Writes a file that neither an interruption nor a concurrent run can leave incomplete."""
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_name(f"{path.name}.{os.getpid()}.partial")
    partial.write_text(text, encoding="utf-8")
    partial.replace(path)
