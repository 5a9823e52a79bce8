"""Many real nodes on loopback for `fleet` and `delivery`, and a web server with a tiny image for every name."""

from __future__ import annotations

import asyncio
import contextlib
import json
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

from harness import (
    Failed,
    Ran,
    Scratch,
    end_process,
    free_port,
    last_words,
    proc_number,
    recogniser_environment,
    run,
    spawn,
)
from node_process import STATUS_ANSWERED

SEED_COUNT = 3
#: Nodes that start together. The next wave waits until the machine has spare CPU, or for the pause at most.
WAVE_COUNT, WAVE_PAUSE_SECONDS, SPARE_SHARE = 10, 60, 0.25
CONFIGURATION = """\
[cloud]
provider = "none"
[ocr]
quality = "plain"
[worker]
recycle_jobs = 1000000
nice = 19
[work]
workers = 1
reuse = "off"
[cluster]
seeds = {seeds}
"""


def until(what: str, condition: Callable[[], object], limit_seconds: float, pause_seconds: float = 1) -> None:
    """Polls until the condition holds. Raises Failed at the limit."""
    deadline = time.monotonic() + limit_seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Failed(f"timed out after {limit_seconds:.0f} s waiting until {what}")
        time.sleep(pause_seconds)


def wait_for_spare_cpu() -> None:
    """Returns after a second in which the machine was idle for SPARE_SHARE of its time, or after WAVE_PAUSE_SECONDS."""
    def ticks() -> list[int]:
        return [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]

    for _ in range(WAVE_PAUSE_SECONDS):
        before = ticks()
        time.sleep(1)
        spent = [after - earlier for after, earlier in zip(ticks(), before, strict=True)]
        if spent[3] >= SPARE_SHARE * sum(spent):
            return


class Fleet:
    """`with Fleet(...) as fleet`: nodes with one worker each that start in waves.

    `favours_first` raises the scheduling priority of the node that takes the commands, if the user may do that.
    Without `awaits_status`, the fleet is ready once every node has joined.
    """

    def __init__(self, binary: str, count: int, limit_seconds: float, favours_first: bool = False,
                 awaits_status: bool = True) -> None:
        self.awaits_status = awaits_status
        self.first_prefix = ["nice", "-n", "-10"] if favours_first else []
        self.binary, self.count, self.limit_seconds = binary, count, limit_seconds
        self.processes: list[subprocess.Popen[bytes]] = []
        self.environment = {name: value for name, value in recogniser_environment().items()
                            if not name.startswith("NODE_")}
        self.cleanup = contextlib.ExitStack()

    def __enter__(self) -> Fleet:
        with self.cleanup as cleanup:
            self.folder = cleanup.enter_context(Scratch())
            cleanup.callback(self._kill)
            self._start()
            self.cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.cleanup.close()

    def _kill(self) -> None:
        for process in self.processes:
            process.kill()
        for process in self.processes:
            end_process(process, signal.SIGKILL, 0)

    def _start(self) -> None:
        seed_ports = [free_port() for _ in range(min(SEED_COUNT, self.count))]
        seeds = [f"127.0.0.1:{port}" for port in seed_ports] if self.count > 1 else []
        (self.folder / "cluster.conf").write_text(CONFIGURATION.format(seeds=json.dumps(seeds)))
        run([self.binary, "keygen", "key"], 60, cwd=self.folder, env=self.environment)
        for index in range(self.count):
            port = seed_ports[index] if index < len(seed_ports) else 0
            with (self.folder / f"n{index}.log").open("wb") as log:
                # In sessions of their own, Linux would give each node an equal share, whatever its workers' niceness.
                self.processes.append(spawn(
                    [*([] if index else self.first_prefix),
                     self.binary, "start", "--data-dir", str(self.folder / f"n{index}"), "--name", f"n{index}",
                     "--key", str(self.folder / "key"), "--listen", f"127.0.0.1:{port}"],
                    cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                    process_group=0))
            if (index + 1) % WAVE_COUNT == 0 or index + 1 == self.count:
                until(f"{index + 1} nodes have started", self._has_wave_started, self.limit_seconds, 0.1)
                if self.count > WAVE_COUNT:
                    wait_for_spare_cpu()
        if self.awaits_status:
            until(f"{self.count} nodes have formed a cluster", self.is_settled, self.limit_seconds,
                  1 + self.count / 25)

    def _has_wave_started(self) -> bool:
        self.check_alive()
        return all(
            (self.folder / f"n{index}" / "node.sock").exists()
            and (self.count == 1 or b"joined" in (self.folder / f"n{index}.log").read_bytes())
            for index in range(len(self.processes))[-WAVE_COUNT:])

    def check_alive(self) -> None:
        """Raises Failed if a node has exited."""
        for index, process in enumerate(self.processes):
            if process.poll() is not None:
                with (self.folder / f"n{index}.log").open("rb") as log:
                    raise Failed(f"node n{index} exited with status {process.returncode}: {last_words(log)}")

    def command(self, *arguments: str, accept: tuple[int, ...] = (0,), **options: Any) -> Ran:
        """Runs a command against the first node."""
        return run([self.binary, *arguments, "--data-dir", str(self.folder / "n0")], self.limit_seconds,
                   accept=accept, cwd=self.folder, env=self.environment, **options)

    def is_settled(self) -> bool:
        """Whether all nodes are members, the counts are complete, and every shard has all its replicas."""
        self.check_alive()
        answer = self.command("status", "--json", accept=tuple(range(256)))
        if answer.code not in STATUS_ANSWERED or not answer.out.startswith(b"{"):
            return False
        status = json.loads(answer.out)
        return bool(status["cluster"]["nodes_alive"] == self.count and status["work"]["complete"]
                    and not status["cluster"]["under_replicated_shards"])

    def submit(self, sources: list[str], *options: str) -> Ran:
        """Submits the sources as batch `b`. Raises Failed unless each became a job."""
        path = self.folder / "sources"
        path.write_text("".join(f"{source}\n" for source in sources))
        ran = self.command("submit", "-", "--batch", "b", "--json", *options, stdin=path)
        counts = json.loads(ran.out)
        # A job that is sent again, to another replica, is already known there.
        accepted = counts["new"] + counts["known"]
        if accepted != len(sources):
            raise Failed(f"{accepted:,} of {len(sources):,} sources became jobs: {counts}")
        return ran

    def cpu_seconds(self) -> float:
        """CPU time of all node processes, without their workers. Finer than the ticks of /proc/PID/stat."""
        return sum(time.clock_gettime((~process.pid << 3) | 2) for process in self.processes)

    def pss_bytes(self) -> list[int]:
        """The proportional set size of each node process, without its worker."""
        return [proc_number(process.pid, "smaps_rollup", "Pss:") * 1024 for process in self.processes]


class ImageServer:
    """`with ImageServer() as server`: serves a distinct blank image of 32 × 32 pixels under every path."""

    def __init__(self) -> None:
        self.port = free_port()
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)

    def __enter__(self) -> ImageServer:
        self.server = self.loop.run_until_complete(
            self.loop.create_server(ImageProtocol, "127.0.0.1", self.port, backlog=1024))
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.server.close()
        self.loop.close()

    def sources(self, count: int) -> list[str]:
        """The URLs of so many images, sorted."""
        return [f"http://127.0.0.1:{self.port}/scans/{index:08}.pbm" for index in range(count)]


class ImageProtocol(asyncio.Protocol):
    """One keep-alive connection of `ImageServer`."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self.pending = b""

    def data_received(self, data: bytes) -> None:
        *requests, self.pending = (self.pending + data).split(b"\r\n\r\n")
        for request in requests:
            image = b"P4\n# %s\n32 32\n%s" % (request.split()[1], bytes(128))
            self.transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(image), image))
