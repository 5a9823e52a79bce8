"""The HTTP API and `--server` on one node."""

from __future__ import annotations

import contextlib
import io
import json
import random
import socket
import subprocess
import tarfile
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

from api_nodes import (
    ENVIRONMENT,
    LIMIT_SECONDS,
    NOTICE,
    NOTICE_WORD,
    SCAN,
    SCAN_WORD,
    APITest,
    Node,
    WebServer,
    command,
    scratch,
    until,
)
from documents import archive, scanned, stream

MAX_BYTES = 2 << 20
DAMAGED = SCAN[:40]


def filled(path: str) -> str:
    """A path of the OpenAPI document with valid arguments, which name nothing that exists."""
    return path.format(batch="absent", id="0" * 32, page=1, line=1, scope="batch", name="absent")


class OneNode(APITest):
    folder: Path
    node: Node
    allowed: WebServer
    other: WebServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = scratch(cls.addClassCleanup)
        cls.allowed, cls.other = WebServer(cls.addClassCleanup), WebServer(cls.addClassCleanup)
        for name in ("shared", "shared-not", "sinks"):
            (cls.folder / name).mkdir()
        (cls.folder / "shared-not/secret.webp").write_bytes(NOTICE)
        cls.node = Node(
            cls.folder / "n",
            cls.addClassCleanup,
            has_tokens=True,
            configuration=f"""
            [limits]
            max_bytes = "{MAX_BYTES >> 20}MiB"
            [s3]
            endpoint = "{cls.other.url}"
            anonymous = true
            [api]
            sources = ["{cls.folder}/shared", "{cls.allowed.url}", "s3://archive/scans"]
            sinks = ["{cls.folder}/sinks"]
            webhooks = ["{cls.allowed.url}"]
            """,
        )

    def remote(self, *arguments: str | Path, role: str = "operator") -> subprocess.CompletedProcess[str]:
        return command(
            *arguments, cwd=self.folder, NODE_SERVER=self.node.url, NODE_TOKEN=self.node.tokens.get(role, "")
        )

    def test_a_file_is_recognised_in_every_format_while_batches_are_paused_and_leaves_nothing(self) -> None:
        batches = self.node.json("GET", "/v1/batches")
        self.node.run("pause")
        self.addCleanup(self.node.run, "resume")
        self.assertIn(SCAN_WORD, self.node.call("POST", "/v1/ocr", data=SCAN).text)
        document = self.node.json("POST", "/v1/ocr", files={"file": ("a.gif", SCAN)}, data={"format": "json"})
        page = document["pages"][0]
        self.assertEqual((document["source"], document["complete"]), ("a.gif", True))
        self.assertEqual([word["text"] for word in page["words"]], page["text"].split())
        for word in page["words"]:
            self.assertTrue(0 <= word["box"][0] < word["box"][2] <= page["width"], word)
        for kind in ("hocr", "alto"):
            body = self.node.call("POST", f"/v1/ocr?format={kind}", data=SCAN).content
            self.assertIn(SCAN_WORD.encode(), ElementTree.tostring(ElementTree.fromstring(body)))
        self.assertTrue(self.node.call("POST", "/v1/ocr?format=pdf", data=SCAN).content.startswith(b"%PDF"))
        self.assertEqual(self.node.json("GET", "/v1/batches"), batches)
        until("the files of the requests are gone", lambda: not list((self.node.data / "incoming").iterdir()))

    def test_a_long_file_is_one_document_with_every_page_in_order(self) -> None:
        book = self.book(self.node, self.folder, 9)
        pages = self.node.call("POST", "/v1/ocr", data=book).text.split("\f")
        self.assertEqual([NOTICE_WORD in page for page in pages], [False] * 8 + [True])
        job = self.node.upload("book", "book.pdf", book)
        self.assertEqual(self.node.final(f"/v1/jobs/{job}")["pages"], 9)
        self.assertEqual(self.node.call("GET", f"/v1/jobs/{job}/document").text.split("\f"), pages)
        self.assertEqual([item["id"] for item in self.node.json("GET", "/v1/jobs?batch=book")["items"]], [job])

    def test_bad_requests_get_problem_documents(self) -> None:
        call = self.node.call
        self.assert_problem(call("POST", "/v1/ocr", data=b"plain text, not a scan"), 415)
        self.assert_problem(call("POST", "/v1/ocr", data=DAMAGED), 422)
        self.assert_problem(call("POST", "/v1/ocr", data=b""), 422, "empty")
        self.assert_problem(call("POST", "/v1/ocr?langauge=deu", data=SCAN), 400, "langauge")
        self.assert_problem(call("POST", "/v1/ocr?psm=2", data=SCAN), 400, "psm")
        self.assert_problem(call("POST", "/v1/ocr?language=xyz", data=SCAN), 409, "xyz")
        self.assert_problem(call("POST", "/v1/ocr", files=[("file", ("a", SCAN)), ("file", ("b", SCAN))]), 400)
        cut = b'--b\r\nContent-Disposition: form-data; name="file"\r\n\r\n' + SCAN
        self.assert_problem(
            call("POST", "/v1/jobs", data=cut, headers={"Content-Type": "multipart/form-data; boundary=b"}),
            400,
            "closing boundary",
        )
        self.assert_problem(call("GET", "/v1/batches/none"), 404)
        self.assert_problem(call("GET", f"/v1/jobs/{'0' * 32}"), 404)
        self.assert_problem(call("GET", "/v1/ocr"), 405)

    def announce(self, stack: contextlib.ExitStack, byte_count: int, path: str = "/v1/ocr") -> socket.socket:
        """Sends the header of a request, and no body."""
        connection = stack.enter_context(socket.create_connection(("127.0.0.1", self.node.port), LIMIT_SECONDS))
        connection.sendall(
            f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {byte_count}\r\n"
            f"Expect: 100-continue\r\nAuthorization: Bearer {self.node.tokens['operator']}\r\n\r\n".encode()
        )
        return connection

    def test_oversized_bodies_and_overload_are_refused_before_the_body_is_sent(self) -> None:
        with contextlib.ExitStack() as stack:
            self.assertIn(b" 413 ", self.announce(stack, MAX_BYTES + 1).recv(16))
            admitted = 0
            while (answer := self.announce(stack, 1000).recv(4096)).startswith(b"HTTP/1.1 100 "):
                admitted += 1
            self.assertTrue(64 <= admitted <= 96, admitted)
            self.assertRegex(answer.decode(), r"(?is)^HTTP/1.1 429 .*retry-after: \d")
            self.assertTrue(self.node.call("GET", "/healthz").ok)
        until("the node takes files again", lambda: self.node.call("POST", "/v1/ocr", data=b"").status_code == 422)
        self.assert_problem(self.node.call("POST", "/v1/ocr", data=iter([bytes(MAX_BYTES), b"1"])), 413)

    def test_a_batch_is_not_final_while_an_upload_for_it_is_arriving(self) -> None:
        self.node.upload("arriving", "a.png", SCAN)
        self.node.final("/v1/batches/arriving")
        with contextlib.ExitStack() as stack:
            self.assertIn(b" 100 ", self.announce(stack, 1000, "/v1/jobs?batch=arriving").recv(16))
            self.assertFalse(self.node.json("GET", "/v1/batches/arriving", params={"wait": 1})["final"])
        self.assertEqual(self.node.final("/v1/batches/arriving")["state"], "succeeded")

    def test_a_route_without_a_body_ignores_no_arguments_in_one(self) -> None:
        for path, methods in self.node.json("GET", "/openapi.json")["paths"].items():
            target = filled(path)
            if "post" in methods and "requestBody" not in methods["post"]:
                self.assert_problem(self.node.call("POST", target, json={"failed": True}), 400, "no body")
                self.assert_problem(self.node.call("POST", target, json={}), 404)

    def test_overridden_parameters_cause_warnings(self) -> None:
        query = "name=other.gif&variables=textord_noise_hfract=0.1%0Atextord_noise_hfract=0.2"
        for route in "/v1/ocr?", "/v1/jobs?batch=overridden&":
            headers = str(self.node.call("POST", route + query, files={"file": ("1.gif", SCAN)}).headers)
            self.assertRegex(headers, "textord_noise_hfract was given more than once.*name has no effect")
        self.node.final("/v1/batches/overridden")

    def test_a_repeated_key_of_a_body_is_refused(self) -> None:
        body = '{"sources": ["/a:\\".png"], "sources": ["/b.png"]}'
        self.assert_problem(self.node.call("POST", "/v1/batches", data=body), 400, "given twice")

    def test_a_header_names_a_raw_upload_and_a_file_may_hold_an_option(self) -> None:
        named = {"Content-Disposition": 'attachment; filename="leaf.gif"'}
        self.assertIn("leaf.", self.node.call("POST", "/v1/jobs?batch=header", data=SCAN, headers=named).text)
        self.node.final("/v1/batches/header")
        files = {"file": ("1.gif", SCAN), "quality": ("quality.txt", "finest")}
        self.assert_problem(self.node.call("POST", "/v1/ocr", files=files), 400, "quality")

    def test_uploads_keep_their_folders_or_say_that_they_do_not(self) -> None:
        files = [("file", (f"v{n}/1.gif", SCAN)) for n in (1, 2)]
        self.assertIn("folders=true", self.node.json("POST", "/v1/jobs?batch=flat", files=files)["warnings"][0])
        self.node.final("/v1/batches/flat")
        self.node.json("POST", "/v1/jobs?batch=volumes&folders=true", files=files)
        self.node.upload("volumes", "../v3/1.gif", SCAN, folders="true")
        self.node.final("/v1/batches/volumes")
        names = [job["source"].split(".")[0] for job in self.node.json("GET", "/v1/jobs?batch=volumes")["items"]]
        self.assertCountEqual(names, [f"/uploads/v{n}/1" for n in (1, 2, 3)])
        self.node.run("export", "--batch", "volumes", "--join", "folder", "--to", self.folder / "volumes")
        self.assertCountEqual([path.stem for path in (self.folder / "volumes").rglob("*.txt")], ["v1", "v2", "v3"])

    def test_joined_uploads_are_ordered_by_their_own_names(self) -> None:
        for name, content in ("Scan.png", NOTICE), ("Scan 1.png", SCAN), ("Scan 1.png", SCAN + b" "):
            self.node.upload("ordered", name, content)
        self.node.final("/v1/batches/ordered")
        export = ("export", "--batch", "ordered", "--join", "folder", "--to", "ordered", "--data-dir", self.node.data)
        self.assertIn("several uploads are named", command(*export, cwd=self.folder).stderr)
        self.assertIn(NOTICE_WORD, (self.folder / "ordered/uploads.txt").read_text().split("\f")[0])

    def test_uploads_are_idempotent_and_never_replace_each_other(self) -> None:
        files = [("file", ("0001.png", SCAN)), ("file", ("0001.png", NOTICE))]
        first, again = (self.node.json("POST", "/v1/jobs", files=files) for _ in range(2))
        self.assertEqual((first["new"], again["new"], again["known"]), (2, 0, 2))
        self.assertEqual((first["batch"], first["jobs"]), (again["batch"], again["jobs"]))
        self.assertNotEqual(self.node.json("POST", "/v1/jobs?psm=7", files=files)["batch"], first["batch"])
        self.assertEqual(self.node.json("POST", "/v1/jobs", files=files)["batch"], first["batch"])
        self.assertEqual(self.node.final(f"/v1/batches/{first['batch']}")["state"], "succeeded")
        for job, word in zip(first["jobs"], (SCAN_WORD, NOTICE_WORD), strict=True):
            self.assertIn(word, self.node.call("GET", f"/v1/jobs/{job['id']}/document").text)
            self.assertIn(word, self.node.call("GET", f"/v1/jobs/{job['id']}/document?format=alto").text)

    def test_uploads_skip_what_a_folder_submission_skips_and_keep_their_names(self) -> None:
        files = {"a.gif": SCAN, "scan.001": SCAN, "Thumbs.db": b"x", "._a.gif": b"x", "notes.txt": b"", "README": b"x",
                 "@eaDir/a.gif": SCAN, "letter.docx": archive({"a.gif": SCAN})}
        for name, content in files.items():
            (self.folder / "shared/drop" / name).parent.mkdir(exist_ok=True)
            (self.folder / "shared/drop" / name).write_bytes(content)
        walked = self.node.json("POST", "/v1/batches", json={"sources": [f"{self.folder}/shared/drop"]})
        self.node.final(f"/v1/batches/{walked['batch']}")
        recognised = self.node.metric("ocr_pages_total")
        sent = self.node.json("POST", "/v1/jobs?batch=drop", files=[("file", file) for file in files.items()])
        self.assertEqual((sent["new"], sent["skipped"], len(sent["warnings"])), (walked["new"], walked["skipped"], 6))
        self.assert_problem(self.node.call("POST", "/v1/jobs?batch=drop&name=Thumbs.db", data=b"x"), 422, "skipped")
        self.assertEqual(self.node.final("/v1/batches/drop")["state"], "succeeded")
        self.assertEqual(self.node.metric("ocr_pages_total"), recognised, "deduplicated pages do not count")
        self.node.upload("drop", "a.gif", NOTICE)
        self.node.final("/v1/batches/drop")
        download = self.node.call("GET", "/v1/batches/drop/export?format=text").content
        with tarfile.open(fileobj=io.BytesIO(download)) as tar:
            names = {name for name in tar.getnames() if name.endswith(".txt")}
        self.assertLess({"uploads/a.gif.txt", "uploads/scan.001.txt"}, names)

    def test_a_dismissed_failure_keeps_its_reason_and_no_longer_fails_its_batch(self) -> None:
        for batch, options in (("dismiss", {}), ("dismiss-sink", {"sink": f"{self.folder}/sinks"})):
            first, _ = (self.node.upload(batch, name, DAMAGED, **options) for name in ("a.gif", "b.gif"))
            self.node.final(f"/v1/batches/{batch}")
            self.assertEqual(self.node.json("POST", f"/v1/jobs/{first}/cancel?failed=true"), {"changed": 1})
            self.assertEqual(self.node.final(f"/v1/batches/{batch}")["state"], "failed")
            self.assertEqual(self.node.run("cancel", "--batch", batch, "--failed"), "1 job dismissed\n")
            self.assertEqual(self.node.final(f"/v1/batches/{batch}")["state"], "succeeded")
            self.assertEqual(self.node.run("export", "--batch", batch, "--format", "pages").count("dismissed: "), 2)
            self.assert_problem(self.node.call("GET", f"/v1/jobs/{first}/document"), 409, "dismissed")
            self.assertEqual(self.node.json("POST", f"/v1/jobs/{first}/retry"), {"changed": 1})
            self.assertEqual(self.node.final(f"/v1/batches/{batch}")["state"], "failed")

    def test_search_review_and_redo_select_the_same_current_pages(self) -> None:
        def submit(name: str, content: bytes) -> None:
            (self.folder / "shared" / name).write_bytes(content)
            self.node.json("POST", "/v1/batches", json={"batch": "old", "sources": [f"{self.folder}/shared/{name}"]})
            self.node.final("/v1/batches/old")

        submit("kept.zip", archive({"1.gif": SCAN, "2.webp": NOTICE}))
        submit("replaced.zip", archive({f"{page}.gif": SCAN for page in range(9)}))
        kept, *_, part = map(json.loads, self.node.run("export", "--batch", "old").splitlines())
        submit("replaced.zip", b"garbage")
        hits = self.node.json("GET", f"/v1/search?batch=old&q={SCAN_WORD}&limit=1")["items"]
        self.assertEqual([hit["source"] for hit in hits], [kept["source"]])
        self.assertIn("earlier version", self.remote("show", part["job"], "--text").stderr)
        self.assertIn(kept["source"], self.node.run("jobs", "--batch", "old", "--below", "100", "--limit", "1"))
        worst = min(page["confidence"] for page in kept["page_results"])
        for below in ("100", f"{(worst + kept['confidence']) / 2:.3f}"):
            review = self.node.json("GET", f"/api/review?batch=old&below={below}")
            redo = json.loads(self.node.run("redo", "--batch=old", "--below", below, "--psm=6", "--dry-run", "--json"))
            self.assertEqual((len(review["jobs"]), review["more_count"], redo["batches"][0]["found"]), (1, 0, 1))

    def test_no_route_ignores_an_unknown_parameter(self) -> None:
        for path, methods in self.node.json("GET", "/openapi.json")["paths"].items():
            for method in methods if path.startswith("/v1/") else ():
                response = self.node.call(method, filled(path) + "?colour=1")
                self.assert_problem(response, 400, "colour")

    def test_only_a_whole_batch_is_exported_unless_the_caller_accepts_less(self) -> None:
        node, batch = self.node, "/v1/batches/Grüße 1"
        good = node.upload("Grüße 1", "good.gif", SCAN)
        node.final(batch)
        node.run("pause")
        self.addCleanup(node.run, "resume")
        bad = node.upload("Grüße 1", "bad.gif", DAMAGED)
        self.assertEqual(node.json("GET", batch)["state"], "running")
        self.assert_problem(node.call("GET", f"{batch}/export"), 409, "running")
        self.assert_problem(node.call("GET", f"/v1/jobs/{bad}/document"), 409)
        self.assertEqual(node.json("POST", f"/v1/jobs/{bad}/cancel"), {"changed": 1})
        self.assertEqual(node.final(f"/v1/jobs/{bad}")["state"], "cancelled")
        self.assertEqual(node.json("POST", f"{batch}/retry"), {"changed": 1})
        node.run("resume")
        self.assertEqual(node.final(batch)["state"], "failed")
        failed = node.json("GET", "/v1/jobs", params={"batch": "Grüße 1", "state": "failed"})["items"]
        self.assertEqual([(job["id"], job["error"]["code"]) for job in failed], [(bad, "undecodable")])
        self.assert_problem(node.call("GET", f"/v1/jobs/{bad}/document?partial=true"), 409, "undecodable")
        self.assert_problem(node.call("GET", f"{batch}/export?format=text"), 409, "1 failed")
        with tarfile.open(
            fileobj=io.BytesIO(node.call("GET", f"{batch}/export?format=text&partial=true").content)
        ) as tar:
            self.assertEqual(sum(name.endswith(".gif.txt") for name in tar.getnames()), 1)
        self.assertEqual(node.json("DELETE", batch), {"changed": 2})
        self.assert_problem(node.call("GET", f"/v1/jobs/{good}"), 404)

    def test_lists_come_in_pages_without_gaps_or_repeats(self) -> None:
        ids = [self.node.upload("pages", f"{number}.gif", SCAN) for number in range(5)]
        self.node.upload("pages too", "a.gif", SCAN)
        self.node.final("/v1/batches/pages")

        def listed(path: str, key: str) -> list[str]:
            page = self.node.json("GET", path, params={"limit": 2})
            found = [item[key] for item in page["items"]]
            while page["next"]:
                page = self.node.json("GET", path, params={"limit": 2, "cursor": page["next"]})
                found += [item[key] for item in page["items"]]
            return found

        self.assertEqual(listed("/v1/jobs?batch=pages", "id"), ids)
        self.assertCountEqual(listed(f"/v1/search?batch=pages&q={SCAN_WORD}", "job"), ids)
        self.assertEqual(
            listed("/v1/batches", "name"), [item["name"] for item in self.node.json("GET", "/v1/batches")["items"]]
        )

    def test_a_document_comes_from_the_sink_of_its_batch(self) -> None:
        job = self.node.upload("sunk", "a.gif", SCAN, sink=f"{self.folder}/sinks", outputs="words")
        self.assertEqual(self.node.final("/v1/batches/sunk")["state"], "succeeded")
        words = self.node.json("GET", f"/v1/jobs/{job}/document?format=json")["pages"][0]["words"]
        self.assertIn(SCAN_WORD, [word["text"] for word in words])

    def test_every_front_end_sees_an_unread_page_under_either_name_of_the_batch(self) -> None:
        self.node.upload("unread", "a.zip", archive({"1.gif": SCAN, "2.gif": DAMAGED}))
        self.node.json("POST", "/v1/batches/unread/webhooks", json={"url": self.allowed.url, "secret": "s" * 16})
        state = self.node.final("/v1/batches/unread")
        self.assertEqual((state["state"], state["jobs_with_unread_pages"]), ("failed", 1))
        self.assertEqual(json.loads(self.allowed.posts.get(timeout=LIMIT_SECONDS)[1])["data"]["state"], "failed")
        self.assertEqual([self.remote("wait", "--batch", name).returncode for name in ("unread", "unread#0")], [1, 1])
        self.assertEqual(self.remote("batch", "rm", "unread#0", "--yes").returncode, 0)

    def test_sources_without_a_file_are_refused(self) -> None:
        empty = self.folder / "shared" / "unmounted"
        empty.mkdir(parents=True)
        self.addCleanup(empty.rmdir)
        request = {"batch": "unmounted", "sources": [str(empty)]}
        self.assert_problem(self.node.call("POST", "/v1/batches", json=request), 422, "no file")
        self.assert_problem(self.node.call("GET", "/v1/batches/unmounted"), 404)

    def test_an_aborted_download_leaves_no_temporary_files(self) -> None:
        temporary = scratch(self.addCleanup)
        with mock.patch.dict(ENVIRONMENT, TMPDIR=str(temporary)):
            node = Node(scratch(self.addCleanup) / "n", self.addCleanup)
        # More than the buffers of a pipe and a socket hold.
        padding = stream("", random.Random(1).randbytes(16 << 20))
        node.upload("b", "a.pdf", scanned("anchor", padding), outputs="pdf-layer")
        node.final("/v1/batches/b")
        with node.call("GET", "/v1/batches/b/export?format=pdf", stream=True) as response:
            self.assertEqual(response.status_code, 200)
            self.assertTrue(any(temporary.iterdir()))
        until("the files are removed", lambda: not any(temporary.iterdir()))

    def test_tokens_and_origins_decide_who_may_do_what(self) -> None:
        def call(method: str, path: str, role: str = "operator", **headers: str) -> int:
            bearer = f"Bearer {self.node.tokens[role]}" if role in self.node.tokens else None
            return int(self.node.call(method, path, headers={"Authorization": bearer, **headers}).status_code)

        for path in ("/healthz", "/readyz", "/openapi.json"):
            self.assertEqual(call("GET", path, "nobody"), 200)
        self.assertEqual([call("GET", "/v1/batches", role) for role in ("nobody", "read")], [401, 200])
        self.assertEqual([call("POST", "/v1/ocr", role) for role in ("nobody", "read", "operator")], [401, 403, 422])
        self.assertEqual([call("POST", f"/v1/rpc/{name}", "read") for name in ("Submit", "Drain")], [403, 403])
        self.assertEqual([call("POST", f"/v1/rpc/{name}") for name in ("Keys", "StartWatches")], [403, 403])
        cookie = f"ocr_token_{self.node.port}={self.node.tokens['operator']}"
        self.assertEqual(call("POST", "/v1/ocr", "nobody", Cookie=cookie), 403)

    def test_callers_name_only_what_the_configuration_allows(self) -> None:
        shared, secret = f"{self.folder}/shared", f"{self.folder}/shared-not/secret.webp"
        Path(shared, "link").symlink_to(self.folder / "shared-not")
        for source in (
            secret,
            f"{shared}/../shared-not",
            f"{shared}/link/secret.webp",
            f"file://{secret}",
            "-",
            "shared",
            f"{self.other.url}/a.gif",
            f"{self.allowed.url}@{self.other.url[7:]}/a.gif",
            "s3://other/scans/",
            "s3://archive/scans-private/",
            "s3://archive/scans",
            "s3://archive/scans/../private/",
        ):
            self.assert_problem(self.node.call("POST", "/v1/batches", json={"sources": [source], "batch": "no"}), 403)
        for more in (
            {"sink": shared},
            {"sink": "s3://archive/scans"},
            {"webhook": {"url": self.other.url, "secret": "s" * 16}},
        ):
            self.assert_problem(
                self.node.call("POST", "/v1/batches", json={"sources": [shared], "batch": "no", **more}), 403
            )
        self.assertEqual(self.remote("submit", "--batch", "no", f"{self.other.url}/a.gif").returncode, 3)
        self.assertEqual(self.remote("submit", "--batch", "no", secret, "--sink", shared).returncode, 3)
        self.assert_problem(self.node.call("GET", "/v1/batches/no"), 404)

        Path(shared, "fine.gif").write_bytes(SCAN)
        Path(shared, "leak.webp").symlink_to(secret)
        sources = [shared, f"{self.allowed.url}/to?/same.gif", f"{self.allowed.url}/to?{self.other.url}/a.gif"]
        self.node.json("POST", "/v1/batches", json={"sources": sources, "batch": "named"})
        self.assertEqual(self.node.final("/v1/batches/named")["state"], "failed")
        jobs = self.node.json("GET", "/v1/jobs?batch=named")["items"]
        self.assertEqual(
            {job["source"]: job["state"] for job in jobs},
            {
                f"{shared}/fine.gif": "done",
                f"{shared}/leak.webp (not allowed)": "failed",
                sources[1]: "done",
                sources[2]: "failed",
            },
        )
        self.assertEqual(self.other.paths, [])

    def test_a_path_from_a_remote_command_is_never_read_on_the_node(self) -> None:
        late = self.folder / "late.webp"
        self.assertEqual(self.remote("submit", "--batch", "late", late).returncode, 1)
        late.write_bytes(NOTICE)
        job = self.node.json("GET", "/v1/jobs?batch=late")["items"][0]["id"]
        self.assertEqual(self.node.call("GET", f"/api/picture?job={job}").status_code, 404)

    def test_commands_work_from_outside_and_upload_their_files(self) -> None:
        scans = self.folder / "mine"
        (scans / "box").mkdir(parents=True)
        (scans / "a.gif").write_bytes(SCAN)
        (scans / "box/b.webp").write_bytes(NOTICE)
        self.node.run("pause")
        self.addCleanup(self.node.run, "resume")
        self.assertEqual(json.loads(self.remote("submit", "--json", "--batch", "mine", scans).stdout)["new"], 2)
        moved = scans.rename(self.folder / "moved")
        self.node.run("resume")
        self.assertEqual(self.remote("wait", "--batch", "mine", role="read").returncode, 0)
        self.assertIn("/mine/box/b.webp", self.remote("search", "--batch", "mine", NOTICE_WORD, role="read").stdout)
        self.assertEqual(json.loads(self.remote("status", "--json", role="read").stdout)["cluster"]["nodes_alive"], 1)
        self.assertEqual(
            self.remote("export", "--batch", "mine", "--format", "jsonl", role="read").stdout,
            self.node.run("export", "--batch", "mine", "--format", "jsonl"),
        )

        ran = self.remote("run", moved, "--to", "text")
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn(NOTICE_WORD, (self.folder / "text/box/b.webp.txt").read_text())
        (moved / "box/b.webp").write_bytes(SCAN)
        (moved / "large.png").write_bytes(bytes(MAX_BYTES + 1))
        ran = self.remote("run", moved, "--to", "text")
        self.assertEqual(ran.returncode, 1, ran.stderr)
        self.assertIn("max_bytes", ran.stderr)
        self.assertIn(SCAN_WORD, (self.folder / "text/box/b.webp.txt").read_text())

        self.assertIn("NODE_TOKEN", self.remote("status", role="nobody").stderr)
        self.assertIn("read-only", self.remote("submit", moved, role="read").stderr)
