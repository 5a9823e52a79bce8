"""The CloudFormation template: cfn-lint, a deployment on moto, and its boot script with real nodes.

Runs with the Python of .build/moto. NODE_UNDER_TEST names the binary; the default is the debug build.
"""

import functools
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from contextlib import ExitStack, suppress
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any
from unittest import mock

import boto3
import yaml

from fake_archive import fake_archive
from fake_python import DISTRIBUTIONS
from mock_aws import INSTANCE_KEY, REGION, ROOT, STACK, TEMPLATE, MockAWS, as_list, template

NODE = Path(os.environ.get("NODE_UNDER_TEST", ROOT / ".build/quick/debug/node")).resolve()
TOOLS = Path(sys.executable).parent
PARAMETERS = {"Source": "s3://scans/box 1/", "Sink": "s3://texts/results", "Package": "s3://scans/ocr-cluster.deb"}
SCANS = ["box 1/a.webp", "box 1/b.webp", "box 1/deeper/c.webp"]
SOURCE_KEY = "arn:aws:kms:eu-central-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"
SINK_KEY = "arn:aws:kms:eu-central-1:123456789012:key/mrk-1234abcd12ab34cd56ef1234567890ab"
# Instances install models from these folders. scripts/get-test-models.py fills the first, and the standard models stand
# in for tessdata_best.
MODELS = {"lines": ROOT / ".build/test-models/tiny/lines", "best": Path("/usr/share/tesseract-ocr/5/tessdata")}
USER_DATA_BYTE_LIMIT = 16_384
# Room for longer parameters, and for the real URL of the wait condition.
PARAMETER_BYTES = 3_000
TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.5
# Stands for the minute between two passes of the boot script's main loop. Each pass starts the AWS CLI.
LOOP_SECONDS = 4
# Each attempt may start the AWS CLI.
TWO_ATTEMPTS = {"in 1 2 3 4 5 6 7 8 9;": "in 1;"}
# Ends the boot script from a stub that it has called.
END_SCRIPT = 'kill "$PPID"'


@functools.cache
def aws_command() -> str:
    """The shell command of the real AWS CLI. Its server ends with this module's tests."""
    cleanup = unittest.enterModuleContext(ExitStack())
    folder = cleanup.enter_context(tempfile.TemporaryDirectory())
    words = [str(Path(__file__).with_name("warm_aws.py")), f"{folder}/aws"]
    server = cleanup.enter_context(
        subprocess.Popen([sys.executable, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    assert server.stdout and server.stdout.readline(), "the AWS CLI cannot be loaded"
    return shlex.join([sys.executable, "-IS", *words])


def accepts(parameter: str, value: str) -> bool:
    return re.fullmatch(template()["Parameters"][parameter]["AllowedPattern"], value) is not None


class Instance:
    """A folder in place of an instance's disk. The node and the AWS CLI are real; system commands are stubs."""

    def __init__(self, aws: MockAWS, name: str, cleanup: ExitStack, *, apt_works: bool = True) -> None:
        self.name = name
        self.root = root = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="fleet-")))
        self.configuration = root / "etc/ocr-cluster/cluster.conf"
        self.environment = aws.environment | {
            "PATH": f"{root}/bin:/usr/bin:/bin", "NODE_CONFIG": str(self.configuration),
            "NODE_DATA_DIR": f"{root}/var/lib/ocr",
        }
        for file in yaml.safe_load(aws.user_data())["write_files"]:
            content = re.sub(r"(?<![\w/])/(etc|opt|run|usr/local|var/lib)/", rf"{root}\g<0>", file["content"])
            self.write(file["path"], content, int(file.get("permissions", "0644"), 8))
        self.write("var/lib/cloud/data/instance-id", name)
        (root / "run").mkdir()
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        offline = "".join(
            f'[ "$1 $3" != "models {name}" ] || set -- "$@" --from "{folder}"\n' for name, folder in MODELS.items())
        self.write("node", f'#!/bin/sh\n{offline}exec "{NODE}" "$@"\n', 0o755)
        install = (f"ln -s {root}/node {root}/bin/ocr-node && "
                   f"IN_NODE_SERVICE=1 ocr-node start --detach --workers 1 --listen {address} && "
                   f"if [ -e {root}/paused ]; then ocr-node pause; fi")
        stubs = {
            "apt-get": f'echo "apt-get $*"; case "$*" in *.deb*) {install} ;; esac' if apt_works
            else "echo E: no network; exit 100",
            # Like a snap, which needs privileges that the node's service lacks.
            "aws": f'[ -z "$IN_NODE_SERVICE" ] && exec {aws_command()} "$@"',
            "python3": f'exec "{sys.executable}" "$@"', "journalctl": f"cat {root}/log", "useradd": "", "chown": "",
            "systemctl": "",
            # Retries and polls are fast, and the timer for slow submissions never fires.
            "sleep": f'case "$1" in 600) set infinity ;; 60) set {LOOP_SECONDS} ;; *) set {POLL_SECONDS} ;; esac\n'
                     'exec /bin/sleep "$1"',
        }
        for program, body in stubs.items():
            self.write(f"bin/{program}", f"#!/bin/sh\n{body}\n", 0o755)
        self.cleanup = cleanup

    def write(self, path: str, content: str, mode: int = 0o644) -> None:
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content)
        file.chmod(mode)

    def boot(self, exit_when_idle: str = "2s") -> None:
        text = self.configuration.read_text()
        text += f'[ocr]\nmodel_dir = "{self.root}/models"\ntessdata_best = "{self.root}/models/best"\n'
        self.configuration.write_text(
            re.sub(r'exit_when_idle = ".*"', f'exit_when_idle = "{exit_when_idle}"', text).replace('"ec2"', '"none"'))
        unit = (self.root / "etc/systemd/system/ocr-fleet.service").read_text()
        command = re.findall(r"^ExecStart=(.*)", unit, re.MULTILINE)[0].split()
        with (self.root / "log").open("w") as log:
            process = subprocess.Popen(command, env=self.environment, stdout=log, stderr=log, start_new_session=True)

        def power_off() -> None:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            self.kill_node()

        self.cleanup.callback(power_off)

    def kill_node(self) -> None:
        # The node may be gone, and its process ID reused.
        with suppress(OSError, ValueError):
            node = int((self.root / "var/lib/ocr/lock").read_text())
            if str(self.root) in Path(f"/proc/{node}/environ").read_text(errors="replace"):
                os.kill(node, signal.SIGKILL)

    def calls(self, replacing: dict[str, str] | None = None, **stubs: str) -> list[str]:
        """Runs the boot script to its end with stubs for everything, and returns the commands that it called.

        `replacing` edits the script for this run. `stubs` are bodies by command, with _ for -. By default, the node
        never answers, and all else succeeds.
        """
        log = self.root / "calls"
        log.write_text("")
        defaults = {"ocr_node": '[ "$1" != status ]', "aws": "", "apt_get": "", "systemctl": "", "sleep": "", "rm": ""}
        for name, body in (defaults | stubs).items():
            program = name.replace("_", "-")
            self.write(f"bin/{program}", f'#!/bin/sh\necho {program} "$@" >>{log}\n{body}\n', 0o755)
        script = (self.root / "usr/local/sbin/ocr-fleet").read_text()
        for old, new in (replacing or {}).items():
            script = script.replace(old, new)
        (self.root / "log").touch()
        subprocess.run(["sh", "-c", script], env=self.environment, capture_output=True,
                       timeout=TIMEOUT_SECONDS, check=False)
        return log.read_text().splitlines()

    def logs(self) -> str:
        files = self.root / "log", self.root / "var/lib/ocr/node.log"
        return "".join(file.read_text() for file in files if file.exists())

    def node(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [NODE, *arguments], env=self.environment, capture_output=True, text=True, timeout=TIMEOUT_SECONDS,
            check=False)


class TemplateTests(unittest.TestCase):
    def test_cfn_lint_finds_nothing(self) -> None:
        lint = subprocess.run(
            [TOOLS / "cfn-lint", "--include-checks", "I", "--template", TEMPLATE],
            capture_output=True, text=True, check=False)
        self.assertEqual(lint.returncode, 0, lint.stdout + lint.stderr)

    def test_parameters_cannot_break_out_of_the_script_or_widen_the_policy(self) -> None:
        more = {"Languages": "deu+chi_sim", "SubmitOptions": "--outputs pdf,hocr", "KmsKey": f"{SOURCE_KEY},{SINK_KEY}"}
        for name, value in (PARAMETERS | more).items():
            self.assertTrue(accepts(name, value), name)
            for character in "'\"$*\n":
                self.assertFalse(accepts(name, value[:-2] + character + value[-2:]), (name, character))
        # Without the slash, the policy would also cover s3://scans/box-private/.
        self.assertFalse(accepts("Source", "s3://scans/box"))
        for key in "alias/scans", SOURCE_KEY.replace("key/", "alias/"), SOURCE_KEY[-36:], f"{SOURCE_KEY},":
            self.assertFalse(accepts("KmsKey", key), key)

    def test_options_that_no_instance_can_serve_are_refused_before_anything_boots(self) -> None:
        for options in ("", "--reader paddle", "--reader=paddle --deskew", "--reader  paddle", "--reader= --deskew",
                        "--quality best --model best", "--watch"):
            self.assertTrue(accepts("SubmitOptions", options), options)
        for options in ("--reader qwen", "--deskew --reader=paddle2", "--reader paddle --reader qwen",
                        "--user-words words", "--user-patterns=patterns", "--manifest list.csv"):
            self.assertFalse(accepts("SubmitOptions", options), options)
        for languages in ("", "eng", "auto", "auto+deu+frk", "frak2021", "chi_sim+chi_sim_vert+srp_latn",
                          "a@" + "f" * 16):
            self.assertTrue(accepts("Languages", languages), languages)
        for languages in "ger", "german", "eng+fre", "eng+", "+eng", "engdeu", "all":
            self.assertFalse(accepts("Languages", languages), languages)

    def test_flex_instance_types_are_excluded(self) -> None:
        policy = template()["Resources"]["Group"]["Properties"]["MixedInstancesPolicy"]
        (override,) = policy["LaunchTemplate"]["Overrides"]
        patterns = override["InstanceRequirements"].get("ExcludedInstanceTypes", [])
        types = ["c7i-flex.xlarge", "m8i-flex.large", "c7i.xlarge", "m6a.large"]
        self.assertEqual([name for name in types if any(fnmatchcase(name, item) for item in patterns)], types[:2])

    def test_the_time_limit_exists_for_as_long_as_the_group(self) -> None:
        resources = template()["Resources"]
        self.assertIn("TimeLimitPermission", resources["Group"]["DependsOn"])
        permission = resources["TimeLimitPermission"]["Properties"]
        self.assertEqual(
            (permission["FunctionName"], permission["Principal"], permission["SourceArn"]),
            ({"Ref": "Scaler"}, "events.amazonaws.com", {"Fn::GetAtt": ["TimeLimitSchedule", "Arn"]}))

    def test_the_guide_deploys_with_a_time_limit_and_names_every_optional_parameter(self) -> None:
        guide = (ROOT / "docs/start/spot-instances.md").read_text()
        (command,) = re.findall(r"aws cloudformation deploy (?:.*\\\n)*.*", guide)
        given = set(re.findall(r" ([A-Z]\w+)=", command))
        self.assertIn("MaxHours", given)
        for name in template()["Parameters"].keys() - given:
            self.assertIn(f"`{name}`", guide)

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
        self.instances: dict[str, Instance] = {}

    def boot(self, *, apt_works: bool = True, exit_when_idle: str = "2s", paused: bool = False) -> list[Instance]:
        """Boots and returns the group's new instances, in the order of their IDs."""
        names = sorted({item["InstanceId"] for item in self.aws.group()["Instances"]} - self.instances.keys())
        self.assertTrue(names)
        for name in names:
            instance = self.instances[name] = Instance(self.aws, name, self.cleanup, apt_works=apt_works)
            if paused:
                instance.write("paused", "")
            instance.boot(exit_when_idle)
        return [self.instances[name] for name in names]

    def deploy_without_booting(self, **parameters: str) -> None:
        """Creates the whole stack, as if its first instance had submitted."""
        self.aws.deploy(**PARAMETERS, **parameters)
        self.aws.signals.append({"Status": "SUCCESS"})
        self.assertEqual(self.aws.status(), "CREATE_COMPLETE")

    def stubbed_instance(self) -> Instance:
        """The group's first instance, for `Instance.calls`."""
        return Instance(self.aws, self.aws.group()["Instances"][0]["InstanceId"], self.cleanup)

    def submitter_calls(self, instance: Instance, node: str = "", sleep: str = "") -> list[str]:
        """The node's commands in one pass of the main loop. Only the node and `sleep` are stubs."""
        instance.write("var/lib/ocr-fleet.installed", "")
        calls = instance.calls(
            TWO_ATTEMPTS, ocr_node=node, aws=f'exec {aws_command()} "$@"',
            sleep=sleep or f'case "$1" in 600) exit 1 ;; 60) {END_SCRIPT} ;; esac')
        return [call.split()[1] for call in calls if call.startswith("ocr-node ") and call != "ocr-node status"]

    def size(self) -> tuple[int, int]:
        """The group's desired capacity, and its number of instances."""
        group = self.aws.group()
        return group["DesiredCapacity"], len(group["Instances"])

    def wait(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            logs = "\n".join(instance.logs() for instance in self.instances.values())
            self.assertEqual(self.aws.denied, [], logs)
            self.assertLess(time.monotonic(), deadline, logs)
            time.sleep(POLL_SECONDS)
        self.assertEqual(self.aws.denied, [])

    def wait_for_creation(self) -> None:
        self.wait(lambda: self.aws.status() != "CREATE_IN_PROGRESS")
        self.assertEqual(self.aws.status(), "CREATE_COMPLETE", self.uploaded_logs())

    def run_until_scaled_to_zero(self, *, apt_works: bool = True) -> Instance:
        (instance,) = self.boot(apt_works=apt_works)
        self.wait(lambda: self.size() == (0, 0))
        return instance

    def export(self, instance: Instance, *, succeeds: bool = True) -> list[Any]:
        export = subprocess.run(
            [NODE, "export", "--from", PARAMETERS["Sink"], "--batch", "archive"], cwd=instance.root,
            env=self.aws.environment | {"AWS_ACCESS_KEY_ID": "testing"}, capture_output=True, text=True, check=False)
        self.assertEqual(export.returncode == 0, succeeds, export.stderr)
        return [json.loads(line) for line in export.stdout.splitlines()]

    def uploaded_logs(self) -> str:
        listing = self.s3.list_objects_v2(Bucket="texts", Prefix=f"results.fleet/{STACK}/logs/")
        bodies = [self.s3.get_object(Bucket="texts", Key=item["Key"])["Body"] for item in listing.get("Contents", [])]
        return "".join(body.read().decode() for body in bodies)

    def test_the_stack_has_spot_instances_that_only_reach_each_other(self) -> None:
        self.deploy_without_booting(Size="5")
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
        self.assertLess(len(self.aws.user_data().encode()), USER_DATA_BYTE_LIMIT - PARAMETER_BYTES)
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

    def test_a_fleet_that_gets_fewer_instances_recognises_the_source_and_scales_to_zero(self) -> None:
        self.aws.quota = 2
        self.aws.kms_keys = {"scans/*": SOURCE_KEY, "texts/*": SINK_KEY}
        self.aws.deploy(
            **PARAMETERS, Size="20", Languages="eng+deu", SubmitOptions="--outputs text,hocr",
            KmsKey=f"{SOURCE_KEY},{SINK_KEY}")
        self.assertEqual(self.size(), (1, 1))
        (first,) = self.boot(paused=True)
        self.wait_for_creation()
        self.assertEqual(self.size(), (20, 2))
        # The first node is paused, so the work waits for the second.
        self.boot()
        self.wait(lambda: self.size() == (0, 0) or self.aws.launch_count > 2)
        self.assertEqual((self.aws.launch_count, len(self.aws.signals), self.uploaded_logs()), (2, 1, ""))
        self.assertIn("tesseract-ocr-eng tesseract-ocr-deu tesseract-ocr-osd", first.logs())
        # Least privilege: the run needed every action that the role allows, except those for failed uploads.
        allowed = {action for item in self.aws.statements[INSTANCE_KEY] for action in as_list(item["Action"])}
        uploads = {"s3:AbortMultipartUpload", "s3:ListBucketMultipartUploads"}
        self.assertEqual(self.aws.used, allowed - uploads - {"kms:Decrypt", "kms:GenerateDataKey"})
        rows = self.export(first)
        self.assertEqual([row["source"] for row in rows], [f"s3://scans/{key}" for key in SCANS])
        truth = (ROOT / "Samples/truth/eng_notice.webp.txt").read_text().split()
        self.assertEqual([row["text"].split() for row in rows], [truth] * len(SCANS))

    def test_a_refused_submission_fails_the_stack_and_scales_to_zero(self) -> None:
        self.aws.deploy(**PARAMETERS, SubmitOptions="--outputs nonsense")
        self.run_until_scaled_to_zero()
        self.assertRegex(self.aws.status(), "^CREATE_FAILED cannot submit the batch: .*nonsense")
        self.assertRegex(self.uploaded_logs(), r"(?s)nonsense.*cannot submit the batch")
        self.assertEqual(self.aws.launch_count, 1)

    def test_a_failed_installation_fails_the_stack_and_scales_to_zero(self) -> None:
        self.aws.deploy(**PARAMETERS)
        self.run_until_scaled_to_zero(apt_works=False)
        self.assertRegex(self.aws.status(), "^CREATE_FAILED cannot install the node: E: no network")
        self.assertIn("cannot install the node", self.uploaded_logs())

    def test_a_scan_that_cannot_be_read_fails_the_stack_before_anything_is_submitted(self) -> None:
        # These come first in the listing, and can be read.
        for key, body in ("box 1/", b""), ("box 1/0.webp", b""), ("box 1/README", b"scans of box 1"):
            self.s3.put_object(Bucket="scans", Key=key, Body=body)
        self.aws.kms_keys = {"scans/*[abc].webp": SOURCE_KEY}
        self.aws.deploy(**PARAMETERS, KmsKey=SINK_KEY)
        self.assertEqual(self.submitter_calls(self.stubbed_instance()), [])
        self.assertRegex(
            self.aws.status(),
            f'^CREATE_FAILED cannot read a scan: s3://scans/box 1/a.webp .*"ocr" .*kms:Decrypt .*{SOURCE_KEY}')
        self.assertEqual((self.size(), self.aws.launch_count), ((0, 0), 1))

    def test_a_new_stack_retries_failed_jobs_if_asked(self) -> None:
        scan = {"Bucket": "scans", "Key": SCANS[1]}
        self.s3.copy_object(**scan, CopySource=scan, StorageClass="GLACIER")
        self.aws.deploy(**PARAMETERS, Size="1")
        instance = self.run_until_scaled_to_zero()
        self.assertEqual(self.aws.status(), "CREATE_COMPLETE")
        rows = self.export(instance, succeeds=False)
        self.assertEqual([row["outcome"] for row in rows], ["done", "failed", "done"])
        # Without options, the quality level is auto.
        self.assertEqual(("rules" in rows[0]["engine"], rows[0]["language"]), (True, "eng"))
        self.aws.delete()
        self.s3.restore_object(**scan, RestoreRequest={"Days": 1})
        self.aws.deploy(**PARAMETERS, Size="1", RetryFailed="true")
        (instance,) = self.boot(exit_when_idle="1h")
        self.wait_for_creation()
        self.assertEqual(instance.node("wait", "--batch", "archive").returncode, 0)
        self.assertEqual([row["outcome"] for row in self.export(instance)], ["done"] * len(SCANS))

    def test_only_the_first_submitter_reads_a_scan_and_retries(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="3", RetryFailed="true")
        first = self.stubbed_instance()
        self.assertEqual(self.submitter_calls(first), ["submit", "retry"])
        self.assertEqual(self.aws.status(), "CREATE_COMPLETE")
        self.aws.kms_keys = {"scans/*": SOURCE_KEY}
        # An instance with a lower ID leaves the submission to the first, for as long as that is in service.
        scaling = self.aws.client("autoscaling")
        with mock.patch("moto.ec2.models.instances.random_instance_id", return_value="i-0"):
            scaling.terminate_instance_in_auto_scaling_group(
                InstanceId=self.aws.group()["Instances"][1]["InstanceId"], ShouldDecrementDesiredCapacity=False)
        lowest = Instance(self.aws, "i-0", self.cleanup)
        self.assertEqual(self.submitter_calls(lowest), [])
        scaling.terminate_instance_in_auto_scaling_group(InstanceId=first.name, ShouldDecrementDesiredCapacity=False)
        self.assertEqual(self.submitter_calls(lowest), ["submit"])

    def test_a_retry_that_is_not_recorded_fails_the_stack(self) -> None:
        self.aws.deploy(**PARAMETERS, RetryFailed="true")
        self.submitter_calls(self.stubbed_instance(), '[ "$1" != retry ] || { echo the sink is full >&2; exit 2; }')
        self.assertEqual(self.aws.status().strip(), "CREATE_FAILED cannot retry the failed jobs: the sink is full")

    def test_a_slow_submission_completes_the_stack_only_once_it_has_jobs(self) -> None:
        self.aws.deploy(**PARAMETERS)
        instance = self.stubbed_instance()
        # The second `jobs` has a job. The submission ends when the signal has been sent, which at first is refused.
        self.aws.urls.refusals.append(503)
        sent = instance.root / "sent"
        os.mkfifo(sent)
        instance.write("bin/python3", f'#!/bin/sh\n"{sys.executable}" "$@" && echo >{sent}\n', 0o755)
        node = f"""case "$1" in
            jobs) mkdir {instance.root}/asked 2>/dev/null || echo job ;;
            submit) cat {sent}; {END_SCRIPT} ;;
            esac"""
        self.assertCountEqual(self.submitter_calls(instance, node, sleep="true"), ["submit", "jobs", "jobs"])
        self.assertEqual(self.aws.status(), "CREATE_COMPLETE")

    def test_an_update_changes_the_capacity_only_of_a_running_fleet_with_a_new_size(self) -> None:
        self.deploy_without_booting(Size="5")
        scaling = self.aws.client("autoscaling")
        scaling.set_desired_capacity(AutoScalingGroupName=STACK, DesiredCapacity=4)
        for parameters, size in ({"MaxHours": "9"}, 4), ({"Size": "6"}, 6), ({"Size": "2"}, 2):
            self.aws.update(**parameters)
            self.assertEqual(self.size(), (size, size), parameters)
        scaling.set_desired_capacity(AutoScalingGroupName=STACK, DesiredCapacity=0)
        for parameters in {"MaxHours": "10"}, {"Size": "8"}:
            self.aws.update(**parameters)
            self.assertEqual((self.size(), self.aws.denied), ((0, 0), []), parameters)

    def test_a_missing_group_fails_a_resize_but_not_the_deletion_of_the_stack(self) -> None:
        self.deploy_without_booting(Size="1")
        self.aws.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName=STACK, ForceDelete=True)
        self.assertEqual(self.aws.send("Update", "Fleet")["Status"], "FAILED")
        self.aws.delete()

    def test_the_group_is_emptied_after_max_hours_and_stays_empty(self) -> None:
        self.aws.kms_keys = {"texts/*": SINK_KEY}
        self.deploy_without_booting(Size="3", MaxHours="1.5", KmsKey=SINK_KEY)
        (rule,) = self.aws.client("events").list_rules()["Rules"]
        self.assertEqual((rule["ScheduleExpression"], rule["State"]), ("rate(5 minutes)", "ENABLED"))
        self.aws.run_schedule(hours_from_now=1.4)
        self.assertEqual((self.size(), self.uploaded_logs()), ((3, 3), ""))
        self.aws.run_schedule(hours_from_now=1.6)
        self.assertEqual(self.size(), (0, 0))
        self.assertIn("MaxHours=1.5", self.uploaded_logs())
        self.aws.client("autoscaling").set_desired_capacity(AutoScalingGroupName=STACK, DesiredCapacity=3)
        self.aws.run_schedule(hours_from_now=1.7)
        self.assertEqual((self.size(), self.aws.denied), ((0, 0), []))

    def test_a_stack_stops_after_a_day_by_default(self) -> None:
        self.deploy_without_booting(Size="3")
        self.aws.run_schedule(hours_from_now=24.1)
        self.assertEqual(self.size(), (0, 0))

    def test_a_failed_launch_fails_the_stack_at_once_with_its_cause(self) -> None:
        self.aws.quota = 0
        # The first activity is that of an earlier stack.
        self.aws.activities = [("Failed", "earlier", -1), ("InProgress", "", 0), ("Failed", "MaxSpotInstanceCount", 0)]
        self.aws.deploy(**PARAMETERS)
        self.assertRegex(self.aws.status(), "^CREATE_FAILED .*MaxSpotInstanceCount")
        self.assertEqual((self.aws.sleep_count, self.size(), self.aws.denied), (2, (0, 0), []))

    def test_a_launch_that_never_ends_fails_the_stack_before_the_function_times_out(self) -> None:
        self.aws.quota = 0
        self.aws.deploy(**PARAMETERS)
        self.assertRegex(self.aws.status(), "^CREATE_FAILED .*no instance has started")
        self.assertLess(5 * self.aws.sleep_count, template()["Resources"]["Scaler"]["Properties"]["Timeout"])
        self.assertEqual(self.size(), (0, 0))

    def test_a_stack_with_max_hours_of_zero_keeps_running(self) -> None:
        self.deploy_without_booting(Size="3", MaxHours="0")
        self.aws.run_schedule(hours_from_now=1000)
        self.assertEqual(self.size(), (3, 3))

    def test_a_run_that_has_finished_is_not_reported_as_stopped(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1")
        self.aws.client("autoscaling").set_desired_capacity(AutoScalingGroupName=STACK, DesiredCapacity=0)
        self.aws.run_schedule(hours_from_now=100)
        # The schedule also runs before the group is created and after it is deleted.
        self.aws.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName=STACK)
        self.aws.run_schedule(hours_from_now=100)
        self.assertEqual(self.uploaded_logs(), "")

    def test_an_instance_whose_node_stays_down_leaves_the_group(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="3")
        (first,) = self.boot(exit_when_idle="1h")
        self.wait_for_creation()
        others = self.boot(exit_when_idle="1h")
        self.wait(lambda: all("the node is up" in item.logs() for item in others))
        # One that waits to become the submitter, and then the one that has submitted.
        others[1].kill_node()
        self.wait(lambda: self.size() == (2, 2))
        first.kill_node()
        self.wait(lambda: self.size() == (1, 1))
        self.assertEqual(self.uploaded_logs().count("the node has been down"), 2)

    def test_an_instance_that_is_already_being_replaced_does_not_shrink_the_group(self) -> None:
        self.aws.deploy(**PARAMETERS)
        instance = Instance(self.aws, "i-0", self.cleanup)
        calls = instance.calls(
            ocr_node=f'[ "$1" != status ] || mkdir {instance.root}/answered-once',
            aws='case "$*" in *describe*) echo i-1 ;; esac',
            sleep=f'[ "$(grep -c "sleep 60" {instance.root}/calls)" -lt 3 ] || {END_SCRIPT}')
        self.assertEqual(calls.count("sleep 60"), 3)
        self.assertEqual([call for call in calls if "terminate" in call or "submit" in call], [])

    def test_each_option_gets_its_models(self) -> None:
        self.aws.deploy(**PARAMETERS, Languages="auto+chi_sim", SubmitOptions="OPTIONS")
        paddle = ["ocr-node readers install paddle", "systemctl restart ocr-node"]
        for options, packages, expected in (
            ("--quality better --model fast --include best", "chi-sim osd", []),
            ("--quality best", "chi-sim osd", ["ocr-node models install lines"]),
            ("-l own@0123456789abcdef", "chi-sim osd", []),
            ("-l frak2021+deu", "chi-sim deu osd", ["ocr-node models install fast frak2021"]),
            ("--deskew  --model=best", "chi-sim osd", ["ocr-node models install best chi_sim osd"]),
            ("--model best -l fra --language-for=a.tif=deu --lang German", "chi-sim fra deu osd",
             ["ocr-node models install best chi_sim fra deu osd"]),
            ("--reader paddle --quality=best", "chi-sim osd", ["ocr-node models install lines", *paddle]),
        ):
            with self.subTest(options):
                instance = Instance(self.aws, "i-0", self.cleanup)
                calls = instance.calls({"OPTIONS": options}, python3="")
                (start,) = (index for index, call in enumerate(calls) if "--force-confold" in call)
                self.assertEqual(re.findall(r"tesseract-ocr-(\S+)", calls[start]), packages.split())
                calls = [call for call in calls if not call.startswith("python3 ")]
                self.assertEqual(calls[start + 2:calls.index("ocr-node status")], expected)
                # After a reboot, everything is there.
                self.assertEqual(instance.calls({"OPTIONS": options})[0], "ocr-node status")

    def test_handwriting_is_installed_before_the_batch_records_its_models(self) -> None:
        self.aws.deploy(**PARAMETERS, Handwriting="true", SubmitOptions="--quality best")
        calls = Instance(self.aws, "i-0", self.cleanup).calls()
        installed = [call for call in calls[:calls.index("ocr-node status")] if "models install" in call]
        self.assertEqual(installed, ["ocr-node models install handwriting"])

    def test_paddle_gets_a_suitable_python_on_each_distribution(self) -> None:
        self.aws.deploy(**PARAMETERS, SubmitOptions="--reader paddle")
        for name, distribution in DISTRIBUTIONS.items():
            with self.subTest(name):
                instance = Instance(self.aws, "i-0", self.cleanup)
                stubs = distribution.stubs(instance.root) | {"systemctl": END_SCRIPT}
                self.assertEqual(instance.calls(None, **stubs)[-1], "systemctl restart ocr-node")

    def test_the_portable_archive_is_installed_without_apt(self) -> None:
        parameters = PARAMETERS | {"Package": "s3://scans/ocr.tar.gz", "RootDevice": "/dev/sda1"}
        self.aws.deploy(**parameters, Languages="auto+eng+chi_sim")
        instance = Instance(self.aws, "i-0", self.cleanup)
        archive = fake_archive(instance.root / "portable.tar.gz", instance.root / "calls")
        calls = instance.calls(aws=f'[ "$4" != s3://scans/ocr.tar.gz ] || cp {archive} "$5"')
        self.assertEqual(
            [call for call in calls[:calls.index("ocr-node status")] if not call.startswith(("aws ", "rm "))],
            ["ocr-node models install fast chi_sim", "install-service.sh"])

    def test_a_model_that_cannot_be_installed_fails_the_stack(self) -> None:
        self.aws.deploy(**PARAMETERS, SubmitOptions="--quality best --model best")
        calls = Instance(self.aws, "i-0", self.cleanup).calls(ocr_node='[ "$3" != lines ] && [ "$1" != status ]')
        self.assertNotIn("ocr-node status", calls)
        self.assertIn("terminate-instance", calls[-1])
        self.assertRegex(self.aws.status(), "^CREATE_FAILED cannot install the models")

    def test_the_fleet_recognises_with_the_optional_models(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1", Languages="auto", SubmitOptions="--quality best --model best")
        instance = self.run_until_scaled_to_zero()
        self.assertEqual((self.aws.status(), self.uploaded_logs()), ("CREATE_COMPLETE", ""))
        rows = self.export(instance)
        self.assertEqual([row["outcome"] for row in rows], ["done"] * len(SCANS))
        self.assertIn("lines:", json.dumps(rows[0]))

    def test_instances_may_abort_their_uploads(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1")
        upload = {"Bucket": "texts", "Key": "results/archive/pdf/a.pdf"}
        s3 = boto3.session.Session().client("s3", REGION)
        s3.abort_multipart_upload(**upload, UploadId=s3.create_multipart_upload(**upload)["UploadId"])
        self.assertIn("s3:AbortMultipartUpload", self.aws.used)
        self.assertEqual(self.aws.denied, [])

    def test_public_addresses_follow_the_subnet_by_default(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1")
        (interface,) = self.aws.launch_data()["NetworkInterfaces"]
        self.assertEqual(interface["Groups"], [self.aws.resource("SecurityGroup")])
        self.assertNotIn("AssociatePublicIpAddress", interface)
        # EC2 refuses security groups in both places.
        self.assertNotIn("SecurityGroupIds", self.aws.launch_data())

    def test_public_addresses_can_be_requested(self) -> None:
        self.aws.deploy(**PARAMETERS, Size="1", PublicAddress="true")
        self.assertIs(self.aws.launch_data()["NetworkInterfaces"][0]["AssociatePublicIpAddress"], True)
