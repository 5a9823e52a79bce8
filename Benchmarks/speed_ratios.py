"""The CPU time of plain recognition and of the default against the tesseract command, and against each other on clean
pages. All three take turns on each image, so that other load on the machine slows them alike."""

from __future__ import annotations

import json
from collections import defaultdict
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    median,
    recogniser_environment,
    run,
    say,
    system_tool,
)
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode

COMMAND, PLAIN, DEFAULT = "tesseract", "plain", "the default"
CLEAN_PLAIN, CLEAN_DEFAULT = "plain on clean pages", "the default on clean pages"
# For each set: (numerator, denominator, bound, target)
RATIOS = {"corpus-more": [(COMMAND, PLAIN, "≥", 10.0), (CLEAN_DEFAULT, CLEAN_PLAIN, "≤", 1.15)],
          "corpus-archive": [(COMMAND, DEFAULT, "≥", 6.0)]}
# The estimated word errors of a clean page at plain quality.
CLEAN_RATE = 0.05


@dataclass
class Round:
    """CPU seconds of each way to read the images, and the names of those whose text is not Tesseract's."""

    seconds: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    different: list[str] = field(default_factory=list)


def exported_pages(node: Node, batch: str) -> list[dict[str, Any]]:
    """The records of a batch's pages."""
    return [json.loads(line) for line in node.command("export", "--batch", batch, "--format", "jsonl").out.splitlines()]


def round_of(settings: Settings, tessdata: str, images: list[Image], scratch: Path) -> Round:
    """Every variant has a new node with one worker, so that each pays for loading its models."""
    tesseract, tool, found = system_tool("tesseract", "tesseract-ocr"), OurNode(settings, tessdata), Round()
    environment = {**recogniser_environment(), "TESSDATA_PREFIX": tessdata}
    with ExitStack() as stack:
        nodes = {name: stack.enter_context(Node(settings, 1, tessdata)) for name in (PLAIN, DEFAULT)}
        for number, image in enumerate(images):
            batch, seconds = f"b{number}", {}
            for name, given, quality in (PLAIN, image, "plain"), (DEFAULT, replace(image, language="auto"), "auto"):
                measured = tool.measure_with(nodes[name], [given], scratch, batch, ("--quality", quality))
                seconds[name] = measured.node_cpu_seconds + measured.worker_cpu_seconds
            ran = run([tesseract, str(image.path), "stdout", "-l", image.language], settings.limit_seconds,
                      env=environment)
            seconds[COMMAND] = ran.cpu_seconds
            pages = exported_pages(nodes[PLAIN], batch)
            if all(page.get("estimate", {}).get("word_errors", 0) <= CLEAN_RATE for page in pages):
                seconds |= {CLEAN_PLAIN: seconds[PLAIN], CLEAN_DEFAULT: seconds[DEFAULT]}
            for name, spent in seconds.items():
                found.seconds[name] += spent
            # Some versions end the last page with a form feed, too.
            if "\f".join(page["text"] for page in pages).rstrip("\f") != ran.out.decode().rstrip("\f"):
                found.different.append(image.path.name)
    say(", ".join(f"{name} {seconds:.1f} s" for name, seconds in found.seconds.items()))
    return found


def add_rows(settings: Settings, report: Report) -> None:
    for corpus in RATIOS:
        add_rows_of(corpus, settings, report)


def add_rows_of(corpus: str, settings: Settings, report: Report) -> None:
    """Measures one set of pages."""
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "speed", corpus)
        images = within_budget(everything, settings.corpus_cpu_seconds)
        warm_page_cache(images, tessdata)
        say(f"{folder}, {len(images)} images in three ways")
        with Scratch() as scratch:
            rounds = [round_of(settings, tessdata, images, scratch) for _ in range(settings.rounds)]
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        for one, other, bound, target in RATIOS[corpus]:
            report.unmeasured(f"CPU, {one} against {other}", bound, target, str(error))
        return
    for one, other, bound, target in RATIOS[corpus]:
        spent = [f"{median(each.seconds[name] for each in rounds):.1f} s" for name in (one, other)]
        ratios = [each.seconds[one] / each.seconds[other] for each in rounds]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f} over {len(ratios)} rounds" if len(ratios) > 1 else ""
        ours, against = reversed(spent) if one == COMMAND else spent
        report.rows.append(Row(f"{folder}, {len(images)} images: CPU, {one} against {other}", ours, against,
                               median(ratios), bound, target, spread))
    different = sorted({name for each in rounds for name in each.different})
    report.rows.append(Row("the same images: plain text that is not that of the tesseract command", f"{len(different)}",
                           f"{len(images)}", len(different) / len(images), note=", ".join(different)))
