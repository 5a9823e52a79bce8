"""Reads pages with one `run`, and asks the same node afterwards which of them it lists for review."""

import csv
import json
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from resource import RUSAGE_CHILDREN, getrusage
from typing import Any

from harness import Failed, recogniser_environment, run
from score.cache import Cache, Reading, Side
from score.cells import Row
from score.options import ROTATED
from score.pages import Page

# `run` exits with status 1 if some pages could not be read. Those are scored as empty.
RUN_FINISHED = (0, 1)
LIMIT_SECONDS_PER_PAGE = 600
COMMAND_LIMIT_SECONDS = 120
# The one that has the package python3-pil.
DEBIAN_PYTHON = "/usr/bin/python3"
# The threshold of the dashboard's review and of the summary of `run`, and that of a release without estimates.
REVIEW, EARLIER_REVIEW = ("--below-accuracy", "90"), ("--below", "60")


def children_cpu_seconds() -> float:
    """The CPU time of all child processes that have ended, and of theirs."""
    usage = getrusage(RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def cached_readings(side: Side, setting: tuple[str, ...], pages: Sequence[Page], cache: Cache, workers: int
                    ) -> dict[Page, Reading]:
    """The readings of all pages. Only those that the cache lacks are recognised."""
    readings = {page: reading for page in pages if (reading := cache.load(side, setting, page))}
    if missing := [page for page in pages if page not in readings]:
        print(f"score: {side.binary} reads {len(missing)} pages of {missing[0].kind}", *setting, *side.flags,
              file=sys.stderr, flush=True)
        for page, reading in read_pages(side, setting, missing, workers).items():
            cache.store(side, setting, page, reading)
            readings[page] = reading
    return readings


def save_rotated(page: Page, path: Path) -> None:
    """Saves a scan without loss, after one to three quarter turns that depend on its content."""
    degrees = 90 * (1 + int(page.digest, 16) % 3)
    run([DEBIAN_PYTHON, "-B", str(Path(__file__).with_name("rotate.py")), str(page.path), str(degrees), str(path)],
        COMMAND_LIMIT_SECONDS)


def read_pages(side: Side, setting: tuple[str, ...], pages: Sequence[Page], workers: int) -> dict[Page, Reading]:
    """Recognises pages. The CPU time of the command, its node and its workers is divided by the jobs' durations."""
    with tempfile.TemporaryDirectory(prefix="score-") as name:
        node = ScratchNode(side, Path(name))
        # Numbers keep the names of held-out pages out of the product's messages.
        named = {f"{number:04}{'.png' if ROTATED in setting else page.path.suffix}": page
                 for number, page in enumerate(pages)}
        languages = []
        for file, page in named.items():
            if ROTATED in setting:
                save_rotated(page, node.inputs / file)
            else:
                shutil.copyfile(page.path, node.inputs / file)
            if "--quality" in setting:
                languages += ["--language-for", f"*{file}={page.language}"]
        before = children_cpu_seconds()
        flags = [flag for flag in setting if flag != ROTATED]
        batch = node.recognise([*languages, "--workers", str(workers), *flags, *side.flags], len(pages))
        cpu_seconds = children_cpu_seconds() - before
        jobs, listed = node.results(batch)
        if not any(job["outcome"] == "done" for job in jobs.values()):
            raise Failed(f"{side.binary} read no page: {next(iter(jobs.values()))['reason']}")
        milliseconds = sum(job["milliseconds"] or 0 for job in jobs.values()) or 1
        return {page: Reading(text=jobs[file]["text"] or "", table_rows=node.table_rows(file), is_listed=file in listed,
                              cpu_seconds=cpu_seconds * (jobs[file]["milliseconds"] or 0) / milliseconds,
                              has_failed=jobs[file]["outcome"] != "done", remark=jobs[file].get("remark") or "",
                              estimate=jobs[file].get("estimate", {}).get("word_errors"),
                              evidence=jobs[file].get("estimate", {}).get("evidence", []))
                for file, page in named.items()}


class ScratchNode:
    """The commands of one side, with a data directory and an empty configuration of their own."""

    def __init__(self, side: Side, folder: Path) -> None:
        self.side, self.folder = side, folder
        self.inputs, self.outputs = folder / "in", folder / "out"
        self.inputs.mkdir()
        (folder / "cluster.conf").touch()

    def command(self, *arguments: str, limit_seconds: float = COMMAND_LIMIT_SECONDS, accept: tuple[int, ...] = (0,)
                ) -> str:
        """Runs a command and returns its output. The caller's NODE_ variables would bypass the cache's key."""
        environment = {name: value for name, value in recogniser_environment().items()
                       if not name.startswith("NODE_") or name == "NODE_CLOUD_PROVIDER"}
        return run([str(self.side.binary), *arguments, "--data-dir", "data", "--config", "cluster.conf"], limit_seconds,
                   accept=accept, cwd=self.folder, env=environment | self.side.environment).out.decode()

    def recognise(self, flags: list[str], page_count: int) -> str:
        """Reads the input folder, and returns the name of the batch."""
        summary = json.loads(self.command(
            "run", str(self.inputs), "--to", str(self.outputs), "--format", "text,tables", "--source-patience", "5s",
            "--json", "--quiet", *flags, limit_seconds=LIMIT_SECONDS_PER_PAGE * page_count, accept=RUN_FINISHED))
        if "error" in summary:
            raise Failed(f"{self.side.binary}: {summary['error']['message']}; {summary['error']['hint']}")
        return str(summary["batch"])

    def results(self, batch: str) -> tuple[dict[str, dict[str, Any]], set[str]]:
        """The exported jobs by file name, and the names of the files that are listed for review."""
        self.command("start", "--detach", "--listen", "127.0.0.1:0", "--workers", "1")
        try:
            self.command("export", "--batch", batch, "--format", "jsonl", "--allow-failed", "-o", "jobs.jsonl")
            review = REVIEW if REVIEW[0] in self.command("jobs", "--help") else EARLIER_REVIEW
            listed = self.command("jobs", "--batch", batch, *review, "--limit", "100000", "--json")
        finally:
            self.command("stop")
        jobs = map(json.loads, (self.folder / "jobs.jsonl").read_bytes().splitlines())
        return ({Path(job["source"]).name: job for job in jobs},
                {Path(json.loads(line)["source"]).name for line in listed.splitlines()})

    def table_rows(self, file: str) -> list[Row]:
        """The rows of all tables of an input."""
        rows: list[Row] = []
        for path in sorted(self.outputs.glob(f"{file}*.csv")):
            with path.open(newline="", encoding="utf-8") as table:
                rows += ([cell for name, cell in row.items() if name.startswith("column_")]
                         for row in csv.DictReader(table))
        return rows
