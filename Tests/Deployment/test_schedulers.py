"""The Kubernetes and Slurm files keep replicas in different failure domains, and Slurm runs the archive."""

import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

from fake_archive import fake_archive

PACKAGING = Path(__file__).resolve().parents[2] / "packaging"


class SchedulerTests(unittest.TestCase):
    def test_kubernetes_spreads_and_protects_the_pods_of_the_stateful_set(self) -> None:
        documents = yaml.safe_load_all((PACKAGING / "kubernetes/ocr-cluster.yaml").read_text())
        specs = {document["kind"]: document.get("spec") for document in documents}
        template = specs["StatefulSet"]["template"]
        pod, pods = template["spec"], {"matchLabels": template["metadata"]["labels"]}
        self.assertEqual(specs["PodDisruptionBudget"], {"maxUnavailable": 1, "selector": pods})
        rules = pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(
            [(rule["topologyKey"], rule["labelSelector"]) for rule in rules + pod["topologySpreadConstraints"]],
            [("kubernetes.io/hostname", pods), ("topology.kubernetes.io/zone", pods)])
        resources = pod["containers"][0]["resources"]
        self.assertEqual(resources["requests"], resources["limits"])

    def test_slurm_puts_the_machines_of_all_allocations_into_one_zone(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        stubs = {"srun": 'while [ "$1" != sh ]; do shift; done; exec "$@"', "ocr-node": 'echo "$@"'}
        for name, body in stubs.items():
            (folder / name).write_text(f"#!/bin/sh\n{body}\n")
            (folder / name).chmod(0o755)
        for job in "1", "2":
            command = subprocess.run(
                ["bash", PACKAGING / "slurm/ocr-nodes.sbatch", "login-1"], capture_output=True, text=True, check=True,
                env={"PATH": f"{folder}:/usr/bin:/bin", "KEY": "k", "SCRATCH_DISK": str(folder), "SLURM_JOB_ID": job})
            self.assertIn(f"join login-1 --key k --zone slurm --data-dir {folder}/ocr-{job} ", command.stdout)

    def test_slurm_runs_the_portable_archive_packed_or_unpacked(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "srun").write_text('#!/bin/sh\nwhile [ "$1" != sh ]; do shift; done; exec "$@"\n')
        (folder / "srun").chmod(0o755)
        packed = fake_archive(folder / "the archive.tar.gz", folder / "calls")
        environment = {"PATH": f"{folder}:/usr/bin:/bin", "KEY": "k", "SCRATCH_DISK": str(folder)}
        for job, archive, status in ("1", packed, 0), ("2", folder / "ocr-1/program", 0), ("3", folder / "absent", 78):
            ran = subprocess.run(
                ["bash", PACKAGING / "slurm/ocr-nodes.sbatch", "login-1"], capture_output=True, check=False,
                env=environment | {"SLURM_JOB_ID": job, "ARCHIVE": str(archive)})
            self.assertEqual(ran.returncode, status, ran.stderr)
        self.assertEqual((folder / "calls").read_text().count("ocr-node join login-1 "), 2)
