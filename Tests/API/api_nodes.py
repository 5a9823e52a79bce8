"""Real nodes with HTTP ports, and a web server for them to reach. Everything is on loopback."""

from __future__ import annotations

import json
import os
import queue
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import requests

ROOT = Path(__file__).resolve().parents[2]
BINARY = os.environ.get("NODE_UNDER_TEST", str(ROOT / ".build/quick/debug/node"))
# Two small scans with different texts, and a word of each.
SCAN = (ROOT / "Tests/Fixtures/images/eng_simple.gif").read_bytes()
SCAN_WORD = "Lighthouse"
NOTICE = (ROOT / "Samples/eng_notice.webp").read_bytes()
NOTICE_WORD = "newspapers"
# Only ends a test that would otherwise hang.
LIMIT_SECONDS = 3_600 if os.environ.get("OCR_LONG") else 300
# Plain is the fastest level. test_documents_auto.py has the product's own default.
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith(("NODE_", "AWS_")) and not name.lower().endswith("_proxy")
} | {"NODE_CLOUD_PROVIDER": "none", "NODE_QUALITY": "plain", "AWS_EC2_METADATA_DISABLED": "true"}


def until(what: str, condition: Callable[[], object]) -> None:
    """Polls a condition of other processes."""
    deadline = time.monotonic() + LIMIT_SECONDS
    while True:
        start = time.monotonic()
        if condition():
            return
        if start > deadline:
            raise AssertionError(f"never happened: {what}")
        # A condition that runs a command must leave most of the CPU time to the processes that it waits for.
        time.sleep(min(max(0.05, 4 * (time.monotonic() - start)), 1))


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def scratch(add_cleanup: Callable[..., object]) -> Path:
    folder = tempfile.TemporaryDirectory(prefix="api-")
    add_cleanup(folder.cleanup)
    return Path(folder.name).resolve()


def command(*arguments: str | Path, cwd: Path, **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [BINARY, *map(str, arguments)],
        cwd=cwd,
        env=ENVIRONMENT | variables,
        text=True,
        capture_output=True,
        timeout=LIMIT_SECONDS,
        check=False,
        stdin=subprocess.DEVNULL,
    )


class Node:
    """A node, by default with one worker. It is killed by the cleanup of its test."""

    def __init__(
        self,
        folder: Path,
        add_cleanup: Callable[..., object],
        configuration: str = "",
        seed: Node | None = None,
        has_tokens: bool = False,
        program: str | Path = BINARY,
        workers: int = 1,
        quality: str = "plain",
    ) -> None:
        """`quality` is the default level; "" is the product's own."""
        self.folder, self.name = folder, folder.name
        self.data = folder / "data"
        self.data.mkdir(parents=True, exist_ok=True)
        (self.data / "cluster.key").touch(0o600)
        (self.data / "cluster.key").write_text("5a" * 32 + "\n")
        self.peer, self.port = f"127.0.0.1:{free_port()}", free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.tokens: dict[str, str] = {}
        self.session = requests.Session()
        self.session.trust_env = False
        add_cleanup(self.session.close)
        if has_tokens:
            configuration += f'[http]\ntoken_file = "{folder}/tokens"\n'
            self.tokens = {"read": "r" * 43, "operator": "o" * 43}
            (folder / "tokens").write_text("".join(f"{role} {token}\n" for role, token in self.tokens.items()))
            self.session.headers["Authorization"] = f"Bearer {self.tokens['operator']}"
        if "[worker]" not in configuration:
            # With the default niceness, workers would starve beside the other tests.
            configuration += "\n[worker]\nnice = 0\n"
        (folder / "cluster.conf").write_text(configuration)
        with (folder / "log").open("w") as log:
            self.process = subprocess.Popen(
                [
                    program,
                    *(["join", seed.peer] if seed else ["start"]),
                    "--data-dir",
                    self.data,
                    "--name",
                    self.name,
                    "--workers",
                    str(workers),
                    "--listen",
                    self.peer,
                    "--http",
                    str(self.port),
                ],
                cwd=folder,
                env=ENVIRONMENT | {"NODE_QUALITY": quality},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        add_cleanup(self.kill)
        until("the node is ready", self.is_ready)

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise AssertionError((self.folder / "log").read_text())
        try:
            return bool(self.call("GET", "/readyz").ok)
        except requests.ConnectionError:
            return False

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def call(self, method: str, path: str, **options: Any) -> requests.Response:
        return self.session.request(method, self.url + path, timeout=LIMIT_SECONDS, **options)

    def json(self, method: str, path: str, **options: Any) -> Any:
        response = self.call(method, path, **options)
        if not response.ok:
            raise AssertionError(f"{method} {path}: {response.status_code} {response.text}")
        return response.json()

    def final(self, path: str) -> Any:
        """The first final state of a batch or job."""
        until(f"{path} is final", lambda: self.json("GET", path, params={"wait": 30})["final"])
        return self.json("GET", path)

    def metric(self, series: str) -> float:
        """The value of a series in /metrics; 0 if it is not there."""
        lines = self.call("GET", "/metrics").text.splitlines()
        return sum(float(line.removeprefix(series)) for line in lines if line.startswith(series + " "))

    def request_count(self, operation: str, status: int) -> float:
        return self.metric(f'ocr_api_requests_total{{operation="{operation}",status="{status}"}}')

    def upload(self, batch: str, name: str, content: bytes, **parameters: str) -> str:
        """Returns the id of the job."""
        answer = self.json("POST", "/v1/jobs", params={"batch": batch, "name": name, **parameters}, data=content)
        return str(answer["jobs"][0]["id"])

    def run(self, *arguments: str | Path) -> str:
        """A command with a shell on this node's machine; it must succeed."""
        ran = command(*arguments, "--data-dir", self.data, cwd=self.folder)
        if ran.returncode != 0:
            raise AssertionError(f"{arguments}: {ran.returncode} {ran.stderr}")
        return ran.stdout

    def is_settled(self, count: int) -> bool:
        """Whether so many nodes are alive and every shard has its replicas."""
        ran = command("status", "--json", "--data-dir", self.data, cwd=self.folder)
        cluster = json.loads(ran.stdout)["cluster"] if ran.returncode == 0 else {}
        return cluster.get("nodes_alive") == count and not cluster["under_replicated_shards"]


def start_server(handler: type[BaseHTTPRequestHandler], add_cleanup: Callable[..., object]) -> int:
    """Serves on loopback until the cleanup, and returns the port."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    add_cleanup(server.server_close)
    add_cleanup(server.shutdown)
    return server.server_port


class WebServer:
    """Serves the scan, redirects `/to?URL`, and records POSTs, of which it fails the first `failures`.

    POSTs to `/gone` get status 410.
    """

    def __init__(self, add_cleanup: Callable[..., object], failures: int = 0) -> None:
        self.paths: list[str] = []
        self.posts: queue.Queue[tuple[dict[str, str], bytes]] = queue.Queue()
        statuses = [500] * failures
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                outer.paths.append(self.path)
                if self.path.startswith("/to?"):
                    self.reply(302, b"", Location=self.path.removeprefix("/to?"))
                else:
                    self.reply(200, SCAN)

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                self.reply(410 if self.path == "/gone" else statuses.pop() if statuses else 204, b"")
                outer.posts.put((dict(self.headers), body))

            def reply(self, status: int, body: bytes, **headers: str) -> None:
                self.send_response(status)
                for name, value in {"Content-Length": str(len(body)), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        port = start_server(Handler, add_cleanup)
        self.url = f"http://127.0.0.1:{port}"


class APITest(unittest.TestCase):
    def assert_problem(self, response: requests.Response, status: int, detail: str = "") -> None:
        self.assertEqual(
            (response.status_code, response.headers["Content-Type"]),
            (status, "application/problem+json"),
            response.text,
        )
        self.assertEqual(response.json()["status"], status)
        self.assertIn(detail, response.json()["detail"])

    def book(self, node: Node, folder: Path, pages: int) -> bytes:
        """A PDF whose last page is the notice, and whose others are the scan."""
        for name, content in (("scan", SCAN), ("notice", NOTICE)):
            (folder / f"{name}.pdf").write_bytes(node.call("POST", "/v1/ocr?format=pdf", data=content).content)
        return subprocess.run(
            ["qpdf", "--empty", "--pages", *["scan.pdf", "1"] * (pages - 1), "notice.pdf", "1", "--", "-"],
            cwd=folder,
            capture_output=True,
            check=True,
        ).stdout
