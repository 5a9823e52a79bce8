"""What finding and reading tables and columns costs at `--quality better`: on pages without a table, against
BENCH_RELEASE if it is set; on registers, against a plain reading of as many words on ordinary pages; and on pages
in columns, against a plain reading."""

from __future__ import annotations

import os
from collections import Counter, defaultdict
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from earlier_release import earlier_release
from harness import Failed, Report, Row, Scratch, Settings, Unavailable, say
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode
from speed_ratios import IMAGES_AT_ONCE, exported_texts

BETTER = ("--quality", "better")
WITHOUT_TABLES = ("CPU of better on pages without a table, against the earlier release", "≤", 1.05)
PER_WORD = ("CPU per word of better on registers, against plain on ordinary pages", "≤", 3.0)
COLUMNS = ("CPU of better on pages in columns, against plain", "≤", 1.7)


def read(tool: OurNode, node: Node, images: list[Image], scratch: Path, batch: str, *options: str) -> tuple[float, int]:
    """The CPU seconds of the node and its worker, and the words that they found."""
    measured = tool.measure_with(node, images, scratch, batch, options)
    words = sum(len(text.split()) for text in exported_texts(node, batch).values())
    return measured.node_cpu_seconds + measured.worker_cpu_seconds, words


def tabular(tool: OurNode, node: Node, images: list[Image], scratch: Path, batch: str) -> list[Image]:
    """The images in which a table is found."""
    tool.measure_with(node, images, scratch, batch, BETTER)
    texts = exported_texts(node, batch)
    return [image for image in images if "\t" in texts[str(image.path)]]


def measure(settings: Settings, report: Report) -> tuple[dict[str, float], Counter[str]]:
    """CPU seconds and words of each way to read; the ways take turns on a few images at a time."""
    tessdata = tessdata_folder()
    languages, tool = installed_languages(tessdata), OurNode(settings, tessdata)
    pages = within_budget(load_images(settings, languages, "tables", "corpus-archive")[1], settings.corpus_cpu_seconds)
    named = os.environ.get("BENCH_REGISTERS")
    folder, registers = load_images(replace(settings, corpus=Path(named) if named else None), languages,
                                    "tables (registers)", "corpus-registers", "Tests/Fixtures/tables")
    warm_page_cache(pages + registers, tessdata)
    seconds: dict[str, float] = defaultdict(float)
    words: Counter[str] = Counter()
    with ExitStack() as stack:
        scratch = stack.enter_context(Scratch())
        ours = stack.enter_context(Node(settings, 1, tessdata))
        registers = tabular(tool, ours, registers, scratch, "registers")
        with_tables = tabular(tool, ours, pages, scratch, "pages")
        pages = [page for page in pages if page not in with_tables]
        if not pages or not registers:
            raise Unavailable(f"pages with and without tables are needed; {folder} has {len(registers)} with one")
        ways: list[tuple[str, Node, list[Image], tuple[str, ...]]] = [
            ("plain", ours, pages, ()), ("registers", ours, registers, BETTER)]
        if earlier := earlier_release(scratch):
            release = Node(settings, 1, tessdata)
            release.binary = earlier.binary
            stack.enter_context(release)
            report.notes.append(f"tables: the earlier release is {earlier.version}")
            # Our node has loaded its models by now.
            read(tool, release, pages, scratch, "pages", *BETTER)
            ways += [("better", ours, pages, BETTER), ("release", release, pages, BETTER)]
        turns = -(-len(pages) // IMAGES_AT_ONCE)
        for turn in range(turns):
            for name, node, images, options in ways:
                if images[turn::turns]:
                    spent, found = read(tool, node, images[turn::turns], scratch, f"{name}-{turn}", *options)
                    seconds[name] += spent
                    words[name] += found
    say(f"{len(pages)} pages without a table, {len(registers)} registers")
    return seconds, words


def add_column_row(settings: Settings, report: Report) -> None:
    """Both levels take turns on each page, on one node that has loaded its models."""
    tessdata, named = tessdata_folder(), os.environ.get("BENCH_COLUMNS")
    tool = OurNode(settings, tessdata)
    _, pages = load_images(replace(settings, corpus=Path(named) if named else None), installed_languages(tessdata),
                           "tables (columns)", "corpus-columns")
    warm_page_cache(pages, tessdata)
    plain = better = 0.0
    with Scratch() as scratch, Node(settings, 1, tessdata) as node:
        read(tool, node, list({page.language: page for page in pages}.values()), scratch, "warm", *BETTER)
        for index, page in enumerate(pages):
            plain += read(tool, node, [page], scratch, f"plain-{index}")[0]
            better += read(tool, node, [page], scratch, f"better-{index}", *BETTER)[0]
    report.rows.append(Row(COLUMNS[0], f"{better:.2f} s", f"{plain:.2f} s", better / plain, COLUMNS[1], COLUMNS[2]))


def add_rows(settings: Settings, report: Report) -> None:
    """Adds the ratios, or why they could not be measured."""
    try:
        add_column_row(settings, report)
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.unmeasured(*COLUMNS, str(error))
    try:
        seconds, words = measure(settings, report)
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        for what, bound, target in WITHOUT_TABLES, PER_WORD:
            report.unmeasured(what, bound, target, str(error))
        return
    per_word = [1_000 * seconds[name] / max(words[name], 1) for name in ("registers", "plain")]
    for (what, bound, target), (ours, other), unit in (
        (WITHOUT_TABLES, (seconds["better"], seconds["release"]), "s"),
        (PER_WORD, per_word, "ms"),
    ):
        if other:
            report.rows.append(Row(what, f"{ours:.2f} {unit}", f"{other:.2f} {unit}", ours / other, bound, target))
