"""How good the texts are: pages whose text is known, read plainly, with `--quality better`, with `--shrink` and with a
second reader."""

from __future__ import annotations

import json
import re
import unicodedata
from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from pathlib import Path

from harness import Failed, Report, Row, Scratch, Settings, Unavailable, say
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode

PLAIN = "plain"
READER = "paddle"
SHRINK = "shrink"
# What the table calls it: what `node submit` is given.
VARIANTS: dict[str, tuple[str, ...]] = {
    PLAIN: (), "better": ("--quality", "better"), SHRINK: ("--shrink",), READER: ("--reader", READER)}
# A page is better or worse when so many more or fewer of its characters, in percent, are wrong.
POINT = 1.0


@dataclass(frozen=True)
class Errors:
    """Of a page, or the mean of several, in percent."""

    characters: float
    words: float
    # Order ignored: where blocks of a page have no order of their own, only this means much.
    bag: float


def distance(one: Sequence[Hashable], other: Sequence[Hashable]) -> int:
    """Levenshtein's: the least number of insertions, deletions and replacements that make one of the other. A column of
    the matrix is two numbers with a bit for each row (Myers, Hyyrö), so that a full page takes a fraction of a
    second."""
    if not one:
        return len(other)
    places: dict[Hashable, int] = {}
    for index, item in enumerate(one):
        places[item] = places.get(item, 0) | 1 << index
    rows, last = (1 << len(one)) - 1, 1 << (len(one) - 1)
    up, down, result = rows, 0, len(one)
    for item in other:
        equal = places.get(item, 0)
        diagonal = ((((equal & up) + up) ^ up) | equal | down) & rows
        right, left = down | (rows & ~(diagonal | up)), diagonal & up
        result += bool(right & last) - bool(left & last)
        right, left = right << 1 | 1, left << 1
        up, down = (left | ~(diagonal | right)) & rows, right & diagonal & rows
    return result


def normal(text: str) -> str:
    return re.sub(r"\s+", " ", unicodedata.normalize("NFC", text)).strip()


def errors(truth: str, text: str) -> Errors:
    truth, text = normal(truth), normal(text)
    wanted, found = (Counter(re.findall(r"\w+", side.lower())) for side in (truth, text))
    total = sum(wanted.values()) + sum(found.values())
    return Errors(100 * distance(truth, text) / max(1, len(truth)),
                  100 * distance(truth.split(), text.split()) / max(1, len(truth.split())),
                  100 - 200 * sum((wanted & found).values()) / total if total else 0.0)


def mean(pages: list[Errors]) -> Errors:
    return Errors(*(sum(getattr(page, name) for page in pages) / len(pages) for name in ("characters", "words", "bag")))


def texts(path: Path) -> dict[str, str]:
    """Of an export in JSON Lines, by source."""
    with open(path, encoding="utf-8") as file:
        return {line["source"]: line.get("text") or "" for line in map(json.loads, file)}


def shrunk_sources(path: Path) -> set[str]:
    """Those of an export in JSON Lines that were read at a smaller size."""
    with open(path, encoding="utf-8") as file:
        return {line["source"] for line in map(json.loads, file) if (line.get("read_scale") or 1) < 1}


def add_comparison(label: str, name: str, images: list[Image], found: dict[str, list[Errors]], cpu: dict[str, float],
                   report: Report) -> None:
    """The rows of one variant against plain text."""
    ours, plain = mean(found[name]), mean(found[PLAIN])
    for what, own, other in (("characters", ours.characters, plain.characters), ("words", ours.words, plain.words),
                             ("words, order ignored", ours.bag, plain.bag)):
        # Where nothing was wrong, nothing can be better.
        report.rows.append(Row(f"{label}: wrong {what}, {name} against plain", f"{own:.2f} %", f"{other:.2f} %",
                               own / other if other else 1.0 + own))
    changes = [own.characters - other.characters for own, other in zip(found[name], found[PLAIN], strict=True)]
    for word, count in (("better", sum(change < -POINT for change in changes)),
                        ("worse", sum(change > POINT for change in changes))):
        report.rows.append(Row(f"{label}: pages {word} by a point, of all, {name}", str(count), str(len(images)),
                               count / len(images)))
    report.rows.append(Row(f"{label}: CPU a page, {name} against plain", f"{cpu[name] / len(images):.3f} s",
                           f"{cpu[PLAIN] / len(images):.3f} s", cpu[name] / cpu[PLAIN]))
    worse = [f"{image.path.name} {other.characters:.1f} → {own.characters:.1f} %"
             for image, own, other, change in zip(images, found[name], found[PLAIN], changes, strict=True)
             if change > POINT]
    if worse:
        report.notes.append(f"{name}, worse by a point: {', '.join(worse)}")


def add_rows(settings: Settings, report: Report) -> None:
    what = "text quality, better against plain"
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata))
        images = within_budget([image for image in everything if image.truth and image.pages == 1],
                               settings.corpus_cpu_seconds)
        if not images:
            raise Unavailable(f"no page in {folder} has a text to compare with: see Benchmarks/README.md, Text quality")
        warm_page_cache(images, tessdata)
        truths = [image.truth.read_text("utf-8") for image in images if image.truth]
        found: dict[str, list[Errors]] = {}
        cpu: dict[str, float] = {}
        large: list[int] = []
        node_tool = OurNode(settings, tessdata)
        with Scratch() as scratch, Node(settings, settings.cores, tessdata, reader=READER) as node:
            # The models are loaded before anything is counted.
            node_tool.measure_with(node, images, scratch, batch="warm")
            for name, options in VARIANTS.items():
                if name == READER and not node.reader:
                    report.notes.append(f"{READER} could not be installed: it needs Python 3.11 with venv, and PyPI")
                    continue
                cpu[name] = node_tool.measure_with(node, images, scratch, batch=name, options=options).cpu_seconds
                read = texts(scratch / "export.jsonl")
                found[name] = [errors(truth, read[str(image.path)])
                               for truth, image in zip(truths, images, strict=True)]
                if name == SHRINK:
                    shrunk = shrunk_sources(scratch / "export.jsonl")
                    large = [index for index, image in enumerate(images) if str(image.path) in shrunk]
                say(f"{folder}, {len(images)} pages, {name}: {mean(found[name]).characters:.2f} % of characters wrong, "
                    f"CPU {cpu[name]:.1f} s")
            # Most pages are left as they are: what shrinking saves shows on the others alone.
            large_images = [images[index] for index in large]
            # They take a few seconds, less than a machine's pace stays the same: so in turns.
            large_cpu = {PLAIN: 0.0, SHRINK: 0.0}
            for turn in range(settings.rounds if large else 0):
                for name in large_cpu:
                    large_cpu[name] += node_tool.measure_with(node, large_images, scratch, batch=f"large-{name}-{turn}",
                                                              options=VARIANTS[name]).cpu_seconds / settings.rounds
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.rows.append(Row(what, "–", "–", note=str(error)))
        return
    for name in found:
        if name != PLAIN:
            add_comparison(f"{folder}, {len(images)} pages", name, images, found, cpu, report)
    if large:
        add_comparison(f"{folder}, the {len(large)} pages that were shrunk", SHRINK, large_images,
                       {name: [found[name][index] for index in large] for name in large_cpu}, large_cpu, report)
    else:
        report.notes.append(f"{SHRINK}: no page has letters that are large enough")
