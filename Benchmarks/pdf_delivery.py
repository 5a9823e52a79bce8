"""The part `delivery`: what PDFs in a sink and the sink's journal cost (Benchmarks/README.md)."""

from __future__ import annotations

import json
import statistics
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from typing import Any

from fleet_nodes import Fleet, until
from harness import (
    ROOT,
    Failed,
    Report,
    Row,
    Settings,
    Unavailable,
    environment_number,
    median,
    process_times,
    product_binary,
    say,
)
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import STATUS_ANSWERED

# The object store of the fleet's tests accepts writes and records every request.
sys.path.append(str(ROOT / "scripts"))

from fleet.store import BUCKET, ObjectStore, Request

ADDED_CPU_TARGET = 0.2
CLUSTER_NODES = 3
#: A smaller set is repeated, so that starting workers and closing the sink do not dominate.
LEAST_PAGES, QUICK_LEAST_PAGES = 60, 12
SOURCES, PDFS = "scans/", "results/b/pdf/"
SINK, LAYER = ("--sink", f"s3://{BUCKET}/results"), ("--outputs", "pdf-layer")
#: The variants, as options of `submit`.
Variant = tuple[str, ...]
TEXT, DELIVERED = SINK, SINK + LAYER


@dataclass(frozen=True)
class Cost:
    """What one variant has cost. `cpu_seconds` is that of the nodes and all their children."""

    cpu_seconds: float
    page_milliseconds: list[int]
    repeated_gets: int
    stolen: int
    repeated_pdfs: int = 0

    @property
    def page_cpu_seconds(self) -> float:
        """The mean CPU time of a page."""
        return self.cpu_seconds / len(self.page_milliseconds)


Round = dict[Variant, Cost]


def repeated(requests: list[Request], method: str, prefix: str) -> int:
    """How many requests for an object under a prefix were not the first for it."""
    counts = Counter(request.key for request in requests if request.method == method and request.key.startswith(prefix))
    return counts.total() - len(counts)


def repeated_gets(requests: list[Request]) -> int:
    """How many GETs of a source were not its first."""
    return repeated(requests, "GET", SOURCES)


@contextmanager
def cluster(settings: Settings, nodes: int, tessdata: str) -> Iterator[tuple[Fleet, ObjectStore]]:
    """A new cluster without deduplication, and an empty object store of its own."""
    with closing(ObjectStore()) as store:
        fleet = Fleet(product_binary(settings, "node"), nodes, settings.limit_seconds)
        fleet.environment = {name: value for name, value in fleet.environment.items()
                             if not name.startswith("AWS_") and "proxy" not in name.lower()}
        fleet.environment |= {"AWS_ENDPOINT_URL_S3": store.url, "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "bench",
                              "AWS_SECRET_ACCESS_KEY": "bench", "AWS_EC2_METADATA_DISABLED": "true",
                              "TESSDATA_PREFIX": tessdata}
        with fleet:
            yield fleet, store


def cpu_seconds(fleet: Fleet) -> float:
    """CPU time of the nodes and all their children, running or exited."""
    return sum(times.own + times.children for times in (process_times(process.pid) for process in fleet.processes))


def status_of(fleet: Fleet) -> dict[str, Any]:
    """The status document of a cluster."""
    return dict(json.loads(fleet.command("status", "--json", accept=STATUS_ANSWERED).out))


def stolen_jobs(status: dict[str, Any]) -> int:
    """How many jobs the nodes have taken from each other."""
    return sum(node["stolen_out"] or 0 for node in status["nodes"])


def page_milliseconds(export: bytes, pages: int) -> list[int]:
    """The time of each job. Raises Failed unless every page was recognised, and none took another's result."""
    rows = [json.loads(line) for line in export.splitlines()]
    times = [row["milliseconds"] for row in rows if row["outcome"] == "done" and not row.get("reused")]
    if len(times) != pages:
        raise Failed(f"{len(times)} of {pages} pages were recognised")
    return times


def resume_after_stealing(fleets: list[Fleet], jobs: int) -> None:
    """Resumes the paused first node of each cluster once so many jobs are stolen. Equal nodes would steal too few."""
    def have_stolen() -> bool:
        # Every cluster is asked equally often, because answering costs CPU time.
        statuses = [status_of(fleet) for fleet in fleets]
        return all(stolen_jobs(status) >= jobs or status["work"]["done"] == status["work"]["total"]
                   for status in statuses)

    until("jobs are stolen from a paused node", have_stolen, fleets[0].limit_seconds)
    for fleet in fleets:
        fleet.command("resume")


def measure(settings: Settings, tessdata: str, images: list[Image], nodes: int, *variants: Variant) -> Round:
    """Runs the variants at the same time, each on a cluster of its own, so that other load affects all alike."""
    languages = sorted({image.language for image in images})
    rules = [word for index, name in enumerate(languages) for word in ("--language-for", f"*/l{index}/*={name}")]
    objects = {f"{SOURCES}l{languages.index(image.language)}/{index:05}{image.path.suffix}": image.path.read_bytes()
               for index, image in enumerate(images)}
    with ExitStack() as cleanup:
        clusters = {variant: cleanup.enter_context(cluster(settings, nodes, tessdata)) for variant in variants}
        # All are measured over the same interval, so their idle CPU time cancels out.
        before = {variant: cpu_seconds(fleet) for variant, (fleet, _) in clusters.items()}
        for variant, (fleet, store) in clusters.items():
            for key, body in objects.items():
                store.put(key, body)
            if nodes > 1:
                fleet.command("pause")
            fleet.command("submit", f"s3://{BUCKET}/{SOURCES}", "--batch", "b", *rules, *variant)
        if nodes > 1:
            resume_after_stealing([fleet for fleet, _ in clusters.values()], len(images) // nodes // 3)
        for fleet, _ in clusters.values():
            fleet.command("wait", "--batch", "b")
        if DELIVERED in clusters:
            sink = clusters[DELIVERED][1]
            until("the sink has every PDF", lambda: len(sink.under(PDFS)) == len(images), 60, 0.1)
        spent = {variant: cpu_seconds(fleet) - before[variant] for variant, (fleet, _) in clusters.items()}
        return {variant: Cost(spent[variant],
                              page_milliseconds(fleet.command("export", "--batch", "b").out, len(images)),
                              repeated_gets(store.served), stolen_jobs(status_of(fleet)),
                              repeated(store.served, "PUT", PDFS))
                for variant, (fleet, store) in clusters.items()}


def cpu_rows(what: str, rounds: list[Round], variant: Variant, median_share: float, target: float | None) -> list[Row]:
    """The CPU time of a variant against text only. `median_share` is the median page's time divided by the mean."""
    totals = [median(one[which].cpu_seconds for one in rounds) for which in (variant, TEXT)]
    added = [one[variant].page_cpu_seconds - one[TEXT].page_cpu_seconds for one in rounds]
    pages = [one[TEXT].page_cpu_seconds * median_share for one in rounds]
    shares = [extra / page for extra, page in zip(added, pages, strict=True)]
    note = f"{min(shares):.3f} to {max(shares):.3f} over {len(rounds)} rounds" if len(rounds) > 1 else ""
    return [Row(f"{what}: CPU against text only", f"{totals[0]:.1f} s", f"{totals[1]:.1f} s",
                median(one[variant].cpu_seconds / one[TEXT].cpu_seconds for one in rounds)),
            Row(f"{what}: added CPU per page against the median page", f"{median(added) * 1_000:.0f} ms",
                f"{median(pages) * 1_000:.0f} ms", median(shares), "≤", target, note)]


def download_row(what: str, rounds: list[Round], needs_stealing: bool = False) -> Row:
    """Repeated downloads per source. Those of text only show which are not due to PDFs."""
    what = f"{what}: repeated GETs of sources, beside text only"
    stolen = sum(one[DELIVERED].stolen for one in rounds)
    ours, text = (sum(one[which].repeated_gets for one in rounds) for which in (DELIVERED, TEXT))
    if needs_stealing and not stolen:
        return Row(what, str(ours), str(text), None, "≤", 0, "no job was stolen")
    sources = sum(len(one[DELIVERED].page_milliseconds) for one in rounds)
    # A job that is stolen after its file was prefetched is downloaded again, with or without PDFs.
    return Row(what, f"{ours} for {sources}", f"{text} for {sources}", ours / sources, "≤",
               None if needs_stealing else 0, f"{stolen} jobs were stolen" if needs_stealing else "")


def add_pdf_rows(settings: Settings, report: Report) -> None:
    """Measures PDFs on one node and on several."""
    tessdata = tessdata_folder()
    _, everything = load_images(settings, installed_languages(tessdata), "delivery")
    images = [image for image in everything if image.pages == 1]
    if not images:
        raise Unavailable("no image with a single page")
    images = within_budget(images, settings.corpus_cpu_seconds)
    warm_page_cache(images, tessdata)
    images *= -(-(QUICK_LEAST_PAGES if settings.quick else LEAST_PAGES) // len(images))
    # Jobs report elapsed time, which is proportional to their CPU time only if nothing else runs.
    say(f"delivery: {len(images)} pages alone, to find the median page")
    times = measure(settings, tessdata, images, 1, TEXT)[TEXT].page_milliseconds
    share = median(times) / statistics.mean(times)
    report.notes.append(f"delivery: {len(images)} pages; the median page takes {share:.2f} times as long as the mean")
    rounds = []
    for index in range(max(1, int(environment_number("BENCH_DELIVERY_ROUNDS", 1 if settings.quick else 2)))):
        say(f"delivery: one node, round {index + 1}")
        rounds.append(measure(settings, tessdata, images, 1, TEXT, DELIVERED, LAYER))
    report.rows += cpu_rows("`pdf-layer` without a sink", rounds, LAYER, share, None)
    report.rows += cpu_rows("PDFs in a sink", rounds, DELIVERED, share, ADDED_CPU_TARGET)
    report.rows.append(download_row("PDFs in a sink", rounds))
    say(f"delivery: {CLUSTER_NODES} nodes")
    what = f"PDFs in a sink, {CLUSTER_NODES} nodes"
    rounds = [measure(settings, tessdata, images, CLUSTER_NODES, TEXT, DELIVERED) for _ in rounds]
    report.rows += cpu_rows(what, rounds, DELIVERED, share, ADDED_CPU_TARGET)
    report.rows.append(download_row(what, rounds, needs_stealing=True))
    again, made = sum(one[DELIVERED].repeated_pdfs for one in rounds), len(images) * len(rounds)
    report.rows.append(Row(f"{what}: PDFs made twice", str(again), str(made), again / made, "≤", 0))


def add_journal_row(settings: Settings, report: Report) -> None:
    """Measures `submit` with and without a sink. The node is paused, so the sources need not exist."""
    jobs = int(environment_number("BENCH_DELIVERY_JOBS", 2_000 if settings.quick else 100_000))
    say(f"delivery: {jobs:,} jobs submitted with and without a sink")
    seconds = []
    for options in (SINK, ()):
        with cluster(settings, 1, tessdata_folder()) as (fleet, store):
            fleet.command("pause")
            sources = [f"{store.url}/{BUCKET}/{SOURCES}{index:08}.png" for index in range(jobs)]
            seconds.append(fleet.submit(sources, *options).seconds)
    report.rows.append(Row(f"`submit --sink` against `submit`, {jobs:,} jobs", f"{seconds[0]:.2f} s",
                           f"{seconds[1]:.2f} s", seconds[0] / seconds[1]))


def add_rows(settings: Settings, report: Report) -> None:
    """Adds the rows of the part. A measurement that fails does not prevent the other."""
    for what, add in (("delivery of PDFs", add_pdf_rows), ("the sink's journal", add_journal_row)):
        try:
            add(settings, report)
        except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
            say(str(error))
            report.rows.append(Row(what, "–", "–", note=str(error)))
