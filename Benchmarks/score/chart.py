"""Draws the README's chart of word errors against CPU time on the held-out printed scans, and prints its table.

It takes the scoreboard's options for the binary, the pages and the cache. BENCH_LINE_MODEL names a folder with the line
model for `best`; otherwise the official one is downloaded.
"""

import argparse
import math
import os
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import fmean
from xml.sax.saxutils import escape

from fetch_pages import listed_sources
from harness import ROOT, Failed, Unavailable, run
from score.cache import Cache, Reading, Side
from score.measures import score_page
from score.options import SETTINGS, parse_options
from score.pages import HELD_OUT, Page, find_pages
from score.peers import PEERS, peer_reading
from score.references import load_reference
from score.runner import LIMIT_SECONDS_PER_PAGE, cached_readings
from score.share import mean
from score.table import markdown, percent

OUTPUT = ROOT / "docs/images/accuracy-and-cpu.svg"
PRINTED_KINDS = ("archive", "books", "columns", "registers")
WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 720, 360, 50, 620, 40, 310
ERROR_STEP = 0.05
# An image cannot see GitHub's theme. These colours have a contrast of at least 4 on both white and #0d1117.
INK, OUR_COLOUR = "#727a85", "#2f76e6"


@dataclass(frozen=True)
class Point:
    """The means over all pages of one way to read them."""

    name: str
    cpu_seconds: float
    word_errors: float


def point(name: str, readings: dict[Page, Reading]) -> Point:
    """Scores the readings. A failed page would look cheap, so it is an error."""
    if any(reading.has_failed for reading in readings.values()):
        raise Failed(f"{name} could not read every page")
    errors = mean(score_page(reading, load_reference(page)).word_errors for page, reading in readings.items())
    return Point(name, fmean(reading.cpu_seconds for reading in readings.values()), errors or 0)


def measure(pages: Sequence[Page], options: argparse.Namespace) -> list[Point]:
    """The points of our levels and of the peers. Only `best` has the line model."""
    cache, models = Cache(options.cache), {"XDG_DATA_HOME": str(options.cache.resolve() / "line-model")}
    source = ["--from", os.path.abspath(folder)] if (folder := os.environ.get("BENCH_LINE_MODEL")) else []
    run([str(options.node), "models", "install", "lines", *source], LIMIT_SECONDS_PER_PAGE, env=os.environ | models)
    levels = [(name, Side(options.node), SETTINGS[name]) for name in ("plain", "default", "better")]
    levels.append(("best", Side(options.node, environment=models), ("--quality", "best")))
    return [*(point(name, cached_readings(side, setting, pages, cache, options.workers))
              for name, side, setting in levels),
            *(point(name, {page: peer_reading(name, page, cache) for page in pages}) for name in PEERS)]


def text(x: float, y: float, words: str, style: str = "") -> str:
    """An SVG text element; `style` holds further attributes."""
    return f'<text x="{x:.0f}" y="{y:.0f}"{style and " "}{style}>{escape(words)}</text>'


def chart(points: Sequence[Point], page_count: int) -> str:
    """The SVG. Errors start at zero, and each step to the right doubles the CPU time."""
    first = math.floor(math.log2(min(one.cpu_seconds for one in points)))
    last = math.floor(math.log2(max(one.cpu_seconds for one in points))) + 1
    step_count = math.floor(max(one.word_errors for one in points) / ERROR_STEP) + 1

    def x(seconds: float) -> float:
        return LEFT + (RIGHT - LEFT) * (math.log2(seconds) - first) / (last - first)

    def y(errors: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * errors / (step_count * ERROR_STEP)

    title = f"Word errors and CPU time on {page_count} held-out scans (lower left is better)"
    elements = [text(0, 18, title, 'font-size="17" font-weight="600"'),
                text((LEFT + RIGHT) / 2, HEIGHT - 6, "CPU seconds per page", 'text-anchor="middle"')]
    elements += [text(x(2.0**power), BOTTOM + 20, f"{2.0**power:g}", 'text-anchor="middle"')
                 for power in range(first, last + 1)]
    for errors in (step * ERROR_STEP for step in range(step_count + 1)):
        elements += [f'<path d="M{LEFT} {y(errors):.0f}H{RIGHT}" stroke="{INK}" stroke-opacity="0.3"/>',
                     text(LEFT - 8, y(errors) + 5, f"{errors:.0%}", 'text-anchor="end"')]
    for index, one in enumerate(sorted(points, key=lambda one: one.cpu_seconds)):
        colour, left, top = INK if one.name in PEERS else OUR_COLOUR, x(one.cpu_seconds), y(one.word_errors)
        # Neighbours alternate, so that their labels do not overlap.
        elements += [f'<circle cx="{left:.0f}" cy="{top:.0f}" r="6" fill="{colour}"/>',
                     text(left, top + (22 if index % 2 else -12), one.name,
                          f'text-anchor="middle" font-weight="600" fill="{colour}"')]
    head = (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}" '
            f'role="img" font-family="system-ui, Helvetica, Arial, sans-serif" font-size="14" fill="{INK}">')
    return "\n".join([head, f"<title>{title}</title>", *elements, "</svg>\n"])


def main() -> None:
    """Measures, draws and prints."""
    options = parse_options()
    pages, _ = find_pages(listed_sources(), options.pages, PRINTED_KINDS, [HELD_OUT])
    points = measure(pages, options)
    OUTPUT.write_text(chart(points, len(pages)), encoding="utf-8")
    print(markdown([{"reader": one.name, "errors %": percent(one.word_errors), "CPU s": f"{one.cpu_seconds:.2f}"}
                    for one in points]))


if __name__ == "__main__":
    try:
        main()
    except (Failed, Unavailable) as error:
        sys.exit(f"chart: {error}")
