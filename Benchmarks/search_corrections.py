"""The time from saving a line to finding it, among the texts of the part `search`."""

from __future__ import annotations

import json
import signal
import subprocess
import time
import urllib.request
from typing import Any

from cluster_jobs import Cluster
from harness import Failed, Report, Row, end_process, free_port, spawn

TIMES = 10
TARGET_SECONDS = 2


def measure(cluster: Cluster, report: Report, records: int) -> None:
    """Restarts the first node as the product with an HTTP port, and corrects a line of several jobs through it."""
    listed = cluster.command(1, "jobs", "--batch", "large", "--json", "--limit", str(TIMES)).out.splitlines()
    end_process(cluster.processes.pop(1), signal.SIGTERM, 60)
    port = free_port()
    with cluster.log(1).open("ab") as log:
        words = ["start", "--name", "n1", "--listen", cluster.addresses[1], "--key", str(cluster.key)]
        cluster.processes[1] = spawn(
            cluster.arguments(1, *words, "--http", str(port)), cwd=cluster.folder, env=cluster.environment, stdout=log,
            stderr=log, stdin=subprocess.DEVNULL)
    cluster.wait_until("all nodes know each other", 300, cluster.is_whole)

    def call(method: str, path: str, body: dict[str, str] | None = None) -> Any:
        request = urllib.request.Request(
            f"http://127.0.0.1:{port}/v1/{path}", json.dumps(body).encode() if body else None,
            {"Content-Type": "application/json"} if body else {}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=300) as response:
            return json.load(response)

    seconds = []
    for number, line in enumerate(listed):
        word, began = f"corrected{number}x", time.monotonic()
        call("PUT", f"jobs/{json.loads(line)['job']}/pages/1/lines/1", {"text": word})
        if len(call("GET", f"search?q={word}")["items"]) != 1:
            raise Failed(f"the saved line with {word} is not found")
        seconds.append(time.monotonic() - began)
    report.rows.append(Row(f"from saving a line to finding it among {records:,} texts, slowest of {TIMES}",
                           f"{max(seconds):.3f} s", f"{TARGET_SECONDS} s", max(seconds) / TARGET_SECONDS, "≤", 1))
