"""What each output and each option of a batch costs: the same images on the same node, against text only."""

from __future__ import annotations

import csv
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

from harness import Failed, Report, Row, Scratch, Settings, Unavailable, median, rate_text, say
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import Measured, OurNode

TEXT = "text"
MARKDOWN_TARGET = 1.05
OUTPUTS = ("hocr", "alto", "tsv", "words", "pdf")
# What the table calls it: what `node submit` is given.
VARIANTS: dict[str, tuple[str, ...]] = {
    TEXT: (),
    **{f"--outputs {output}": ("--outputs", output) for output in OUTPUTS},
    "all outputs": ("--outputs", ",".join(OUTPUTS)),
    "--deskew": ("--deskew",),
}


def round_of(settings: Settings, tessdata: str, images: list[Image], scratch: Path, shift: int
             ) -> dict[str, Measured]:
    """Every variant once, on one node that has the models of the images loaded; each round begins with another one."""
    node_tool = OurNode(settings, tessdata)
    names = list(VARIANTS)
    measured: dict[str, Measured] = {}
    with Node(settings, settings.cores, tessdata) as node:
        node_tool.measure_with(node, images, scratch, batch="warm")
        for index, name in enumerate(names[shift:] + names[:shift]):
            measured[name] = node_tool.measure_with(node, images, scratch, batch=f"v{index}", options=VARIANTS[name])
            say(f"{name}: {measured[name].seconds:.1f} s, CPU {measured[name].cpu_seconds:.1f} s")
    return measured


def run_seconds(settings: Settings, tessdata: str, manifest: Path, kind: str) -> float:
    """The CPU time of `run` and of a new node that serves it."""
    with Scratch() as output, Node(settings, 1, tessdata) as node:
        ran = node.command("run", "--manifest", str(manifest), "--format", kind, "--to", str(output),
                           limit_seconds=settings.limit_seconds)
        times = node.times()
        return ran.cpu_seconds + times.own + times.children


def markdown_row(settings: Settings, tessdata: str, images: list[Image], scratch: Path) -> Row:
    """Markdown is written by the command, so a whole `run` counts. Both run at once, under the same load."""
    manifest = scratch / "markdown.csv"
    with manifest.open("w", newline="") as file:
        csv.writer(file).writerows([("source", "language"), *((image.path, image.language) for image in images)])
    cpu_seconds = partial(run_seconds, settings, tessdata, manifest)
    # Threads would count each other's child processes.
    with ProcessPoolExecutor(2) as pool:
        rounds = [list(pool.map(cpu_seconds, ("markdown", TEXT))) for _ in range(settings.rounds)]
    ratios = [ours / other for ours, other in rounds]
    ours, other = (f"{median(side):.1f} s" for side in zip(*rounds, strict=True))
    return Row("run --format markdown against text, CPU", ours, other, median(ratios), "≤", MARKDOWN_TARGET,
               f"{min(ratios):.3f} to {max(ratios):.3f} over {len(ratios)} rounds")


def add_rows(settings: Settings, report: Report) -> None:
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "outputs")
        images = within_budget(everything, settings.corpus_cpu_seconds)
        warm_page_cache(images, tessdata)
        say(f"{folder}, {len(images)} images, {len(VARIANTS)} variants")
        with Scratch() as scratch:
            report.rows.append(markdown_row(settings, tessdata, images, scratch))
            rounds = [round_of(settings, tessdata, images, scratch, index * 3 % len(VARIANTS))
                      for index in range(settings.rounds)]
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.rows.append(Row("outputs and options against text only", "–", "–", note=str(error)))
        return
    for name in VARIANTS:
        if name == TEXT:
            continue
        rates = [median(one[which].pages_per_second for one in rounds) for which in (name, TEXT)]
        spent = [median(one[which].cpu_seconds / one[which].pages for one in rounds) for which in (name, TEXT)]
        report.rows.append(Row(f"{name} against text only, rate", rate_text(rates[0], "pages/s"),
                               rate_text(rates[1], "pages/s"),
                               median(one[name].pages_per_second / one[TEXT].pages_per_second for one in rounds)))
        report.rows.append(Row(f"{name} against text only, CPU a page", f"{spent[0]:.3f} s", f"{spent[1]:.3f} s",
                               median(one[name].cpu_seconds / one[TEXT].cpu_seconds for one in rounds)))
