#!/usr/bin/env python3
"""Draws the chart of the README, CPU time per page, from the results of the part `pdf`.

    Benchmarks/run.sh --only pdf
    Benchmarks/draw_chart.py [--results .build/bench/pdf.json] [--output docs/images/cpu-per-page.svg]
"""

from __future__ import annotations

import argparse
import json
import math
import sys
from pathlib import Path
from typing import Any
from xml.sax.saxutils import escape

from harness import ROOT, results_folder

WIDTH, LABEL_WIDTH, LONGEST_BAR, BAR_HEIGHT, LINE_HEIGHT = 720, 150, 490, 20, 26
# An image cannot see GitHub's theme. These colours have a contrast of at least 4 on both white and #0d1117.
INK, OUR_COLOUR = "#727a85", "#2f76e6"


def text(x: float, y: float, words: str, style: str = "") -> str:
    """An SVG text element; `style` holds further attributes."""
    return f'<text x="{x:.0f}" y="{y:.0f}"{style and " "}{style}>{escape(words)}</text>'


def chart(results: dict[str, Any]) -> str:
    """The SVG: a group of bars for each task, on one scale. Raises ValueError for results that must not be shown."""
    values, facts = results["values"], results["facts"]
    if not values:
        raise ValueError("the comparison was not measured")
    if values["is_quick"]:
        raise ValueError("these are the results of a smoke test (BENCH_QUICK)")
    bars = values["bars"]
    if not all(0 < bar["cpu_seconds_per_page"] < math.inf for bar in bars):
        raise ValueError("a CPU time is not above 0")
    scale = LONGEST_BAR / max(bar["cpu_seconds_per_page"] for bar in bars)
    title = "CPU time per page (less is better)"
    elements, summary = [text(0, 18, title, 'font-size="17" font-weight="600"')], []
    top, task = 24, None
    for bar in bars:
        if bar["task"] != task:
            task = bar["task"]
            elements.append(text(0, top + 25, task, 'font-weight="600"'))
            top += LINE_HEIGHT + 8
        length, seconds = scale * bar["cpu_seconds_per_page"], f"{bar['cpu_seconds_per_page']:.2f} s"
        style = f'fill="{OUR_COLOUR}" font-weight="600"' if bar["is_ours"] else ""
        shape = f'x="{LABEL_WIDTH}" y="{top}" width="{length:.1f}" height="{BAR_HEIGHT}" rx="2"'
        elements += [
            text(0, top + 15, bar["tool"], style),
            f'<rect {shape} fill="{OUR_COLOUR if bar["is_ours"] else INK}"/>',
            text(LABEL_WIDTH + length + 8, top + 15, seconds, style)]
        summary.append(f"{task}, {bar['tool']}: {seconds}")
        top += LINE_HEIGHT
    processor = facts["CPU"].replace("(R)", "").replace(" Processor", "")
    caption = f"Mean of the same {values['pages']} scans in one run, all processes included. {processor}."
    elements.append(text(0, top + 22, caption, 'font-size="13"'))
    height = top + 30
    head = (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
            f'role="img" font-family="system-ui, Helvetica, Arial, sans-serif" font-size="14" fill="{INK}">')
    description = escape("; ".join(summary))
    return "\n".join([head, f"<title>{title}</title>", f"<desc>{description}</desc>", *elements, "</svg>\n"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--results", type=Path, default=results_folder() / "pdf.json")
    parser.add_argument("--output", type=Path, default=ROOT / "docs/images/cpu-per-page.svg")
    arguments = parser.parse_args()
    try:
        drawing = chart(json.loads(arguments.results.read_text(encoding="utf-8")))
    except (OSError, KeyError, TypeError, ValueError) as error:
        reason = f"it lacks {error}" if isinstance(error, KeyError) else error
        sys.exit(f"draw_chart: cannot use {arguments.results}: {reason}; run Benchmarks/run.sh --only pdf")
    try:
        arguments.output.write_text(drawing, encoding="utf-8")
    except OSError as error:
        sys.exit(f"draw_chart: cannot write {arguments.output}: {error.strerror}; name another file with --output")
    print(arguments.output)
    return 0


if __name__ == "__main__":
    sys.exit(main())
