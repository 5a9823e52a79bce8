"""Assertions and polling for tests of other processes."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import Any

#: Bounds every wait. It is generous, because it only turns a hang into a failure.
PATIENCE_SECONDS = 600.0
POLL_SECONDS = 0.25
#: Set when the script is interrupted, to end the waits of all threads.
STOPPING = threading.Event()

Row = dict[str, Any]


class CheckFailed(Exception):
    """A promise of the product does not hold."""


def check(condition: object, message: str) -> None:
    """Fails the scenario unless the condition holds."""
    if not condition:
        raise CheckFailed(message)


def until(what: str, condition: Callable[[], object], seconds: float = PATIENCE_SECONDS) -> None:
    """Polls until the condition holds."""
    deadline = time.monotonic() + seconds
    while not condition():
        check(time.monotonic() < deadline, f"timed out waiting until {what}")
        check(not STOPPING.wait(POLL_SECONDS), "interrupted")


def say(text: str) -> None:
    """Prints a line of progress."""
    print(time.strftime("%H:%M:%S"), text, flush=True)
