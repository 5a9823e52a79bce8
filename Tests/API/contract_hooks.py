"""Hooks that Schemathesis loads for test_system_contract.py."""

from __future__ import annotations

import re
from typing import Any

import schemathesis
from schemathesis.core.failures import AcceptedNegativeData


def filter_failure(context: Any, failure: Any, case: Any, response: Any) -> bool:
    """Leaves out requests that were generated as invalid, but are valid as they were sent."""
    if not isinstance(failure, AcceptedNegativeData):
        return True
    invalid = [location.value for location in case.meta.components if case.meta.is_negative_at(location)]
    # The configuration replaces the invalid id with that of a job.
    if invalid == ["path"] and re.search(r"/jobs/[0-9a-f]{32}/pages/1/lines$", response.request.url):
        return False
    # The parts of a form have no JSON type: whatever is sent as `file` is a valid list of files.
    is_form = case.media_type == "multipart/form-data" and invalid == ["body"]
    return not is_form or b'; name="file"' not in response.request.body


schemathesis.hook(filter_failure)
