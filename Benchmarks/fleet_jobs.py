"""The part `fleet`: what large clusters of real nodes cost, beside an earlier release (Benchmarks/README.md)."""

from __future__ import annotations

import json
import os
import sqlite3
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path

from earlier_release import earlier_release
from fleet_nodes import Fleet, ImageServer, until
from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    bytes_text,
    environment_number,
    median,
    proc_number,
    product_binary,
    say,
)

#: IDLE_TARGET and JOB_TARGET are gains over this version. Against a later one, LATER_TARGET holds for both.
FIRST_RELEASE = "0.1.0"
IDLE_TARGET, JOB_TARGET, LATER_TARGET, REMOVAL_TARGET = 1 / 5, 1 / 3, 1.1, 3
PSS_TARGET_BYTES = 40_000_000
#: After a cluster has formed, its nodes still finish gossip and close connections for a while.
# The streams and connections of the joins close after 45 and 60 s without use; until then a cluster is not idle.
SETTLE_SECONDS = 120
#: On two cores, the jobs of the large row take longer than the usual limit of a command.
LARGE_LIMIT_FACTOR = 2


def size(settings: Settings, name: str, usual: int, quick: int) -> int:
    """A size of this part, from the variable BENCH_FLEET_<name>."""
    return int(environment_number(f"BENCH_FLEET_{name}", quick if settings.quick else usual))


def idle_cost(settings: Settings, count: int, binary: str) -> float:
    """CPU milliseconds per second and node of an idle cluster."""
    # Version 0.1.0 saturates two cores when idle, and its `status` then never reports a complete cluster.
    is_ours = binary == product_binary(settings, "node")
    with Fleet(binary, count, settings.limit_seconds, awaits_status=is_ours) as fleet:
        time.sleep(size(settings, "SETTLE_SECONDS", SETTLE_SECONDS, 5))
        begin, before = time.monotonic(), fleet.cpu_seconds()
        time.sleep(size(settings, "IDLE_SECONDS", 60, 5))
        fleet.check_alive()
        return (fleet.cpu_seconds() - before) / (time.monotonic() - begin) / count * 1_000


def process(fleet: Fleet, sources: list[str]) -> float:
    """Submits the sources to a paused cluster and lets it finish them. Returns the CPU milliseconds per job."""
    fleet.command("pause", "--cluster")
    fleet.submit(sources)
    until("the jobs are on all replicas", fleet.is_settled, fleet.limit_seconds)
    before = fleet.cpu_seconds()
    fleet.command("resume", "--cluster")
    fleet.command("wait")
    return (fleet.cpu_seconds() - before) / len(sources) * 1_000


def check_export(fleet: Fleet, sources: list[str]) -> None:
    """Raises Failed unless the export is complete and has each source exactly once, done."""
    path = fleet.folder / "export.jsonl"
    fleet.command("export", "--batch", "b", "--format", "jsonl", "-o", str(path))
    with path.open(encoding="utf-8") as file:
        done = sorted(row["source"] if row["outcome"] == "done" else "" for row in map(json.loads, file))
    if done != sources or not json.loads(Path(f"{path}.manifest.json").read_text())["complete"]:
        raise Failed(f"the export has {len(done):,} rows for {len(sources):,} sources, or is not complete")


def job_cost(settings: Settings, count: int, jobs: int, binary: str) -> float:
    """CPU milliseconds of all nodes per job."""
    with ImageServer() as server, Fleet(binary, count, settings.limit_seconds) as fleet:
        sources = server.sources(jobs)
        cost = process(fleet, sources)
        check_export(fleet, sources)
        return cost


def compared(settings: Settings, what: str, unit: str, target: float, measure: Callable[[str], float]) -> Row:
    """Measures this build, and then the earlier release if one is named."""
    ours = measure(product_binary(settings, "node"))
    say(f"{what}: {ours:.2f} {unit}")
    try:
        with Scratch() as folder:
            if not (release := earlier_release(folder)):
                return Row(what, f"{ours:.2f} {unit}", "–", is_comparison=False)
            theirs = measure(release.binary)
    except (Unavailable, Failed) as error:
        return Row(what, f"{ours:.2f} {unit}", "–", None, "≤", target, f"the earlier release: {error}")
    return Row(f"{what}, against {release.version}", f"{ours:.2f} {unit}", f"{theirs:.2f} {unit}", ours / theirs, "≤",
               target if release.version == FIRST_RELEASE else LATER_TARGET)


def idle_row(settings: Settings) -> Row:
    """Idle CPU per node."""
    count = size(settings, "IDLE_NODES", 100, 10)
    return compared(settings, f"idle CPU per node, {count} nodes", "ms/s", IDLE_TARGET,
                    partial(idle_cost, settings, count))


def job_row(settings: Settings) -> Row:
    """Cluster CPU per job."""
    count, jobs = size(settings, "JOB_NODES", 25, 5), size(settings, "JOBS", 10_000, 1_000)
    return compared(settings, f"cluster CPU per job, {count} nodes", "ms", JOB_TARGET,
                    partial(job_cost, settings, count, jobs))


def large_row(settings: Settings) -> Row:
    """The advertised size: the cluster forms, works and exports exactly, within its memory."""
    count, jobs = size(settings, "LARGE_NODES", 200, 20), size(settings, "LARGE_JOBS", 100_000, 2_000)
    begin = time.monotonic()
    limit = LARGE_LIMIT_FACTOR * settings.limit_seconds
    # The first node calls all others for each chunk and survey, which its equal share of two cores is too small for.
    with ImageServer() as server, Fleet(product_binary(settings, "node"), count, limit, favours_first=True) as fleet:
        formed = time.monotonic()
        say(f"{count} nodes formed a cluster in {formed - begin:.0f} s")
        sources = server.sources(jobs)
        cost = process(fleet, sources)
        processed = time.monotonic()
        say(f"{jobs:,} jobs submitted and processed in {processed - formed:.0f} s")
        after_work = fleet.pss_bytes()
        check_export(fleet, sources)
        asked, *others = (max(pair) for pair in zip(after_work, fleet.pss_bytes(), strict=True))
        mean = (asked + sum(others)) / count
        return Row(f"mean PSS per node, {count} nodes, {jobs:,} jobs exported exactly", bytes_text(mean),
                   bytes_text(PSS_TARGET_BYTES), mean / PSS_TARGET_BYTES, "≤", 1,
                   f"the node that took the commands {bytes_text(asked)}; the others: median "
                   f"{bytes_text(median(others))}, largest {bytes_text(max(others))}; formed in "
                   f"{formed - begin:.0f} s, submitted and processed in {processed - formed:.0f} s at {cost:.1f} ms "
                   f"per job, exported in {time.monotonic() - processed:.0f} s")


def removal_row(settings: Settings) -> Row:
    """Bytes that a node writes to remove a batch, against the size of its ledger."""
    jobs = size(settings, "REMOVED_JOBS", 3_400_000, 50_000)
    with Fleet(product_binary(settings, "node"), 1, settings.limit_seconds) as fleet:
        fleet.command("pause")
        fleet.submit([f"http://127.0.0.1:9/scans/{index:08}.pbm" for index in range(jobs)])
        ledger = fleet.folder / "n0" / "ledger.sqlite"
        ledger_bytes, pid = database_bytes(ledger), fleet.processes[0].pid
        before = proc_number(pid, "io", "wchar:")
        fleet.command("batch", "rm", "b", "--yes")
        until("the records are deleted", lambda: not has_records(ledger), settings.limit_seconds)
        written = proc_number(pid, "io", "wchar:") - before
    return Row(f"bytes written by `batch rm` of {jobs:,} jobs, against the ledger", bytes_text(written),
               bytes_text(ledger_bytes), written / ledger_bytes, "≤", REMOVAL_TARGET)


def query(ledger: Path, sql: str) -> int:
    """The one number that a query of a running node's ledger returns."""
    with closing(sqlite3.connect(f"file:{ledger}?mode=ro", uri=True)) as database:
        return int(database.execute(sql).fetchone()[0])


def database_bytes(ledger: Path) -> int:
    """The size of the ledger, including the pages that are only in its write-ahead log so far."""
    return query(ledger, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")


def has_records(ledger: Path) -> bool:
    """Whether the ledger has any record or origin left."""
    return bool(query(ledger, "SELECT EXISTS (SELECT 1 FROM records) OR EXISTS (SELECT 1 FROM origins)"))


MEASUREMENTS: dict[str, Callable[[Settings], Row]] = {
    "idle": idle_row, "job": job_row, "large": large_row, "removal": removal_row}


def add_rows(settings: Settings, report: Report) -> None:
    """Adds a row for each measurement, or for those that BENCH_FLEET_ONLY names."""
    for name in os.environ.get("BENCH_FLEET_ONLY", ",".join(MEASUREMENTS)).split(","):
        if name not in MEASUREMENTS:
            raise SystemExit(f"bench: BENCH_FLEET_ONLY names {name!r}; choose from {', '.join(MEASUREMENTS)}")
        say(f"fleet: {name}")
        try:
            report.rows.append(MEASUREMENTS[name](settings))
        except (Unavailable, Failed) as error:
            say(str(error))
            report.unmeasured(f"fleet: {name}", "≤", 1, str(error))
