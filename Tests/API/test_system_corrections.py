"""Corrections in a cluster that loses a node, in a sink, and as training material."""

from __future__ import annotations

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from api_nodes import Node, command, scratch, until
from documents import WORDS, archive, image, tool
from unusual_typeface import missed_words, write_pages


def lines(job: str, page: int = 1) -> str:
    return f"/v1/jobs/{job}/pages/{page}/lines"


class CorrectionsInACluster(unittest.TestCase):
    def test_two_people_win_and_a_lost_node_loses_nothing(self) -> None:
        folder = scratch(self.addCleanup)
        nodes = [Node(folder / "n0", self.addCleanup)]
        nodes += [Node(folder / name, self.addCleanup, seed=nodes[0]) for name in ("n1", "n2")]
        until("the cluster has settled", lambda: all(node.is_settled(3) for node in nodes))
        jobs = [nodes[0].upload("b", f"{word}.png", image(word)) for word in WORDS[:4]]
        nodes[0].final("/v1/batches/b")

        def correct(number: int) -> None:
            for job in jobs:
                nodes[number].json("PUT", f"{lines(job)}/{number}", json={"text": f"line {number}"})

        with ThreadPoolExecutor() as pool:
            list(pool.map(correct, (1, 2)))
        nodes[1].kill()
        export = ("export", "--batch", "b", "--data-dir", nodes[0].data)

        def texts() -> list[str]:
            return [json.loads(row)["text"] for row in command(*export, cwd=folder).stdout.splitlines()]

        until("every page has both corrections", lambda: texts() == ["line 1\nline 2\n"] * len(jobs))

    def test_a_new_cluster_resumes_corrections_from_the_sink(self) -> None:
        folder = scratch(self.addCleanup)
        (folder / "sink").mkdir()
        (folder / "book.zip").write_bytes(archive({f"{n}.png": image(word) for n, word in enumerate(WORDS[:9])}))
        submit = ("submit", folder / "book.zip", "--batch", "b", "--sink", folder / "sink", "--outputs", "pdf-layer")
        for name, page in (("first", 6), ("second", 1)):
            node = Node(folder / name, self.addCleanup)
            node.run(*submit)
            node.run("wait", "--batch", "b")
            job = node.json("GET", "/v1/jobs", params={"batch": "b"})["items"][0]["id"]
            node.json("PUT", f"{lines(job, page)}/1", json={"text": f"Nowak {name}"})
            self.assertEqual(len(node.run("search", "Nowak", "--json").splitlines()), 1 if name == "first" else 2)
            if name == "second":
                node.run("wait", "--batch", "b")
                self.assertEqual(command("search", WORDS[5], "--data-dir", node.data, cwd=folder).returncode, 1)
            node.kill()
        exported = command("export", "--from", folder / "sink", "--batch", "b", cwd=folder)
        text = "".join(json.loads(row)["text"] for row in exported.stdout.splitlines())
        layer = tool("pdftotext", next((folder / "sink").rglob("*.pdf")), "-").decode()
        self.assertEqual([re.findall(r"Nowak (\w+)", found) for found in (text, layer)], [["second", "first"]] * 2)

    def test_review_correct_adapt_redo(self) -> None:
        folder = scratch(self.addCleanup)
        node = Node(folder, self.addCleanup, f'[ocr]\nmodel_dir = "{folder}/models"\n')
        write_pages(folder / "scans", folder / "edited", range(4))
        write_pages(folder / "scans", seeds=range(9, 10))
        node.run("submit", "scans", "--batch", "b")
        node.run("wait", "--batch", "b")
        adapt = ("adapt", "--batch", "b", "--name", "own", "--workers", "1")
        self.assertIn("no corrected lines", command(*adapt, "--data-dir", node.data, cwd=folder).stderr)
        before = missed_words(node.run("show", "--text", "scans/9.png"), 9)
        node.run("correct", "--batch", "b", "edited")
        node.run(*adapt)
        node.run("redo", "--batch", "b", "--below-confidence", "100", "--language", "own")
        node.run("wait", "--batch", "b")
        self.assertLess(missed_words(node.run("show", "--text", "scans/9.png"), 9), before / 2)
        self.assertEqual(missed_words(node.run("show", "--text", "scans/0.png"), 0), 0)
