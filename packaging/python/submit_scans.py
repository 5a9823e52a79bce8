#!/usr/bin/env python3
"""Uploads a folder of scans through the HTTP API, waits, and writes one text file per scan. Needs only `requests`.

    NODE_TOKEN=... submit_scans.py scans text letters https://ocr-1:7480 https://ocr-2:7480 https://ocr-3:7480

Every request can be repeated, on any node, so the script continues when a node dies. Exits with status 1 if a scan
has no text. Files that the node skips, such as Thumbs.db, are no failure.
"""

from __future__ import annotations

import argparse
import os
import sys
import time
from pathlib import Path
from typing import Any
from urllib.parse import quote

import requests

PATIENCE_SECONDS = 300


class Cluster:
    """Sends each request to the first node that can answer it."""

    def __init__(self, servers: list[str], token: str | None) -> None:
        self.servers = servers
        self.session = requests.Session()
        if token:
            self.session.headers["Authorization"] = f"Bearer {token}"

    def request(self, method: str, path: str, **options: Any) -> requests.Response:
        """Returns any response but 429 and 5xx."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            pause = 1
            try:
                response = self.session.request(method, self.servers[0] + path, timeout=(10, 90), **options)
                if response.status_code != 429 and response.status_code < 500:
                    return response
                problem, pause = response.text, int(response.headers.get("Retry-After", pause))
            except requests.RequestException as error:
                problem = str(error)
            print(f"{self.servers[0]}: {problem}", file=sys.stderr)
            self.servers.append(self.servers.pop(0))
            time.sleep(pause)
        raise SystemExit(f"no node has answered for {PATIENCE_SECONDS} s")


def main() -> int:
    parser = argparse.ArgumentParser(description="Recognise a folder of scans through the HTTP API.")
    parser.add_argument("scans", type=Path)
    parser.add_argument("output", type=Path)
    parser.add_argument("batch")
    parser.add_argument("servers", nargs="+")
    arguments = parser.parse_args()
    cluster = Cluster(arguments.servers, os.environ.get("NODE_TOKEN"))
    failures: dict[Path, str] = {}

    jobs: dict[Path, str] = {}
    for scan in sorted(path for path in arguments.scans.rglob("*") if path.is_file()):
        response = cluster.request(
            "POST", "/v1/jobs", params={"batch": arguments.batch, "name": scan.name}, data=scan.read_bytes()
        )
        if response.ok:
            jobs[scan] = response.json()["jobs"][0]["id"]
        elif response.json()["code"] == "skipped":
            print(response.json()["detail"], file=sys.stderr)
        else:
            failures[scan] = response.json()["detail"]

    while jobs:
        response = cluster.request("GET", f"/v1/batches/{quote(arguments.batch)}", params={"wait": 30})
        response.raise_for_status()
        print(response.json()["summary"], file=sys.stderr)
        if response.json()["final"]:
            break

    for scan, job in jobs.items():
        response = cluster.request("GET", f"/v1/jobs/{job}/document", params={"format": "text"})
        if response.ok:
            target = arguments.output / f"{scan.relative_to(arguments.scans)}.txt"
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(response.content)
        else:
            failures[scan] = response.json()["detail"]

    for scan, reason in failures.items():
        print(f"{scan}: {reason}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
