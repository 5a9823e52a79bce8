"""The CPU time of `run` on one line of text with no node running, against that of the `tesseract` command. Both take
turns, so that other load on the machine slows them alike."""

from __future__ import annotations

import tempfile
from pathlib import Path

from accelerated_commands import LINE, LINE_CALLS
from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    median,
    product_binary,
    recogniser_environment,
    run,
    say,
    system_tool,
)
from images import tessdata_folder

TARGET = 1.2
WHAT = "cold run of one line: CPU against tesseract"


def take_turns(settings: Settings, home: Path, quality: str) -> tuple[float, float]:
    """The CPU seconds of `run`, with its node and workers, and of `tesseract`. `home` holds the self-test cache."""
    environment = recogniser_environment() | {
        "TESSDATA_PREFIX": tessdata_folder(),
        "XDG_CACHE_HOME": str(home),
        "TMPDIR": str(home),
        # No node answers there.
        "NODE_DATA_DIR": str(home / "none"),
    }
    ours, theirs = (run(command, settings.limit_seconds, env=environment, cwd=home) for command in (
        [str(Path(product_binary(settings, "node")).resolve()), "run", str(LINE), "--quality", quality],
        [system_tool("tesseract", "tesseract-ocr"), str(LINE), "stdout"],
    ))
    if not ours.out.strip() or (quality == "plain" and ours.out.strip() != theirs.out.strip()):
        raise Failed(f"run reads {ours.out!r} in {LINE.name}, and tesseract {theirs.out!r}")
    return ours.cpu_seconds, theirs.cpu_seconds


def measure(settings: Settings, scratch: Path, quality: str, is_cached: bool) -> Row:
    what = f"{WHAT}, at {quality}" + ("" if is_cached else ", with an empty self-test cache")
    rounds: list[tuple[float, float]] = []
    for _ in range(settings.rounds):
        # One call lasts only a few ticks of the clock that counts CPU time.
        calls = [take_turns(settings, scratch if is_cached else Path(tempfile.mkdtemp(dir=scratch)), quality)
                 for _ in range(LINE_CALLS)]
        ours, theirs = (sum(call[side] for call in calls) / LINE_CALLS for side in (0, 1))
        say(f"{what}: {ours:.3f} s against {theirs:.3f} s")
        rounds.append((ours, theirs))
    spent = [f"{median(each[side] for each in rounds):.3f} s" for side in (0, 1)]
    ratio = median(ours / theirs for ours, theirs in rounds)
    return Row(what, spent[0], spent[1], ratio, "≤" if is_cached else "", TARGET if is_cached else None)


def add_rows(settings: Settings, report: Report) -> None:
    try:
        with Scratch() as scratch:
            # Fills the self-test cache and the page cache.
            take_turns(settings, scratch, "auto")
            for quality, is_cached in ("auto", True), ("plain", True), ("plain", False):
                report.rows.append(measure(settings, scratch, quality, is_cached))
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured(WHAT, "≤", TARGET, str(error))
