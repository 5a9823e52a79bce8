"""A node of the product under measurement: started in a folder of its own, on loopback, and stopped again."""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from harness import (
    Failed,
    ProcessTimes,
    Ran,
    Scratch,
    Settings,
    end_process,
    free_port,
    last_words,
    memory_peak_bytes,
    process_times,
    product_binary,
    recogniser_environment,
    run,
    spawn,
)

USAGE = 64
# `status` exits with 2 when it answers but cannot prove that the counts are complete.
STATUS_ANSWERED = (0, 2)


class Node:
    """`with Node(...) as node`: a running, idle node. It runs in the foreground, so that its process id is known."""

    def __init__(self, settings: Settings, workers: int, tessdata: str | None = None,
                 start_limit_seconds: float = 60, reuses: bool = False, engine: str = "auto",
                 reader: str | None = None, web_port: int | None = None, has_own_models: bool = False) -> None:
        self.settings, self.workers = settings, workers
        # Sets hold copies of images: with reuse, most of a run would be answers that are there already.
        self.reuses = reuses
        self.engine = engine
        # A second reader that is installed first; None afterwards where that failed.
        self.reader = reader
        # What `models install` gets is then removed with the node.
        self.has_own_models = has_own_models
        self.web_flags = ["--http", f"127.0.0.1:{web_port}"] if web_port else []
        self.binary = product_binary(settings, "node")
        self.start_limit_seconds = start_limit_seconds
        self.environment = recogniser_environment()
        # A node takes these from its surroundings; here it must not.
        for name in ("NODE_DATA_DIR", "NODE_CONFIG"):
            self.environment.pop(name, None)
        if tessdata:
            self.environment["TESSDATA_PREFIX"] = tessdata

    def __enter__(self) -> Node:
        self.scratch = Scratch()
        self.folder = self.scratch.__enter__()
        self.data = self.folder / "d"
        self.log = tempfile.TemporaryFile()
        (self.folder / "cluster.conf").write_text(
            f'[work]\nreuse = "{"on" if self.reuses else "off"}"\n[ocr]\nengine = "{self.engine}"\n'
            # Most parts compare with Tesseract's own text or time. The others name their level.
            'quality = "plain"\n'
            + (f'model_dir = "{self.folder}/models"\n' if self.has_own_models else ""))
        try:
            if self.reader and self.command("readers", "install", self.reader, limit_seconds=900, accept=(0, 1)).code:
                self.reader = None
            self._start(["--listen", f"127.0.0.1:{free_port()}"])
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if getattr(self, "process", None) is not None:
            end_process(self.process, signal.SIGTERM, 20)
        self.log.close()
        self.scratch.__exit__()

    def restart(self) -> None:
        """Starts it again with the same data, so that it has nothing in memory."""
        end_process(self.process, signal.SIGTERM, 20)
        self._start(["--listen", f"127.0.0.1:{free_port()}"])

    def _start(self, flags: list[str]) -> None:
        begin = time.monotonic()
        # Its own folder as working directory: its cluster.conf is picked up, and none of the checkout.
        self.process = spawn([self.binary, "start", "--data-dir", str(self.data), "--workers", str(self.workers),
                              *self.web_flags, *flags],
                             cwd=self.folder, env=self.environment, stdout=self.log, stderr=self.log,
                             stdin=subprocess.DEVNULL)
        while True:
            code = self.process.poll()
            if code == USAGE and flags:
                return self._start([])
            if code is not None:
                raise Failed(f"node start ended with exit code {code}: {self.last_log_lines()}")
            if self.command("status", "--json", accept=tuple(range(256)), limit_seconds=15).code in STATUS_ANSWERED:
                self.start_seconds = time.monotonic() - begin
                return None
            if time.monotonic() - begin > self.start_limit_seconds:
                raise Failed(f"the node is not ready after {self.start_limit_seconds:.0f} s: {self.last_log_lines()}")
            time.sleep(0.1)

    def last_log_lines(self) -> str:
        return last_words(self.log)

    def command(self, *arguments: str, limit_seconds: float = 600, accept: tuple[int, ...] = (0,),
                **options: Any) -> Ran:
        return run([self.binary, *arguments, "--data-dir", str(self.data)], limit_seconds, accept=accept,
                   cwd=self.folder, env=self.environment, **options)

    def status(self) -> dict[str, Any]:
        return dict(json.loads(self.command("status", "--json", accept=STATUS_ANSWERED).out))

    def times(self) -> ProcessTimes:
        return process_times(self.process.pid)

    def cpu_seconds(self) -> float:
        """Its own CPU time, without that of its workers. Unlike `times`, it is not rounded to clock ticks."""
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(self.process.pid, ctypes.byref(clock)):
            raise Failed(f"process {self.process.pid} ended while it was measured")
        return time.clock_gettime(clock.value)

    def memory_peak_bytes(self) -> int | None:
        return memory_peak_bytes(self.process.pid)

    def worker_ids(self) -> list[int]:
        """The process ids of its children."""
        found: list[int] = []
        for path in Path(f"/proc/{self.process.pid}/task").glob("*/children"):
            # A thread may end meanwhile.
            with contextlib.suppress(OSError):
                found += map(int, path.read_text().split())
        return found

    def worker_memory_peak_bytes(self) -> int | None:
        """The most that one of its workers had resident; None where none lives."""
        return max((memory_peak_bytes(pid) or 0 for pid in self.worker_ids()), default=None)

    def data_bytes(self) -> int:
        total = 0
        for folder, _, names in os.walk(self.data):
            for name in names:
                try:
                    total += os.lstat(Path(folder, name)).st_size
                except OSError:
                    continue
        return total
