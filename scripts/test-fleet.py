#!/usr/bin/env python3
"""Runs real nodes through the life of a rented fleet, and checks that no answer is complete while it lacks jobs.

    scripts/test-fleet.py [--node BINARY] growth scale-in lost-machines
    scripts/test-fleet.py [--node BINARY] --scans DIR --weed PATH bucket
    scripts/test-fleet.py [--node BINARY] model [--seeds 1-200] [--jobs 3] [--without KIND,...]

`bucket` is the main job from end to end: copies of the scans in DIR (with a manifest.csv) on SeaweedFS, a fleet that
grows and loses half and then all of its machines, and a new fleet that finishes from the sink and exits by itself.

`model` draws inputs, orders and faults from seeds, and compares every answer of the fleet with a model. It needs the
Python package `requests`, poppler, qpdf and zstd. It runs all its seeds, and prints a command to replay each failure.

Everything listens on loopback. Exits with status 1 if a check fails.
"""

from __future__ import annotations

import argparse
import csv
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from pathlib import Path

from fleet import campaign
from fleet.checks import PATIENCE_SECONDS, CheckFailed, Row, check, say, until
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


def lost_machines(fleet: Fleet, _options: argparse.Namespace) -> None:
    """Two thirds of the machines vanish and new ones take their shards. Nothing claims that the batch is complete."""
    jobs = 150
    fleet.configure(rest='[membership]\nforget_after = "1m"')
    fleet.add(6)
    fleet.settle()
    fleet.submit_blank_pages(jobs)
    check(fleet.ask("wait").returncode == 0, "the batch did not finish")
    fleet.destroy(list(fleet.processes)[2:])

    def is_short() -> bool:
        status = fleet.status()
        check(not status or not status["work"]["complete"], "status is complete after the loss")
        return bool(
            status
            and status["work"]["completeness"]["state"] == "short"
            and status["work"]["total"] + status["work"]["completeness"]["missing"] == jobs
        )

    until("the lost jobs are counted", is_short)
    check(not fleet.export()[0], "the export is complete after the loss")
    fleet.submit_blank_pages(jobs)
    check(fleet.ask("wait").returncode == 0, "the batch did not finish after it was submitted again")
    is_complete, rows = fleet.export()
    check(is_complete and len(rows) == jobs, f"the restored batch has {len(rows)} of {jobs} jobs")


class Store:
    """SeaweedFS with its S3 gateway on loopback. Nodes sign their requests; this script makes anonymous ones."""

    def __init__(self, weed: Path, folder: Path) -> None:
        folder.mkdir()
        sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(8)]
        ports = [listener.getsockname()[1] for listener in sockets]
        for listener in sockets:
            listener.close()
        flags = [f"-{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        self.url = f"http://127.0.0.1:{ports[0]}"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        actions = ["Admin", "Read", "Write", "List"]
        identities = [
            {"name": "anonymous", "actions": actions},
            {"name": "nodes", "credentials": [{"accessKey": "test", "secretKey": "test"}], "actions": actions},
        ]
        (folder / "s3.json").write_text(json.dumps({"identities": identities}))
        with (folder / "weed.log").open("wb") as log:
            self.process = subprocess.Popen(
                [
                    weed,
                    "server",
                    "-s3",
                    f"-s3.config={folder / 's3.json'}",
                    "-ip=127.0.0.1",
                    "-ip.bind=127.0.0.1",
                    f"-dir={folder}",
                    "-master.telemetry=false",
                    "-master.volumeSizeLimitMB=256",
                    "-volume.max=64",
                    "-s3.port.iceberg=0",
                    *(f"{flag}={port}" for flag, port in zip(flags, ports, strict=True)),
                ],
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def request(self, path: str, body: bytes | None = None) -> bytes:
        """GETs a path, or PUTs a body there."""
        request = urllib.request.Request(
            f"{self.url}/{path}",
            body,
            {"Content-Type": "application/octet-stream"},
            method="GET" if body is None else "PUT",
        )
        with self.opener.open(request, timeout=60) as answer:
            return bytes(answer.read())

    def make_bucket(self) -> bool:
        """Returns False while the server is starting."""
        check(self.process.poll() is None, "SeaweedFS has exited")
        try:
            self.request("fleet", b"")
        except urllib.error.HTTPError as error:
            return error.code == 409
        except OSError:
            return False
        return True

    def segments(self) -> dict[str, list[Row]]:
        """The rows of each segment in the sink."""
        listing = self.request("fleet?list-type=2&prefix=text/").decode()
        check("<IsTruncated>true" not in listing, "the sink has more segments than one listing holds")
        found: dict[str, list[Row]] = {}
        for key in re.findall(r"<Key>([^<]*\.jsonl\.zst)</Key>", listing):
            body = self.request(f"fleet/{urllib.parse.quote(key)}")
            lines = subprocess.run(["zstd", "-dc"], input=body, capture_output=True, check=True).stdout.splitlines()
            found[key] = [json.loads(line) for line in lines]
        return found


def page_texts(rows: list[Row]) -> list[tuple[str, str, str]]:
    """Source, pages and text of each row, in a defined order."""
    return sorted((row["source"], json.dumps(row.get("page")), row["text"] or "") for row in rows)


def bucket(fleet: Fleet, options: argparse.Namespace) -> None:
    """The main job: a bucket of scans on machines that all disappear, finished by a new fleet from the sink."""
    check(options.weed, "this scenario needs --weed: SeaweedFS, from conda-forge or its makers")
    store = Store(options.weed, fleet.folder / "store")
    try:
        until("the object store accepts a bucket", store.make_bucket)
        run_bucket(fleet, store, options)
    finally:
        os.killpg(store.process.pid, signal.SIGKILL)
        store.process.wait()


def run_bucket(fleet: Fleet, store: Store, options: argparse.Namespace) -> None:
    """The steps of `bucket`, with a running object store."""
    with (options.scans / "manifest.csv").open(newline="") as file:
        listed = [(options.scans / (row.get("source") or row["path"]), row["language"]) for row in csv.DictReader(file)]
    scans = {f"{language.replace('+', '-')}/{path.name}": path for path, language in listed}
    for copy in range(options.copies):
        for key, path in scans.items():
            store.request(f"fleet/scans/{copy}/{key}", path.read_bytes())
    languages = sorted({language for _, language in listed})
    rules = [
        word for language in languages for word in ("--language-for", f"*/{language.replace('+', '-')}/*={language}")
    ]
    fleet.environment |= {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
    s3 = f'[s3]\nendpoint = "{store.url}"\nregion = "us-east-1"\npath_style = true\n[membership]\nforget_after = "1m"'
    fleet.configure(rest=s3, seeds=["s3://fleet/seeds"])
    submit = ("submit", "s3://fleet/scans/", "--batch", "b", "--sink", "s3://fleet/text", *rules)
    total = options.copies * len(scans)

    fleet.add(3)
    fleet.settle()
    say(f"3 nodes recognise one copy of the {len(scans)} scans as the reference")
    check(fleet.ask("submit", "s3://fleet/scans/0/", "--batch", "reference", *rules).returncode == 0, "submit failed")
    check(fleet.ask("wait", "--batch", "reference").returncode == 0, "the reference did not finish")
    reference = [json.loads(line) for line in fleet.ask("export", "--batch", "reference").stdout.splitlines()]
    check(any(row["text"] for row in reference), "the reference has no text")
    answer = fleet.ask(*submit)
    check(answer.returncode == 0, f"submit failed: {answer.stderr}")

    def done() -> int:
        return sum(batch["done"] for batch in fleet.status().get("batches", []) if batch["name"] == "b")

    until("some pages are done", lambda: done() >= total // 8)
    # A node that is stopped writes to the sink first. Otherwise segments are written only every five minutes.
    stopped = list(fleet.processes)[-1]
    fleet.processes[stopped].terminate()
    fleet.processes[stopped].wait(PATIENCE_SECONDS)
    fleet.destroy([stopped])
    fleet.add(options.nodes - 2)
    until("all have joined", lambda: fleet.status().get("cluster", {}).get("nodes_alive") == options.nodes)
    say(f"grown to {options.nodes} nodes with {done()} of {total} done; half of them are killed with their disks")
    fleet.destroy(list(fleet.processes)[1::2])
    until(
        "the deaths are noticed", lambda: fleet.status().get("cluster", {}).get("nodes_alive") == len(fleet.processes)
    )
    say(f"verdict: {fleet.status()['work']['completeness']['state']}; the other half is killed")
    fleet.destroy(list(fleet.processes))

    before = store.segments()
    sunk = {row["job"] for rows in before.values() for row in rows if row["outcome"] == "done"}
    check(0 < len(sunk) < total, f"the sink has {len(sunk)} of {total} jobs: choose more --copies")
    check(not fleet.export("--from", "s3://fleet/text")[0], "the unfinished sink passes for complete")
    say(f"the sink has {len(sunk)} jobs; a new fleet gets the same command")
    fleet.configure(work='exit_when_idle = "10s"', rest=s3, seeds=["s3://fleet/seeds"])
    fleet.add(3)
    fleet.settle()
    answer = fleet.ask(*submit)
    check(answer.returncode == 0, f"the same submit failed on the new fleet: {answer.stderr}")
    until(
        "the new fleet has exited",
        lambda: all(process.poll() is not None for process in fleet.processes.values()),
        PATIENCE_SECONDS + 10 * total,
    )
    check(all(process.returncode == 0 for process in fleet.processes.values()), "a node did not exit with 0")

    again = sunk & {row["job"] for key, rows in store.segments().items() if key not in before for row in rows}
    check(not again, f"{len(again)} jobs that were in the sink were recognised again")
    is_complete, rows = fleet.export("--from", "s3://fleet/text")
    expected = [
        row | {"source": row["source"].replace("/scans/0/", f"/scans/{copy}/")}
        for copy in range(options.copies)
        for row in reference
    ]
    check(is_complete, "the finished sink is not complete")
    check(
        page_texts(rows) == page_texts(expected), f"the export has {len(rows)} rows for {len(expected)}, or other texts"
    )
    say(f"the sink has all {len(rows)} jobs once, with the right text; none of the {len(sunk)} was recognised again")


SCENARIOS: dict[str, Callable[[Fleet, argparse.Namespace], None]] = {
    "growth": growth,
    "scale-in": scale_in,
    "lost-machines": lost_machines,
    "bucket": bucket,
}


def main() -> int:
    """Runs the named scenarios, each with a fleet of its own."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenarios", nargs="+", choices=[*SCENARIOS, "model"])
    parser.add_argument("--node", type=Path, default=ROOT / ".build/quick/debug/node", help="the binary")
    parser.add_argument("--weed", type=Path, default=shutil.which("weed"), help="the SeaweedFS binary")
    parser.add_argument("--scans", type=Path, default=ROOT / "Samples", help="a folder with a manifest.csv")
    parser.add_argument("--copies", type=int, default=40, help="copies of the scans in the bucket")
    parser.add_argument("--nodes", type=int, default=20, help="the size to which the first fleet grows")
    campaign.add_arguments(parser)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for name in options.scenarios:
        if name == "model":
            if not campaign.run(options):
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
