"""A restore that succeeds has given the cluster every text of the backup that it lacked."""

from __future__ import annotations

from api_nodes import until
from documents import WORDS
from inboxes import InboxTest


class Restoration(InboxTest):
    def test_a_text_replaces_the_failure_of_a_later_attempt(self) -> None:
        self.ocr("pause")
        self.ocr("submit", self.inbox, "--batch", "b")
        self.ocr("backup", "pending")
        self.ocr("resume")
        self.ocr("wait")
        self.ocr("backup", "done")
        (self.inbox / "anchor.png").unlink()
        self.node = self.start("replacement")
        self.ocr("restore", "pending")
        self.ocr("wait", status=1)
        self.ocr("retry", "--batch", "b")
        self.ocr("wait", status=1)
        self.ocr("restore", "done")
        self.assertEqual(self.words(), ["anchor"])

    def test_a_relabelled_text_replaces_the_one_that_its_job_has_fallen_back_on(self) -> None:
        self.submit()
        self.ocr("pause")
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu", "--redo")
        self.ocr("backup", "pending")
        self.ocr("resume")
        self.ocr("wait")
        self.ocr("backup", "done")
        (self.inbox / "anchor.png").unlink()
        for ending, status in (["resume"], 1), (["cancel", "--batch", "b"], 0):
            self.node = self.start(ending[0])
            self.ocr("pause")
            self.ocr("restore", "pending")
            self.ocr(*ending)
            self.ocr("wait", status=status)
            self.ocr("backup", "done", status=2)
            self.ocr("restore", "done")
            self.ocr("wait")
            self.assertIn('"language":"deu"', self.ocr("export", "--batch", "b"))

    def test_a_text_for_a_job_that_runs_again_reaches_its_replicas(self) -> None:
        for word in WORDS[1:8]:
            self.add(word)
        self.ocr("pause")
        self.ocr("submit", self.inbox, "--batch", "b")
        self.ocr("backup", "pending")
        self.ocr("resume")
        self.ocr("wait")
        self.ocr("backup", "done")
        self.node = self.start("replacement")
        second = self.start("second", seed=self.node)
        self.ocr("pause", "--cluster")
        self.ocr("restore", "pending")
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu")
        self.ocr("restore", "done")
        second.run("drain", "--allow-fewer-replicas", "--deadline", "4m")
        self.ocr("cancel", "--batch", "b")
        self.assertEqual(self.words(), WORDS[:8])

    def test_a_text_that_the_sink_has_lost_is_delivered_again(self) -> None:
        sink = self.folder / "sink"
        sink.mkdir()
        self.submit("--sink", sink, "--outputs", "pdf-layer")
        earlier = set(sink.glob("b/*.jsonl.zst"))
        self.ocr("pause")
        self.ocr("relabel", "--batch", "b", "--match", "*", "--language", "deu", "--redo")
        sink.rename(self.folder / "away")
        sink.touch()
        self.ocr("resume")
        until("it is recognised", lambda: self.node.json("GET", "/v1/batches/b")["jobs"]["done"] == 1)
        self.ocr("backup", "file")
        sink.unlink()
        (self.folder / "away").rename(sink)
        self.ocr("wait")
        (self.inbox / "anchor.png").unlink()
        self.ocr("pause")
        self.add("barrel")
        self.ocr("submit", self.inbox, "--batch", "b")
        for segment in set(sink.glob("b/*.jsonl.zst")) - earlier:
            segment.write_bytes(bytes(segment.stat().st_size))
            self.assertIn("has lost the text", self.ocr("backup", "file", status=2))
            self.assertIn("delete a damaged segment", self.ocr("restore", "file", status=2))
            segment.unlink()
        self.ocr("restore", "file")
        self.ocr("resume")
        self.assertEqual(self.words(), ["anchor", "barrel"])
        self.ocr("backup", "file")

    def test_a_changed_file_without_text_does_not_pass_for_the_saved_one(self) -> None:
        self.submit()
        self.ocr("backup", "file")
        self.ocr("pause")
        self.add("barrel", name="anchor")
        self.ocr("submit", self.inbox, "--batch", "b")
        self.ocr("cancel", "--batch", "b")
        self.assertIn("texts might not be restored (1)", self.ocr("restore", "file", status=2))
        self.ocr("backup", "file", status=2)
