"""`node search --from` over a synthetic folder sink of short pages: the first search, and later ones."""

from __future__ import annotations

import itertools
import json
import os
import random
from collections.abc import Iterator
from pathlib import Path

from harness import (
    Failed,
    Ran,
    Report,
    Row,
    Scratch,
    Settings,
    bytes_text,
    product_binary,
    run,
    say,
    system_tool,
)

PAGE_WORDS = 30
SEGMENT_JOBS = 20_000
TIMES = 5
TARGET_SECONDS = 1
# The fields of a segment's line that are the same for every page (docs/reference/formats.md#sink-layout).
LINE = {
    "batch": "b", "outcome": "done", "language": "eng", "attempts": 1, "pages": 1, "confidence": 90,
    "words": PAGE_WORDS, "width": 2480, "height": 3508, "dpi": 300, "rotation": 0, "blank": False, "sha256": "0" * 64,
    "engine": "", "models": "", "profile": "", "epoch": 0, "digest": "0" * 32, "outputs": {},
}


def zipf_texts(words: list[str]) -> Iterator[str]:
    """Pages whose words follow Zipf's law."""
    chance = random.Random(1)
    weights = list(itertools.accumulate(1 / rank for rank in range(1, len(words) + 1)))
    while True:
        yield " ".join(chance.choices(words, cum_weights=weights, k=PAGE_WORDS))


def write_sink(folder: Path, texts: Iterator[str], pages: int, fields: dict[str, list[str]]) -> None:
    """A complete batch. Every line has the further `fields`."""
    folder.mkdir(parents=True)
    plain, packed = folder.parent / "lines", folder.parent / "lines.zst"
    for first in range(0, pages, SEGMENT_JOBS):
        with plain.open("w") as lines:
            for number in range(first, min(pages, first + SEGMENT_JOBS)):
                job = {"job": f"{number:032x}", "source": f"/scans/{number}.png", "text": next(texts)}
                print(json.dumps(job | LINE | fields), file=lines)
        run([system_tool("zstd", "zstd"), "-q", "--rm", str(plain)], 120)
        packed.rename(folder / f"{first}.b{'0' * 16}.s{packed.stat().st_size}.jsonl.zst")
    files = {
        "batch.json": {"version": 1, "batch": "b", "created": 0, "outputs": ["text"], "options": {}},
        "inventory.json": {"token": "", "generation": 0, "jobs": pages, "submissions": []},
    }
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content))


def measure(settings: Settings, report: Report, words: list[str], queries: dict[str, str], pages: int) -> None:
    with Scratch() as folder:
        say(f"search: writing a sink of {pages:,} pages")
        write_sink(folder / "sink/b", zipf_texts(words), pages, {})

        def search(query: str) -> Ran:
            ran = run([product_binary(settings, "node"), "search", query, "--from", str(folder / "sink")],
                      settings.limit_seconds, accept=(0, 1), cwd=folder,
                      env=os.environ | {"XDG_STATE_HOME": str(folder / "state")})
            if ran.code and query == words[0]:
                raise Failed(f"no hit for {query} in the sink")
            return ran

        first = search(words[0])
        size = sum(path.stat().st_size for path in (folder / "state").rglob("*.sqlite"))
        report.notes.append(f"search: the first search of a sink of {pages:,} pages takes {first.seconds:.0f} s, and "
                            f"leaves an index of {bytes_text(size)}")
        for what, query in queries.items():
            slowest = max(search(query).seconds for _ in range(TIMES))
            report.rows.append(Row(f"search a sink of {pages:,} pages again: {what}, slowest of {TIMES}",
                                   f"{slowest:.3f} s", f"{TARGET_SECONDS} s", slowest / TARGET_SECONDS, "≤", 1))
