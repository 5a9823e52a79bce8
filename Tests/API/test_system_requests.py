"""A request with several kinds of sources is finished only as a whole."""

from __future__ import annotations

import threading
from http.server import BaseHTTPRequestHandler
from typing import Any

from api_nodes import SCAN, APITest, Node, WebServer, scratch, start_server

LISTING = f"""<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>scans/a.gif</Key><ETag>"1"</ETag>
<Size>{len(SCAN)}</Size><LastModified>2020-01-01T00:00:00.000Z</LastModified></Contents></ListBucketResult>""".encode()
DENIAL = b"<Error><Code>AccessDenied</Code></Error>"


class Requests(APITest):
    def setUp(self) -> None:
        self.may_list = may_list = threading.Event()

        class Bucket(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                status, body = (200, SCAN if "a.gif" in self.path else LISTING) if may_list.is_set() else (403, DENIAL)
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.send_header("ETag", '"1"')
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        self.folder, self.web = scratch(self.addCleanup), WebServer(self.addCleanup)
        (self.folder / "scan.gif").write_bytes(SCAN)
        configuration = f"""
            [s3]
            endpoint = "http://127.0.0.1:{start_server(Bucket, self.addCleanup)}"
            anonymous = true
            [api]
            sources = ["{self.folder}", "{self.web.url}", "s3://archive/scans"]
            sinks = ["{self.folder}"]
            """
        self.node = Node(scratch(self.addCleanup) / "n", self.addCleanup, configuration)

    def test_only_the_whole_request_finishes_one_that_failed_midway(self) -> None:
        sources = ["s3://archive/scans/", str(self.folder)]
        self.assertFalse(self.node.call("POST", "/v1/batches", json={"batch": "b", "sources": sources}).ok)
        self.may_list.set()
        self.node.json("POST", "/v1/batches", json={"batch": "b", "sources": [sources[0], f"{self.web.url}/a.gif"]})
        self.assertEqual(self.node.final("/v1/batches/b")["state"], "incomplete")
        self.node.json("POST", "/v1/batches", json={"batch": "b", "sources": sources[::-1]})
        state = self.node.final("/v1/batches/b")
        self.assertEqual((state["state"], state["files"]), ("succeeded", 3))

    def test_the_pdfs_of_a_sink_are_not_listed_as_jobs(self) -> None:
        sources = [str(self.folder), f"{self.web.url}/a.gif"]
        request = {"batch": "b", "sources": sources, "sink": str(self.folder), "outputs": ["pdf-layer"]}
        jobs = self.node.json("POST", "/v1/batches", json=request)["jobs"]
        self.assertEqual(self.node.final("/v1/batches/b")["state"], "succeeded")
        self.assertEqual(self.node.json("POST", "/v1/batches", json=request)["jobs"], jobs)
