"""Measures the product against other ways to do the same, and prints the ratios of each part as it ends.

    Benchmarks/run.sh [--only PART,…] [FOLDER]

`--help` lists the parts.
FOLDER holds the images (default: those of fetch_pages.py, else Samples). Settings come from the environment, see
Benchmarks/README.md.
Exit codes: 0 all measured · 1 something could not be measured, or with BENCH_STRICT=1 a target is missed.
"""

from __future__ import annotations

import argparse
import math
import os
import sys
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path

import accelerated_commands
import adapted_models
import api_requests
import cluster_jobs
import cold_start
import document_costs
import engine_jobs
import exact_pages
import existing_ocr
import export_jobs
import fleet_jobs
import historical_print
import mixed_fleet
import output_jobs
import page_jobs
import pdf_delivery
import pdf_documents
import reuse_jobs
import s3_jobs
import search_jobs
import sink_growth
import speed_ratios
import submit_lines
import surnames
import text_quality
import web_pages
from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    bytes_text,
    exit_on_signals,
    machine_facts,
    median,
    rate_text,
    say,
)
from images import (
    PAGE_NOTES,
    Image,
    copies,
    installed_languages,
    load_images,
    smallest,
    tessdata_folder,
    warm_page_cache,
    within_budget,
)
from recognisers import (
    BareLoop,
    LibraryNode,
    Measured,
    MeasuredNode,
    OurNode,
    ParallelTesseract,
    Tesserocr,
    Tool,
    available,
    page_count,
)

NODE_CPU_TARGET = 0.02
# The sample scans alone take too little time to measure.
SAMPLE_COPIES, QUICK_SAMPLE_COPIES = 20, 3
# (tool, compared with): targets for its pages a second on the corpus and on the ten smallest images, and for the CPU of
# the other one against its own on the corpus.
PAIRS = {
    (OurNode.name, LibraryNode.name): (None, None, 3.3),
    (OurNode.name, ParallelTesseract.name): (3.5, 3.5, 3.3),
    (OurNode.name, Tesserocr.name): (None, None, None),
    # What the node itself costs beside its workers shows where both have the same functions.
    (LibraryNode.name, BareLoop.name): (0.97, 0.97, None),
}


def repetitions(tools: list[Tool], images: list[Image], settings: Settings, scratch: Path) -> int:
    """How often the images are repeated so that the fastest tool's run lasts as long as asked for."""
    rest = [tool for tool in tools if tool.name == OurNode.name]
    tool = (rest or tools)[0]
    times = 2
    while True:
        folder = scratch / f"try{times}"
        seconds = tool.measure(copies(images, times, folder), scratch).seconds
        if seconds >= min(3, settings.smallest_seconds) or times >= 4096:
            return max(1, math.ceil(times * settings.smallest_seconds / seconds))
        times = max(times + 1, math.ceil(times * min(8, 4 / seconds)))


def rounds_of(tools: list[Tool], images: list[Image], settings: Settings, scratch: Path, label: str
              ) -> tuple[dict[str, list[Measured]], dict[str, str]]:
    """All tools in turn, several rounds, each round beginning with another tool: slow minutes of the machine hit all
    alike. A tool that fails is left out from there on, with its reason."""
    measured: dict[str, list[Measured]] = {tool.name: [] for tool in tools}
    failed: dict[str, str] = {}
    for index in range(settings.rounds):
        shift = index % len(tools)
        for tool in tools[shift:] + tools[:shift]:
            if tool.name in failed:
                continue
            try:
                result = tool.measure(images, scratch)
            except (Failed, Unavailable) as error:
                failed[tool.name] = str(error)
                measured[tool.name] = []
                say(f"{label}: {tool.name}: {error}")
                continue
            measured[tool.name].append(result)
            say(f"{label}, round {index + 1} of {settings.rounds}: {tool.name} {result.seconds:.1f} s, "
                f"{rate_text(result.pages_per_second, 'pages/s')}")
    return measured, failed


def ratio_rows(label: str, measured: dict[str, list[Measured]], why: dict[str, str], column: int,
               report: Report) -> None:
    """A row for each tool compared with: the median over the rounds of the ratio within a round."""
    for (own, name), targets in PAIRS.items():
        what, target = f"{label}: {own} against {name}", targets[column]
        ours, theirs = measured.get(own) or [], measured.get(name) or []
        if not ours or not theirs:
            reason = why.get(own) if not ours else why.get(name)
            told = rate_text(median(run.pages_per_second for run in theirs), "pages/s") if theirs else "–"
            report.rows.append(Row(what, "–", told, None, "≥", target, reason or "not run"))
            continue
        ratios = [mine.pages_per_second / other.pages_per_second
                  for mine, other in zip(ours, theirs, strict=True)]
        note = f"{min(ratios):.3f} to {max(ratios):.3f} over {len(ratios)} rounds" if len(ratios) > 1 else ""
        report.rows.append(Row(what, rate_text(median(run.pages_per_second for run in ours), "pages/s"),
                               rate_text(median(run.pages_per_second for run in theirs), "pages/s"), median(ratios),
                               "≥" if target is not None else "", target, note))
    # CPU does not see idle slots while the last page is awaited, nor other work on the machine: it tells a loss that
    # comes from the order of the pages from one that comes from doing more.
    for (own, name), targets in PAIRS.items():
        ours, theirs = measured.get(own) or [], measured.get(name) or []
        if ours and theirs:
            spent = [median(run.cpu_seconds / run.pages for run in runs) for runs in (ours, theirs)]
            target = targets[2] if column == 0 else None
            ratio = median(other.cpu_seconds / mine.cpu_seconds for mine, other in zip(ours, theirs, strict=True))
            report.rows.append(Row(f"{label}: CPU a page, {name} against {own}", f"{spent[0]:.3f} s",
                                   f"{spent[1]:.3f} s", ratio, "≥" if target is not None else "", target))
    fast, library = ([run for run in measured.get(name, []) if isinstance(run, MeasuredNode)]
                     for name in (OurNode.name, LibraryNode.name))
    memory = [[run.worker_memory_bytes for run in runs if run.worker_memory_bytes] for runs in (fast, library)]
    if all(memory):
        with_engine, without = map(median, memory)
        report.rows.append(Row(f"{label}: memory of the largest worker, with and without the fast engine",
                               bytes_text(with_engine), bytes_text(without), with_engine / without, "≤", 1))
    what = f"{label}: CPU of the node itself, of all"
    if not fast:
        report.unmeasured(what, "≤", NODE_CPU_TARGET, why.get(OurNode.name, "not run"))
        return
    shares = [run.node_cpu_seconds / (run.node_cpu_seconds + run.worker_cpu_seconds) for run in fast]
    node, workers = median(run.node_cpu_seconds for run in fast), median(run.worker_cpu_seconds for run in fast)
    report.rows.append(Row(what, f"{node:.2f} s", f"{node + workers:.2f} s", median(shares), "≤", NODE_CPU_TARGET))
    report.notes.append(
        f"{label}: not in the node's figures: start of the node {median(run.start_seconds for run in fast):.2f} s; CPU "
        f"of the commands submit and wait {median(run.client_cpu_seconds for run in fast):.2f} s")


def add_image_rows(part: str, settings: Settings, report: Report) -> None:
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), part)
    except (Unavailable, Failed) as error:
        say(str(error))
        for (own, name), targets in PAIRS.items():
            report.rows.append(Row(f"{part}: {own} against {name}", "–", "–", None, "≥",
                                   targets[part == "smallest"], str(error)))
        return
    tools, missing = available(settings, tessdata)
    warm_page_cache(everything, tessdata)
    with Scratch() as scratch:
        label = part
        try:
            if part == "images":
                chosen = within_budget(everything, settings.corpus_cpu_seconds)
                times = settings.corpus_repeat
                if folder == "Samples" and "BENCH_CORPUS_REPEAT" not in os.environ:
                    times = QUICK_SAMPLE_COPIES if settings.quick else SAMPLE_COPIES
                if times > 1:
                    chosen = copies(chosen, times, scratch / "set")
                    warm_page_cache(chosen, tessdata)
                label = f"{folder}, {len(chosen)} images, {page_count(chosen)} pages"
            elif tools:
                ten = smallest(everything)
                times = repetitions(tools, ten, settings, scratch)
                chosen = copies(ten, times, scratch / "set")
                label = f"{len(ten)} smallest images × {times}"
                warm_page_cache(chosen[:len(ten)], tessdata)
            measured, failed = rounds_of(tools, chosen, settings, scratch, label) if tools else ({}, {})
        except (Failed, OSError) as error:
            say(f"{label}: {error}")
            measured, failed = {}, {name: str(error) for pair in PAIRS for name in pair}
    ratio_rows(label, measured, {**missing, **failed}, 0 if part == "images" else 1, report)
    shortest = min((run.seconds for runs in measured.values() for run in runs), default=math.inf)
    if part == "smallest" and shortest < 0.8 * settings.smallest_seconds:
        report.notes.append(f"{label}: the shortest run took {shortest:.1f} s, less than asked for")


#: In the order in which they run.
PARTS: dict[str, Callable[[Settings, Report], None]] = {
    "images": partial(add_image_rows, "images"),
    "smallest": partial(add_image_rows, "smallest"),
    "speed": speed_ratios.add_rows,
    "accelerate": accelerated_commands.add_rows,
    "cold": cold_start.add_rows,
    "exact": exact_pages.add_rows,
    "engine": engine_jobs.add_rows,
    "cluster": cluster_jobs.add_rows,
    "mixed": mixed_fleet.add_rows,
    "submit": submit_lines.add_rows,
    "pages": page_jobs.add_rows,
    "s3": s3_jobs.add_rows,
    "reuse": reuse_jobs.add_rows,
    "outputs": output_jobs.add_rows,
    "quality": text_quality.add_rows,
    "adapt": adapted_models.add_rows,
    "fraktur": historical_print.add_rows,
    "existing": existing_ocr.add_rows,
    "pdf": pdf_documents.add_rows,
    "documents": document_costs.add_rows,
    "delivery": pdf_delivery.add_rows,
    "sink": sink_growth.add_rows,
    "export": export_jobs.add_rows,
    "search": search_jobs.add_rows,
    "names": surnames.add_rows,
    "web": web_pages.add_rows,
    "api": api_requests.add_rows,
    "fleet": fleet_jobs.add_rows,
}


def run_part(part: str, settings: Settings) -> Report:
    """Measures a part and publishes its rows at once. A part that crashes or is interrupted keeps the rows that it has,
    beside one that marks it as incomplete; only an interrupt ends the run."""
    facts, report, begin = machine_facts(settings), Report(), time.monotonic()
    PAGE_NOTES.clear()
    try:
        PARTS[part](settings, report)
    except BaseException as error:
        is_crash = isinstance(error, Exception)
        report.rows.append(Row(f"the rest of {part}", "–", "–", note=repr(error) if is_crash else "interrupted"))
        if not is_crash:
            raise
        traceback.print_exc()
    finally:
        report.notes += PAGE_NOTES
        report.publish([*facts, ("duration", f"{time.monotonic() - begin:.0f} s")], part)
    return report


def main() -> int:
    parser = argparse.ArgumentParser(prog="Benchmarks/run.sh", description=__doc__.splitlines()[0])
    parser.add_argument("folder", nargs="?", help="folder of images (default: those of fetch_pages.py, else Samples)")
    parser.add_argument("--only", default=os.environ.get("BENCH_ONLY", ""),
                        help="parts, with commas: " + ", ".join(PARTS))
    arguments = parser.parse_args()
    parts = [part.strip() for part in arguments.only.split(",") if part.strip()] or list(PARTS)
    unknown = [part for part in parts if part not in PARTS]
    if unknown:
        parser.error(f"no part {', '.join(unknown)}; there are {', '.join(PARTS)}")
    exit_on_signals()
    settings = Settings.from_environment(arguments.folder)
    if settings.corpus and not settings.corpus.is_dir():
        parser.error(f"{settings.corpus} is not a folder")
    verdicts = [row.verdict for part in PARTS if part in parts for row in run_part(part, settings).rows]
    missed = any("missed" in verdict for verdict in verdicts) and os.environ.get("BENCH_STRICT", "") not in ("", "0")
    return 1 if missed or "not measured" in verdicts else 0


if __name__ == "__main__":
    sys.exit(main())
