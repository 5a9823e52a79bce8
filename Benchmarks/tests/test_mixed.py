"""The jobs, the traces and the rows of the part `mixed`."""

from __future__ import annotations

import statistics
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import mixed_fleet
import postgres_queue
from harness import Failed, Report, Settings
from mixed_fleet import ClusterRun
from postgres_queue import PacedRun


class Workload(unittest.TestCase):
    def test_twelve_nodes_differ_eightfold(self) -> None:
        speeds = mixed_fleet.node_speeds()
        self.assertEqual(len(set(speeds)), 12)
        self.assertAlmostEqual(max(speeds) / min(speeds), 8)

    def test_a_seed_changes_the_order_of_the_jobs_but_not_the_work(self) -> None:
        first, again, other = (mixed_fleet.job_seconds(2_000, seed) for seed in (0, 0, 1))
        self.assertEqual(first, again)
        self.assertNotEqual(first, other)
        self.assertEqual(sorted(first), sorted(other))
        self.assertAlmostEqual(statistics.mean(first), mixed_fleet.MEAN_SECONDS)
        self.assertAlmostEqual(statistics.median(first) / statistics.mean(first), 2 / 3, 1)
        self.assertAlmostEqual(max(first) / statistics.mean(first), 10, 0)


class Traces(unittest.TestCase):
    def test_every_further_start_is_a_repeat_and_the_first_result_counts(self) -> None:
        slow = [(1.0, "began a"), (9.0, "ended a"), (9.0, "began b")]
        fast = [(2.0, "began b"), (3.0, "ended b"), (3.0, "began a"), (4.0, "ended a")]
        self.assertEqual(mixed_fleet.read_trace(fast + slow, 2), (3.0, 2))

    def test_a_job_that_no_worker_ended_is_not_made_up_for_by_another_that_ended_twice(self) -> None:
        with self.assertRaisesRegex(Failed, "1 different jobs of 2"):
            mixed_fleet.read_trace([(1.0, "began a"), (1.0, "began b"), (2.0, "ended a"), (3.0, "ended a")], 2)


class Rows(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(mock.patch.dict("os.environ", BENCH_MIXED_JOBS="100", BENCH_ROUNDS="3"))
        self.enterContext(mock.patch.object(mixed_fleet, "say"))
        self.central = self.enterContext(mock.patch.object(postgres_queue, "run_paced", side_effect=[
            PacedRun(50, 0.01), PacedRun(60, 0.03), PacedRun(40, 0.01)]))
        self.ours = self.enterContext(mock.patch.object(mixed_fleet, "run_cluster", side_effect=[
            ClusterRun(seconds, 1, repeated, 1) for seconds, repeated in ((55, 0), (48, 0), (48, 6))]))
        self.report = Report()

    def test_ratios_are_taken_within_a_round_and_repeats_over_all(self) -> None:
        mixed_fleet.add_rows(Settings.from_environment(), self.report)
        self.assertEqual([(row.ratio, row.verdict) for row in self.report.rows],
                         [(1.1, "**missed**"), (0.02, "**missed**"), (0.03, "**missed**")])

    def test_both_sides_get_the_same_workers_and_jobs(self) -> None:
        mixed_fleet.add_rows(Settings.from_environment(), self.report)
        self.assertEqual(self.ours.call_count, 3)
        for central, ours in zip(self.central.call_args_list, self.ours.call_args_list, strict=True):
            self.assertEqual(sorted(central.args[0]), sorted(ours.args[1] * 2))
            self.assertEqual(central.args[1], ours.args[2])

    def test_a_side_that_loses_a_job_gives_no_ratio(self) -> None:
        self.central.side_effect = [PacedRun(50, 0), Failed("PostgreSQL finished 99 of 100 jobs")]
        mixed_fleet.add_rows(Settings.from_environment(), self.report)
        self.assertEqual([(row.verdict, row.note) for row in self.report.rows],
                         [("not measured", "PostgreSQL finished 99 of 100 jobs")])


if __name__ == "__main__":
    unittest.main()
