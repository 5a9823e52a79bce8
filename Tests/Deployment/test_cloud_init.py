"""The setup script of the cloud-init template, with stubs for every command that it calls."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

from fake_archive import fake_archive
from fake_python import DISTRIBUTIONS

USER_DATA = Path(__file__).resolve().parents[2] / "packaging/cloud-init/user-data.yaml"


def script(**settings: str) -> str:
    """The setup script, with these variables edited as a user would."""
    files = {file["path"]: file["content"] for file in yaml.safe_load(USER_DATA.read_text())["write_files"]}
    text: str = files["/usr/local/sbin/ocr-node-setup"]
    for name, value in settings.items():
        text = re.sub(rf"(?m)^{name}=.*", f'{name}="{value}"', text)
    return text


class SetupTests(unittest.TestCase):
    def set_up(self, node: str = "", distribution: str = "", **settings: str) -> tuple[int, list[str]]:
        """The script's exit status, and what it calls once the package is installed. `node` is the body of ocr-node."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="setup-")))
        stubs = dict.fromkeys(("apt-get", "aws", "chmod", "chown", "python3", "rm", "sleep", "systemctl"), "")
        stubs |= DISTRIBUTIONS[distribution].stubs(folder) if distribution else {"ocr-node": node}
        for program, body in stubs.items():
            (folder / program).write_text(f'#!/bin/sh\necho {program} "$@" >>{folder}/calls\n{body}\n')
            (folder / program).chmod(0o755)
        ran = subprocess.run(
            ["/bin/sh", "-c", script(**settings)], env={"PATH": str(folder)}, capture_output=True, check=False)
        calls = (folder / "calls").read_text().splitlines()
        calls = [call for call in calls if not call.startswith("python3 ")]
        return ran.returncode, calls[calls.index("rm -f /run/ocr-cluster.deb") + 1:]

    def test_shellcheck_finds_nothing(self) -> None:
        subprocess.run(["shellcheck", "-"], input=script(), text=True, check=True)

    def test_no_optional_model_is_installed_by_default(self) -> None:
        self.assertEqual(self.set_up(), (0, []))

    def test_the_chosen_models_are_installed_so_that_the_service_can_read_them(self) -> None:
        self.assertEqual(
            self.set_up('[ "$(umask)" = 0022 ]', QUALITY_BEST="yes", MODEL_BEST="deu eng", READER_PADDLE="yes"),
            (0, ["ocr-node models install lines", "ocr-node models install best deu eng osd",
                 "ocr-node readers install paddle", "systemctl restart ocr-node"]))

    def test_handwriting_is_installed_instead_of_the_line_model_that_it_includes(self) -> None:
        self.assertEqual(
            self.set_up(HANDWRITING="yes", QUALITY_BEST="yes"), (0, ["ocr-node models install handwriting"]))

    def test_paddle_gets_a_suitable_python_on_each_distribution(self) -> None:
        for name in DISTRIBUTIONS:
            with self.subTest(name):
                status, calls = self.set_up(distribution=name, READER_PADDLE="yes")
                self.assertEqual((status, calls[-1]), (0, "systemctl restart ocr-node"))

    def test_the_portable_archive_gets_the_languages_that_it_lacks_and_becomes_the_service(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="setup-")))
        for name in "bin", "etc/ocr-cluster", "run":
            (folder / name).mkdir(parents=True)
        archive = fake_archive(folder / "portable.tar.gz", folder / "calls")
        for program, body in {"curl": f'cp {archive} "$3"', "chown": "", "apt-get": "exit 1", "sleep": ""}.items():
            (folder / "bin" / program).write_text(f"#!/bin/sh\n{body}\n")
            (folder / "bin" / program).chmod(0o755)
        text = script(
            KEY="https://files.test/key", PACKAGE="https://files.test/ocr.tar.gz?signature=1",
            LANGUAGES="tesseract-ocr-eng tesseract-ocr-chi-sim deu")
        text = re.sub(r"(?<![\w/])/(etc|opt|run)/", rf"{folder}\g<0>", text)
        subprocess.run(["sh", "-c", text], env={"PATH": f"{folder}/bin:/usr/bin:/bin"}, check=True)
        self.assertEqual(
            (folder / "calls").read_text().splitlines(),
            ["ocr-node models install fast chi_sim", "ocr-node models install fast deu", "install-service.sh"])

    def test_a_model_that_cannot_be_installed_fails_the_setup(self) -> None:
        self.assertEqual(self.set_up("exit 1", QUALITY_BEST="yes")[0], 1)
