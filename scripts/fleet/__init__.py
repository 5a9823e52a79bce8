"""The parts of scripts/test-fleet.py: real nodes, and the model-based test (docs/internals/simulation.md)."""

import sys
from pathlib import Path

# The API's tests have the document builders and the web server for webhooks.
sys.path.append(str(Path(__file__).resolve().parents[2] / "Tests/API"))
