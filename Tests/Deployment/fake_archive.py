"""A stand-in for the portable archive. scripts/test-package.sh runs the real one."""

import io
import tarfile
from pathlib import Path

FILES = ["bin/ocr-node", "share/ocr-cluster/install-service.sh", "share/ocr-cluster/tessdata/eng.traineddata"]


def fake_archive(path: Path, log: Path) -> Path:
    """Writes an archive whose programs append their command lines to `log`."""
    script = f'#!/bin/sh\necho "${{0##*/}}" "$@" >>{log}\n'.encode()
    with tarfile.open(path, "w:gz") as archive:
        for name in FILES:
            member = tarfile.TarInfo(f"ocr-cluster-0.0.0-portable-amd64/{name}")
            member.size, member.mode = len(script), 0o755
            archive.addfile(member, io.BytesIO(script))
    return path
