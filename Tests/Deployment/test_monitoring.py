"""The Prometheus alerts and Grafana queries that must hold when machines leave, evaluated by promtool."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FIRING = 'count(ALERTS{{alertname="{}", alertstate="firing"}})'
PENDING = 'ocr_cluster_jobs{job="ocr", instance="%s", outcome="pending"}'
MEMBERS = 'ocr_members{job="ocr", instance="a", state="alive"}'
UP = 'up{job="ocr", instance="%s"}'


class MonitoringTests(unittest.TestCase):
    def check(self, series: dict[str, str], query: str, values: dict[int, float | None]) -> None:
        """Asserts the query's value at each minute; None means no result. Series have one sample per minute."""
        test = {
            "rule_files": [str(ROOT / "packaging/prometheus/alerts.yml")],
            "tests": [{
                "interval": "1m",
                "input_series": [{"series": name, "values": samples} for name, samples in series.items()],
                "promql_expr_test": [
                    {"expr": query, "eval_time": f"{minute}m",
                     "exp_samples": [] if value is None else [{"labels": "{}", "value": value}]}
                    for minute, value in values.items()],
            }],
        }
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump(test, file)
            file.flush()
            result = subprocess.run(
                ["promtool", "test", "rules", file.name], capture_output=True, text=True, check=False,
                env={"PATH": f"{ROOT}/.build/prometheus/usr/bin:{os.environ['PATH']}"})
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_alerts_when_all_configured_nodes_are_down(self) -> None:
        series = {PENDING % "a": "0x10 stale", MEMBERS: "1x10 stale", UP % "a": "1x10 0x49 1x10"}
        self.check(series, FIRING.format("OCRClusterDown"), {13: None, 17: 1, 59: 1, 63: None})

    def test_alerts_when_all_nodes_leave_service_discovery_with_work_pending(self) -> None:
        series = {PENDING % "a": "1000x10 stale", MEMBERS: "1x10 stale", UP % "a": "1x10 stale"}
        self.check(series, FIRING.format("OCRClusterDown"), {9: None, 17: 1, 120: 1})

    def test_a_fleet_that_finished_is_no_outage_even_if_a_node_was_interrupted_earlier(self) -> None:
        series = {
            PENDING % "a": "1000x10 0x9 stale", MEMBERS: "1x20 stale", UP % "a": "1x20 stale",
            PENDING % "b": "1000x5 stale", UP % "b": "1x5 stale",
        }
        self.check(series, FIRING.format("OCRClusterDown"), {15: None, 60: None})

    def test_one_node_down_or_another_service_down_is_no_outage(self) -> None:
        series = {
            PENDING % "a": "1000x30", MEMBERS: "1x30", UP % "a": "1x30", UP % "b": "0x30",
            'up{job="database", instance="c"}': "0x30",
        }
        self.check(series, FIRING.format("OCRClusterDown"), {20: None})

    def test_alerts_when_jobs_stay_missing(self) -> None:
        series = {'ocr_cluster_missing_jobs{job="ocr", instance="a"}': "0x4 125x1 0x4 125x9 0x5"}
        self.check(series, FIRING.format("OCRJobsMissing"), {6: None, 13: None, 19: 1, 24: None})

    def test_an_alert_names_an_unhealthy_node_and_its_symptom(self) -> None:
        series = {'ocr_member_unhealthy{job="ocr", instance="a", node="c", symptom="broken-links"}': "_x3 1x5 stale"}
        query = 'count(ALERTS{alertname="OCRNodeUnhealthy", alertstate="firing", node="c", symptom="broken-links"})'
        self.check(series, query, {2: None, 6: 1, 12: None})

    def test_the_cost_panel_keeps_the_cost_of_a_machine_that_left(self) -> None:
        panels = json.loads((ROOT / "packaging/grafana/ocr-cluster.json").read_text())["panels"]
        query = next(panel for panel in panels if panel["title"] == "Cost")["targets"][0]["expr"]
        series = {
            'ocr_cost_dollars_total{job="ocr", instance="a"}': "0+1x20",
            'ocr_cost_dollars_total{job="ocr", instance="b"}': "0+1x10 stale",
            'ocr_cluster_cost_dollars_total{job="ocr", instance="a"}': "0+2x10 21+1x9",
            'ocr_cluster_cost_dollars_total{job="ocr", instance="b"}': "0+2x10 stale",
        }
        self.check(series, query.replace("$job", "ocr"), {5: 10, 12: 22})
