"""Chromium without a window and with one tab, driven over a pipe. It reaches 127.0.0.1 only."""

from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import Failed, Scratch, end_process, spawn, system_tool

PATIENCE_SECONDS = 60
FLAGS = ["--headless=new", "--remote-debugging-pipe", "--no-first-run", "--disable-gpu", "--disable-dev-shm-usage",
         "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--window-size=1280,900"]


@dataclass(frozen=True)
class Memory:
    """Bytes of proportional set size: what several processes share counts once."""

    whole: int
    # The processes that hold documents and run their scripts.
    renderers: int


class Browser:
    """A running Chromium; `chromium()` makes one."""

    def __init__(self, pid: int, pipe: socket.socket) -> None:
        self.pid, self.pipe = pid, pipe
        self.unread = b""
        self.calls = 0
        self.tab: dict[str, str] = {}
        target = self._call("Target.createTarget", url="about:blank")["targetId"]
        self.tab = {"sessionId": self._call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]}

    def _call(self, method: str, **parameters: object) -> dict[str, Any]:
        """The result of a method of the DevTools protocol; empty for an error, as while a page is being left."""
        self.calls += 1
        self.pipe.sendall(json.dumps({"id": self.calls, "method": method, "params": parameters, **self.tab}).encode()
                          + b"\0")
        while True:
            while b"\0" not in self.unread:
                piece = self.pipe.recv(1 << 16)
                if not piece:
                    raise Failed("Chromium ended while it was measured")
                self.unread += piece
            message, self.unread = self.unread.split(b"\0", 1)
            answer = json.loads(message)
            if answer.get("id") == self.calls:
                return dict(answer.get("result", {}))

    def open(self, address: str, selector: str) -> None:
        """Returns when the page at the address has such an element. Raises Failed when none comes."""
        self._call("Page.navigate", url=address)
        shown = f"location.href === {json.dumps(address)} && document.querySelector({json.dumps(selector)}) !== null"
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not self._call("Runtime.evaluate", expression=shown).get("result", {}).get("value"):
            if time.monotonic() > deadline:
                raise Failed(f"{address} shows no {selector} after {PATIENCE_SECONDS} s")
            time.sleep(0.1)

    def memory(self) -> Memory:
        """Of the processes of its session, now."""
        whole = renderers = 0
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if os.getsid(int(folder.name)) != self.pid:
                    continue
                lines = (folder / "smaps_rollup").read_text().splitlines()
                size = sum(1024 * int(line.split()[1]) for line in lines if line.startswith("Pss:"))
                whole += size
                if b"--type=renderer" in (folder / "cmdline").read_bytes():
                    renderers += size
        if not renderers:
            raise Failed("Chromium's renderers were not found in /proc")
        return Memory(whole, renderers)


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """A browser with a new profile and an empty tab. Raises Unavailable where none is installed."""
    program = system_tool("chromium", "chromium")
    ours, theirs = socket.socketpair()
    with Scratch() as profile, ours, theirs:
        ours.settimeout(PATIENCE_SECONDS)
        # It expects the pipe as descriptors 3 and 4. Its sandbox does not work for root, and hides the memory of its
        # processes from other users; it sees nothing but the node's own pages.
        process = spawn(["sh", "-c", 'exec "$@" 3<&0 4<&0 </dev/null', "sh", program, *FLAGS, "--no-sandbox",
                         "--no-startup-window", f"--user-data-dir={profile}"],
                        stdin=theirs, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        theirs.close()
        try:
            yield Browser(process.pid, ours)
        finally:
            end_process(process, patience_seconds=5)
