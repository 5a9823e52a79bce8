"""Fits the product's error model on the tuning pages, and writes its weights as Swift.

    PYTHONPATH=Benchmarks python3 -m score.fit --node .build/release/node

The binary only supplies the evidence, so its own weights do not matter. Rebuild it afterwards.
The other options are the scoreboard's.
"""

import argparse
import re
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from operator import mul
from statistics import fmean
from typing import NamedTuple

from fetch_pages import listed_sources
from harness import ROOT, Failed, Unavailable
from score.cache import Cache, Side
from score.measures import REVIEW_SHARE, Reference, score_page
from score.options import parse_options
from score.pages import SCAN_KINDS, TUNING, Page, find_pages
from score.references import load_reference
from score.runner import cached_readings
from score.witnesses import make_witnesses, witness
from score.words import words

MODEL = ROOT / "Sources/Recognition/OCR/Estimate/ErrorModel.swift"
WEIGHTS = MODEL.with_name("ErrorModel+Weights.swift")
# The scans are hard. Renderings of PDFs stand for clean pages: every so many, with at least so many words.
RENDERED_STEP, RENDERED_WORDS = 3, 100
# A deviation counts relative to the square root of the rate plus this, so that nonsense does not decide the fit.
VARIANCE_FLOOR = 0.03
# Keeps evidence that few pages have from getting an extreme weight.
RIDGE = 0.05
ROUNDS, FOLDS = 300, 10


class Sample(NamedTuple):
    """One reading of a page, with its true word error rate."""

    page: Page
    setting: tuple[str, ...]
    evidence: list[float]
    rate: float


def reference_of(page: Page) -> Reference:
    """Tesseract is no witness of its own reading, so a rendering must have all words of pdftotext."""
    reference = load_reference(page)
    return replace(reference, required=Counter(words(witness(page, "pdftotext")))) if page.is_pdf else reference


def samples(options: argparse.Namespace) -> Iterator[Sample]:
    """Reads the scans and the renderings at two levels, and the scans of other languages also as English."""
    scans, _ = find_pages(listed_sources(), options.pages, SCAN_KINDS, [TUNING])
    digital = find_pages(listed_sources(), options.pages, ["pdf"], [TUNING])[0][::RENDERED_STEP]
    make_witnesses(digital, options.node, options.workers)
    rendered = [page for page in digital if load_reference(page).required.total() >= RENDERED_WORDS]
    mislabelled = [replace(page, language="eng") for page in scans if page.language != "eng"]
    plain, better, ignore = ("--quality", "plain"), ("--quality", "better"), ("--existing-text", "ignore")
    for pages, setting in ((scans, plain), (scans, better), (mislabelled, plain), (rendered, plain + ignore),
                           (rendered, better + ignore)):
        readings = cached_readings(Side(options.node), setting, pages, Cache(options.cache), options.workers)
        for page, reading in readings.items():
            rate = score_page(reading, reference_of(page)).word_errors.ratio
            if reading.evidence and rate is not None:
                yield Sample(page, setting, reading.evidence, rate)


def estimate(weights: Sequence[float], sample: Sample) -> float:
    """As the product computes it."""
    return min(1.0, sum(map(mul, weights, sample.evidence)))


def fit(data: Sequence[Sample]) -> list[float]:
    """Weights that are not negative, by coordinate descent on weighted squares. An estimate above 1 counts as 1."""
    weights, sums = [0.0] * len(data[0].evidence), [0.0] * len(data)
    for _ in range(ROUNDS):
        shares = [1 / (min(total, 1) + VARIANCE_FLOOR) for total in sums]
        for index, column in enumerate(zip(*(sample.evidence for sample in data), strict=True)):
            slope = sum(share * value * (sample.rate - min(total, 1))
                        for share, value, sample, total in zip(shares, column, data, sums, strict=True))
            curvature = sum(share * value * value for share, value in zip(shares, column, strict=True))
            step = max((slope - RIDGE * weights[index]) / (curvature + RIDGE), -weights[index])
            weights[index] += step
            sums = [total + step * value for total, value in zip(sums, column, strict=True)]
    return weights


def cross_validated(data: Sequence[Sample]) -> list[float]:
    """The estimate of each sample by weights that were fitted without any reading of its page."""
    fold = {path: number % FOLDS for number, path in enumerate(sorted({sample.page.path for sample in data}))}
    models = [fit([sample for sample in data if fold[sample.page.path] != number]) for number in range(FOLDS)]
    return [estimate(models[fold[sample.page.path]], sample) for sample in data]


def report(data: Sequence[Sample]) -> str:
    """How well the model does on pages that it has not seen."""
    pairs = list(zip(cross_validated(data), (sample.rate for sample in data), strict=True))
    listed, deserving = (sum(pair[side] > REVIEW_SHARE for pair in pairs) for side in (0, 1))
    hits = sum(min(pair) > REVIEW_SHARE for pair in pairs)
    return (f"{len(data)} readings, cross-validated: mean deviation {100 * fmean(abs(a - b) for a, b in pairs):.1f} "
            f"points, precision {hits}/{listed}, recall {hits}/{deserving}")


def swift(weights: Sequence[float]) -> str:
    """The source file. The cases of `Evidence` name the weights."""
    names = re.findall(r"^ +case (\w+)$", MODEL.read_text(encoding="utf-8"), re.MULTILINE)
    if len(names) != len(weights):
        raise Failed(f"the binary has other evidence than {MODEL.name}: rebuild it")
    cases = "".join(f"        case .{name}: {weight:.4f}\n" for name, weight in zip(names, weights, strict=True))
    return ("// The weights of the error model. Benchmarks/score/fit.py writes this file.\n\n"
            "extension ErrorModel.Evidence {\n    /// What one unit of it adds to the word error rate.\n"
            f"    var weight: Float {{\n        switch self {{\n{cases}        }}\n    }}\n}}\n")


if __name__ == "__main__":
    try:
        if not (all_samples := list(samples(parse_options()))):
            raise Failed("the binary reports no evidence")
        WEIGHTS.write_text(swift(fit(all_samples)), encoding="utf-8")
        print(report(all_samples))
    except (Failed, Unavailable) as error:
        sys.exit(f"fit: {error}")
