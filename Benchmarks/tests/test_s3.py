"""The utilisation that the part `s3` reports."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import s3_jobs
from harness import Failed


class Utilisation(unittest.TestCase):
    def share(self, workers: list[int], exit_code: int | None = None) -> float:
        node, store = mock.Mock(), mock.Mock()
        node.worker_ids.return_value, node.process.poll.return_value = workers, exit_code
        store.counts.side_effect = [{"get": 1}, {"get": 5}]
        with mock.patch("time.sleep"):
            return s3_jobs.busy_share(mock.Mock(cores=2, limit_seconds=600), node, store, 5)

    def test_a_worker_that_does_not_run_or_is_missing_counts_as_idle(self) -> None:
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as idle:
            try:
                idle.send_signal(signal.SIGSTOP)
                os.waitpid(idle.pid, os.WUNTRACED)
                self.assertEqual(self.share([os.getpid(), idle.pid]), 0.5)
            finally:
                idle.kill()
        self.assertEqual(self.share([idle.pid]), 0)
        self.assertEqual(self.share([os.getpid(), os.getpid()]), 1)

    def test_a_node_that_exits_is_not_waited_for(self) -> None:
        with self.assertRaisesRegex(Failed, "did not request all images"):
            self.share([], exit_code=1)


if __name__ == "__main__":
    unittest.main()
