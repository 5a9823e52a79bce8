#!/usr/bin/env python3
"""Uses the portable archive as an ordinary user in another system: test-package-portable.py ROOT ARCHIVE

ROOT is the folder of a system, which this changes, or `busybox` for a new one that has nothing else. ARCHIVE is the
archive from `make package`, or a binary to make its contents from. Needs root and the Python of .build/test-tools.
Everything runs in namespaces that have only a loopback interface, where mocks stand in for DNS and GitHub.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "Tests/API"))
from api_nodes import LIMIT_SECONDS, NOTICE, NOTICE_WORD, ROOT, until
from documents import archive, image, pdf, scanned, tool, typeset, words_in
from line_models import TINY
from unusual_typeface import write_pages

USER = 4242
HOME = "/home/user"
# The archive is here, and its command is a link in another folder.
PREFIX = f"{HOME}/my programs/ocr"
TESSDATA = Path("/usr/share/tesseract-ocr/5/tessdata")
GITHUB = "raw.githubusercontent.com"
CA_BUNDLES = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/ca-bundle.pem",
]
# As on a university's machines, whose modules bring libraries of the same names.
ENVIRONMENT = {
    "PATH": f"{HOME}/bin:/usr/bin:/bin",
    "HOME": HOME,
    "LANG": "de_DE.UTF-8",
    "LD_LIBRARY_PATH": f"{HOME}/modules",
    "LD_PRELOAD": f"{HOME}/modules/libtesseract.so.5",
    "NODE_CLOUD_PROVIDER": "none",
    "AWS_EC2_METADATA_DISABLED": "true",
}
# Answers every page with the name of the first library of the archive that it has, or variable that leads to one.
READER = """
leak=$( (env; cat /proc/$$/maps) | grep -E -m 1 'ocr-cluster|OCR_HOST' | tr -dc 'A-Za-z0-9_/.')
while read -r line; do
    id=$(echo "$line" | sed 's/.*"id": *\\([0-9]*\\).*/\\1/')
    echo "{\\"id\\": $id, \\"ok\\": true, \\"text\\": \\"leaked: ${leak:-nothing}\\"}"
done
"""
system = Path()


def outside(path: str) -> Path:
    """A path of the system, or of the user's home, as this process reaches it."""
    return system / os.path.join(HOME, path).lstrip("/")


def write(path: str, content: bytes | str) -> str:
    outside(path).parent.mkdir(parents=True, exist_ok=True)
    outside(path).write_bytes(content.encode() if isinstance(content, str) else content)
    return path


def inside(*command: str, environment: dict[str, str] = ENVIRONMENT) -> subprocess.CompletedProcess[str]:
    """Runs a command as the user, in the home."""
    variables = [f"{name}={value}" for name, value in environment.items()]
    in_home = ["/bin/sh", "-c", f'cd {HOME} && exec env -i "$@"', "sh", *variables]
    return subprocess.run(
        ["chroot", f"--userspec={USER}:{USER}", system, *in_home, *command], capture_output=True, text=True,
        stdin=subprocess.DEVNULL, timeout=LIMIT_SECONDS, check=False)


class NameServer(socketserver.BaseRequestHandler):
    """Every name has the address 127.0.0.1."""

    def handle(self) -> None:
        query, socket = self.request
        question = query[12:query.index(b"\0", 12) + 5]
        is_ipv4 = question[-4:-2] == b"\0\1"
        answer = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4\x7f\0\0\1" if is_ipv4 else b""
        counts = bytes([0, 1, 0, is_ipv4, 0, 0, 0, 0])
        socket.sendto(query[:2] + b"\x81\x80" + counts + question + answer, self.client_address)


class GitHub(BaseHTTPRequestHandler):
    """Has this machine's models where tessdata_fast has them."""

    def do_GET(self) -> None:
        found = re.fullmatch(r"/tesseract-ocr/tessdata_fast/[0-9a-f]{40}/(\w+\.traineddata)", self.path)
        body = (TESSDATA / found[1]).read_bytes() if found and (TESSDATA / found[1]).exists() else b""
        self.send_response(200 if body else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


def start_mocks() -> None:
    key, certificate = outside("/tmp/github.key"), outside("/tmp/github.crt")
    tool(
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key,
        "-out", certificate, "-subj", f"/CN={GITHUB}", "-addext", f"subjectAltName=DNS:{GITHUB}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    web = ThreadingHTTPServer(("127.0.0.1", 443), GitHub)
    web.socket = context.wrap_socket(web.socket, server_side=True)
    for server in web, socketserver.UDPServer(("127.0.0.1", 53), NameServer):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    outside("/etc/resolv.conf").unlink(missing_ok=True)
    write("/etc/resolv.conf", "nameserver 127.0.0.1\n")


def prepare_system() -> None:
    tool("ip", "link", "set", "lo", "up")
    for folder in "/dev", "/proc", "/tmp", f"{HOME}/bin", PREFIX:
        outside(folder).mkdir(parents=True, exist_ok=True)
    system.chmod(0o755)
    outside("/tmp").chmod(0o1777)
    tool("mount", "-t", "proc", "proc", outside("/proc"))
    tool("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", outside("/dev"))
    tool("cp", "-a", "/dev/null", "/dev/zero", "/dev/urandom", outside("/dev"))
    outside("bin/ocr-node").symlink_to(f"{PREFIX}/bin/ocr-node")
    for name in "libtesseract.so.5", "libstdc++.so.6":
        write(f"modules/{name}", "not a library")


def make_busybox() -> None:
    (found,) = (ROOT / ".build/busybox-static").glob("**/bin/busybox")
    outside("/bin").mkdir()
    shutil.copy(found, outside("/bin"))
    for name in set(tool(found, "--list").decode().split()) - {"busybox"}:
        outside(f"/bin/{name}").symlink_to("busybox")


def install(file: Path) -> None:
    if file.name.endswith(".tar.gz"):
        shutil.copy(file, outside("ocr.tar.gz"))
        tool("chown", "-R", f"{USER}:{USER}", outside(HOME))
        unpack = ["tar", "-xzf", "ocr.tar.gz", "-C", PREFIX, "--strip-components=1"]
        inside(*unpack, environment={"PATH": ENVIRONMENT["PATH"]}).check_returncode()
        return
    subprocess.run([ROOT / "packaging/install-files.sh", file, outside(PREFIX)], check=True)
    checkouts = ROOT / ".build/quick/checkouts"
    subprocess.run([ROOT / "packaging/portable/make-portable.sh", outside(PREFIX), checkouts], check=True)
    tool("chown", "-R", f"{USER}:{USER}", outside(HOME))


class PortableTests(unittest.TestCase):
    def ocr(self, *arguments: str, status: int = 0) -> str:
        """Returns standard output, or standard error if the command is to fail."""
        ran = inside("ocr-node", *arguments)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        self.assertNotIn("ld.so", ran.stderr)
        return ran.stderr if status else ran.stdout

    def texts(self, folder: str, *options: str) -> dict[str, str]:
        self.ocr("run", folder, "--to", f"{folder}-text", *options)
        return {path.stem: path.read_text() for path in outside(f"{folder}-text").rglob("*.txt")}

    def trust(self, bundle: str) -> None:
        """Until the test ends, `bundle` has only the mock's certificate."""
        if outside(bundle).exists():
            self.addCleanup(write, bundle, outside(bundle).read_bytes())
        else:
            self.addCleanup(outside(bundle).unlink, missing_ok=True)
        write(bundle, outside("/tmp/github.crt").read_bytes())

    def test_the_fast_engine_runs_in_the_sandbox_and_every_library_has_its_licence(self) -> None:
        findings = {row["check"]: row for row in json.loads(self.ocr("doctor", "--json"))["findings"]}
        self.assertRegex(findings["engine"]["message"], "^fast")
        self.assertEqual(findings["orientation"]["verdict"], "ok")
        # Landlock depends on this machine's kernel.
        has_landlock = tool(sys.executable, "-c", "import ctypes; print(ctypes.CDLL(None).syscall(444, 0, 0, 1) > 0)")
        self.assertRegex(findings["sandbox"]["message"], "^seccomp, " + ("landlock" if b"True" in has_landlock else ""))
        licences = outside(f"{PREFIX}/share/doc/ocr-cluster/licences")
        for name in "libc6", "libtesseract5", "libheif1", "tesseract-ocr-osd", "fonts-urw-base35", "poppler-data":
            self.assertRegex((licences / f"system/{name}.txt").read_text(), "(?i)copyright")
            self.assertIn(f"  {name} ", (licences / "README").read_text())

    def test_images_and_pdfs_are_read(self) -> None:
        png, grey = outside(write("in/page.png", image("anchor"))), outside(write("page.pgm", image("anchor", "-gray")))
        tool("cjxl", png, png.with_suffix(".jxl"))
        tool("avifenc", "--speed", "10", png, png.with_suffix(".avif"))
        tool("heif-enc", png, "-o", png.with_suffix(".heic"))
        tool("c44", "-dpi", "200", grey, png.with_suffix(".djvu"))
        write("in/scanned.pdf", scanned("anchor"))
        write("in/typeset.pdf", typeset("anchor"))
        texts = self.texts("in", "--format", "text,pdf")
        self.assertEqual([words_in(text) for text in texts.values()], [["anchor"]] * 7, texts)
        searchable = next(outside("in-text").rglob("scanned*.pdf"))
        self.assertEqual(words_in(tool("pdftotext", searchable, "-").decode()), ["anchor"])

    def test_a_pdf_is_drawn_with_the_carried_fonts(self) -> None:
        text = self.ocr("run", write("helvetica.pdf", typeset("barrel")), "--existing-text", "ignore")
        self.assertEqual(words_in(text), ["barrel"])

    def test_a_pdf_for_which_there_is_no_font_says_so(self) -> None:
        if outside("/usr/share/fonts").exists():
            tool("mount", "-t", "tmpfs", "none", outside("/usr/share/fonts"))
            self.addCleanup(tool, "umount", "--lazy", outside("/usr/share/fonts"))
        fonts = outside(f"{PREFIX}/share/ocr-cluster/fonts")
        for font in [*fonts.glob("*.otf"), *fonts.glob("*.ttf")]:
            self.addCleanup(font.rename(system / font.name).rename, font)
        self.assertIn("text cannot be drawn", inside("ocr-node", "run", write("bare.pdf", typeset("barrel"))).stderr)

    def test_japanese_text_is_decoded_with_the_carried_character_maps(self) -> None:
        font = (
            "/Type0/BaseFont/J/Encoding/90ms-RKSJ-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType0/BaseFont/J"
            "/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>"
            "/FontDescriptor<</Type/FontDescriptor/FontName/J/Flags 4>>>>]")
        text = "東京の図書館にある古い新聞の目録"
        content = f"BT /F 14 Tf 12 44 Td <{text.encode('shift_jis').hex()}> Tj ET"
        file = pdf(content, f"<</Font<</F<</Type/Font/Subtype{font}>>>>>>".encode())
        file = re.sub(rb"/Resources<<.*>>(?=>>\n)", lambda old: b"/Resources 5 0 R".ljust(len(old[0])), file)
        self.assertIn(text, self.ocr("run", write("japanese.pdf", file)))
        maps = outside(f"{PREFIX}/share/ocr-cluster/poppler")
        hidden = maps.rename(maps.with_name("hidden"))
        maps.mkdir()
        self.addCleanup(hidden.rename, maps)
        self.assertIn("poppler-data", self.ocr("run", write("unmapped.pdf", file + b"\n"), status=1))

    def test_members_of_an_archive_keep_their_names(self) -> None:
        book = write("book.zip", archive({"a.png": image("cargo"), "Müller.png": image("cargo")[:12]}))
        self.assertIn("Müller.png", self.ocr("run", book, status=1))

    def test_the_line_model_and_the_orientation_model_run(self) -> None:
        shutil.copytree(TINY, outside("lines"))
        self.assertIn("with ONNX Runtime", self.ocr("models", "install", "lines", "--from", "lines"))
        self.assertIn(NOTICE_WORD, self.ocr("run", write("notice.webp", NOTICE), "--quality", "best", "--rotate-pages"))

    def test_a_model_is_adapted_with_the_carried_trainer(self) -> None:
        write_pages(outside("unusual"), outside("corrected"))
        self.assertIn(f"Installed {PREFIX}/", self.ocr("adapt", "unusual", "--truth", "corrected", "--name", "own"))

    def test_languages_are_downloaded_with_the_certificates_of_any_system(self) -> None:
        page = write("language.png", image("dinghy"))
        self.assertIn("`ocr-node models install fast deu`", self.ocr("run", page, "--language", "deu", status=3))
        self.assertIn("certificate", self.ocr("models", "install", "fast", "deu", status=1))
        for bundle in [*CA_BUNDLES, f"{PREFIX}/share/ocr-cluster/ca-certificates.crt"]:
            with self.subTest(bundle):
                self.trust(bundle)
                self.assertIn("check the name", self.ocr("models", "install", "fast", "xyz", status=1))
                self.doCleanups()
        self.trust(CA_BUNDLES[1])
        self.assertIn(f"deu in {PREFIX}/", self.ocr("models", "install", "fast", "deu"))
        self.assertEqual(words_in(self.ocr("run", page, "--language", "deu+eng")), ["dinghy"])

    def test_a_read_only_archive_gets_languages_in_the_home(self) -> None:
        self.trust(CA_BUNDLES[0])
        tool("mount", "--bind", "-o", "ro", outside(PREFIX), outside(PREFIX))
        self.addCleanup(tool, "umount", "--lazy", outside(PREFIX))
        self.assertIn(f"fra in {HOME}/.local/share/", self.ocr("models", "install", "fast", "fra"))
        self.addCleanup(shutil.rmtree, outside(".local/share/ocr-cluster/models/tessdata-portable"))
        page = write("french.png", image("ensign"))
        self.assertEqual(words_in(self.ocr("run", page, "--language", "fra+eng", "--rotate-pages")), ["ensign"])

    def test_nodes_join_by_name_and_drain_and_use_no_library_of_the_system(self) -> None:
        self.ocr("keygen", "cluster.key")
        common = ["--detach", "--key", "cluster.key", "--workers", "1", "--config"]
        common.append(write("two.conf", "[cluster]\nreplicas = 1\n"))
        self.ocr("start", "--data-dir", "a", "--name", "a", "--listen", "127.0.0.1:7401", *common)
        self.addCleanup(inside, "ocr-node", "stop", "--data-dir", "a")
        self.ocr("join", "seed.test:7401", "--data-dir", "b", "--name", "b", "--listen", "127.0.0.1:7402", *common)
        self.ocr("submit", write("shared.png", image("ferry")), "--batch", "shared", "--data-dir", "b")
        self.ocr("wait", "--data-dir", "b")
        until("the cluster is settled", lambda: inside("ocr-node", "status", "--data-dir", "a").returncode == 0)
        self.assertIn('"nodes_alive":2', self.ocr("status", "--json", "--data-dir", "a"))

        node = Path("/proc", outside("a/lock").read_text().strip())
        workers = [Path("/proc", pid) for file in node.glob("task/*/children") for pid in file.read_text().split()]
        self.assertEqual(((node / "comm").read_text(), len(workers)), ("ocr-node\n", 1))
        until("the worker has its libraries", lambda: "Seccomp:\t2" in (workers[0] / "status").read_text())
        libraries = re.findall(r" (/.*\.so[.\d]*)$", (workers[0] / "maps").read_text(), re.MULTILINE)
        own = (str(outside(PREFIX)), str(outside(".local")))
        self.assertEqual({path for path in libraries if not path.startswith(own)}, set())

        self.ocr("drain", "--data-dir", "b")
        row = json.loads(self.ocr("export", "--batch", "shared", "--data-dir", "a"))
        self.assertEqual(words_in(row["text"]), ["ferry"])

    def test_child_programs_get_the_environment_of_the_user_and_none_of_our_libraries(self) -> None:
        idle = '[work]\nexit_when_idle = "1s"\nwait_for_work = "1s"\nidle_command = ["env"]\n'
        printed = inside("ocr-node", "start", "--data-dir", "idle", "--config", write("idle.conf", idle))
        variables = dict(re.findall(r"^([A-Z0-9_]+)=(.*)", printed.stdout + printed.stderr, re.MULTILINE))
        self.assertEqual(variables, ENVIRONMENT, printed.stderr)
        reader = f"[readers.r]\ncommand = {json.dumps(['/bin/sh', '-c', READER])}\n"
        for sandbox in "on", "off":
            configuration = write("reader.conf", f'{reader}sandbox = "{sandbox}"\n')
            page = write("reader.png", image("galley"))
            self.assertIn("leaked: nothing", self.ocr("readers", "test", "r", page, "--config", configuration))

    def test_a_copied_command_says_what_to_do(self) -> None:
        shutil.copy(outside(f"{PREFIX}/bin/ocr-node"), outside("bin/copy"))
        ran = inside("copy", "--version")
        self.assertEqual((ran.returncode, "instead of copying it" in ran.stderr), (78, True), ran.stderr)


def main() -> None:
    global system  # noqa: PLW0603
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    if os.getpid() != 1:
        with tempfile.TemporaryDirectory(prefix="portable-") as folder:
            root = folder if sys.argv[1] == "busybox" else sys.argv[1]
            namespaces = ["unshare", "--mount", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]
            sys.exit(subprocess.call([*namespaces, sys.executable, "-B", __file__, root, *sys.argv[2:]]))
    os.umask(0o022)
    system = Path(sys.argv[1]).resolve()
    if not any(system.iterdir()):
        make_busybox()
    prepare_system()
    start_mocks()
    install(Path(sys.argv[2]).resolve())
    # The first process must collect the nodes that have detached, so the tests run in another.
    if tests := os.fork():
        while (ended := os.wait())[0] != tests:
            pass
        sys.exit(os.waitstatus_to_exitcode(ended[1]))
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[3:]])


if __name__ == "__main__":
    main()
