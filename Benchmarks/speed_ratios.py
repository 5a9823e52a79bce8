"""The CPU time of plain recognition against the tesseract command, and of --rotate-pages and --language auto against
plain recognition. All four take turns on a few images at a time, so that other load on the machine slows them alike."""

from __future__ import annotations

import json
from collections import defaultdict
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path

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

COMMAND, PLAIN, ROTATED, AUTOMATIC = "tesseract", "plain", "--rotate-pages", "--language auto"
# (numerator, denominator, bound, target)
RATIOS = [(COMMAND, PLAIN, "≥", 7.0), (ROTATED, PLAIN, "≤", 1.15), (AUTOMATIC, PLAIN, "≤", 1.2)]
IMAGES_AT_ONCE = 3


@dataclass
class Round:
    """CPU seconds of each way to read the images, and the names of those whose text is not Tesseract's."""

    seconds: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    different: list[str] = field(default_factory=list)


def exported_texts(node: Node, batch: str) -> dict[str, str]:
    """The text of each source, with form feeds between its pages."""
    pages: dict[str, list[str]] = {}
    for line in node.command("export", "--batch", batch, "--format", "jsonl").out.splitlines():
        record = json.loads(line)
        pages.setdefault(record["source"], []).append(record["text"])
    return {source: "\f".join(texts) for source, texts in pages.items()}


def round_of(settings: Settings, tessdata: str, images: list[Image], scratch: Path) -> Round:
    """Every variant has a new node with one worker, so that each pays for loading its models."""
    tesseract, tool, found = system_tool("tesseract", "tesseract-ocr"), OurNode(settings, tessdata), Round()
    environment = {**recogniser_environment(), "TESSDATA_PREFIX": tessdata}
    with ExitStack() as stack:
        nodes = {name: stack.enter_context(Node(settings, 1, tessdata)) for name in (PLAIN, ROTATED, AUTOMATIC)}
        for first in range(0, len(images), IMAGES_AT_ONCE):
            some, batch = images[first:first + IMAGES_AT_ONCE], f"b{first}"
            for name, node in nodes.items():
                chosen = [replace(image, language="auto") for image in some] if name == AUTOMATIC else some
                measured = tool.measure_with(node, chosen, scratch, batch, (ROTATED,) if name == ROTATED else ())
                found.seconds[name] += measured.node_cpu_seconds + measured.worker_cpu_seconds
            texts = exported_texts(nodes[PLAIN], batch)
            for image in some:
                ran = run([tesseract, str(image.path), "stdout", "-l", image.language], settings.limit_seconds,
                          env=environment)
                found.seconds[COMMAND] += ran.cpu_seconds
                # Some versions end the last page with a form feed, too.
                if texts[str(image.path)].rstrip("\f") != ran.out.decode().rstrip("\f"):
                    found.different.append(image.path.name)
    say(", ".join(f"{name} {seconds:.1f} s" for name, seconds in found.seconds.items()))
    return found


def add_rows(settings: Settings, report: Report) -> None:
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "speed", "corpus-more")
        images = within_budget(everything, settings.corpus_cpu_seconds)
        warm_page_cache(images, tessdata)
        say(f"{folder}, {len(images)} images in four ways")
        with Scratch() as scratch:
            rounds = [round_of(settings, tessdata, images, scratch) for _ in range(settings.rounds)]
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        for one, other, bound, target in RATIOS:
            report.unmeasured(f"CPU, {one} against {other}", bound, target, str(error))
        return
    for one, other, bound, target in RATIOS:
        spent = [f"{median(each.seconds[name] for each in rounds):.1f} s" for name in (one, other)]
        ratios = [each.seconds[one] / each.seconds[other] for each in rounds]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f} over {len(ratios)} rounds" if len(ratios) > 1 else ""
        ours, against = reversed(spent) if one == COMMAND else spent
        report.rows.append(Row(f"{folder}, {len(images)} images: CPU, {one} against {other}", ours, against,
                               median(ratios), bound, target, spread))
    different = sorted({name for each in rounds for name in each.different})
    report.rows.append(Row("the same images: plain text that is not that of the tesseract command", f"{len(different)}",
                           f"{len(images)}", len(different) / len(images), note=", ".join(different)))
