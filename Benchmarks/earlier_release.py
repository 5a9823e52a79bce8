"""The earlier release that BENCH_RELEASE names, with which some benchmarks compare this build."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path

from harness import Unavailable, run, system_tool


@dataclass(frozen=True)
class Release:
    """A binary of the product, and its version without the commit."""

    binary: str
    version: str


def earlier_release(folder: Path) -> Release | None:
    """The release, unpacked into the folder if it is compressed; None if none is named."""
    if not (named := os.environ.get("BENCH_RELEASE")):
        return None
    path = Path(named).absolute()
    if not path.is_file():
        raise Unavailable(f"{path} does not exist: set BENCH_RELEASE to a binary of an earlier version")
    if path.suffix == ".zst":
        run([system_tool("zstd", "zstd"), "-qdc", str(path)], 120, stdout=folder / "node")
        path = folder / "node"
        path.chmod(0o755)
    return Release(str(path), run([str(path), "--version"], 60).out.decode().strip().partition("+")[0])
