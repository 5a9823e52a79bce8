"""Scans that come with OCR: how often the default keeps the better reading, and how fast trusted ALTO is converted."""

from __future__ import annotations

import json
import os
import shutil
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from harness import (
    Failed,
    Ran,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    product_binary,
    recogniser_environment,
    run,
)
from images import FETCHED, Image, copies, installed_languages, load_images, tessdata_folder, within_budget
from score.words import words

SET = "existing"
# Readings whose shares of word errors are closer than this count as equally good.
MARGIN = 0.02
KEPT_TARGET, SPEED_TARGET = 0.9, 200.0
CONVERTED_PAGES, QUICK_CONVERTED_PAGES = 2400, 100
KEPT, SPEED = "existing OCR: pages that keep the better reading", "trusted ALTO: pages converted per CPU second"


@dataclass(frozen=True)
class Case:
    """The word errors of one page with one of its earlier readings."""

    word_count: int
    old: int
    new: int
    chosen: int

    @property
    def is_clear(self) -> bool:
        """Whether one reading is clearly the better one."""
        return abs(self.old - self.new) > MARGIN * self.word_count

    @property
    def is_right(self) -> bool:
        """Whether the page has ended nearer to the better reading. A kept one may have lost concealed words."""
        return abs(self.chosen - min(self.old, self.new)) < abs(self.chosen - max(self.old, self.new))


def word_errors(text: str, truth: str) -> int:
    """In any order. A misread word is both missing and superfluous, and counts once."""
    found, wanted = Counter(words(text)), Counter(words(truth))
    return max((wanted - found).total(), (found - wanted).total())


def run_on(settings: Settings, folder: Path, *flags: str) -> Ran:
    """`run` with default settings and a node of its own."""
    environment = recogniser_environment() | {"TESSDATA_PREFIX": tessdata_folder(), "NODE_DATA_DIR": f"{folder}-none",
                                              "NODE_QUALITY": "auto"}
    binary = str(Path(product_binary(settings, "node")).resolve())
    return run([binary, "run", str(folder), *flags], settings.limit_seconds, env=environment, cwd=folder.parent)


def texts(settings: Settings, folder: Path, mode: str) -> dict[str, str]:
    """The text of each image in a folder, by its name."""
    lines = run_on(settings, folder, "--existing-text", mode, "--format", "jsonl", "-o", "-").out.splitlines()
    return {Path(row["source"]).name: row["text"] for row in map(json.loads, lines)}


def cases(settings: Settings, images: list[Image], scratch: Path) -> list[Case]:
    """Each image is copied once for each of its readings."""
    (folder := scratch / "delivery").mkdir()
    truths: dict[str, str] = {}
    for image in images:
        for reading in sorted(image.path.parent.parent.glob(f"ocr/{image.path.name}.*")):
            name = reading.stem.replace(".", "_")
            shutil.copy(image.path, folder / f"{name}{image.path.suffix}")
            shutil.copy(reading, folder / f"{name}{reading.suffix}")
            truths[f"{name}{image.path.suffix}"] = image.truth.read_text(encoding="utf-8") if image.truth else ""
    readings = [texts(settings, folder, mode) for mode in ("keep", "ignore", "replace")]
    return [Case(len(words(truth)), *(word_errors(reading[name], truth) for reading in readings))
            for name, truth in truths.items()]


def choice_rows(found: list[Case]) -> list[Row]:
    """The share of right choices, and the total errors against those of either fixed choice."""
    clear, total = [case for case in found if case.is_clear], sum(case.word_count for case in found)
    right, chosen = sum(case.is_right for case in clear), sum(case.chosen for case in found)
    rows = [Row(KEPT, str(right), f"{len(clear)} pages", right / max(len(clear), 1), "≥", KEPT_TARGET)]
    for name, errors in ("old", sum(case.old for case in found)), ("new", sum(case.new for case in found)):
        rows.append(Row(f"existing OCR: word errors, against always the {name} reading", f"{chosen / total:.1%}",
                        f"{errors / total:.1%}", chosen / max(errors, 1), "≤", 1.0))
    return rows


def speed_row(settings: Settings, scratch: Path) -> Row:
    """Converts many copies of the archive scans, each with the ALTO that `plain` has made of it."""
    _, images = load_images(settings, installed_languages(tessdata_folder()), SET, "corpus-archive")
    images = within_budget(images, settings.corpus_cpu_seconds)
    originals = copies(images, 1, scratch / "once")
    run_on(settings, scratch / "once", "--quality", "plain", "--to", "made", "--format", "alto", "--strip-extension")
    count = QUICK_CONVERTED_PAGES if settings.quick else CONVERTED_PAGES
    many = copies(images, max(count // len(images), 1), scratch / "many")
    for index, image in enumerate(many):
        # Without the image's name, one file fits all its copies.
        alto = next((scratch / "made").glob(f"{originals[index % len(images)].path.stem}.*xml"))
        if index < len(images):
            alto.write_text(alto.read_text(encoding="utf-8").replace("fileName>", "fileIdentifier>"), encoding="utf-8")
        os.link(alto, image.path.with_suffix(".xml"))
    ran = run_on(settings, scratch / "many", "--existing-text", "keep", "--to", "text", "--json")
    if (kept := json.loads(ran.out)["kept_pages"]) != len(many):
        raise Failed(f"only {kept} of {len(many)} pages kept their ALTO")
    return Row(SPEED, f"{len(many)} pages", f"{ran.cpu_seconds:.1f} s", len(many) / ran.cpu_seconds, "≥", SPEED_TARGET)


def add_rows(settings: Settings, report: Report) -> None:
    """Adds the rows, or why they could not be measured."""
    try:
        if not (FETCHED / SET / "manifest.csv").is_file() or settings.corpus:
            raise Unavailable(f"it needs the pages of Benchmarks/fetch_pages.py {SET}")
        _, images = load_images(settings, installed_languages(tessdata_folder()), SET, SET)
        with Scratch() as scratch:
            report.rows += choice_rows(cases(settings, within_budget(images, settings.corpus_cpu_seconds), scratch))
    except (Unavailable, Failed, OSError) as error:
        report.unmeasured(KEPT, "≥", KEPT_TARGET, str(error))
    try:
        with Scratch() as scratch:
            report.rows.append(speed_row(settings, scratch))
    except (Unavailable, Failed, OSError) as error:
        report.unmeasured(SPEED, "≥", SPEED_TARGET, str(error))
