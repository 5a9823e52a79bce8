"""The CloudFormation template: cfn-lint, a deployment on moto, and its boot script with real nodes.

Runs with the Python of .build/moto. NODE_UNDER_TEST names the binary; the default is the debug build.
"""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack, suppress
from pathlib import Path

import yaml

from mock_aws import ROOT, STACK, TEMPLATE, MockAWS, as_list, template

NODE = Path(os.environ.get("NODE_UNDER_TEST", ROOT / ".build/quick/debug/node")).resolve()
TOOLS = Path(sys.executable).parent
PARAMETERS = {"Source": "s3://scans/box 1/", "Sink": "s3://texts/results", "Package": "s3://scans/ocr-cluster.deb"}
SCANS = ["box 1/a.webp", "box 1/b.webp", "box 1/deeper/c.webp"]
USER_DATA_BYTE_LIMIT = 16_384
TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.5


class Instance:
    """A folder in place of an instance's disk. The node and the AWS CLI are real; system commands are stubs."""

    def __init__(self, aws: MockAWS, name: str, cleanup: ExitStack, *, apt_works: bool = True) -> None:
        self.root = root = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="fleet-")))
        self.configuration = root / "etc/ocr-cluster/cluster.conf"
        self.environment = aws.environment | {
            "PATH": f"{root}/bin:/usr/bin:/bin", "NODE_CONFIG": str(self.configuration),
            "NODE_DATA_DIR": f"{root}/data",
        }
        for file in yaml.safe_load(aws.user_data())["write_files"]:
            content = re.sub(r"(?<![\w/])/(etc|run|usr/local|var/lib)/", rf"{root}\g<0>", file["content"])
            self.write(file["path"], content, int(file.get("permissions", "0644"), 8))
        self.write("var/lib/cloud/data/instance-id", name)
        (root / "run").mkdir()
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        install = f"ln -s '{NODE}' {root}/bin/ocr-node && ocr-node start --detach --workers 1 --listen {address}"
        stubs = {
            "apt-get": f'echo "apt-get $*"; case "$*" in *.deb*) {install} ;; esac' if apt_works else "exit 100",
            "aws": f'exec "{TOOLS}/aws" "$@"', "journalctl": f"cat {root}/log", "useradd": "", "chown": "",
            # Retries and polls are fast, and the timer for slow submissions never fires.
            "sleep": f'[ "$1" -lt 600 ] && exec /bin/sleep {POLL_SECONDS}; exec /bin/sleep infinity',
        }
        for program, body in stubs.items():
            self.write(f"bin/{program}", f"#!/bin/sh\n{body}\n", 0o755)
        # The test must not find a node that is installed on this machine.
        script = root / "usr/local/sbin/ocr-fleet"
        script.write_text(script.read_text().replace("command -v ocr-node", f"command -v {root}/bin/ocr-node"))
        self.cleanup = cleanup

    def write(self, path: str, content: str, mode: int = 0o644) -> None:
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content)
        file.chmod(mode)

    def boot(self) -> None:
        text = self.configuration.read_text()
        self.configuration.write_text(
            re.sub(r'exit_when_idle = ".*"', 'exit_when_idle = "2s"', text).replace('"ec2"', '"none"'))
        unit = (self.root / "etc/systemd/system/ocr-fleet.service").read_text()
        command = re.findall(r"^ExecStart=(.*)", unit, re.MULTILINE)[0].split()
        with (self.root / "log").open("w") as log:
            process = subprocess.Popen(command, env=self.environment, stdout=log, stderr=log, start_new_session=True)

        def power_off() -> None:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            # The node may be gone, and its process ID reused.
            with suppress(OSError, ValueError):
                node = int((self.root / "data/lock").read_text())
                if str(self.root) in Path(f"/proc/{node}/environ").read_text(errors="replace"):
                    os.kill(node, signal.SIGKILL)

        self.cleanup.callback(power_off)

    def logs(self) -> str:
        return "".join(file.read_text() for file in (self.root / "log", self.root / "data/node.log") if file.exists())


class TemplateTests(unittest.TestCase):
    def test_cfn_lint_finds_nothing(self) -> None:
        lint = subprocess.run(
            [TOOLS / "cfn-lint", "--include-checks", "I", "--template", TEMPLATE],
            capture_output=True, text=True, check=False)
        self.assertEqual(lint.returncode, 0, lint.stdout + lint.stderr)

    def test_parameters_cannot_break_out_of_the_script_or_widen_the_policy(self) -> None:
        def accepts(name: str, value: str) -> bool:
            return re.fullmatch(template()["Parameters"][name]["AllowedPattern"], value) is not None

        for name, value in (PARAMETERS | {"Languages": "deu+chi_sim", "SubmitOptions": "--outputs pdf,hocr"}).items():
            self.assertTrue(accepts(name, value), name)
            for character in "'\"$*\n":
                self.assertFalse(accepts(name, value[:-2] + character + value[-2:]), (name, character))
        # Without the slash, the policy would also cover s3://scans/box-private/.
        self.assertFalse(accepts("Source", "s3://scans/box"))

    def test_the_lifecycle_hook_outlasts_a_drain(self) -> None:
        (hook,) = template()["Resources"]["Group"]["Properties"]["LifecycleHookSpecificationList"]
        self.assertEqual(hook["LifecycleTransition"], "autoscaling:EC2_INSTANCE_TERMINATING")
        self.assertGreater(hook["HeartbeatTimeout"], 120)


class StackTests(unittest.TestCase):
    def setUp(self) -> None:
        self.cleanup = self.enterContext(ExitStack())
        self.aws = MockAWS(self.cleanup)
        self.s3 = self.aws.client("s3")
        for bucket in "scans", "texts":
            self.s3.create_bucket(Bucket=bucket, CreateBucketConfiguration={"LocationConstraint": "eu-central-1"})
        self.s3.put_object(Bucket="scans", Key="ocr-cluster.deb", Body=b"the apt-get stub installs the node")
        for key in [*SCANS, "private/d.webp"]:
            self.s3.put_object(Bucket="scans", Key=key, Body=(ROOT / "Samples/eng_notice.webp").read_bytes())

    def run_until_scaled_to_zero(self, *, apt_works: bool = True) -> list[Instance]:
        names = [instance["InstanceId"] for instance in self.aws.group()["Instances"]]
        instances = [Instance(self.aws, name, self.cleanup, apt_works=apt_works) for name in names]
        self.assertTrue(instances)
        for instance in instances:
            instance.boot()
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while (group := self.aws.group())["Instances"] or group["DesiredCapacity"]:
            logs = "\n".join(instance.logs() for instance in instances)
            self.assertEqual(self.aws.denied, [], logs)
            self.assertLess(time.monotonic(), deadline, logs)
            time.sleep(POLL_SECONDS)
        self.assertEqual(self.aws.denied, [])
        return instances

    def uploaded_logs(self) -> str:
        listing = self.s3.list_objects_v2(Bucket="texts", Prefix=f"results.fleet/{STACK}/logs/")
        bodies = [self.s3.get_object(Bucket="texts", Key=item["Key"])["Body"] for item in listing.get("Contents", [])]
        return "".join(body.read().decode() for body in bodies)

    def test_the_stack_has_spot_instances_that_only_reach_each_other(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="5")
        group = self.aws.group()
        self.assertEqual((group["MinSize"], group["DesiredCapacity"], len(group["AvailabilityZones"])), (0, 5, 3))
        distribution = group["MixedInstancesPolicy"]["InstancesDistribution"]
        self.assertEqual(distribution["OnDemandPercentageAboveBaseCapacity"], 0)
        own = self.aws.resource("SecurityGroup")
        rules = self.aws.client("ec2").describe_security_groups(GroupIds=[own])["SecurityGroups"][0]["IpPermissions"]
        self.assertCountEqual(
            [(rule["IpProtocol"], rule["FromPort"], rule["IpRanges"], rule["UserIdGroupPairs"][0]["GroupId"])
             for rule in rules],
            [("tcp", 7400, [], own), ("udp", 7400, [], own)])

    def test_the_user_data_is_valid_as_it_is(self) -> None:
        self.aws.deploy(**PARAMETERS)
        self.assertLess(len(self.aws.user_data().encode()), USER_DATA_BYTE_LIMIT)
        self.assertTrue(self.aws.user_data().startswith("#cloud-config\n"))
        instance = Instance(self.aws, "i-0", self.cleanup)
        subprocess.run(["shellcheck", instance.root / "usr/local/sbin/ocr-fleet"], check=True)
        # With NODE_DATA_DIR, `status` would not read the file; without any, it might find this machine's own node.
        instance.configuration.write_text('data_dir = "data"\n' + instance.configuration.read_text())
        status = subprocess.run(
            [NODE, "status", "--config", instance.configuration], env=self.aws.environment, cwd=instance.root,
            capture_output=True, text=True, check=False)
        # 69: the configuration was read and no node runs. An invalid one gives 78.
        self.assertEqual(status.returncode, 69, status.stderr)

    def test_the_fleet_recognises_the_source_and_scales_to_zero(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="2", Languages="eng+deu", SubmitOptions="--outputs text,hocr")
        instances = self.run_until_scaled_to_zero()
        self.assertEqual(set(self.aws.signals), {f"{STACK} Group SUCCESS"}, self.uploaded_logs())
        self.assertIn("tesseract-ocr-eng tesseract-ocr-deu tesseract-ocr-osd", instances[0].logs())
        # Least privilege: the run needed every action that the role allows.
        self.assertEqual(self.aws.used, {action for item in self.aws.statements for action in as_list(item["Action"])})
        export = subprocess.run(
            [NODE, "export", "--from", PARAMETERS["Sink"], "--batch", "archive"], cwd=instances[0].root,
            env=self.aws.environment | {"AWS_ACCESS_KEY_ID": "testing"}, capture_output=True, text=True, check=False)
        self.assertEqual(export.returncode, 0, export.stderr)
        rows = [json.loads(line) for line in export.stdout.splitlines()]
        self.assertEqual([row["source"] for row in rows], [f"s3://scans/{key}" for key in SCANS])
        truth = (ROOT / "Samples/truth/eng_notice.webp.txt").read_text().split()
        self.assertEqual([row["text"].split() for row in rows], [truth] * len(SCANS))

    def test_a_refused_submission_fails_the_stack_and_scales_to_zero(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1", SubmitOptions="--outputs nonsense")
        self.run_until_scaled_to_zero()
        self.assertEqual(self.aws.signals, [f"{STACK} Group FAILURE"])
        self.assertRegex(self.uploaded_logs(), r"(?s)nonsense.*cannot submit the batch")

    def test_a_failed_installation_fails_the_stack_and_scales_to_zero(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1")
        self.run_until_scaled_to_zero(apt_works=False)
        self.assertEqual(self.aws.signals, [f"{STACK} Group FAILURE"])
        self.assertIn("cannot install the node", self.uploaded_logs())
