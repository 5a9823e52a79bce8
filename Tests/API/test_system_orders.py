"""A request means everything that was there when it was made, including the files that are not jobs yet."""

from __future__ import annotations

import contextlib
import json
import subprocess
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler
from typing import Any

from api_nodes import BINARY, ENVIRONMENT, LIMIT_SECONDS, SCAN, APITest, Node, command, scratch, start_server, until

PREFIX = "s3://archive/scans/"
BATCH = ("--batch", "b")
REDO = ("redo", *BATCH, "--below", "90", "--language", "eng")


class Bucket:
    """The bucket `archive`, which lists two keys a page and holds back later pages while `is_open` is clear."""

    def __init__(self, test: APITest) -> None:
        self.keys = [f"scans/{number}.gif" for number in (3, 4, 5, 6)]
        self.is_open = threading.Event()
        self.is_open.set()
        test.addCleanup(self.is_open.set)
        bucket = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                status, body = bucket.answer(self.path)
                # The node abandons a held request when its listing restarts.
                with contextlib.suppress(ConnectionError):
                    self.send_response(status)
                    self.send_header("Content-Length", str(len(body)))
                    self.send_header("ETag", '"1"')
                    self.end_headers()
                    self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        port = start_server(Handler, test.addCleanup)
        self.configuration = f'[s3]\nendpoint = "http://127.0.0.1:{port}"\nanonymous = true\n'
        self.configuration += '[api]\nsources = ["s3://archive"]\n'

    def answer(self, target: str) -> tuple[int, bytes]:
        path, _, text = target.partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        if path.startswith("/private"):
            return 403, b"<Error><Code>AccessDenied</Code></Error>"
        if not path.startswith("/archive"):
            return 404, b"<Error><Code>NoSuchBucket</Code></Error>"
        if "cold" in path:
            return 403, b"<Error><Code>InvalidObjectState</Code></Error>"
        if "list-type" not in query:
            return 200, SCAN
        after = query.get("continuation-token") or query.get("start-after") or ""
        if after:
            self.is_open.wait(LIMIT_SECONDS)
        rest = sorted(key for key in self.keys if key > after and key.startswith(query.get("prefix", "")))
        more = f"<NextContinuationToken>{rest[1]}</NextContinuationToken>" if rest[2:] else ""
        facts = f'<ETag>"1"</ETag><Size>{len(SCAN)}</Size><LastModified>2020-01-01T00:00:00.000Z</LastModified>'
        contents = "".join(f"<Contents><Key>{key}</Key>{facts}</Contents>" for key in rest[:2])
        truncated = f"<IsTruncated>{str(bool(more)).lower()}</IsTruncated>"
        return 200, f"<ListBucketResult>{truncated}{more}{contents}</ListBucketResult>".encode()


class Orders(APITest):
    def setUp(self) -> None:
        self.bucket = Bucket(self)
        self.sink = ("--sink", str(scratch(self.addCleanup)))
        self.replace_node()

    def replace_node(self) -> None:
        if hasattr(self, "node"):
            self.node.kill()
        self.node: Node = Node(scratch(self.addCleanup) / "n", self.addCleanup, self.bucket.configuration)

    def status_of(self, *words: str) -> int:
        return command(*words, "--data-dir", self.node.data, cwd=self.node.folder).returncode

    def begin(self, *words: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(
            [BINARY, *words, "--data-dir", self.node.data],
            cwd=self.node.folder,
            env=ENVIRONMENT,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def work(self) -> Any:
        status = command("status", "--json", "--data-dir", self.node.data, cwd=self.node.folder)
        return json.loads(status.stdout)["work"]

    def hold_listing(self, *flags: str) -> subprocess.Popen[bytes]:
        """Starts a submission, and returns when the first two of its four scans are jobs."""
        self.bucket.is_open.clear()
        submit = self.begin("submit", PREFIX, *BATCH, *flags)
        until("the first page is listed", lambda: self.work()["total"] == 2)
        return submit

    def languages(self) -> list[str]:
        self.node.run("wait", *BATCH)
        return [json.loads(line)["language"] for line in self.node.run("export", *BATCH).splitlines()]

    def test_a_repeated_submission_lists_what_has_arrived_behind_the_cursor(self) -> None:
        self.node.run("pause")
        first = self.hold_listing()
        self.bucket.keys.append("scans/1.gif")
        second = self.begin("submit", PREFIX, *BATCH)
        until("the listing has restarted", lambda: self.work()["total"] == 3)
        self.bucket.is_open.set()
        self.assertEqual((first.wait(), second.wait(), self.work()["total"]), (0, 0, 5))

    def test_relabel_covers_the_rest_of_a_listing_on_the_next_cluster_too(self) -> None:
        self.hold_listing(*self.sink)
        self.node.run("relabel", *BATCH, "--match", "*", "--language", "deu", "--redo")
        self.replace_node()
        self.bucket.is_open.set()
        self.node.run("submit", PREFIX, *BATCH, *self.sink)
        self.assertEqual(self.languages(), ["deu"] * 4)

    def test_cancel_covers_the_rest_of_a_listing_and_no_later_submission(self) -> None:
        self.node.run("pause")
        submit = self.hold_listing()
        self.node.run("cancel", *BATCH)
        self.bucket.keys.append("other/1.gif")
        self.node.run("submit", "s3://archive/other/", *BATCH)
        self.node.run("resume")
        self.bucket.is_open.set()
        self.assertEqual((submit.wait(), self.status_of("wait", *BATCH)), (0, 1))
        self.assertEqual((self.work()["cancelled"], self.work()["done"]), (4, 1))
        self.node.run("retry", *BATCH)
        self.assertEqual(self.languages(), ["eng"] * 5)

    def test_redo_covers_unfinished_jobs_and_the_rest_of_a_listing(self) -> None:
        self.node.run("pause")
        self.hold_listing("--language", "heb")
        self.node.run(*REDO)
        self.node.run("resume")
        self.bucket.is_open.set()
        self.assertEqual(self.languages(), ["eng"] * 4)

    def test_redo_spares_later_submissions_and_says_that_it_will_select_more(self) -> None:
        self.node.run("pause")
        self.hold_listing("--language", "heb")
        redo = command(*REDO, "--data-dir", self.node.data, cwd=self.node.folder)
        self.bucket.keys.append("t/1.gif")
        self.node.run("submit", "s3://archive/t/", *BATCH)
        self.node.run("resume")
        self.bucket.is_open.set()
        self.assertEqual(self.languages(), ["eng"] * 4 + ["heb"])
        self.assertIn("has 2 unfinished jobs and is still being submitted", redo.stderr)
        self.node.run(*REDO)
        self.assertEqual(self.languages(), ["eng"] * 5)

    def test_redo_takes_unfinished_jobs_but_no_later_ones_on_the_next_cluster_too(self) -> None:
        submit = ("submit", PREFIX, *BATCH, *self.sink, "--language", "heb")
        self.node.run("pause")
        self.node.run(*submit)
        self.node.run(*REDO)
        self.bucket.keys.append("scans/7.gif")
        self.node.run(*submit)
        self.replace_node()
        self.node.run(*submit)
        self.assertEqual(self.languages(), ["eng"] * 4 + ["heb"])

    def test_redo_covers_one_scan_of_a_watch(self) -> None:
        self.node.run("pause")
        self.node.run("submit", "--watch", PREFIX, *BATCH, "--interval", "1h", "--language", "heb")
        self.bucket.keys.append("scans/7.gif")
        self.node.run(*REDO)
        self.bucket.keys.append("scans/8.gif")
        self.node.run("submit", "--watch", PREFIX, *BATCH, "--interval", "1h", "--language", "heb")
        until("the later file is a job", lambda: self.work()["total"] == 6)
        self.node.run("resume")
        self.assertEqual(self.languages(), ["eng"] * 5 + ["heb"])

    def test_a_removed_second_pass_does_not_come_back(self) -> None:
        self.hold_listing("--language", "heb")
        until("the first results exist", lambda: self.work()["done"] == 2)
        self.node.run(*REDO)
        self.node.run("batch", "rm", "b.redo-eng", "--yes")
        self.bucket.is_open.set()
        self.node.run("wait", *BATCH)
        self.assertNotIn("b.redo-eng", self.node.run("batches"))

    def test_cancel_spares_later_arrivals_of_a_watch_with_a_stuck_file(self) -> None:
        inbox = scratch(self.addCleanup)
        (inbox / "stuck.gif").symlink_to("missing")
        self.node.run("submit", "--watch", str(inbox), *BATCH)
        self.node.run("cancel", *BATCH)
        until("the cancellation has ended", lambda: "node cancel" not in json.dumps(self.work()))
        (inbox / "late.gif").write_bytes(SCAN)
        until("the arrival has a job that has ended", lambda: self.work()["done"] + self.work()["cancelled"] == 1)
        self.assertEqual(self.work()["done"], 1)

    def test_a_new_cluster_continues_a_second_pass(self) -> None:
        submit = ("submit", PREFIX, *BATCH, *self.sink, "--language", "heb")
        self.node.run(*submit)
        self.node.run("wait", *BATCH)
        self.node.run("pause")
        self.node.run(*REDO)
        self.replace_node()
        self.node.run(*submit)
        self.assertEqual(self.languages(), ["eng"] * 4)

    def test_every_verdict_includes_the_last_arrivals_of_a_watch(self) -> None:
        self.node.run("submit", "--watch", PREFIX, *BATCH, "--interval", "1h")
        self.node.run("wait", *BATCH)
        self.bucket.keys.append("scans/7.gif")
        self.node.run("wait", *BATCH)
        self.assertEqual(self.work()["done"], 5)
        self.bucket.keys.append("scans/8.gif")
        self.assertEqual(self.node.final("/v1/batches/b")["files"], 6)
        self.node.run("pause")
        self.bucket.keys.append("scans/9.gif")
        self.assertEqual(self.status_of("export", *BATCH), 2)
        self.bucket.keys.append("scans/0.gif")
        self.node.run("cancel", *BATCH)
        self.assertEqual((self.status_of("wait", *BATCH), self.work()["cancelled"]), (1, 2))

    def test_a_refused_submission_leaves_nothing_behind(self) -> None:
        for source in ("s3://archiv/scans/", "s3://private/scans/", "s3://archive/scnas/", "scnas"):
            with self.subTest(source):
                self.assertEqual(self.status_of("submit", source, *BATCH), 1)
                self.assertEqual(self.node.json("GET", "/v1/batches")["items"], [])
        (self.node.folder / "list.csv").write_bytes(SCAN)
        self.assertNotEqual(self.status_of("submit", "--manifest", "list.csv", *BATCH), 0)
        self.node.run("submit", PREFIX, *BATCH)
        self.node.run("wait", *BATCH)

    def test_the_api_refuses_an_empty_prefix_unless_it_is_one_source_of_several(self) -> None:
        def post(*sources: str) -> Any:
            return self.node.call("POST", "/v1/batches", json={"batch": "b", "sources": sources})

        self.assert_problem(post("s3://archive/scnas/"), 422, "no object has this prefix")
        self.assertEqual(self.node.json("GET", "/v1/batches")["items"], [])
        self.assertEqual(post(PREFIX, "s3://archive/scnas/").json()["failed"], 1)

    def test_an_archived_object_is_a_job_only_if_it_is_named_like_an_image(self) -> None:
        self.bucket.keys += ["scans/cold.docx", "scans/cold"]
        self.node.run("submit", PREFIX, *BATCH)
        self.assertEqual(self.work()["total"], 4)
        self.bucket.keys.append("scans/cold.gif")
        self.node.run("submit", PREFIX, *BATCH)
        self.assertEqual((self.status_of("wait", *BATCH), self.work()["failed"]), (1, 1))

    def test_a_list_that_is_cut_before_its_first_line_stays_unfinished(self) -> None:
        submit = self.begin("submit", "-", *BATCH)
        until("the list is recorded", lambda: "- (the same list" in str(self.work()["completeness"]))
        submit.kill()
        self.assertEqual(self.status_of("wait", *BATCH), 2)
        self.assertEqual(self.status_of("submit", "-", *BATCH), 1)
        repeated = self.begin("submit", "-", *BATCH)
        (self.node.folder / "scan.gif").write_bytes(SCAN)
        repeated.communicate(b"scan.gif\n")
        self.assertEqual(self.languages(), ["eng"])
