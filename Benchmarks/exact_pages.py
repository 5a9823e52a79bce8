"""Every page of the corpus by Tesseract's own functions and by the fast engine, in turns in one process: whether text,
TSV and hOCR are the same bytes, and what CPU both take."""

from __future__ import annotations

import json

from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    product_binary,
    recogniser_environment,
    run,
    say,
)
from images import installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget

MEDIAN_TARGET, TOTAL_TARGET = 2.9, 3.3


def add_rows(settings: Settings, report: Report) -> None:
    different = "pages with other bytes than Tesseract's"
    median_page = "CPU of the median page, Tesseract against the fast engine"
    try:
        program = product_binary(settings, "compare-engine")
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "exact")
        images = within_budget(everything, settings.corpus_cpu_seconds)
        warm_page_cache(images, tessdata)
        say(f"{folder}, {len(images)} images both ways")
        with Scratch() as scratch:
            lines = scratch / "list"
            lines.write_text("".join(f"{image.path}\t{image.language}\n" for image in images), "utf-8")
            # Exit code 1 is a difference, which the row tells.
            ran = run([program, "--json", "--tessdata", tessdata], settings.limit_seconds, stdin=lines, accept=(0, 1),
                      env=recogniser_environment())
        found = json.loads(ran.out)
        if found["engine"] != "fast":
            raise Failed(f"the fast engine is not in use: {found['engine']}")
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.unmeasured(different, "≤", 0, str(error))
        report.unmeasured(median_page, "≥", MEDIAN_TARGET, str(error))
        return
    pages = found["pages"]
    report.rows.append(Row(f"{folder}, {pages} pages: {different}", f"{found['different']}", f"{pages}",
                           found["different"] / pages, "≤", 0))
    report.rows.append(Row(median_page, "–", "–", found["median_factor"], "≥", MEDIAN_TARGET))
    report.rows.append(Row("the same, all pages together", f"{found['engine_seconds']:.1f} s",
                           f"{found['library_seconds']:.1f} s", found["library_seconds"] / found["engine_seconds"], "≥",
                           TOTAL_TARGET))
