"""Fraktur newspapers at plain quality with the model frak2021, against `tesseract -l frk`. The two take turns on each
page, and both pay for loading their model."""

from __future__ import annotations

import os
import shutil
from dataclasses import replace

from harness import Failed, Report, Row, Scratch, Settings, Unavailable, recogniser_environment, run, say, system_tool
from images import installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode
from speed_ratios import exported_pages
from text_quality import score

MODEL, BASELINE = "frak2021", "frk"
# (what, unit, greatest ratio)
TARGETS = [(f"Fraktur newspapers: {what}, {MODEL} against tesseract -l {BASELINE}", unit, target)
           for what, unit, target in (("CPU", "s", 0.1), ("wrong characters", "%", 1.0),
                                      ("wrong words, order ignored", "%", 1.0))]


def measure(settings: Settings) -> list[tuple[float, float]]:
    """Our value and Tesseract's for each of TARGETS."""
    tesseract, tessdata = system_tool("tesseract", "tesseract-ocr"), tessdata_folder()
    languages = installed_languages(tessdata)
    folder, images = load_images(settings, languages, "fraktur", "corpus-columns")
    pages = [image for image in images if image.language == BASELINE and image.truth]
    if not pages:
        raise Unavailable(f"{folder} has no transcribed {BASELINE} pages: install tesseract-ocr-{BASELINE} and run "
                          "Benchmarks/fetch_pages.py corpus-columns")
    pages = within_budget(pages, settings.corpus_cpu_seconds)
    warm_page_cache(pages, tessdata)
    environment = {**recogniser_environment(), "TESSDATA_PREFIX": tessdata}
    our_seconds = their_seconds = 0.0
    our_texts: dict[str, str] = {}
    their_texts: dict[str, str] = {}
    with Scratch() as scratch:
        # A directory of its own, so that the benchmark installs nothing on this machine.
        (models := scratch / "tessdata").mkdir()
        shutil.copy(f"{tessdata}/eng.traineddata", models)
        tool = OurNode(settings, str(models))
        with Node(settings, 1, str(models)) as node:
            source = ["--from", os.path.abspath(tessdata)] if MODEL in languages else []
            run([node.binary, "models", "install", "fast", MODEL, *source], 900, cwd=node.folder, env=node.environment)
            for index, page in enumerate(pages):
                measured = tool.measure_with(node, [replace(page, language=MODEL)], scratch, f"b{index}", ())
                our_seconds += measured.node_cpu_seconds + measured.worker_cpu_seconds
                our_texts |= {page["source"]: page["text"] for page in exported_pages(node, f"b{index}")}
                ran = run([tesseract, str(page.path), "stdout", "-l", BASELINE], settings.limit_seconds,
                          env=environment)
                their_seconds += ran.cpu_seconds
                their_texts[str(page.path)] = ran.out.decode()
            ours, theirs = (score(node, pages, texts, scratch) for texts in (our_texts, their_texts))
    return [(our_seconds, their_seconds), (ours.characters, theirs.characters), (ours.bag, theirs.bag)]


def add_rows(settings: Settings, report: Report) -> None:
    """Adds the ratios, or why they could not be measured."""
    try:
        values = measure(settings)
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        for what, _, target in TARGETS:
            report.unmeasured(what, "≤", target, str(error))
        return
    for (what, unit, target), (ours, theirs) in zip(TARGETS, values, strict=True):
        ratio = ours / theirs if theirs else 1.0 + ours
        report.rows.append(Row(what, f"{ours:.1f} {unit}", f"{theirs:.1f} {unit}", ratio, "≤", target))
