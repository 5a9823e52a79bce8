#!/usr/bin/env python3
"""Runs real nodes through the life of a rented fleet, and checks that no answer is complete while it lacks jobs.

    scripts/test-fleet.py [--node BINARY] growth scale-in
    scripts/test-fleet.py [--node BINARY] --scans DIR --weed PATH [--copies 40] [--nodes 20] bucket
    scripts/test-fleet.py [--node BINARY] model [--seeds 1-200] [--jobs 3] [--without KIND,...]
    scripts/test-fleet.py [--node BINARY] matrix [--cases PATTERN] [--slice 12] [--jobs 12]

`growth` and `scale-in` add nodes to a cluster, and stop most of them without a handover. The model does neither.

`bucket` is the main job from end to end: copies of the scans in DIR (with a manifest.csv) on SeaweedFS, a fleet that
grows and loses half and then all of its machines, and a new fleet that finishes from the sink and exits by itself.
Each copy also has generated PDFs and corrupt files. The sink must end up with the text and a searchable PDF of every
sound file, and exactly the corrupt ones must be reported as failures.

`model` draws inputs, orders and faults from seeds, and compares every answer of the fleet with a model. It runs all
its seeds, and prints a command to replay each failure.

`matrix` records the store requests of a few short runs. It repeats the run for each request and each way in which that
can fail, and for each object of the sink and each way in which that can be damaged. Whenever a command reports success,
the sink alone must have every page exactly once.

These three need the Python package `requests`, poppler, qpdf and zstd.
Everything listens on loopback. Exits with status 1 if a check fails.
"""

from __future__ import annotations

import argparse
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from fleet import campaign, matrix
from fleet.checks import PATIENCE_SECONDS, CheckFailed, check, say, until
from fleet.nodes import Fleet

ROOT = Path(__file__).resolve().parent.parent


def growth(fleet: Fleet, _options: argparse.Namespace) -> None:
    """While a cluster triples, every answer that calls itself complete has every job."""
    done, pending = 60, 2_000
    fleet.add(2)
    fleet.settle()
    fleet.submit_blank_pages(done)
    check(fleet.ask("wait").returncode == 0, "the batch did not finish")
    check(fleet.ask("pause", "--cluster").returncode == 0, "pause failed")
    fleet.submit_blank_pages(pending, "later")
    fleet.add(4)

    def has_settled() -> bool:
        status = fleet.status()
        is_complete, rows = fleet.export()
        check(not is_complete or len(rows) == done, f"a complete export has {len(rows)} of {done} jobs")
        if not status or not status["work"]["complete"]:
            return False
        check(status["work"]["total"] == done + pending, f"a complete status counts {status['work']['total']} jobs")
        cluster = status["cluster"]
        return bool(
            is_complete and cluster["nodes_alive"] == len(fleet.processes) and not cluster["under_replicated_shards"]
        )

    until("the grown cluster has settled", has_settled)


def scale_in(fleet: Fleet, _options: argparse.Namespace) -> None:
    """Most nodes get SIGTERM with no time to hand over. What is lost is counted, and submitting again restores it."""
    jobs = 1_500
    fleet.configure(work='stop_deadline = "0s"')
    fleet.add(6)
    fleet.settle()
    check(fleet.ask("pause", "--cluster").returncode == 0, "pause failed")
    fleet.submit_blank_pages(jobs)
    fleet.settle()
    leaving = list(fleet.processes)[2:]
    for name in leaving:
        fleet.processes[name].terminate()
    codes = [fleet.processes[name].wait(PATIENCE_SECONDS) for name in leaving]
    fleet.destroy(leaving)

    def has_verdict() -> bool:
        status = fleet.status()
        if not status or status["cluster"]["nodes_alive"] > 2:
            return False
        work = status["work"]
        check(not work["complete"] or work["total"] == jobs, f"a complete status counts {work['total']} of {jobs} jobs")
        check(
            work["total"] == jobs or work["unknown_shards"] or any(codes) or work["completeness"]["state"] == "unknown",
            "jobs are lost, and every node exited with 0",
        )
        # A node that had no time to say goodbye counts as dead, and its shards stay unknown for five minutes.
        if any(node["state"] == "dead" for node in status["nodes"]):
            return True
        if (
            work["unknown_shards"]
            or status["cluster"]["under_replicated_shards"]
            or work["completeness"]["state"] == "unknown"
        ):
            return False
        say(f"{work['total']} of {jobs} jobs are left, and {work['completeness']['missing']} are reported missing")
        return bool(work["total"] + work["completeness"]["missing"] >= jobs)

    until("the remaining nodes have a verdict", has_verdict)
    if all(node["state"] != "dead" for node in fleet.status()["nodes"]):
        fleet.submit_blank_pages(jobs)
        fleet.settle()
        check(fleet.status()["work"]["total"] == jobs, "submitting again did not restore the batch")


def bucket(fleet: Fleet, options: argparse.Namespace) -> None:
    """The main job: a bucket of scans on machines that all disappear, finished by a new fleet from the sink."""
    # The other scenarios work without the packages that this needs.
    from fleet import main_job  # noqa: PLC0415

    main_job.run(fleet, options)


SCENARIOS: dict[str, Callable[[Fleet, argparse.Namespace], None]] = {
    "growth": growth,
    "scale-in": scale_in,
    "bucket": bucket,
}
#: These start many fleets, and return whether all have passed.
CAMPAIGNS: dict[str, Callable[[argparse.Namespace], bool]] = {"model": campaign.run, "matrix": matrix.run}


def main() -> int:
    """Runs the named scenarios, each with a fleet of its own."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenarios", nargs="+", choices=[*SCENARIOS, *CAMPAIGNS])
    parser.add_argument("--node", type=Path, default=ROOT / ".build/quick/debug/node", help="the binary")
    parser.add_argument("--weed", type=Path, default=shutil.which("weed"), help="the SeaweedFS binary")
    parser.add_argument("--scans", type=Path, default=ROOT / "Samples", help="a folder with a manifest.csv")
    parser.add_argument("--copies", type=int, default=40, help="copies of the scans in the bucket")
    parser.add_argument("--nodes", type=int, default=20, help="the size to which the first fleet grows")
    campaign.add_arguments(parser)
    matrix.add_arguments(parser)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for name in options.scenarios:
        if name in CAMPAIGNS:
            if not CAMPAIGNS[name](options):
                return 1
            continue
        with tempfile.TemporaryDirectory(prefix="fleet-") as folder:
            fleet = Fleet(options.node.resolve(), Path(folder))
            try:
                SCENARIOS[name](fleet, options)
            except CheckFailed as failure:
                print(f"error: {name}: {failure}")
                for node in list(fleet.processes)[:3]:
                    print(*(fleet.folder / f"{node}.log").read_text().splitlines()[-8:], sep="\n")
                if fleet.processes:
                    print(fleet.ask("status").stdout)
                return 1
            finally:
                fleet.destroy(list(fleet.processes))
            say(f"{name} passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
