"""Hooks that Schemathesis loads for test_system_contract.py."""

from __future__ import annotations

from typing import Any

import schemathesis
from schemathesis.core.failures import AcceptedNegativeData


def filter_failure(context: Any, failure: Any, case: Any, response: Any) -> bool:
    """The parts of a form have no JSON type: whatever is sent as `file` is a valid list of files."""
    if not isinstance(failure, AcceptedNegativeData) or case.media_type != "multipart/form-data":
        return True
    invalid = [location.value for location in case.meta.components if case.meta.is_negative_at(location)]
    return invalid != ["body"] or b'; name="file"' not in response.request.body


schemathesis.hook(filter_failure)
