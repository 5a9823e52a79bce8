"""A drained node takes nothing with it that is still needed: no source file and no running request."""

from __future__ import annotations

import http.client
import os
from functools import partial

from api_nodes import LIMIT_SECONDS, SCAN, SCAN_WORD, APITest, Node, command, scratch, until
from documents import WORDS, archive, image, words_of


class Drain(APITest):
    def test_owed_pdfs_and_later_parts_keep_their_originals_through_two_drains(self) -> None:
        folder = scratch(self.addCleanup)
        scans, blocker = folder / "scans", folder / "sink/b/pdf"
        scans.mkdir()
        blocker.parent.mkdir(parents=True)
        blocker.symlink_to("unmounted")
        first = Node(folder / "first", self.addCleanup)
        submit = ["submit", str(scans), "--batch", "b", "--sink", str(folder / "sink"), "--outputs", "pdf-layer"]
        (scans / "owed.png").write_bytes(image("anchor"))
        (scans / "shared.png").write_bytes(image("barrel"))
        first.run(*submit)
        until("both are recognised", lambda: first.json("GET", "/v1/batches/b")["jobs"]["done"] == 2)
        first.run("pause", "--cluster")
        (scans / "split.zip").write_bytes(archive({f"{page:02}.png": image(word) for page, word in enumerate(WORDS)}))
        first.run(*submit)
        # With another modification time, the other nodes do not take these for the same files.
        private = [scans / "owed.png", scans / "split.zip"]
        for file in private:
            os.utime(file, (1, 1))

        second = Node(folder / "second", self.addCleanup, seed=first)
        until("they are a cluster", lambda: second.is_settled(2))
        forecast = command("drain", "--dry-run", "--allow-fewer-replicas", "--data-dir", first.data, cwd=folder)
        self.assertEqual((forecast.returncode, "2 files are readable only" in forecast.stdout), (3, True), forecast)
        first.run("drain", "--allow-fewer-replicas", "--deadline", "4m")
        for file in private:
            file.unlink()
        third = Node(folder / "third", self.addCleanup, seed=second)
        until("they are a cluster", lambda: third.is_settled(2))
        second.run("drain", "--allow-fewer-replicas", "--deadline", "4m")
        self.assertEqual([node.process.wait(LIMIT_SECONDS) for node in (first, second)], [0, 0])

        blocker.unlink()
        third.run("resume", "--cluster")
        third.run("wait", "--timeout", "4m")
        self.assertEqual([words_of(file) for file in sorted(blocker.rglob("*.pdf"))], [["anchor"], ["barrel"], WORDS])

    def counts_a_request(self, node: Node) -> bool:
        forecast = command("drain", "--dry-run", "--allow-fewer-replicas", "--data-dir", node.data, cwd=node.folder)
        return forecast.returncode == 3 and "running requests: 1; NOT safe" in forecast.stdout

    def test_a_drain_is_refused_during_a_stop(self) -> None:
        node = Node(scratch(self.addCleanup), self.addCleanup)
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=LIMIT_SECONDS)
        self.addCleanup(connection.close)
        connection.request("POST", "/v1/ocr", SCAN[:10], {"Content-Length": str(len(SCAN))})
        until("the dry run counts the request", partial(self.counts_a_request, node))
        node.run("drain", "--restart", "--deadline", "4m", "--detach")
        self.assertRaisesRegex(AssertionError, " 3 .*already stopping", node.run, "drain", "--detach")
        connection.send(SCAN[10:])
        self.assertEqual(node.process.wait(LIMIT_SECONDS), 0)

    def test_a_drain_waits_for_a_request_whose_file_is_still_arriving(self) -> None:
        folder = scratch(self.addCleanup)
        first = Node(folder / "first", self.addCleanup)
        second = Node(folder / "second", self.addCleanup, seed=first)
        until("they are a cluster", lambda: second.is_settled(2))
        # The second is the last node, which stops instead of handing anything over.
        for node in (first, second):
            connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=LIMIT_SECONDS)
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/ocr", SCAN[:10], {"Content-Length": str(len(SCAN))})
            until("the dry run counts the request", partial(self.counts_a_request, node))
            node.run("drain", "--allow-fewer-replicas", "--deadline", "4m", "--detach")
            self.assert_problem(node.call("POST", "/v1/ocr", data=SCAN), 503)
            connection.send(SCAN[10:])
            self.assertIn(SCAN_WORD, connection.getresponse().read().decode())
            self.assertEqual(node.process.wait(LIMIT_SECONDS), 0)
