"""`POST /v1/ocr` against a batch: the time of one request, and throughput and memory with many clients."""

from __future__ import annotations

import http.client
import json
import queue
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

from harness import Failed, Report, Row, Scratch, Settings, Unavailable, bytes_text, free_port, median, rate_text, say
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from node_process import Node
from recognisers import OurNode
from reuse_jobs import SUFFIXES, distinct_copies

LATENCY_TARGET = 1.15
THROUGHPUT_TARGET = 0.9
MEMORY_TARGET = 1.25
CLIENTS = 64
# Every client sends at least two requests.
LEAST_IMAGES = 2 * CLIENTS


def post_all(port: int, images: list[Image], clients: int) -> dict[Path, float]:
    """Recognises each image once, over so many connections. Returns the seconds of each request."""
    waiting: queue.SimpleQueue[Image | None] = queue.SimpleQueue()
    for entry in [*images, *[None] * clients]:
        waiting.put(entry)

    def client(_: int) -> dict[Path, float]:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=600)
        seconds = {}
        while image := waiting.get():
            body = image.path.read_bytes()
            start = time.monotonic()
            connection.request("POST", f"/v1/ocr?language={quote(image.language)}", body)
            response = connection.getresponse()
            text = response.read()
            seconds[image.path] = time.monotonic() - start
            if response.status != 200:
                raise Failed(f"{image.path}: status {response.status}: {text[:200]!r}")
        connection.close()
        return seconds

    with ThreadPoolExecutor(clients) as pool:
        return {path: seconds for part in pool.map(client, range(clients)) for path, seconds in part.items()}


def latency_row(settings: Settings, images: list[Image], scratch: Path, tessdata: str) -> Row:
    port = free_port()
    requests: list[dict[Path, float]] = []
    workers: list[dict[Path, float]] = []
    with Node(settings, 1, tessdata, web_port=port) as node:
        post_all(port, images[:1], 1)
        for index in range(settings.rounds):
            OurNode(settings, tessdata).measure_with(node, images, scratch, f"round-{index}")
            records = map(json.loads, (scratch / "export.jsonl").read_text().splitlines())
            workers.append({Path(record["source"]): record["milliseconds"] / 1000 for record in records})
            requests.append(post_all(port, images, 1))
    pairs = [
        (median(run[image.path] for run in requests), median(run[image.path] for run in workers)) for image in images
    ]
    return Row(
        "POST /v1/ocr against the worker's time, median page",
        f"{median(mine for mine, _ in pairs):.3f} s",
        f"{median(other for _, other in pairs):.3f} s",
        median(mine / other for mine, other in pairs),
        "≤",
        LATENCY_TARGET,
    )


def load_rows(settings: Settings, images: list[Image], scratch: Path, tessdata: str) -> list[Row]:
    port = free_port()
    rates: list[tuple[float, float]] = []
    with Node(settings, settings.cores, tessdata, web_port=port) as node:
        post_all(port, images[: CLIENTS // 2], settings.cores)
        few = node.memory_peak_bytes() or 0
        many = 0
        for index in range(settings.rounds):
            start = time.monotonic()
            post_all(port, images, CLIENTS)
            rate = len(images) / (time.monotonic() - start)
            # Before the first batch, whose ledger takes memory too.
            many = many or node.memory_peak_bytes() or 0
            batch = OurNode(settings, tessdata).measure_with(node, images, scratch, f"round-{index}")
            rates.append((rate, batch.pages_per_second))
            say(
                f"{len(images)} images: {rate:.2f} pages/s by HTTP, {batch.pages_per_second:.2f} in a batch"
            )
    return [
        Row(
            f"{CLIENTS} clients against a batch, throughput",
            rate_text(median(mine for mine, _ in rates), "pages/s"),
            rate_text(median(other for _, other in rates), "pages/s"),
            median(mine / other for mine, other in rates),
            "≥",
            THROUGHPUT_TARGET,
        ),
        Row(
            f"{CLIENTS} clients against {settings.cores}, the node's peak memory",
            bytes_text(many),
            bytes_text(few),
            many / few if few else None,
            "≤",
            MEMORY_TARGET,
        ),
    ]


def add_rows(settings: Settings, report: Report) -> None:
    try:
        tessdata = tessdata_folder()
        _, everything = load_images(settings, installed_languages(tessdata), "api")
        chosen = [
            image
            for image in within_budget(everything, settings.corpus_cpu_seconds)
            if image.pages == 1 and image.path.suffix.lower() in SUFFIXES
        ]
        if not chosen:
            raise Unavailable("no image with one page")
        with Scratch() as scratch:
            warm_page_cache(chosen, tessdata)
            report.rows.append(latency_row(settings, chosen, scratch, tessdata))
            images = distinct_copies(chosen, -(-LEAST_IMAGES // len(chosen)), scratch / "set")
            report.rows += load_rows(settings, images, scratch, tessdata)
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.unmeasured("POST /v1/ocr against a batch", "≤", LATENCY_TARGET, str(error))
