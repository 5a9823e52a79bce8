"""One JSON request a line in, one JSON answer a line out (docs/reference/engine-protocol.md)."""

import contextlib
import json
import os
import sys
import time
from collections.abc import Callable
from typing import Any, TypedDict

Box = tuple[int, int, int, int]  # left, top, right, bottom in pixels of the stored image


class Word(TypedDict):
    text: str
    score: float  # 0...1
    box: Box


class Line(Word):
    words: list[Word]


class ReadError(Exception):
    """A page that could not be read. `retry`: the same request may succeed later."""

    def __init__(self, kind: str, message: str, retry: bool = False) -> None:
        super().__init__(message)
        self.kind, self.retry = kind, retry


Reader = Callable[[str, str], dict[str, Any]]  # path, language -> fields of the answer


def answer(request_line: str, read: Reader) -> dict[str, Any]:
    """Reads the page that the request names. Every failure becomes an answer."""
    name, clock, cpu = None, time.monotonic(), time.process_time()
    try:
        request = json.loads(request_line)
        if not isinstance(request, dict) or not isinstance(request.get("path"), str):
            raise ReadError("bad_request", 'a request is {"id": 1, "path": "page.png", "language": "eng", "dpi": 300}')
        name = request.get("id")
        result = {"ok": True, **read(request["path"], str(request.get("language") or ""))}
    except Exception as error:  # whatever a library throws must not end the program
        kind = "bad_request" if isinstance(error, json.JSONDecodeError) else "internal"
        known = error if isinstance(error, ReadError) else ReadError(kind, f"{type(error).__name__}: {error}")
        result = {"ok": False, "error": {"kind": known.kind, "message": str(known), "retry": known.retry}}
    seconds = {"seconds": round(time.monotonic() - clock, 2), "cpu_seconds": round(time.process_time() - cpu, 2)}
    return {"id": name, **result, **seconds}


def serve(start: Callable[[], Reader]) -> None:
    """Starts the reader and answers until standard input ends or nobody listens any more."""
    out = os.fdopen(os.dup(1), "w", encoding="utf-8", errors="replace")
    os.dup2(2, 1)  # what libraries print goes to standard error, answers alone to standard output
    read = start()
    with contextlib.suppress(BrokenPipeError, KeyboardInterrupt):
        for raw in sys.stdin.buffer:
            if raw.strip():
                out.write(json.dumps(answer(raw.decode("utf-8", "replace"), read), ensure_ascii=False) + "\n")
                out.flush()
