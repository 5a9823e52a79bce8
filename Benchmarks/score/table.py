"""Sums up page scores as the rows of the scoreboard, and prints them as one Markdown table."""

from collections.abc import Mapping, Sequence
from statistics import fmean

from score.measures import PageScore
from score.pages import Page
from score.share import Share, mean

Scores = Mapping[Page, PageScore]
NOT_MEASURED = "-"


def percent(ratio: float | None, digits: int = 1) -> str:
    """A ratio in percent, without the sign."""
    return NOT_MEASURED if ratio is None else f"{100 * ratio:.{digits}f}"


def fraction(hits: Sequence[bool]) -> str:
    """Such as 3/7. Few pages deserve review, and a percentage would hide how few."""
    return f"{sum(hits)}/{len(hits)}" if hits else NOT_MEASURED


def summary(scores: Sequence[PageScore], pdftotext_seconds: float | None) -> dict[str, str]:
    """The measures of a row by heading. `pdftotext_seconds` is None for scans."""
    def pages_with(count: int) -> str:
        return percent(Share(count, len(scores)).ratio)

    seconds = [score.reading.cpu_seconds for score in scores]
    estimates = [score.reading.estimate for score in scores if score.reading.estimate is not None]
    is_pdf = pdftotext_seconds is not None
    return {
        "words %": percent(mean(score.found for score in scores), 2),
        "numbers %": percent(Share(*map(sum, zip(*(score.numbers for score in scores), strict=True))).ratio),
        "visible %": percent(mean(score.visible for score in scores), 2),
        "CER %": percent(mean(score.character_errors for score in scores)),
        "order %": percent(mean(score.order for score in scores), 2),
        "tag order %": percent(mean(score.tag_order for score in scores), 2),
        "cells %": percent(mean(score.cells for score in scores)),
        "lose %": pages_with(sum(bool(score.lost) for score in scores)) if is_pdf else NOT_MEASURED,
        "noise %": pages_with(sum(bool(score.noise) for score in scores)) if is_pdf else NOT_MEASURED,
        "errors %": percent(mean(score.word_errors for score in scores)),
        "estimated %": percent(fmean(estimates) if estimates else None),
        "listed %": pages_with(sum(score.reading.is_listed for score in scores)),
        "precision": fraction([score.deserves_review for score in scores if score.reading.is_listed]),
        "recall": fraction([score.reading.is_listed for score in scores if score.deserves_review]),
        "CPU s": f"{sum(seconds):.1f}",
        "× pdftotext": f"{sum(seconds) / pdftotext_seconds:.1f}" if pdftotext_seconds else NOT_MEASURED,
        "slowest s": f"{max(seconds):.1f}",
    }


def markdown(rows: Sequence[Mapping[str, str]]) -> str:
    """Rows with the same headings as an aligned table."""
    headings = list(rows[0])
    widths = [max(len(heading), *(len(row[heading]) for row in rows)) for heading in headings]
    lines = [headings, ["-" * width for width in widths], *([row[heading] for heading in headings] for row in rows)]
    return "\n".join("| " + " | ".join(map(str.ljust, line, widths)) + " |" for line in lines)
