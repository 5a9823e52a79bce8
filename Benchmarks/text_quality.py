"""How good the texts are: pages whose text is known, read at each quality level, with `--shrink` and with a fallback
engine. The product scores them, with the code of `node plan --truth`. For single pages, see `make score`."""

from __future__ import annotations

import json
import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import Failed, Report, Row, Scratch, Settings, Unavailable, run, say
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode

PLAIN = "plain"
BEST = "best"
READER = "paddle"
SHRINK = "shrink"
# What the table calls it: what `node submit` is given.
VARIANTS: dict[str, tuple[str, ...]] = {
    PLAIN: (), **{level: ("--quality", level) for level in ("auto", "better", BEST)},
    SHRINK: ("--shrink",), READER: ("--reader", READER)}
# Of the word errors (order ignored) and the CPU time, against plain text.
TARGETS: dict[str, tuple[float, float]] = {"better": (0.75, 1.5), BEST: (0.5, 2.0)}
EXTRA_MEGABYTES = 80
IMAGES_AT_ONCE = 3


@dataclass(frozen=True)
class Score:
    """Of several pages, in percent."""

    characters: float
    words: float
    # Order ignored: where blocks of a page have no order of their own, only this means much.
    bag: float
    # Of "words", "surnames" and "numbers", where the transcriptions have any.
    found: dict[str, float]

    @staticmethod
    def of(answer: dict[str, Any]) -> Score:
        shares = {kind: answer[f"{kind}_found"] for kind in ("words", "surnames", "numbers")}
        return Score(100 * answer["character_error_rate"], 100 * answer["word_error_rate"],
                     100 * answer["unordered_word_error_rate"],
                     {kind: 100 * share for kind, share in shares.items() if share is not None})


def score(node: Node, images: list[Image], read: dict[str, str], scratch: Path) -> Score:
    """`read` has the text of each image by its path."""
    pairs = scratch / "pairs.jsonl"
    pairs.write_text("".join(json.dumps({"truth": str(image.truth), "text": read[str(image.path)]}) + "\n"
                             for image in images))
    return Score.of(json.loads(run([node.binary, "score-worker"], 600, stdin=pairs).out))


def texts(path: Path) -> dict[str, str]:
    """Of an export in JSON Lines, by source."""
    with open(path, encoding="utf-8") as file:
        return {line["source"]: line.get("text") or "" for line in map(json.loads, file)}


def shrunk_sources(path: Path) -> set[str]:
    """Those of an export in JSON Lines that were read at a smaller size."""
    with open(path, encoding="utf-8") as file:
        return {line["source"] for line in map(json.loads, file) if (line.get("read_scale") or 1) < 1}


def install_line_model(node: Node) -> bool:
    """Installs the official model, or the one in the folder BENCH_LINE_MODEL. Returns whether that succeeded."""
    source = ["--from", os.path.abspath(folder)] if (folder := os.environ.get("BENCH_LINE_MODEL")) else []
    return run([node.binary, "models", "install", "lines", *source], 900, accept=tuple(range(256)),
               cwd=node.folder, env=node.environment).code == 0


def add_comparison(label: str, name: str, images: list[Image], found: dict[str, Score], cpu: dict[str, float],
                   report: Report) -> None:
    """The rows of one variant against plain text."""
    ours, plain = found[name], found[PLAIN]
    most_errors, most_cpu = TARGETS.get(name, (None, None))
    for what, own, other, target in (("characters", ours.characters, plain.characters, None),
                                     ("words", ours.words, plain.words, None),
                                     ("words, order ignored", ours.bag, plain.bag, most_errors)):
        # Where nothing was wrong, nothing can be better.
        report.rows.append(Row(f"{label}: wrong {what}, {name} against plain", f"{own:.2f} %", f"{other:.2f} %",
                               own / other if other else 1.0 + own, "≤" if target else "", target))
    for kind, own in ours.found.items():
        other = plain.found[kind]
        report.rows.append(Row(f"{label}: {kind} found, {name} against plain", f"{own:.2f} %", f"{other:.2f} %",
                               own / other if other else 1.0 + own))
    report.rows.append(Row(f"{label}: CPU a page, {name} against plain", f"{cpu[name] / len(images):.3f} s",
                           f"{cpu[PLAIN] / len(images):.3f} s", cpu[name] / cpu[PLAIN],
                           "≤" if most_cpu else "", most_cpu))


def add_rows(settings: Settings, report: Report) -> None:
    what = "text quality, better against plain"
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "quality", "corpus-archive")
        images = within_budget([image for image in everything if image.truth and image.pages == 1],
                               settings.corpus_cpu_seconds)
        if not images:
            raise Unavailable(f"no page in {folder} has a text to compare with: see Benchmarks/README.md, Text quality")
        warm_page_cache(images, tessdata)
        read: dict[str, dict[str, str]] = {}
        found: dict[str, Score] = {}
        cpu: dict[str, float] = {}
        megabytes: dict[str, float] = {}
        node_tool = OurNode(settings, tessdata)
        with Scratch() as scratch, Node(settings, 1, tessdata, reader=READER, has_own_models=True) as node:
            variants = dict(VARIANTS)
            if not node.reader:
                report.notes.append(f"{READER} could not be installed: it needs Python 3.11 with venv, and PyPI")
                del variants[READER]
            if not install_line_model(node):
                report.notes.append(f"{BEST} was not measured: `node models install lines` failed")
                del variants[BEST]
            # The models are loaded before any CPU time is counted. The line model comes with a new worker.
            for name in (name for name in (PLAIN, BEST) if name in variants):
                measured = node_tool.measure_with(node, images, scratch, f"warm-{name}", variants[name])
                megabytes[name] = (measured.worker_memory_bytes or 0) / 1e6
            shrunk: set[str] = set()
            for first in range(0, len(images), IMAGES_AT_ONCE):
                for name, options in variants.items():
                    some = images[first:first + IMAGES_AT_ONCE]
                    measured = node_tool.measure_with(node, some, scratch, f"{name}-{first}", options)
                    cpu[name] = cpu.get(name, 0) + measured.node_cpu_seconds + measured.worker_cpu_seconds
                    read.setdefault(name, {}).update(texts(scratch / "export.jsonl"))
                    if name == SHRINK:
                        shrunk |= shrunk_sources(scratch / "export.jsonl")
            large = [image for image in images if str(image.path) in shrunk]
            for name in variants:
                found[name] = score(node, images, read[name], scratch)
                say(f"{folder}, {len(images)} pages, {name}: {found[name].characters:.2f} % of characters wrong, "
                    f"CPU {cpu[name]:.1f} s")
            # Most pages are left as they are: what shrinking saves shows on the others alone.
            large_found = {name: score(node, large, read[name], scratch) for name in (PLAIN, SHRINK) if large}
            # They take a few seconds, less than a machine's pace stays the same: so in turns.
            large_cpu = {PLAIN: 0.0, SHRINK: 0.0}
            for turn in range(settings.rounds if large else 0):
                for name in large_cpu:
                    large_cpu[name] += node_tool.measure_with(node, large, scratch, batch=f"large-{name}-{turn}",
                                                              options=VARIANTS[name]).cpu_seconds / settings.rounds
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.rows.append(Row(what, "–", "–", note=str(error)))
        return
    for name in found:
        if name != PLAIN:
            add_comparison(f"{folder}, {len(images)} pages", name, images, found, cpu, report)
    if megabytes.get(BEST) and megabytes[PLAIN]:
        report.rows.append(Row(f"peak worker memory, {BEST} against plain plus {EXTRA_MEGABYTES} MB",
                               f"{megabytes[BEST]:.0f} MB", f"{megabytes[PLAIN]:.0f} + {EXTRA_MEGABYTES} MB",
                               megabytes[BEST] / (megabytes[PLAIN] + EXTRA_MEGABYTES), "≤", 1.0))
    if large:
        add_comparison(f"{folder}, the {len(large)} pages that were shrunk", SHRINK, large, large_found, large_cpu,
                       report)
    else:
        report.notes.append(f"{SHRINK}: no page has letters that are large enough")
