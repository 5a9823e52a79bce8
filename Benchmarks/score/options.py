"""The scoreboard's command line. The Makefile passes its variables as these options."""

import argparse
import os
import shlex
from collections.abc import Callable, Sequence
from pathlib import Path

from harness import ROOT
from images import FETCHED
from score.pages import PDF_KINDS, SCAN_KINDS, SPLITS

# Not a flag of `run`: the runner rotates each scan instead.
ROTATED = "rotated"
# Only a setting that names a quality level is told the language of a page.
SETTINGS = {"default": (), ROTATED: (ROTATED,), "plain": ("--quality", "plain"), "better": ("--quality", "better")}


def binary(text: str) -> Path:
    """The absolute path of a program."""
    path = Path(text).resolve()
    if not (path.is_file() and os.access(path, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{text} is not a program: run make build, or name another binary")
    return path


def flags(text: str) -> tuple[str, ...]:
    """Flags, split as a shell would."""
    return tuple(shlex.split(text))


def variables(text: str) -> dict[str, str]:
    """Assignments such as `A=1 B=2`."""
    return dict(assignment.split("=", 1) for assignment in shlex.split(text))


def some_of(choices: Sequence[str]) -> Callable[[str], list[str]]:
    """A parser of a comma-separated selection."""
    def parse(text: str) -> list[str]:
        if unknown := set(text.split(",")) - set(choices):
            raise argparse.ArgumentTypeError(f"{', '.join(sorted(unknown))}: choose from {', '.join(choices)}")
        return [choice for choice in choices if choice in text.split(",")]
    return parse


def parse_options(arguments: Sequence[str] | None = None) -> argparse.Namespace:
    """The options, with defaults from SCORE_PAGES and SCORE_CACHE."""
    parser = argparse.ArgumentParser(prog="score", description="Scores a binary on real pages, or compares two.")
    add = parser.add_argument
    add("--node", type=binary, default=str(ROOT / ".build/release/node"), help="the binary to score")
    add("--new-flags", type=flags, default=(), help="its extra flags for run")
    add("--new-env", type=variables, default={}, help="its extra environment, such as 'A=1 B=2'")
    add("--old", type=binary, help="the binary to compare with, which may be the same")
    add("--old-flags", type=flags, default=(), help="its extra flags for run")
    add("--old-env", type=variables, default={}, help="its extra environment")
    add("--earlier", type=binary, help="count the PDF pages that lose a word which this binary read")
    for name, choices in ("kinds", PDF_KINDS + SCAN_KINDS), ("split", SPLITS), ("settings", tuple(SETTINGS)):
        add(f"--{name}", type=some_of(choices), default=list(choices), help=f"some of {','.join(choices)}")
    add("--details", action="store_true", help="list the faults of every tuning page")
    add("--workers", type=int, default=len(os.sched_getaffinity(0)), help="worker processes (default: one per core)")
    add("--pages", type=lambda text: [Path(folder) for folder in text.split(":")],
        default=os.environ.get("SCORE_PAGES") or str(FETCHED), help="folders that hold the sets, separated by colons")
    add("--cache", type=Path, default=os.environ.get("SCORE_CACHE") or ROOT / ".build/score", help="the cache folder")
    options = parser.parse_args(arguments)
    if (options.old_flags or options.old_env) and not options.old:
        options.old = options.node
    return options
