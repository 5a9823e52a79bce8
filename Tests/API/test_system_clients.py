"""The API as other people's programs use it: a generated client, webhook libraries, .NET and load balancers."""

from __future__ import annotations

import base64
import contextlib
import http.client
import importlib
import io
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import time
from datetime import datetime
from pathlib import Path
from typing import Any

from standardwebhooks import Webhook

from api_nodes import (
    BINARY,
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
from documents import archive


class Clients(APITest):
    folder: Path
    node: Node
    receiver: WebServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = scratch(cls.addClassCleanup)
        cls.receiver = WebServer(cls.addClassCleanup)
        (cls.folder / "ocr-node").symlink_to(BINARY)
        cls.node = Node(
            cls.folder / "n",
            cls.addClassCleanup,
            f'[api]\nsources = ["{cls.receiver.url}"]\nwebhooks = ["{cls.receiver.url}"]\n',
            has_tokens=True,
            program=cls.folder / "ocr-node",
        )

    def generate_client(self) -> None:
        """Makes the package `generated` importable."""
        # The hooks only format the code.
        (self.folder / "generator.json").write_text('{"post_hooks": []}')
        ran = subprocess.run(
            [
                Path(sys.executable).with_name("openapi-python-client"),
                *("generate", "--url", f"{self.node.url}/openapi.json", "--config", "generator.json"),
                *("--meta", "none", "--output-path", "generated", "--fail-on-warning"),
            ],
            cwd=self.folder,
            env=ENVIRONMENT,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        sys.path.append(str(self.folder))
        self.addCleanup(sys.path.remove, str(self.folder))

    def test_a_client_from_openapi_python_client_can_use_every_operation(self) -> None:
        self.generate_client()
        package, models, types = (importlib.import_module(f"generated{name}") for name in ("", ".models", ".types"))
        client = package.AuthenticatedClient(
            self.node.url,
            self.node.tokens["operator"],
            raise_on_unexpected_status=True,
            httpx_args={"trust_env": False},
        )
        self.addCleanup(client.get_httpx_client().close)
        unused = {path.stem for path in (self.folder / "generated/api/default").glob("[a-z]*.py")}

        def call(operation: str, *path: str, **arguments: Any) -> Any:
            unused.discard(operation)
            module = importlib.import_module(f"generated.api.default.{operation}")
            return module.sync(*path, client=client, **arguments)

        def file(content: bytes, name: str | None = None) -> Any:
            return types.File(io.BytesIO(content), name)

        self.assertIn(SCAN_WORD, call("recognise", body=file(SCAN)).payload.read().decode())
        for kind in set(models.RecogniseFormat) - {models.RecogniseFormat.TABLES}:
            document = call("recognise", body=file(SCAN), format_=kind).payload.read()
            self.assertIn(b"%PDF" if kind == "pdf" else SCAN_WORD.encode(), document, kind)
        document = call("recognise_json", body=models.RecogniseJsonFilesBody(file(SCAN, "a.gif")), language="eng+deu")
        self.assertEqual((document.source, document.complete), ("a.gif", True))
        self.assertIn(SCAN_WORD, [word.text for word in document.pages[0].words])
        self.assertEqual(call("recognise", body=file(b"no scan")).code, "unsupported-format")

        outputs = [models.UploadOutputsItem(name) for name in ("text", "hocr", "pdf-layer")]
        form = models.UploadFilesBody([file(SCAN, "a.gif"), file(NOTICE, "b.webp")])
        first, second = (job.id for job in call("upload", body=form, batch="a b", outputs=outputs).jobs)
        until("the batch is final", lambda: call("get_batch", "a b", wait=30).final)
        self.assertEqual(call("get_job", first).state, "done")
        self.assertIn(NOTICE_WORD, call("get_document", second).payload.read().decode())
        self.assertIn(SCAN_WORD, call("get_document_json", first).pages[0].text)
        for kind, mark in (("hocr", b"ocr_page"), ("pdf", b"%PDF")):
            self.assertIn(mark, call("get_document", first, format_=models.GetDocumentFormat(kind)).payload.read())
        self.assertEqual([json.loads(row)["job"] for row in call("export_batch", "a b").payload], [first, second])
        with tarfile.open(fileobj=call("export_batch", "a b", format_=models.ExportBatchFormat.TEXT).payload) as tar:
            self.assertEqual(sum(name.endswith(".txt") for name in tar.getnames()), 2)
        self.assertEqual([job.id for job in call("list_jobs", batch="a b").items], [first, second])
        self.assertIn("a b", [batch.name for batch in call("list_batches").items])
        self.assertEqual([hit.job for hit in call("search", q=NOTICE_WORD, batch="a b").items], [second])
        manifest = call("get_manifest", models.GetManifestScope.BATCH, "a b")
        self.assertEqual(len(json.load(manifest.payload)["items"]), 2)
        hits = call("search_manifest", models.SearchManifestScope.BATCH, "a b", q=NOTICE_WORD)
        self.assertTrue(json.load(hits.payload)["resources"])
        self.assertEqual(call("list_lines", first, "1").lines[0].text, SCAN_WORD)
        for operation, body, texts in (
            ("correct_line", models.CorrectLineBody("one"), ["one"]),
            ("insert_line", models.InsertLineBody("two"), ["one", "two"]),
            ("restore_line", models.RestoreLineBody(), [SCAN_WORD, "two"]),
        ):
            self.assertEqual([line.text for line in call(operation, first, "1", "1", body=body).lines], texts)
        for operation, name in (
            ("retry_job", first),
            ("cancel_job", first),
            ("retry_batch", "a b"),
            ("cancel_batch", "a b"),
        ):
            self.assertEqual(call(operation, name).changed, 0)
        webhook = models.AddWebhookBody(self.receiver.url, "whsec_" + "A" * 32)
        self.assertEqual(call("add_webhook", "a b", body=webhook).files, 2)
        event = models.Event.from_dict(json.loads(self.receiver.posts.get(timeout=LIMIT_SECONDS)[1]))
        self.assertEqual(event.data.state, "succeeded")
        self.assertEqual(call("delete_batch", "a b").changed, 2)
        self.assertEqual(call("submit_sources", body=models.SubmitSourcesBody([f"{self.receiver.url}/a.gif"])).new, 1)
        self.assertEqual([call(probe).status for probe in ("health", "readiness")], ["ok", "ok"])
        self.assertEqual(unused, set())

    def test_every_form_of_webhook_secret_verifies_as_it_did_and_in_the_reference_library(self) -> None:
        self.node.upload("hooks", "a.gif", SCAN)
        encoded = base64.b64encode(bytes(range(200, 232))).decode()
        # With what a receiver may give to the library, which takes bytes as the key itself.
        secrets: dict[str, list[str | bytes]] = {f"whsec_{encoded}": [f"whsec_{encoded}"]}
        unpadded = f"whsec_{encoded.rstrip('=')}"
        secrets[unpadded] = [unpadded.encode(), unpadded]
        for secret in (encoded, encoded.rstrip("="), "5a" * 32, "correct horse, battery staple", "whsec_not-base64!"):
            secrets[secret] = [secret.encode()]
        for secret, keys in secrets.items():
            with self.subTest(secret):
                start = time.time()
                response = self.node.call(
                    "POST", "/v1/batches/hooks/webhooks", json={"url": self.receiver.url, "secret": secret}
                )
                self.assertEqual(response.status_code, 202)
                self.assertEqual("OCR-Warning" in response.headers, secret != f"whsec_{encoded}")
                headers, body = self.receiver.posts.get(timeout=LIMIT_SECONDS)
                self.assertEqual(len(headers["webhook-signature"].split()), len(keys))
                for key in keys:
                    event = Webhook(key).verify(body, headers)
                    self.assertTrue(start - 1 <= datetime.fromisoformat(event["timestamp"]).timestamp() <= time.time())

    def test_a_webhook_is_given_up_at_status_410_and_a_submission_warns_of_its_secret(self) -> None:
        webhook = {"url": f"{self.receiver.url}/gone", "secret": "5a" * 32}
        receipt = self.node.json(
            "POST", "/v1/batches", json={"sources": [f"{self.receiver.url}/b.gif"], "webhook": webhook}
        )
        self.assertIn("raw bytes", receipt["warnings"][0])
        self.receiver.posts.get(timeout=LIMIT_SECONDS)
        log = self.node.folder / "log"
        until("the failure is logged", lambda: "status 410" in log.read_text())
        self.assertIn("failed permanently", log.read_text())

    def test_a_variable_that_is_joined_to_a_flag_by_a_comma_is_refused(self) -> None:
        query = {"variables": "preserve_interword_spaces=1,tessedit_char_blacklist=e"}
        self.assertEqual(self.node.call("POST", "/v1/ocr", params=query, data=SCAN).status_code // 100, 4)
        query = {"variables": "preserve_interword_spaces=1\ntessedit_char_blacklist=e"}
        self.assertRegex(self.node.call("POST", "/v1/ocr", params=query, data=SCAN).text, r"^Lighthous[^e]")

    def test_a_request_fails_if_no_worker_can_start(self) -> None:
        folder = scratch(self.addCleanup)
        program = Path(shutil.copy(BINARY, folder))
        node = Node(folder / "stuck", self.addCleanup, program=program)
        program.chmod(0o600)
        response = node.call("POST", "/v1/ocr", data=SCAN)
        self.assertEqual((response.status_code, "no worker can be started" in response.text), (503, True))

    def test_a_request_waits_for_another_worker_if_its_own_cannot_start(self) -> None:
        folder = scratch(self.addCleanup)
        program = Path(shutil.copy(BINARY, folder))
        node = Node(folder / "lame", self.addCleanup, program=program, workers=2)

        def resident_sizes() -> dict[int, int]:
            """Of the workers that have entered their sandbox, by process ID."""
            sizes = {}
            for file in Path("/proc").glob("[0-9]*/status"):
                with contextlib.suppress(OSError):
                    status = {name: value for name, *value in map(str.split, file.read_text().splitlines())}
                    if (status["PPid:"], status["NoNewPrivs:"]) == ([str(node.process.pid)], ["1"]):
                        sizes[int(file.parent.name)] = int(status["VmRSS:"][0])
            return sizes

        self.assertIn(SCAN_WORD, node.call("POST", "/v1/ocr", data=SCAN).text)
        until("the queue and the API have two workers each", lambda: len(resident_sizes()) == 4)
        # The next request goes to the slot of the last one, whose worker alone holds a model.
        sizes = resident_sizes()
        used = max(sizes, key=sizes.__getitem__)
        program.chmod(0o600)
        os.kill(used, signal.SIGKILL)
        until("the worker is gone", lambda: not Path(f"/proc/{used}").exists())
        response = node.call("POST", "/v1/ocr", data=NOTICE)
        self.assertEqual((response.status_code, NOTICE_WORD in response.text), (200, True), response.text)

    def test_a_plus_in_a_path_is_no_space(self) -> None:
        for batch in ("deu eng", "deu+eng"):
            self.node.json("POST", "/v1/jobs", params={"batch": batch}, files={"file": ("a.gif", SCAN)})
        for written, name in (("deu+eng", "deu+eng"), ("deu%2Beng", "deu+eng"), ("deu%20eng", "deu eng")):
            self.assertEqual(self.node.json("GET", f"/v1/batches/{written}")["name"], name)

    def test_a_caller_who_sends_all_before_reading_gets_its_refusal(self) -> None:
        # As urllib does, with more than the sockets' buffers hold.
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=LIMIT_SECONDS)
        self.addCleanup(connection.close)
        connection.request("POST", "/v1/ocr?unknown=1", bytes(48 << 20), {"Connection": "close"})
        self.assertIn(connection.getresponse().status, (400, 401))

    def test_file_names_from_dotnet_keep_their_letters(self) -> None:
        word = '"=?utf-8?B?TcO8bGxlci5naWY=?="'
        for parameters, name in (
            (f"filename={word}; filename*=utf-8''M%C3%BCller.gif", "Müller.gif"),
            (f"filename={word}", "Müller.gif"),
            ("filename*=ISO-8859-1'de'..%2FM%FCller.gif; filename=Mueller.gif", "Müller.gif"),
            ("filename=plain.gif; filename*=utf-8''%FF.gif", "plain.gif"),
        ):
            form = (
                f"--b\r\nContent-Disposition: form-data; name=file; {parameters}\r\n\r\n".encode() + SCAN + b"\r\n--b--"
            )
            headers = {"Content-Type": 'multipart/form-data; boundary="b"'}
            self.assertEqual(self.node.json("POST", "/v1/ocr?format=json", data=form, headers=headers)["source"], name)

    def test_parameters_are_accepted_as_people_write_them(self) -> None:
        document = self.node.json("POST", "/v1/ocr?format=json&language=deu+eng", data=SCAN)
        self.assertEqual(document["pages"][0]["language"], "deu+eng")
        self.assertIn(SCAN_WORD, self.node.call("POST", "/v1/ocr?format=txt", data=SCAN).text)
        form = {"outputs": ["alto", "tsv"]}
        self.node.json(
            "POST", "/v1/jobs?batch=lists&outputs=text,hocr&language=deu+eng", files={"file": SCAN}, data=form
        )
        (batch,) = (batch for batch in self.node.json("GET", "/v1/batches")["items"] if batch["name"] == "lists")
        self.assertEqual((set(batch["outputs"]), batch["language"]), ({"text", "hocr", "alto", "tsv"}, "deu+eng"))
        self.assert_problem(self.node.call("POST", "/v1/ocr?psm=6&psm=7", data=SCAN), 400, "twice")
        response = self.node.call("POST", "/v1/ocr", data=SCAN, headers={"Accept": "application/octet-stream"})
        self.assertEqual(response.headers["Content-Type"], "application/octet-stream")

    def test_a_form_has_room_for_its_fields_beside_1000_files(self) -> None:
        files = [("file", (f"{number}.gif", b"GIF")) for number in range(1001)]
        # The unknown field shows that the whole form was read, without 1,000 uploads being stored.
        self.assert_problem(self.node.call("POST", "/v1/jobs", files=files[:1000], data={"x": "1"}), 400, "`x`")
        self.assert_problem(self.node.call("POST", "/v1/jobs", files=files), 413, "1000 files")

    def test_probes_answer_head_and_the_connection_stays_usable(self) -> None:
        for path, status in (("/healthz", 200), ("/readyz", 200), ("/openapi.json", 200), ("/", 200), ("/v1/ocr", 405)):
            head, get = self.node.call("HEAD", path), self.node.call("GET", path)
            self.assertEqual((head.status_code, get.status_code), (status, status), path)
            self.assertEqual(head.headers["Content-Length"], str(len(get.content)))

    def test_a_batch_counts_its_files_apart_from_their_parts(self) -> None:
        self.node.upload("parts", "a.gif", SCAN)
        self.node.upload("parts", "book.zip", archive({f"{page}.gif": SCAN for page in range(9)}))
        state = self.node.final("/v1/batches/parts")
        parts = state["jobs"]["done"]
        self.assertEqual((state["files"], state["summary"]), (2, f"2 files in {parts} parts: {parts} done, 0 failed"))

    def test_a_new_node_describes_itself(self) -> None:
        node = Node(scratch(self.addCleanup) / "node", self.addCleanup)
        with self.subTest("links"):
            self.assertIn(f"read-only: {node.url}/?token=", node.run("http-token"))
        with self.subTest("no results"):
            self.assertIn("the cluster has no batches: safe", node.run("drain", "--cluster", "--dry-run"))
        node.run("pause")
        node.upload("one", "a.gif", SCAN)
        self.assertIn("removed with 1 job\n", node.run("batch", "rm", "one", "--yes"))

    def test_hints_name_the_program_as_it_is_installed(self) -> None:
        self.assertIn("ocr-node batches", self.node.call("GET", "/v1/batches/none").json()["hint"])
        for path, accepted in (("/v1/batches", "*/*"), ("/api/overview", "*/*"), ("/", "text/html")):
            response = self.node.call("GET", path, headers={"Authorization": None, "Accept": accepted})
            self.assertIn("ocr-node http-token", response.text)
        self.node.upload("hint", "a.gif", SCAN)
        response = self.node.call("POST", "/v1/jobs?batch=hint&name=a.gif&language=deu", data=SCAN)
        for warning in (response.headers["OCR-Warning"], response.json()["warnings"][0]):
            self.assertIn("ocr-node relabel", warning)

    def test_recognitions_are_counted_by_status_with_their_pages_and_durations(self) -> None:
        def counts() -> list[float]:
            names = ("pages_total", "recognition_seconds_count", 'recognition_seconds_bucket{le="180"}')
            return [self.node.request_count("recognise", status) for status in (200, 400, 401, 415)] + [
                self.node.metric(f"ocr_api_{name}") for name in names
            ]

        before = counts()
        self.node.call("POST", "/v1/ocr", data=archive({"1.gif": SCAN, "2.gif": SCAN}))
        self.node.call("POST", "/v1/ocr?psm=99", data=SCAN)
        self.node.call("POST", "/v1/ocr", headers={"Authorization": None})
        self.node.call("POST", "/v1/ocr", data=b"no scan")
        self.assertEqual([now - then for now, then in zip(counts(), before, strict=True)], [1, 1, 1, 1, 2, 1, 1])

    def test_commands_take_txt_for_text_and_warn_of_an_extension_without_a_format(self) -> None:
        def remote(*arguments: str) -> subprocess.CompletedProcess[str]:
            ran = command(
                *arguments, cwd=self.folder, NODE_SERVER=self.node.url, NODE_TOKEN=self.node.tokens["operator"]
            )
            self.assertEqual(ran.returncode, 0, ran.stderr)
            return ran

        (self.folder / "a.gif").write_bytes(SCAN)
        self.assertIn("a.docx will be plain text", remote("run", "a.gif", "-o", "a.docx").stderr)
        self.assertIn(SCAN_WORD, (self.folder / "a.docx").read_text())
        self.assertNotIn("warning", remote("run", "a.gif", "-o", "a.md", "--format", "txt").stderr)
        self.assertIn(SCAN_WORD, (self.folder / "a.md").read_text())
        self.node.upload("txt", "a.gif", SCAN)
        self.node.final("/v1/batches/txt")
        remote("export", "--batch", "txt", "--format", "txt", "-o", "texts")
        self.assertEqual(len(list((self.folder / "texts").rglob("*.txt"))), 1)
