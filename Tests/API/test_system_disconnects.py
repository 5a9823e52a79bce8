"""Work ends with the caller who waits for it, and with nobody else.

Nothing here depends on how long work takes: it is held, by a stopped worker or by a server that does not respond.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import queue
import select
import signal
import socket
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

from api_nodes import LIMIT_SECONDS, SCAN, SCAN_WORD, APITest, Node, scratch, start_server, until
from documents import archive

LISTING = (
    "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>scans/a.gif</Key>"
    f'<Size>{len(SCAN)}</Size><ETag>"1"</ETag><LastModified>2020-01-01T00:00:00.000Z</LastModified></Contents>'
    "</ListBucketResult>"
).encode()


def children(process: int) -> set[int]:
    found = set()
    for status in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(status.read_text().rsplit(")", 1)[1].split()[1]) == process:
                found.add(int(status.parent.name))
    return found


class HeldServer:
    """Serves the scan and a bucket with it, but only while `is_open` is set."""

    def __init__(self, test: APITest) -> None:
        self.is_open = threading.Event()
        self.is_open.set()
        test.addCleanup(self.is_open.set)
        # "held" for a request that has to wait, and "closed" if its client then gives it up.
        self.events: queue.Queue[str] = queue.Queue()
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if not outer.is_open.is_set():
                    outer.events.put("held")
                while not outer.is_open.is_set():
                    if select.select([self.connection], [], [], 0.05)[0]:
                        outer.events.put("closed")
                        return
                body = LISTING if "list-type" in self.path else SCAN
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.send_header("ETag", '"1"')
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        self.url = f"http://127.0.0.1:{start_server(Handler, test.addCleanup)}"

    def next_event(self) -> str:
        return self.events.get(timeout=LIMIT_SECONDS)


class Disconnects(APITest):
    def setUp(self) -> None:
        self.server = HeldServer(self)
        self.node = Node(
            scratch(self.addCleanup) / "n",
            self.addCleanup,
            f"""
            [http]
            stall_timeout = "3600s"
            [s3]
            endpoint = "{self.server.url}"
            anonymous = true
            [api]
            sources = ["{self.server.url}", "s3://archive/scans"]
            """,
        )

    def send(self, request: str, body: bytes = b"", version: str = "1.1", header: str = "") -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", self.node.port), LIMIT_SECONDS)
        self.addCleanup(connection.close)
        head = f"{request} HTTP/{version}\r\nHost: 127.0.0.1\r\n{header}Content-Length: {len(body)}\r\n\r\n"
        connection.sendall(head.encode() + body)
        return connection

    def response(self, connection: socket.socket) -> bytes:
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            body = response.read()
            self.assertEqual(response.status, 200, body)
            return body

    def await_queue(self, count: int) -> None:
        until(f"{count} are queued", lambda: self.node.metric("ocr_api_queue_jobs") == count)

    def test_queued_and_running_recognitions_end_with_their_callers_and_the_others_are_answered(self) -> None:
        node = self.node
        node.upload("warm", "a.gif", SCAN)
        node.final("/v1/batches/warm")
        before = children(node.process.pid)
        # The first archive replaces the worker with one that has the optional codecs.
        node.call("POST", "/v1/ocr", data=archive({"1.gif": SCAN}))
        (worker,) = children(node.process.pid) - before
        os.kill(worker, signal.SIGSTOP)

        running = self.send("POST /v1/ocr", archive({f"{page}.gif": SCAN for page in range(20)}))
        until("the worker is busy", lambda: node.metric("ocr_api_slots_busy") == 1)
        waiting = self.send("POST /v1/ocr", SCAN)
        # As netcat does: they have nothing more to send, and still read.
        half_closed = [self.send("POST /v1/ocr", SCAN, version) for version in ("1.1", "1.0")]
        for connection in half_closed:
            connection.shutdown(socket.SHUT_WR)
        queued = [self.send(f"POST {path}", SCAN) for path in ("/v1/ocr", "/v1/ocr/json")]
        self.await_queue(5)
        for connection in half_closed:
            self.assertEqual(connection.recv(1, socket.MSG_PEEK), b"H")

        for connection in queued:
            connection.close()
        self.await_queue(3)
        self.assertIn(worker, children(node.process.pid))

        running.close()
        for connection in (waiting, *half_closed):
            self.assertIn(SCAN_WORD.encode(), self.response(connection))
        self.assertNotIn(worker, children(node.process.pid))
        self.assertEqual([node.request_count("recognise", status) for status in (200, 499)], [4, 2])
        self.assertEqual(node.request_count("recogniseJson", 499), 1)
        self.assertEqual([node.metric(name) for name in ("ocr_api_pages_total", "ocr_api_slots_busy")], [4, 0])
        until("the files of the requests are gone", lambda: not list((node.data / "incoming").iterdir()))

    def test_pictures_word_boxes_and_downloads_end_with_their_callers(self) -> None:
        submission = {"sources": [f"{self.server.url}/a.gif"], "batch": "b", "outputs": ["pdf-layer"]}
        job = self.node.json("POST", "/v1/batches", json=submission)["jobs"][0]["id"]
        self.node.final("/v1/batches/b")
        # The node keeps the original for one PDF.
        self.assertTrue(self.node.call("GET", f"/v1/jobs/{job}/document?format=pdf").ok)
        self.server.is_open.clear()
        for path in (
            f"/api/picture?job={job}",
            f"/api/thumbnail?job={job}",
            f"/api/words?job={job}",
            "/api/export?batch=b&format=pdf",
            "/v1/batches/b/export?format=pdf",
            f"/v1/jobs/{job}/document?format=pdf",
        ):
            with self.subTest(path):
                connection = self.send(f"GET {path}")
                self.assertEqual(self.server.next_event(), "held")
                connection.close()
                self.assertEqual(self.server.next_event(), "closed")
        self.assertEqual([self.node.request_count(name, 499) for name in ("exportBatch", "getDocument")], [1, 1])

        leaving = self.send(f"GET /api/picture?job={job}")
        self.assertEqual(self.server.next_event(), "held")
        staying = self.send(f"GET /api/picture?job={job}")
        self.assertEqual(self.server.next_event(), "held")
        leaving.close()
        self.assertEqual(self.server.next_event(), "closed")
        self.server.is_open.set()
        self.assertEqual(self.response(staying), SCAN)

    def test_a_submission_outlives_its_caller_and_a_long_poll_does_not(self) -> None:
        node = self.node
        node.run("pause")
        job = node.upload("paused", "a.gif", SCAN)
        self.server.is_open.clear()
        body = json.dumps({"sources": ["s3://archive/scans/"], "batch": "b"}).encode()
        submission = self.send("POST /v1/batches", body)
        self.assertEqual(self.server.next_event(), "held")
        submission.close()
        # A socket that is closed at once has no owner when the node looks.
        token = json.loads(node.run("http-token", "--json"))["read"]
        for path in ("/v1/batches/paused", f"/v1/jobs/{job}"):
            self.send(f"GET {path}?wait=55", header=f"Authorization: Bearer {token}\r\n").close()
        until("both are given up", lambda: all(node.request_count(name, 499) for name in ("getBatch", "getJob")))
        self.server.is_open.set()
        until("the submission has ended", lambda: node.request_count("submitSources", 202) == 1)
        node.run("resume")
        self.assertEqual(node.final("/v1/batches/b")["state"], "succeeded")
