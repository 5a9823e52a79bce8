"""What other users of a machine, the recipients of documents, and paid engines do not get."""

from __future__ import annotations

import http.client
import json
import os
import socket
import stat
from pathlib import Path

from api_nodes import LIMIT_SECONDS, SCAN, SCAN_WORD, Node, WebServer
from documents import DocumentTest

STRANGER = 65534


def ask(user: int, port: int, path: str, host: str = "127.0.0.1", **headers: str) -> int:
    """The status of a GET over a socket that belongs to `user`."""
    os.seteuid(user)
    try:
        own = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    finally:
        os.seteuid(0)
    with own:
        own.settimeout(LIMIT_SECONDS)
        own.connect((host, port))
        connection = http.client.HTTPConnection("localhost")
        connection.sock = own
        connection.request("GET", path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        return connection.getresponse().status


def modes(folder: Path, pattern: str = "**/*") -> set[int]:
    return {stat.S_IMODE(path.stat().st_mode) for path in folder.glob(pattern)}


class Privacy(DocumentTest):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.write("in/box/a.gif", SCAN)

    def test_other_users_need_a_token_except_for_probes_and_metrics(self) -> None:
        port, token = self.node.port, json.loads(self.ocr("http-token", "--json").stdout)["read"]
        for path in "/", "/api/overview", "/v1/batches":
            self.assertEqual([ask(user, port, path) for user in (0, STRANGER)], [200, 401], path)
            self.assertEqual(ask(STRANGER, port, path, Authorization=f"Bearer {token}"), 200)
            self.assertEqual(ask(0, port, path, X_Forwarded_For="192.0.2.1"), 401)
        self.assertEqual([ask(user, port, "/", "::ffff:127.0.0.1") for user in (0, STRANGER)], [200, 401])
        self.assertEqual([ask(STRANGER, port, path) for path in ("/healthz", "/readyz", "/metrics")], [200] * 3)

    def test_files_are_private_unless_their_folder_is_shared(self) -> None:
        for name, mode in ("sink", 0o755), ("plain", 0o755), ("shared", 0o2775):
            (self.folder / name).mkdir()
            (self.folder / name).chmod(mode)
        self.rows("in", "--sink", self.folder / "sink")
        for name in "plain", "shared":
            self.ocr("run", "in", "--to", f"{name}/run")
            for output in "a.jsonl", "a.sqlite", "tree/":
                self.ocr("export", *self.batch, "-o", f"{name}/{output}")
        self.assertEqual(modes(self.folder / "plain"), {0o600, 0o700})
        self.assertEqual(modes(self.folder / "shared"), {0o640, 0o2750})
        self.assertEqual(modes(self.folder / "sink"), {0o640, 0o750})
        (self.folder / "served").mkdir()
        (self.folder / "served").chmod(0o2750)
        self.ocr("export", *self.batch, "-o", "served/")
        self.assertEqual(modes(self.folder, "served") | modes(self.folder / "served"), {0o640, 0o2750})
        self.write("shared/ocr.backup.partial", b"of an interrupted backup")
        self.ocr("backup", "shared/ocr.backup")
        self.assertEqual(modes(self.folder, "shared/ocr.backup"), {0o600})

    def test_documents_do_not_name_the_folders_of_the_machine(self) -> None:
        self.write("in/b.gif", SCAN)
        self.ocr("run", "in", "--to", "out", "--format", "alto,hocr")
        self.assertIn("<fileName>a.gif</fileName>", (self.folder / "out/box/a.gif.alto.xml").read_text())
        self.assertNotIn(str(self.folder), (self.folder / "out/box/a.gif.hocr").read_text())
        self.assertIn("<!-- source: box/a.gif -->", self.ocr("run", "in", "--format", "markdown").stdout)

    def test_passwords_of_rejected_urls_are_in_no_output(self) -> None:
        urls = [f"{scheme}://clerk:hush@127.0.0.1/a.gif" for scheme in ("ftp", "HTTP")]
        self.write("list.csv", "\n".join(["source", "in/box/a.gif", *urls, ""]).encode())
        said = self.ocr("submit", "--manifest", "list.csv", *self.batch, status=1).stderr
        said += self.ocr("submit", urls[0], status=3).stderr
        self.ocr("wait", *self.batch, status=1)
        said += self.ocr("export", *self.batch, "--allow-failed").stdout + (self.node.folder / "log").read_text()
        self.assertIn("ftp://127.0.0.1/a.gif", said)
        self.assertNotIn("hush", said)

    def test_the_api_answers_with_the_job_of_a_url_and_not_with_its_password(self) -> None:
        server = WebServer(self.addCleanup)
        node = Node(self.folder / "n", self.addCleanup, f'[api]\nsources = ["{server.url}"]\n')
        url = server.url + "/a.gif"
        [job] = node.json("POST", "/v1/batches", json={"sources": [url.replace("//", "//clerk:hush@")]})["jobs"]
        self.assertEqual([job["source"], node.json("GET", f"/v1/jobs/{job['id']}")["source"]], [url, url])

    def test_an_edited_output_file_is_kept(self) -> None:
        self.ocr("run", "in", "-o", "all.txt")
        self.write("in/b.gif", SCAN)
        self.ocr("run", "in", "-o", "all.txt")
        self.assertEqual(list(self.folder.glob("all.txt?*")), [])
        self.write("all.txt", b"corrected")
        self.assertIn("all.txt~", self.ocr("run", "in", "-o", "all.txt").stderr)
        self.assertEqual((self.folder / "all.txt~").read_text(), "corrected")
        self.assertIn(SCAN_WORD, (self.folder / "all.txt").read_text())
