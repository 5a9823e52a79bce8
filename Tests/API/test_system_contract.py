"""Schemathesis against a node's OpenAPI document. The node has no [api] lists, so it contacts nobody."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from api_nodes import ENVIRONMENT, SCAN, APITest, Node, scratch

EXAMPLES = 100 if os.environ.get("OCR_LONG") else 1
CONFIGURATION = """
[checks.negative_data_rejection]
expected-statuses = [400, 401, 403, 404, 405, 409, 413, 415, 422]

# Generated files are valid for the schema, but are no scans.
[[operations]]
include-operation-id = ["recognise", "recogniseJson", "upload"]
checks.positive_data_acceptance.expected-statuses = ["2xx", "403", "409", "415", "422"]

# Generated text is no URL.
[[operations]]
include-operation-id = "exportBatch"
checks.positive_data_acceptance.expected-statuses = ["2xx", "400", "404", "409"]

# Existing ones, so that successful responses are checked too. Deleting uses generated names.
[[operations]]
include-path-regex = "^/v1/(jobs/|jobs$|batches/|search)"
exclude-method = "DELETE"
parameters = {{ "path.id" = "{job}", "path.batch" = "b" }}
"""


class Contract(APITest):
    def test_schemathesis_finds_nothing(self) -> None:
        folder = scratch(self.addCleanup)
        node = Node(folder / "n", self.addCleanup, has_tokens=True)
        job = node.upload("b", "a.gif", SCAN, outputs="hocr,alto,tsv,words,pdf")
        node.final("/v1/batches/b")
        (folder / "schemathesis.toml").write_text(CONFIGURATION.format(job=job))
        ran = subprocess.run(
            [
                Path(sys.executable).with_name("schemathesis"),
                "run",
                f"{node.url}/openapi.json",
                "--checks",
                "all",
                "--seed",
                "1",
                "--max-examples",
                str(EXAMPLES),
                "--request-timeout",
                "120",
                "--no-color",
                "--header",
                f"Authorization: Bearer {node.tokens['operator']}",
            ],
            cwd=folder,
            env=ENVIRONMENT | {"SCHEMATHESIS_HOOKS": str(Path(__file__).with_name("contract_hooks.py"))},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertIsNone(node.process.poll())
