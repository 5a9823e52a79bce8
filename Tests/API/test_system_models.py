"""An adapted model reaches every node that needs it, and outlasts them. Only the submitting command has it."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from api_nodes import Node, command, scratch, until
from declared_models import adapted, install
from inboxes import InboxTest
from unusual_typeface import missed_words, model_folder, write_pages


class Models(InboxTest):
    def setUp(self) -> None:
        super().setUp()
        self.own = self.folder / "tessdata"
        self.model = install(self.own, adapted())

    def with_model(self, *arguments: str | Path, status: int = 0) -> str:
        target = () if {"--server", "adapt"} & set(arguments) else ("--data-dir", self.node.data)
        ran = command(*arguments, *target, cwd=self.folder, TESSDATA_PREFIX=str(self.own))
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def send(self, *options: str | Path, batch: str = "b", status: int = 0) -> str:
        return self.with_model("submit", self.inbox, "--batch", batch, *options, status=status)

    def used(self, batch: str = "b") -> list[str]:
        """The models that workers have loaded for each file, checked against the digests that they computed."""
        self.ocr("wait")
        rows = [json.loads(row) for row in self.node.run("export", "--batch", batch).splitlines()]
        for row in rows:
            for name in row["language"].split("+"):
                self.assertIn(f"{name}:{name.partition('@')[2]}", row["models"])
        return [row["language"] for row in rows]

    def stored(self, node: Node) -> Path:
        return node.data / "adapted-models" / f"{self.model}.traineddata"

    def replace_fleet(self) -> None:
        self.node.kill()
        self.node = self.start("next")

    def test_a_trained_model_reaches_a_node_that_joins_late(self) -> None:
        self.own, self.inbox = model_folder(self.folder / "laptop"), self.folder / "archive"
        write_pages(self.folder / "scans", self.folder / "corrected")
        write_pages(self.inbox, seeds=range(9, 11))
        self.with_model("adapt", "scans", "--truth", "corrected", "--language", "eng", "--name", "letters")
        for node in self.node, self.start("second", seed=self.node):
            node.run("pause")
        self.send("--language", "letters", "--quality", "better")
        Node(self.folder / "late", self.addCleanup, seed=self.node)
        self.assertEqual([name.partition("@")[0] for name in self.used()], ["letters"] * 2)
        self.send("--language", "eng", "--quality", "better", batch="base")
        self.ocr("wait")

        def missed(batch: str) -> int:
            rows = map(json.loads, self.node.run("export", "--batch", batch).splitlines())
            return sum(missed_words(row["text"], int(Path(row["source"]).stem)) for row in rows)

        self.assertLess(missed("b"), missed("base") / 2)

    def test_a_model_can_be_uploaded_to_a_new_sink(self) -> None:
        sink = scratch(self.addCleanup)
        install(sink / "b/models", adapted(), self.model)
        self.submit("--language", self.model, "--sink", sink)
        self.assertEqual(self.used(), [self.model])

    def test_a_drain_keeps_the_last_copy_until_another_node_has_it(self) -> None:
        self.ocr("pause")
        self.send("--language", "letters+eng")
        first = self.node
        second = Node(self.folder / "second", self.addCleanup)
        self.stored(second).mkdir()
        second.run("join", first.peer)
        until("they are a cluster", lambda: first.is_settled(2) and second.is_settled(2))
        drain = ("drain", "--allow-fewer-replicas")
        self.assertIn(f"no other node has confirmed the model {self.model}", self.ocr(*drain, "--dry-run", status=3))
        self.stored(second).rmdir()
        self.ocr(*drain)
        first.kill()
        shutil.rmtree(first.data)
        self.node = second
        self.assertEqual(self.used(), [f"{self.model}+eng"])
        self.assertEqual(self.words(), ["anchor"])

    def test_two_models_of_one_name_never_mix(self) -> None:
        self.send("--language", "letters")
        self.assertEqual(self.used(), [self.model])
        later = install(self.own, adapted(2))
        self.assertIn(self.model, self.send("--language", "letters", status=3))
        for change in (("redo", "--below-confidence", "100"), ("relabel", "--match", "*", "--redo")):
            self.assertIn(self.model, self.with_model(*change, "--batch", "b", "--language", "letters", status=3))
        self.send("--language", "letters", "--server", self.node.url, batch="c")
        self.assertEqual(self.used("c"), [later])
        self.assertIn(later, self.ocr("submit", self.inbox, "--batch", "d", "--language", "letters", status=3))
        self.add("barrel")
        self.submit("--language", "letters")
        self.assertEqual(self.used(), [self.model] * 2)
        (self.folder / "list.csv").write_text(f"path,language\n{self.inbox}/anchor.png,{later}\n")
        self.assertIn(self.model, self.ocr("submit", "--manifest", "list.csv", "--batch", "b", status=1))

    def test_a_sink_keeps_the_model_for_the_next_fleet(self) -> None:
        sink = scratch(self.addCleanup)
        options = ("--language-for", "*barrel*=letters", "--sink", sink)
        self.send(*options)
        self.ocr("wait")
        kept = sink / "b/models" / f"{self.model}.traineddata"
        kept.write_bytes(adapted(2))
        self.ocr("wait")
        self.assertTrue(kept.read_bytes() == adapted(), "the damaged copy was not replaced")
        self.replace_fleet()
        self.submit("--sink", sink)
        kept.unlink()
        self.add("barrel")
        install(self.own, adapted(2))
        self.assertIn(self.model, self.send(*options, status=3))
        self.submit(*options)
        self.assertEqual(self.used(), ["eng", self.model])
        self.stored(self.node).write_bytes(adapted(2))
        until("the node has repaired its copy", lambda: self.stored(self.node).read_bytes() == adapted())

    def test_the_jobs_in_a_sink_decide_what_a_name_means(self) -> None:
        sink = scratch(self.addCleanup)
        options = ("--language-for", "*=letters", "--sink", sink)
        self.send(*options)
        self.ocr("wait")
        self.replace_fleet()
        shutil.rmtree(sink / "b/models")
        install(sink / "b/models", adapted(2), install(self.own, adapted(2)))
        self.submit("--sink", sink)
        self.add("barrel")
        self.assertIn(self.model, self.send(*options, status=3))
        install(self.own, adapted())
        self.send(*options)
        self.assertEqual(self.used(), [self.model] * 2)

    def test_a_backup_keeps_the_model_for_the_next_fleet(self) -> None:
        self.ocr("pause")
        self.send()
        self.with_model("relabel", "--batch", "b", "--match", "*", "--language", "letters")
        self.ocr("batch", "rm", f"b.model-{self.model}", "--yes", status=3)
        self.ocr("backup", "saved")
        self.stored(self.node).unlink()
        self.assertIn(self.model, self.ocr("backup", "saved", status=2))
        self.assertIn(self.model, self.ocr("backup", "partial", "--partial", status=2))
        self.replace_fleet()
        self.assertIn(self.model, self.ocr("restore", "partial", status=2))
        self.ocr("restore", "saved")
        self.assertEqual(self.used(), [self.model])

    def test_a_model_that_cannot_work_is_refused(self) -> None:
        content = bytearray(adapted())
        content[1_000:300_000] = bytes(299_000)
        install(self.own, bytes(content))
        self.assertIn("fails the test page", self.send("--language", "letters", status=3))
        self.assertIn("no reachable node or sink", self.send("--language", self.model, status=3))
        self.assertEqual(json.loads(self.node.run("batches", "--json"))["batches"], [])
