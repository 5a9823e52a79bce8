"""How the CPU time of three uses of a sink grows for ten times the jobs: repeating `wait`, fetching one document from a
node that has just started, and resuming the batch on a new node. The last is also compared with BENCH_RELEASE."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from earlier_release import earlier_release
from harness import Failed, Ran, Report, Row, Scratch, Settings, Unavailable, environment_number, median, say
from node_process import Node

FACTOR = 10
WAIT_TARGET, FETCH_TARGET, RESUME_TARGET = 1.5, 2.0, 11.0
AGAINST_RELEASE = ("resuming on a new node: CPU against the earlier release", "≤", 1.1)
# Each round repeats both resumes, so their batch is limited.
RELEASE_JOB_LIMIT = 20_000
FETCH_COUNT, WAIT_COUNT = 5, 15
# Longer than the pause of a node's background indexes; and the CPU time below which a node was idle for that long.
SETTLE_SECONDS, IDLE_CPU_SECONDS = 6.0, 0.2
# File systems limit the links to one file.
FOLDER_SIZE = 1_000
BLANK_IMAGE = b"P4\n32 32\n" + bytes(128)


@dataclass(frozen=True)
class Costs:
    """CPU seconds of the node and the commands at one size."""

    wait: float
    fetch: float
    resume: float
    fetch_after_resume: float


ROWS: list[tuple[str, float, Callable[[Costs], float]]] = [
    ("a repeated wait", WAIT_TARGET, lambda costs: costs.wait),
    ("one document from a cold node", FETCH_TARGET, lambda costs: costs.fetch),
    ("resuming on a new node", RESUME_TARGET, lambda costs: costs.resume),
    ("one document from that node, cold", FETCH_TARGET, lambda costs: costs.fetch_after_resume),
]


def make_scans(folder: Path, count: int) -> list[Path]:
    """Blank images, which cost almost nothing to recognise."""
    scans = [folder / f"{number // FOLDER_SIZE:04}" / f"{number:07}.pbm" for number in range(count)]
    for number, scan in enumerate(scans):
        if number % FOLDER_SIZE:
            os.link(scans[number - 1], scan)
        else:
            scan.parent.mkdir(parents=True)
            scan.write_bytes(BLANK_IMAGE)
    return scans


def cpu_seconds(node: Node, commands: Callable[[], list[Ran]]) -> float:
    before = node.cpu_seconds()
    spent = sum(ran.cpu_seconds for ran in commands())
    return spent + node.cpu_seconds() - before


def complete_batch(node: Node, scratch: Path) -> list[Ran]:
    limit = node.settings.limit_seconds
    submit = ("submit", str(scratch / "scans"), "--batch", "b", "--sink", str(scratch / "sink"))
    return [node.command(*submit, limit_seconds=limit), node.command("wait", limit_seconds=limit)]


def resume_batch(node: Node, scratch: Path) -> list[Ran]:
    """Waits for the node's background indexes too, which a short run would otherwise leave out."""
    commands = complete_batch(node, scratch)
    deadline = time.monotonic() + node.settings.limit_seconds
    while time.monotonic() < deadline:
        before = node.cpu_seconds()
        time.sleep(SETTLE_SECONDS)
        if node.cpu_seconds() - before < IDLE_CPU_SECONDS:
            return commands
    raise Failed("the node that resumed the batch did not become idle")


def cold_fetch(node: Node, scan: Path) -> float:
    def show() -> list[Ran]:
        ran = node.command("show", str(scan), "--batch", "b", "--text", "--json")
        if "text" not in json.loads(ran.out):
            raise Failed(f"show gave no text of {scan}")
        return [ran]

    node.restart()
    return cpu_seconds(node, show)


def measure(settings: Settings, count: int) -> Costs:
    with Scratch() as scratch:
        (scratch / "sink").mkdir()
        samples = make_scans(scratch / "scans", count)[::max(1, count // FETCH_COUNT)]
        say(f"sink: delivering {count:,} jobs")
        with Node(settings, settings.cores) as node:
            complete_batch(node, scratch)
            wait = median(cpu_seconds(node, lambda: [node.command("wait")]) for _ in range(WAIT_COUNT))
            fetch = median(cold_fetch(node, scan) for scan in samples)
        segments = set(scratch.glob("sink/b/*.jsonl.zst"))
        with Node(settings, settings.cores) as node:
            resume = cpu_seconds(node, lambda: resume_batch(node, scratch))
            if set(scratch.glob("sink/b/*.jsonl.zst")) != segments:
                raise Failed("the node that resumed the batch delivered jobs again")
            return Costs(wait, fetch, resume, median(cold_fetch(node, scan) for scan in samples))


def release_row(settings: Settings, count: int) -> Row:
    """Each version resumes a sink that it has written, in turns."""
    what, bound, target = AGAINST_RELEASE
    with Scratch() as ours, Scratch() as theirs:
        if (earlier := earlier_release(theirs)) is None:
            return Row(what, "–", "–", None, bound, target, "needs BENCH_RELEASE", is_comparison=False)

        def new_node(scratch: Path) -> Node:
            node = Node(settings, settings.cores)
            node.binary = earlier.binary if scratch == theirs else node.binary
            return node

        seconds: dict[Path, list[float]] = {ours: [], theirs: []}
        for scratch in seconds:
            (scratch / "sink").mkdir()
            make_scans(scratch / "scans", count)
            with new_node(scratch) as node:
                complete_batch(node, scratch)
        for scratch in [ours, theirs] * settings.rounds:
            with new_node(scratch) as node:
                seconds[scratch].append(cpu_seconds(node, partial(resume_batch, node, scratch)))
    own, other = map(median, seconds.values())
    return Row(what, f"{own:.2f} s", f"{earlier.version}: {other:.2f} s", own / other, bound, target, f"{count:,} jobs")


def add_rows(settings: Settings, report: Report) -> None:
    few = max(1, int(environment_number("BENCH_SINK_JOBS", 5_000 if settings.quick else 100_000)) // FACTOR)
    try:
        small, large = measure(settings, few), measure(settings, few * FACTOR)
    except (Unavailable, Failed, OSError, ValueError) as error:
        say(str(error))
        for what, target, _ in ROWS:
            report.unmeasured(what, "≤", target, str(error))
        return
    for what, target, cost in ROWS:
        report.rows.append(Row(f"{what}: CPU with {few * FACTOR:,} and {few:,} jobs", f"{cost(large):.3f} s",
                               f"{cost(small):.3f} s", cost(large) / cost(small), "≤", target))
    try:
        report.rows.append(release_row(settings, min(few * FACTOR, RELEASE_JOB_LIMIT)))
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured(*AGAINST_RELEASE, str(error))
