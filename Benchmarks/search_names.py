"""`node search --name --from` over a synthetic folder sink whose pages have page models.

A model takes its words from the text beside it. So every page has the model of one sample, with its confidences, and a
text in which other words of the same lengths stand for the sample's.
"""

from __future__ import annotations

import itertools
import os
import random
import re
import string
from collections.abc import Iterator
from pathlib import Path

import search_sink
from harness import ROOT, Failed, Ran, Report, Row, Scratch, Settings, bytes_text, median, product_binary, run, say

SAMPLE = ROOT / "Samples/eng_notice.webp"
# Words from this rank on are names, and are capitalised.
FIRST_NAME = 2_000
MISSPELT_SHARE = 0.02
TIMES = 5
TARGET_SECONDS = 0.3


def sample(settings: Settings, folder: Path) -> tuple[str, str]:
    """The sample's text and its model in Base64. It is read as German, which makes more of its words uncertain."""
    run([product_binary(settings, "node"), "run", str(SAMPLE), "--to", "sample", "--language", "deu", "--quality",
         "plain", "--workers", "1", "--data-dir", "node"], settings.limit_seconds, cwd=folder)
    (text,), (models,) = folder.glob("sample/*.txt"), folder.glob("sample/.ocr-pages/.*")
    return text.read_text(encoding="utf-8"), models.read_text(encoding="utf-8").split()[1]


def texts(template: str, words: list[str]) -> Iterator[str]:
    """The words of each length follow Zipf's law, and some have a wrong letter."""
    chance = random.Random(1)
    ranks: dict[int, list[int]] = {}
    for rank, word in enumerate(words):
        ranks.setdefault(len(word.encode()), []).append(rank)

    def drawn(own: list[int]) -> Iterator[str]:
        weights = list(itertools.accumulate(1 / (1 + rank) for rank in own))
        while True:
            for rank in chance.choices(own, cum_weights=weights, k=1_000):
                word = words[rank]
                if chance.random() < MISSPELT_SHARE and word.isascii():
                    index = chance.randrange(len(word))
                    word = word[:index] + chance.choice(string.ascii_lowercase) + word[index + 1:]
                yield word.capitalize() if rank >= FIRST_NAME and word.isascii() else word

    sources = {length: drawn(own) for length, own in ranks.items()}
    parts = [sources.get(len(part)) or itertools.repeat(part) if index % 2 else itertools.repeat(part)
             for index, part in enumerate(re.split(r"([A-Za-z]+)", template))]
    return map("".join, zip(*parts, strict=False))


def measure(settings: Settings, report: Report, words: list[str], pages: int) -> None:
    names = [word.capitalize() for word in words[FIRST_NAME:] if word.isascii()]
    short, long = (next(name for name in names if len(name) == length) for length in (5, 8))
    queries = {
        "a frequent name": long, "a rare name": next(name for name in reversed(names) if len(name) == len(long)),
        "a name near a common word": f"{next(word for word in words if len(word) == len(long))}s".capitalize(),
        "a short name with an error": f"Q{short[1:]}", "a long name with an error": f"{long[:-1]}q",
        "a name that no page has": "Schwarzkopf", "two names": f"{short} {long}",
    }
    with Scratch() as folder:
        say(f"search: writing a sink of {pages:,} pages with models")
        template, model = sample(settings, folder)
        search_sink.write_sink(folder / "sink/b", texts(template, words), pages, {"page_models": [model]})

        def search(query: str) -> Ran:
            return run([product_binary(settings, "node"), "search", "--name", query, "--json", "--from", "sink"],
                       settings.limit_seconds, accept=(0, 1), cwd=folder,
                       env=os.environ | {"XDG_STATE_HOME": str(folder / "state")})

        first = search(long)
        if b'"box":[' not in first.out:
            raise Failed(f"no hit for {long} has a box")
        size = sum(path.stat().st_size for path in (folder / "state").rglob("*.sqlite"))
        report.notes.append(f"search: the first name search of {pages:,} pages takes {first.seconds:.0f} s, and "
                            f"leaves an index of {bytes_text(size)}")
        for what, query in queries.items():
            turns = [search(query) for _ in range(TIMES)]
            seconds = median(turn.seconds for turn in turns)
            report.rows.append(Row(f"name search of {pages:,} pages: {what}, median of {TIMES}",
                                   f"{seconds:.3f} s; {len(turns[0].out.splitlines())} hits", f"{TARGET_SECONDS} s",
                                   seconds / TARGET_SECONDS, "≤", 1))
