"""The web page of a node that works on a million jobs: what open pages cost it, how soon the overview is answered, and
the memory of the browser."""

from __future__ import annotations

import contextlib
import http.client
import json
import select
import socket
import statistics
import time

from browser_process import Browser, Memory, chromium
from harness import ROOT, Failed, Report, Row, Scratch, Settings, Unavailable, bytes_text, free_port, median, say
from node_process import Node
from submit_lines import write_paths

OPEN_PAGES = 10
QUESTIONS = 20
CPU_TARGET_SHARE = 0.01
ANSWER_TARGET_SECONDS = 0.3
MEMORY_TARGET_BYTES = 200_000_000
BATCH = "web"
SAMPLE = ROOT / "Samples" / "eng_letter.png"
# Addresses that the browser opens, each with an element that shows that its data has come.
VIEWS = {"/": ".share", f"/batch?name={BATCH}": ".facts", "/review?below=100": "td a"}


def cpu_seconds(pid: int) -> float:
    """Of all threads of a process, without its children. The ticks of /proc are too coarse for a thousandth of a core,
    so this reads the clock that clock_getcpuclockid(3) names."""
    return time.clock_gettime(~pid << 3 | 2)


def core_share(node: Node, port: int, pages: int, seconds: float) -> float:
    """The share of a core that the node itself takes while so many pages follow the overview."""
    with contextlib.ExitStack() as stack:
        streams = [stack.enter_context(socket.create_connection(("127.0.0.1", port), 30)) for _ in range(pages)]
        for stream in streams:
            stream.sendall(b"GET /api/events HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        heard = {stream: stream.recv(1 << 16) for stream in streams}
        start, before = time.monotonic(), cpu_seconds(node.process.pid)
        while (left := start + seconds - time.monotonic()) > 0:
            for stream in select.select(streams, [], [], left)[0]:
                piece = stream.recv(1 << 16)
                if not piece:
                    raise Failed("the node closed the events of an open page")
                heard[stream] += piece
        share = (cpu_seconds(node.process.pid) - before) / (time.monotonic() - start)
    if any(events.count(b"data: ") < 2 for events in heard.values()):
        raise Failed(f"an open page heard of no change in {seconds:.0f} s: raise BENCH_WEB_SECONDS or BENCH_WEB_JOBS")
    return share


def answer_seconds(port: int, jobs: int) -> float:
    """From connecting to the last byte of the overview, for which the node takes a new look each time."""
    start = time.monotonic()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", "/api/overview")
        body = connection.getresponse().read()
    seconds = time.monotonic() - start
    counts = json.loads(body)["overview"]["work"]["jobs"]
    if counts["total"] != jobs or counts["failed"] or not counts["pending"]:
        raise Failed(f"the node is not at work on {jobs:,} jobs: {counts}")
    return seconds


def add_node_rows(node: Node, port: int, settings: Settings, label: str, report: Report) -> None:
    # The first spell is not counted: the worker loads its model, and the ledger comes to rest.
    core_share(node, port, 0, settings.web_seconds / 2)
    shares: dict[int, list[float]] = {0: [], OPEN_PAGES: []}
    # In this order a steady drift falls on both alike.
    for pages in (0, OPEN_PAGES, OPEN_PAGES, 0):
        if not pages and shares[OPEN_PAGES]:
            # The node notices that a page has gone only when it writes to it, which each question makes it do.
            for _ in range(3):
                time.sleep(1)
                answer_seconds(port, settings.web_jobs)
        shares[pages].append(core_share(node, port, pages, settings.web_seconds))
        say(f"{label}, {pages} open pages: {shares[pages][-1]:.2%} of a core")
    added = statistics.mean(shares[OPEN_PAGES]) - statistics.mean(shares[0])
    spells = "; ".join(f"with {pages} pages " + " and ".join(f"{100 * share:.2f} %" for share in found)
                       for pages, found in shares.items())
    report.rows.append(Row(f"{label}: CPU that {OPEN_PAGES} open pages add to the node", f"{100 * added:.2f} %",
                           "1 % of a core", added / CPU_TARGET_SHARE, "≤", 1, spells))
    times = [answer_seconds(port, settings.web_jobs) for _ in range(QUESTIONS)]
    report.rows.append(Row(f"{label}: the overview's answer, slowest of {QUESTIONS}", f"{1000 * max(times):.1f} ms",
                           f"{1000 * ANSWER_TARGET_SECONDS:.0f} ms", max(times) / ANSWER_TARGET_SECONDS, "≤", 1,
                           f"median {1000 * median(times):.1f} ms"))


def memory_with(browser: Browser, address: str, selector: str, seconds: float) -> Memory:
    """When the page has been shown for so long."""
    browser.open(address, selector)
    time.sleep(seconds)
    return browser.memory()


def add_browser_rows(port: int, seconds: float, label: str, report: Report) -> None:
    with chromium() as browser:
        empty = memory_with(browser, "about:blank", "body", seconds)
        found = [memory_with(browser, f"http://127.0.0.1:{port}{path}", selector, seconds)
                 for path, selector in VIEWS.items()]
    whole, renderers = max(memory.whole for memory in found), max(memory.renderers for memory in found)
    added = whole - empty.whole
    report.rows.append(Row(f"{label}: memory that the pages add to Chromium", bytes_text(added),
                           bytes_text(MEMORY_TARGET_BYTES), added / MEMORY_TARGET_BYTES, "≤", 1))
    report.rows.append(Row(f"{label}: memory of all of Chromium, against an empty tab", bytes_text(whole),
                           bytes_text(empty.whole), whole / empty.whole,
                           note=f"its renderers {bytes_text(renderers)} against {bytes_text(empty.renderers)}"))


def add_rows(settings: Settings, report: Report) -> None:
    label = f"web page, {settings.web_jobs:,} jobs"
    try:
        port = free_port()
        with Scratch() as folder, Node(settings, 1, web_port=port) as node:
            say(f"{label}: submitting")
            write_paths(folder / "p", settings.web_jobs, folder / "m.csv", SAMPLE.read_bytes())
            node.command("pause")
            node.command("submit", "--manifest", str(folder / "m.csv"), "--batch", BATCH,
                         limit_seconds=settings.limit_seconds)
            node.command("resume")
            add_node_rows(node, port, settings, label, report)
            add_browser_rows(port, settings.web_seconds / 4, label, report)
    except (Unavailable, Failed, OSError, KeyError, ValueError, http.client.HTTPException) as error:
        say(str(error))
        report.unmeasured(label, "≤", 1, str(error))
