"""Prints the scoreboard. Exits with status 1 if something could not be measured; worse scores are only reported."""

import argparse
import sys
from collections.abc import Sequence

from fetch_pages import listed_sources
from harness import Failed, Unavailable
from images import installed_languages, tessdata_folder
from score.cache import Cache, Side
from score.comparison import compared, faults, losses, page_list
from score.measures import score_page
from score.options import SETTINGS, parse_options
from score.pages import Page, find_pages
from score.references import load_reference, load_tags
from score.runner import cached_readings
from score.table import Scores, markdown, summary
from score.witnesses import make_witnesses, witness


def require_languages(pages: Sequence[Page]) -> None:
    """Fails before any work if a language model is missing."""
    if missing := sorted({page.language for page in pages} - installed_languages(tessdata_folder())):
        raise Unavailable(f"Tesseract has no model for {', '.join(missing)}: run scripts/install-packages.sh score")


def is_scored(page: Page, setting: str) -> bool:
    """PDFs are read by default and at `plain`, and at `better` only if they have a tagged table."""
    if not page.is_pdf or setting in ("default", "plain"):
        return True
    return setting == "better" and bool(load_tags(page).table_rows)


def score_kind(pages: Sequence[Page], setting: str, options: argparse.Namespace) -> dict[str, Scores]:
    """The scores of the pages of one kind, for each side that the options name."""
    sides = {"old": Side(options.old, options.old_flags, options.old_env)} if options.old else {}
    sides["new"] = Side(options.node, options.new_flags, options.new_env)
    if options.earlier and pages[0].is_pdf:
        sides["earlier"] = Side(options.earlier)
    references = {page: load_reference(page) for page in pages}
    scores: dict[str, Scores] = {}
    for name, side in sides.items():
        readings = cached_readings(side, SETTINGS[setting], pages, Cache(options.cache), options.workers)
        scores[name] = {page: score_page(readings[page], references[page]) for page in pages}
    return scores


def table_rows(setting: str, split: str, scores: dict[str, Scores]) -> list[dict[str, str]]:
    """The row of one split, below that of the old side if there is one."""
    pages = [page for page in scores["new"] if page.split == split]
    if not pages:
        return []
    seconds = sum(float(witness(page, "seconds")) for page in pages) if pages[0].is_pdf else None
    return [{"kind": pages[0].kind, "setting": setting, "split": split, **({"side": side} if "old" in scores else {}),
             "pages": str(len(pages)), **summary([scores[side][page] for page in pages], seconds)}
            for side in ("old", "new") if side in scores]


def notes(label: str, scores: dict[str, Scores], has_details: bool) -> list[str]:
    """The lists of pages that follow the table."""
    lines = []
    for side, pages in scores.items():
        if failed := {page: ["scored as empty"] for page, score in pages.items() if score.reading.has_failed}:
            lines += page_list(f"{label}, failed on the {side} side", failed)
    if has_details:
        lines += page_list(f"{label}, with faults", {page: faults(score) for page, score in scores["new"].items()})
    if "old" in scores:
        lines += compared(label, scores["old"], scores["new"])
    if "earlier" in scores:
        lines += losses(f"{label}, lose a word that the earlier binary read", scores["earlier"], scores["new"])
    return lines


def scoreboard(options: argparse.Namespace) -> str:
    """The whole report."""
    pages, left_out = find_pages(listed_sources(), options.pages, options.kinds, options.split)
    require_languages(pages)
    make_witnesses([page for page in pages if page.is_pdf], options.old or options.node, options.workers)
    rows = []
    lines = [f"{left_out} scans are left out, because their transcriptions have no public source."] if left_out else []
    for kind in options.kinds:
        for setting in options.settings:
            if chosen := [page for page in pages if page.kind == kind and is_scored(page, setting)]:
                scores = score_kind(chosen, setting, options)
                rows += [row for split in options.split for row in table_rows(setting, split, scores)]
                lines += notes(f"{kind} ({setting})", scores, options.details)
    if not rows:
        raise Unavailable("there are no pages to score: choose other KINDS, SETTINGS or another SPLIT")
    return "\n".join([markdown(rows), "", *lines]).rstrip()


if __name__ == "__main__":
    try:
        print(scoreboard(parse_options()))
    except (Failed, Unavailable) as error:
        sys.exit(f"score: {error}")
