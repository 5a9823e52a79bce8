"""A real S3 server for the `bucket` scenario."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from xml.etree import ElementTree

from fleet.checks import check


class SeaweedFS:
    """SeaweedFS with its S3 gateway on loopback. Nodes sign their requests; this script makes anonymous ones."""

    def __init__(self, weed: Path, folder: Path) -> None:
        folder.mkdir()
        sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(8)]
        ports = [listener.getsockname()[1] for listener in sockets]
        for listener in sockets:
            listener.close()
        flags = [f"-{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        self.url = f"http://127.0.0.1:{ports[0]}"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        actions = ["Admin", "Read", "Write", "List"]
        identities = [
            {"name": "anonymous", "actions": actions},
            {"name": "nodes", "credentials": [{"accessKey": "test", "secretKey": "test"}], "actions": actions},
        ]
        (folder / "s3.json").write_text(json.dumps({"identities": identities}))
        with (folder / "weed.log").open("wb") as log:
            self.process = subprocess.Popen(
                [
                    weed,
                    "server",
                    "-s3",
                    f"-s3.config={folder / 's3.json'}",
                    "-ip=127.0.0.1",
                    "-ip.bind=127.0.0.1",
                    f"-dir={folder}",
                    "-master.telemetry=false",
                    "-master.volumeSizeLimitMB=256",
                    "-volume.max=64",
                    "-s3.port.iceberg=0",
                    f"-s3.localSocket={folder / 's3.sock'}",
                    f"-filer.localSocket={folder / 'filer.sock'}",
                    *(f"{flag}={port}" for flag, port in zip(flags, ports, strict=True)),
                ],
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def close(self) -> None:
        """Kills the server."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def request(self, path: str, body: bytes | None = None) -> bytes:
        """GETs a path, or PUTs a body there."""
        request = urllib.request.Request(
            f"{self.url}/{path}",
            body,
            {"Content-Type": "application/octet-stream"},
            method="GET" if body is None else "PUT",
        )
        with self.opener.open(request, timeout=60) as answer:
            return bytes(answer.read())

    def make_bucket(self) -> bool:
        """Returns False while the server is starting."""
        check(self.process.poll() is None, "SeaweedFS has exited")
        try:
            self.request("fleet", b"")
        except urllib.error.HTTPError as error:
            return error.code == 409
        except OSError:
            return False
        return True

    def put(self, key: str, body: bytes) -> None:
        """Stores an object."""
        self.request(f"fleet/{urllib.parse.quote(key)}", body)

    def get(self, key: str) -> bytes:
        """Reads an object."""
        return self.request(f"fleet/{urllib.parse.quote(key)}")

    def listing(self, prefix: str) -> list[str]:
        """All keys with a prefix."""
        keys: list[str] = []
        query = {"list-type": "2", "prefix": prefix}
        while True:
            page = ElementTree.fromstring(self.request(f"fleet?{urllib.parse.urlencode(query)}"))
            keys += (key.text or "" for key in page.iterfind("{*}Contents/{*}Key"))
            if page.findtext("{*}IsTruncated") != "true":
                return keys
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")
