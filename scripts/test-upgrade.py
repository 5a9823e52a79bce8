#!/usr/bin/env python3
"""Tests a rolling upgrade under load: scripts/test-upgrade.py OLD NEW

Starts a cluster of OLD on loopback, keeps submitting pages through all nodes, and replaces one node at a time with
NEW, as docs/operating/upgrades.md describes. After each step, every node must create, await and export a batch,
whichever version it runs, and a near search must find every page or say that it may not have. At the end, every export
must have every submitted page exactly once, with the text that OLD recognised.

Exits with status 1 at the first difference, and then keeps the nodes' data and logs.
"""

import argparse
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

PAGE = Path(__file__).resolve().parent.parent / "Samples/eng_notice.webp"
# One more than the replication factor, so that no node holds every shard.
NODE_COUNT = 4
# The load generator tops the queue up to this many jobs.
BACKLOG = 6
TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.5
# `status` exits with 2 while a node is down or a submission is in progress.
ANSWERED = (0, 2)
# All pages are copies of one file, so deduplication must be off for them to be work.
CONFIGURATION = """
[cluster]
seeds = {seeds}
key = "{key}"
[work]
workers = 1
reuse = "off"
[cloud]
provider = "none"
"""
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("NODE_", "AWS_"))}


class Failure(Exception):
    """The cluster did not behave as the upgrade guide promises."""


def require(condition: bool, problem: str) -> None:
    if not condition:
        raise Failure(problem)


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        require(time.monotonic() < deadline, f"timed out waiting until {what}")
        time.sleep(POLL_SECONDS)


def execute(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, env=ENVIRONMENT, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)


def output(*command: str | Path, statuses: tuple[int, ...] = (0,)) -> str:
    """The standard output of a command that must exit with one of the statuses."""
    result = execute(*command)
    words = " ".join(map(str, command))
    require(result.returncode in statuses, f"{words} exited with status {result.returncode}:\n{result.stderr[-2000:]}")
    return result.stdout


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Node:
    """One data directory, and the process that currently runs it. Commands use the same binary as the process."""

    def __init__(self, work: Path, name: str, binary: Path) -> None:
        self.name = name
        self.binary = binary
        self.address = f"127.0.0.1:{free_port()}"
        self.log = work / f"{name}.log"
        self.flags: list[str | Path] = ["--data-dir", work / name, "--config", work / "cluster.conf"]
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with self.log.open("ab") as log:
            process = self.process = subprocess.Popen(
                [self.binary, "start", "--name", self.name, "--listen", self.address, *self.flags],
                env=ENVIRONMENT, stdout=log, stderr=log)

        def answers() -> bool:
            require(process.poll() is None, f"{self.name} exited with status {process.returncode}: see {self.log}")
            return execute(self.binary, "status", *self.flags).returncode in ANSWERED

        wait_until(f"{self.name} answers", answers)

    def stop(self) -> None:
        """Stops the node as the Debian package does before it replaces the binary."""
        assert self.process
        self.run("drain", "--restart")
        status = self.process.wait(TIMEOUT_SECONDS)
        require(status == 0, f"{self.name} exited with status {status} after its drain")

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def run(self, *arguments: str | Path) -> str:
        return output(self.binary, *arguments, *self.flags)

    def status(self) -> Any:
        return json.loads(output(self.binary, "status", "--json", *self.flags, statuses=ANSWERED))


class Upgrade:
    """The cluster, what was submitted to it, and the steps of the test."""

    def __init__(self, work: Path, old: Path, new: Path, page: Path) -> None:
        self.work, self.old, self.new, self.page = work, old, new, page
        self.nodes = [Node(work, f"n{number}", old) for number in range(1, NODE_COUNT + 1)]
        self.versions = {binary: output(binary, "--version").strip() for binary in (old, new)}
        self.submitted: dict[str, list[str]] = defaultdict(list)
        self.text = ""
        # Held during each round of the load generator, which therefore never uses a node that is being replaced.
        self.lock = threading.Lock()
        self.serving = list(self.nodes)
        self.finished = threading.Event()

    def submit(self, node: Node, batch: str, count: int, *flags: str | Path) -> None:
        first = len(self.submitted[batch])
        files = [self.work / "scans" / f"{batch}-{number}{self.page.suffix}" for number in range(first, first + count)]
        for file in files:
            shutil.copyfile(self.page, file)
        node.run("submit", *files, "--batch", batch, *flags)
        self.submitted[batch] += map(str, files)

    def generate_load(self) -> None:
        """Submits through each node in turn, to a batch in the cluster and to one with a sink."""
        turn = 0
        while not self.finished.wait(POLL_SECONDS):
            with self.lock:
                node = self.serving[turn % len(self.serving)]
                if (node.status()["work"]["pending"] or 0) < BACKLOG:
                    self.submit(node, "load", BACKLOG // 2)
                    self.submit(node, "sunk", BACKLOG // 2, "--sink", self.work / "sink")
                    turn += 1

    def check_export(self, who: str, batch: str, export: str) -> list[Any]:
        rows = [json.loads(line) for line in export.splitlines()]
        found, wanted = Counter(row["source"] for row in rows), Counter(self.submitted[batch])
        require(found == wanted, f"{who}: {batch} lacks {list(wanted - found)}; surplus: {list(found - wanted)}")
        wrong = [row for row in rows if (row["outcome"], row["text"]) != ("done", self.text)]
        require(not wrong, f"{who}: {len(wrong)} results of {batch} differ, such as {wrong[:1]}")
        return rows

    def check_batch(self, node: Node, batch: str) -> list[Any]:
        node.run("wait", "--batch", batch)
        return self.check_export(node.name, batch, node.run("export", "--batch", batch))

    def check_near_search(self, node: Node) -> None:
        word = max(filter(str.isalpha, self.text.split()), key=len)
        result = execute(node.binary, "search", f"q{word[1:]}~1", "--batch", "before", "--json", *node.flags)
        found = sorted(json.loads(line)["source"] for line in result.stdout.splitlines())
        is_whole = (result.returncode, found) == (0, sorted(self.submitted["before"]))
        require(is_whole,
                f"{node.name}: a near search found {len(found)} pages, status {result.returncode}: {result.stderr}")

    def await_membership(self) -> None:
        wanted = {node.name: ("alive", self.versions[node.binary]) for node in self.nodes}
        for node in self.nodes:
            def agrees(node: Node = node) -> bool:
                status = node.status()
                seen = {member["name"]: (member["state"], member["version"]) for member in status["nodes"]}
                return seen == wanted and status["cluster"]["under_replicated_shards"] == 0

            wait_until(f"{node.name} reports {wanted} and no missing replicas", agrees)

    def start(self) -> None:
        key = self.work / "cluster.key"
        output(self.old, "keygen", key)
        seeds = json.dumps([node.address for node in self.nodes])
        (self.work / "cluster.conf").write_text(CONFIGURATION.format(seeds=seeds, key=key))
        for folder in "scans", "sink":
            (self.work / folder).mkdir()
        for node in self.nodes:
            node.start()
        self.await_membership()
        first = self.nodes[0]
        self.submit(first, "before", BACKLOG)
        first.run("wait", "--batch", "before")
        self.text = json.loads(first.run("export", "--batch", "before").splitlines()[0])["text"]
        require(bool(self.text.strip()), f"{self.page} has no text")
        self.submit(first, "load", BACKLOG)
        self.submit(first, "sunk", BACKLOG, "--sink", self.work / "sink")

    def replace(self, node: Node, load_is_running: Callable[[], bool]) -> None:
        with self.lock:
            self.serving.remove(node)
            # Work that only this node has accepted must survive its restart.
            self.submit(node, "load", BACKLOG)
        node.stop()
        node.binary = self.new
        node.start()
        self.await_membership()
        with self.lock:
            self.serving.append(node)

        def done() -> int:
            return next(int(member["done"] or 0) for member in node.status()["nodes"] if member["name"] == node.name)

        before = done()
        wait_until(f"{node.name} has recognised a page", lambda: load_is_running() and done() > before)
        for creator in self.nodes:
            self.submit(creator, f"{node.name}-by-{creator.name}", 2)
        # Each batch is checked by the next node in the ring, so both old-to-new and new-to-old occur.
        for creator, reader in zip(self.nodes, self.nodes[1:] + self.nodes[:1], strict=True):
            self.check_batch(reader, f"{node.name}-by-{creator.name}")
            self.check_batch(reader, "before")
            self.check_near_search(reader)
        print(f"{node.name} runs {self.versions[self.new]}; {sum(map(len, self.submitted.values()))} pages so far")

    def run(self) -> None:
        self.start()
        print(f"{NODE_COUNT} nodes run {self.versions[self.old]}")
        with ThreadPoolExecutor(1) as pool:
            load = pool.submit(self.generate_load)
            try:
                for node in self.nodes:
                    # The generator only ends early with an exception, which `result` raises.
                    self.replace(node, lambda: not load.done() or bool(load.result()))
            finally:
                self.finished.set()
            load.result()
        for node in self.nodes:
            for batch in "load", "sunk":
                self.check_batch(node, batch)
        rows = [row for batch in list(self.submitted) for row in self.check_batch(self.nodes[0], batch)]
        export = output(self.new, "export", "--from", self.work / "sink", "--batch", "sunk")
        self.check_export("the sink", "sunk", export)
        problems = json.loads(self.nodes[0].run("status", "--json"))["troubles"]
        require(not problems, f"status reports {problems}")
        print(f"passed: {len(rows)} pages in {len(self.submitted)} batches, each exported once with the right text")


def executable(path: Path, target: Path) -> Path:
    """The binary at `path`, decompressed to `target` if it is a .zst file."""
    if path.suffix != ".zst":
        return path.resolve()
    output("zstd", "-dq", path, "-o", target)
    target.chmod(0o755)
    return target


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the binary to upgrade from; may be compressed (.zst)")
    parser.add_argument("new", type=Path, help="the binary to upgrade to")
    parser.add_argument("--page", type=Path, default=PAGE, help="a one-page English scan to use as the load")
    arguments = parser.parse_args()
    for path in arguments.old, arguments.new, arguments.page:
        if not path.is_file():
            parser.error(f"{path} is not a file")
    # Unwinds, so that the nodes are killed.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    work = Path(tempfile.mkdtemp(prefix="upgrade-"))
    upgrade = None
    try:
        old, new = executable(arguments.old, work / "old"), executable(arguments.new, work / "new")
        upgrade = Upgrade(work, old, new, arguments.page)
        upgrade.run()
    except (Failure, subprocess.TimeoutExpired) as failure:
        print(f"test-upgrade: {failure}\nData and logs are in {work}", file=sys.stderr)
        return 1
    finally:
        for node in upgrade.nodes if upgrade else []:
            node.kill()
    shutil.rmtree(work)
    return 0


if __name__ == "__main__":
    sys.exit(main())
