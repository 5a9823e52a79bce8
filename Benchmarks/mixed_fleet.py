"""The part `mixed`: work stealing among real nodes of unequal speed, against a central PostgreSQL queue with the same
workers and the same jobs (Benchmarks/README.md)."""

from __future__ import annotations

import math
import random
from dataclasses import dataclass
from statistics import NormalDist, mean

import postgres_queue
from cluster_jobs import SLOTS, Cluster
from harness import Failed, Report, Row, Settings, Unavailable, environment_number, median, say

NODES, REPLICAS = 12, 3
#: The speed of the fastest node against that of the slowest.
SPEED_RANGE = 8
#: Jobs at speed 1 are log-normal like the pages of `corpus`: the median takes two thirds of the mean, and the longest
#: about ten times the mean.
MEAN_SECONDS, SIGMA, LONGEST_IN_MEDIANS = 0.265, 0.9, 15
DURATION_TARGET, TWICE_TARGET = 1.05, 0.01
#: A busy machine or a slow disk delays PostgreSQL's workers, which would flatter the nodes.
CENTRAL_DELAY_TARGET = 0.02
DURATION_ROW = f"{NODES} nodes that differ {SPEED_RANGE}-fold in speed: duration against PostgreSQL SKIP LOCKED"


@dataclass(frozen=True)
class ClusterRun:
    """One run of the nodes. `seconds` is from `resume` until `wait` reports that every result has its replicas."""

    seconds: float
    #: From the first start of a job until every job has a result somewhere.
    working_seconds: float
    #: Starts of jobs beyond the first of each, including those that were interrupted.
    repeated: int
    cpu_seconds: float


def node_speeds() -> list[float]:
    """A geometric series around 1, fastest first."""
    return [SPEED_RANGE ** (0.5 - index / (NODES - 1)) for index in range(NODES)]


def job_seconds(count: int, seed: int) -> list[float]:
    """The durations at speed 1. They are quantiles, so that the seed changes their order but not the amount of work."""
    weights = [min(LONGEST_IN_MEDIANS, math.exp(SIGMA * NormalDist().inv_cdf((index + 0.5) / count)))
               for index in range(count)]
    random.Random(seed).shuffle(weights)
    unit = MEAN_SECONDS / mean(weights)
    return [weight * unit for weight in weights]


def read_trace(lines: list[tuple[float, str]], jobs: int) -> tuple[float, int]:
    """`ClusterRun.working_seconds` and `repeated`, from all nodes' traces. Raises Failed unless every job has ended."""
    starts: list[float] = []
    ends: dict[str, float] = {}
    for stamp, text in sorted(lines):
        event, key = text.split()
        if event == "began":
            starts.append(stamp)
        else:
            ends.setdefault(key, stamp)
    if len(ends) != jobs:
        raise Failed(f"the workers ended {len(ends):,} different jobs of {jobs:,}")
    return max(ends.values()) - starts[0], len(starts) - jobs


def run_cluster(settings: Settings, speeds: list[float], seconds: list[float]) -> ClusterRun:
    """Submits the jobs to a paused cluster with a node for each speed, and lets it finish them."""
    with Cluster(settings, REPLICAS) as cluster:
        plan = cluster.folder / "seconds"
        plan.write_text("".join(f"{value}\n" for value in seconds))
        common = ("--job-seconds", str(plan), "--result-bytes", str(settings.result_bytes), "--trace")
        cluster.start_each([(*common, "--speed", str(speed)) for speed in speeds])
        before = cluster.cpu_seconds()
        duration = cluster.work(len(seconds))["durable_seconds"]
        spent = cluster.cpu_seconds() - before
        lines = [line for number in cluster.processes for line in cluster.stamps(number, "^(began|ended) ")]
    return ClusterRun(duration, *read_trace(lines, len(seconds)), spent)


def add_rows(settings: Settings, report: Report) -> None:
    """Each round has its own order of jobs, which both sides share."""
    jobs = int(environment_number("BENCH_MIXED_JOBS", 500 if settings.quick else 5_500))
    speeds = node_speeds()
    workers = [speed for speed in speeds for _ in range(SLOTS)]
    runs: list[ClusterRun] = []
    centrals: list[postgres_queue.PacedRun] = []
    try:
        for index in range(settings.rounds):
            seconds = job_seconds(jobs, index)
            central = postgres_queue.run_paced(workers, seconds, settings.result_bytes, settings.limit_seconds)
            ours = run_cluster(settings, speeds, seconds)
            runs.append(ours)
            centrals.append(central)
            say(f"mixed, round {index + 1}: {ours.seconds:.1f} s, PostgreSQL {central.seconds:.1f} s")
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured(DURATION_ROW, "≤", DURATION_TARGET, str(error))
        return
    ratios = [ours.seconds / central.seconds for ours, central in zip(runs, centrals, strict=True)]
    repeated, total = sum(run.repeated for run in runs), jobs * len(runs)
    delay = max(run.delay_share for run in centrals)
    report.rows += [
        Row(DURATION_ROW, f"{median(run.seconds for run in runs):.1f} s",
            f"{median(run.seconds for run in centrals):.1f} s", median(ratios), "≤", DURATION_TARGET,
            "by round " + ", ".join(f"{ratio:.3f}" for ratio in ratios)),
        Row("the same: jobs that ran twice", f"{repeated:,}", f"{total:,}", repeated / total, "≤", TWICE_TARGET),
        Row("the same: time that PostgreSQL's workers lost between jobs, worst round", "–", f"{delay:.2%}", delay, "≤",
            CENTRAL_DELAY_TARGET)]
    report.notes.append(
        f"mixed: {jobs:,} jobs on {len(workers)} workers would take {jobs * MEAN_SECONDS / sum(workers):.1f} s if none "
        f"were ever idle; ours worked for {median(run.working_seconds for run in runs):.1f} s from the first start to "
        f"the last result, and the nodes used {median(run.cpu_seconds for run in runs):.1f} s of CPU time")
