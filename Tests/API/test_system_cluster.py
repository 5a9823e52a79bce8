"""The HTTP API while nodes die and leave."""

from __future__ import annotations

import base64
import hmac
import json
import subprocess
import sys

from api_nodes import (
    ENVIRONMENT,
    LIMIT_SECONDS,
    NOTICE,
    NOTICE_WORD,
    ROOT,
    SCAN,
    SCAN_WORD,
    APITest,
    Node,
    WebServer,
    command,
    scratch,
    until,
)

KEY = b"a key of some length"


class Cluster(APITest):
    def test_the_python_example_and_a_webhook_survive_the_node_that_took_the_uploads(self) -> None:
        folder = scratch(self.addCleanup)
        receiver = WebServer(self.addCleanup, failures=1)
        configuration = f'[api]\nwebhooks = ["{receiver.url}"]\n'
        first = Node(folder / "n1", self.addCleanup, configuration)
        others = [Node(folder / name, self.addCleanup, configuration, seed=first) for name in ("n2", "n3")]
        for node in (first, *others):
            until("the cluster has formed", lambda node=node: node.is_settled(3))  # type: ignore[misc]
        scans = folder / "scans"
        scans.mkdir()
        files = {f"{number}.gif": SCAN for number in range(6)} | {
            "notice.webp": NOTICE,
            "z.pdf": self.book(first, folder, 9),
        }
        for name, content in files.items():
            (scans / name).write_bytes(content)
        (scans / "Thumbs.db").write_bytes(b"not a scan")
        first.run("pause", "--cluster")

        example = subprocess.Popen(
            [
                sys.executable,
                ROOT / "packaging/python/submit_scans.py",
                scans,
                folder / "text",
                "b",
                *(node.url for node in (first, *others)),
            ],
            env=ENVIRONMENT,
            stderr=subprocess.PIPE,
        )
        self.addCleanup(example.kill)
        until(
            "all scans are uploaded",
            lambda: first.call("GET", "/v1/batches/b").json().get("jobs", {}).get("pending") == len(files),
        )
        first.json(
            "POST",
            "/v1/batches/b/webhooks",
            json={"url": f"{receiver.url}/ended", "secret": "whsec_" + base64.b64encode(KEY).decode()},
        )
        first.kill()
        others[0].run("resume", "--cluster")

        messages = example.communicate(timeout=LIMIT_SECONDS)[1]
        self.assertEqual(example.returncode, 0, messages)
        self.assertIn(b"skipped Thumbs.db", messages)
        texts = {path.stem: path.read_text() for path in (folder / "text").iterdir()}
        self.assertEqual(
            {name: (text.count(SCAN_WORD), text.count(NOTICE_WORD)) for name, text in texts.items()},
            dict.fromkeys(files, (1, 0)) | {"notice.webp": (0, 1), "z.pdf": (8, 1)},
        )

        self.assertEqual(others[1].call("GET", "/v1/batches/b/export").status_code, 200)

        (refused, _), (headers, body) = (receiver.posts.get(timeout=LIMIT_SECONDS) for _ in range(2))
        self.assertEqual(refused["webhook-id"], headers["webhook-id"])
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        self.assertEqual(
            headers["webhook-signature"], "v1," + base64.b64encode(hmac.digest(KEY, signed, "sha256")).decode()
        )
        self.assertEqual((json.loads(body)["data"]["name"], json.loads(body)["data"]["state"]), ("b", "succeeded"))

    def test_a_remote_drain_hands_over_uploads_and_a_webhook_outlasts_many_submissions(self) -> None:
        folder = scratch(self.addCleanup)
        receiver = WebServer(self.addCleanup)
        first = Node(folder / "n1", self.addCleanup, f'[api]\nwebhooks = ["{receiver.url}"]\n')
        first.run("pause", "--cluster")
        job = first.upload("b", "notice.webp", NOTICE)
        first.json("POST", "/v1/batches/b/webhooks", json={"url": receiver.url, "secret": KEY.decode()})
        # More than the 64 finished submissions that a batch remembers.
        for number in range(70):
            first.upload("b", f"{number}.gif", SCAN)
        second = Node(folder / "n2", self.addCleanup, seed=first)
        until("the cluster has formed", lambda: second.call("GET", "/v1/batches/b").ok)

        drain = command("drain", "--server", first.url, "--allow-fewer-replicas", "--deadline", "4m", cwd=folder)
        self.assertEqual(drain.returncode, 0, drain.stdout + drain.stderr)
        self.assertIn("safe to terminate", drain.stdout)
        self.assertEqual(first.process.wait(LIMIT_SECONDS), 0)
        second.run("resume", "--cluster")
        self.assertEqual(json.loads(receiver.posts.get(timeout=LIMIT_SECONDS)[1])["data"]["jobs"]["done"], 71)
        self.assertIn(NOTICE_WORD, second.call("GET", f"/v1/jobs/{job}/document").text)

        # This node has no tokens: only the origin keeps a web page out.
        for headers in (
            {"Origin": "http://other.invalid"},
            {"Origin": "null"},
            {"Sec-Fetch-Site": "cross-site"},
            {"Host": "other.invalid"},
        ):
            self.assert_problem(second.call("POST", "/v1/ocr", data=SCAN, headers=headers), 403)
            self.assert_problem(second.call("DELETE", "/v1/batches/b", headers=headers), 403)
