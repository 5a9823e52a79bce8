"""Deploys the CloudFormation template on moto, a mock of AWS, in this process and on loopback.

This module adds what moto lacks, as AWS documents it: the Secrets Manager resource, wait conditions, custom resources,
stack updates, a spot quota, scaling activities, and S3's use of KMS keys. It also checks each request of an instance or
a function against its role. moto would run a function in Docker, and has no timers, so `invoke` runs it here.
"""

import base64
import functools
import io
import json
import logging
import os
import threading
import zipfile
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from fnmatch import fnmatchcase
from graphlib import TopologicalSorter
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from unittest import mock

import boto3
import yaml
from cfnlint.decode import cfn_yaml
from moto.autoscaling.models import FakeAutoScalingGroup
from moto.awslambda.models import lambda_backends
from moto.backends import get_backend
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.authorization import ActionAuthenticatorMixin
from moto.moto_api._internal.models import moto_api_backend
from moto.s3.exceptions import S3ClientError
from moto.server import ThreadedMotoServer

ROOT = Path(__file__).resolve().parents[2]
TEMPLATE = ROOT / "packaging/cloudformation/ocr-cluster.yaml"
REGION = "eu-central-1"
STACK = "ocr"
INSTANCE_KEY = "AKIAINSTANCE"
FUNCTION_KEY = "AKIAFUNCTION"
WAIT_CONDITION = "AWS::CloudFormation::WaitCondition"
KMS_ACTIONS = {"s3:GetObject": "kms:Decrypt", "s3:PutObject": "kms:GenerateDataKey"}


@functools.cache
def template_json() -> str:
    return json.dumps(cfn_yaml.load(str(TEMPLATE)))


def template() -> Any:
    """A copy of the template, with its intrinsic functions in their long form."""
    return json.loads(template_json())


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


@functools.cache
def function_session() -> Any:
    return boto3.Session(aws_access_key_id=FUNCTION_KEY, aws_secret_access_key="testing", region_name=REGION)


def allows(statement: Any, action: str, resource: str, context: dict[str, Any]) -> bool:
    """Whether an IAM statement allows a request. The resource * stands for one that moto does not know."""
    operators = {"StringLike": fnmatchcase, "NumericLessThanEquals": lambda value, limit: int(value) <= int(limit)}
    return (action in as_list(statement["Action"])
            and (resource == "*" or any(fnmatchcase(resource, item) for item in as_list(statement["Resource"])))
            and all(context.get(key) is not None and operators[operator](context[key], value)
                    for operator, keys in statement.get("Condition", {}).items() for key, value in keys.items()))


class PresignedURLs:
    """Receives the signals of wait conditions and the responses of custom resources."""

    def __init__(self, cleanup: ExitStack) -> None:
        self.received: dict[str, list[Any]] = {"signal": [], "response": []}
        # The statuses with which the next requests are refused.
        self.refusals: list[int] = []
        received, refusals = self.received, self.refusals

        class Handler(BaseHTTPRequestHandler):
            def do_PUT(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                # The signature covers an empty content type.
                status = 403 if self.headers["Content-Type"] else refusals.pop(0) if refusals else 200
                if status == 200:
                    received[self.path[1:].partition("?")[0]].append(body)
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        self.server = cleanup.enter_context(HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()
        cleanup.callback(self.server.shutdown)

    def url(self, name: str) -> str:
        return f"http://127.0.0.1:{self.server.server_port}/{name}?Expires=1&Signature=a%2Fb%3D"


class MockAWS:
    """An empty AWS account. Everything that it starts ends with `cleanup`."""

    def __init__(self, cleanup: ExitStack) -> None:
        # The statements of each role, by access key.
        self.statements: dict[str, list[Any]] = {}
        # The actions that instances called, and the requests that a role does not allow.
        self.used: set[str] = set()
        self.denied: list[str] = []
        # The KMS key of the objects whose BUCKET/KEY matches a pattern.
        self.kms_keys: dict[str, str] = {}
        # How many instances may run at once, and how many have been launched.
        self.quota = 200
        self.launch_count = 0
        # The status, message and start (in hours from now) of scaling activities. Each `sleep` reveals one more.
        self.activities: list[tuple[str, str, float]] = []
        self.sleep_count = 0
        self.urls = PresignedURLs(cleanup)
        self.signals = self.urls.received["signal"]
        self.parameters: dict[str, Any] = {}
        self.clients: dict[str, Any] = {}
        # The custom resources and wait conditions, in the order of their creation.
        self.pending: list[str] = []
        self.created: list[str] = []
        self.failure = ""
        launch = FakeAutoScalingGroup.replace_autoscaling_group_instances

        def launch_within_quota(group: Any, count: int, tags: dict[str, str]) -> None:
            if granted := min(count, self.quota - len(group.instance_states)):
                self.launch_count += granted
                launch(group, granted, tags)

        def update_sizes(group: Any, max_size: int, desired_capacity: int | None, **_: object) -> None:
            # moto would leave the desired capacity above the maximum, and forget the instance types.
            group.max_size = max_size
            group.set_desired_capacity(
                min(group.desired_capacity, max_size) if desired_capacity is None else desired_capacity)

        def authorize(request: Any, _: type, resource: str = "*") -> None:
            self.authorize(request, resource)

        cleanup.enter_context(mock.patch.multiple(
            FakeAutoScalingGroup, replace_autoscaling_group_instances=launch_within_quota, update=update_sizes))
        cleanup.enter_context(
            mock.patch.object(ActionAuthenticatorMixin, "_authenticate_and_authorize_action", authorize))
        # Loading moto's catalogue of images would take most of the time of a deployment, and of the reset after it.
        cleanup.enter_context(mock.patch.dict(os.environ, MOTO_EC2_LOAD_DEFAULT_AMIS="false"))
        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        server = ThreadedMotoServer("127.0.0.1", port=0, verbose=False)
        server.start()
        cleanup.callback(moto_api_backend.reset)
        cleanup.callback(server.stop)
        self.url = f"http://127.0.0.1:{server.get_host_and_port()[1]}"
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith(("AWS_", "NODE_")) and not name.lower().endswith("_proxy")}
        # The environment of an instance. It reaches neither the user's credentials nor a metadata service.
        self.environment = inherited | {
            "AWS_ENDPOINT_URL": self.url, "AWS_REGION": REGION, "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": INSTANCE_KEY, "AWS_SECRET_ACCESS_KEY": "testing", "AWS_CONFIG_FILE": os.devnull,
            "AWS_SHARED_CREDENTIALS_FILE": os.devnull, "NODE_CLOUD_PROVIDER": "none",
        }
        cleanup.enter_context(mock.patch.dict(os.environ, self.environment, clear=True))

    def client(self, service: str) -> Any:
        """An administrator's client."""
        if service not in self.clients:
            self.clients[service] = boto3.client(
                service, REGION, endpoint_url=self.url, aws_access_key_id="testing", aws_secret_access_key="testing")
        return self.clients[service]

    def authorize(self, request: Any, resource: str) -> None:
        credential = request.headers.get("Authorization", "").partition("Credential=")[2].split("/")
        if (statements := self.statements.get(credential[0])) is None:
            return
        action = f"{credential[3]}:{as_list(request._get_action())[0]}"
        if credential[0] == INSTANCE_KEY:
            self.used.add(action)
        context = {"autoscaling:MaxSize": request._get_param("MaxSize")} if credential[3] == "autoscaling" else {}
        if not any(allows(item, action, resource, context) for item in statements):
            self.denied.append(f"{action} {resource}")
        for pattern, key in self.kms_keys.items():
            if action in KMS_ACTIONS and fnmatchcase(resource, f"arn:aws:s3:::{pattern}"):
                context = {"kms:ViaService": f"s3.{REGION}.amazonaws.com"}
                if not any(allows(item, KMS_ACTIONS[action], key, context) for item in statements):
                    message = f'User "ocr" is not authorized to perform: {KMS_ACTIONS[action]} on resource: {key}'
                    raise S3ClientError("AccessDenied", message)

    def deploy(self, **parameters: str) -> None:
        """Creates the stack as far as is possible without a signal. `status` continues."""
        body = template()
        self.parameters = {name: item.get("Default") for name, item in body["Parameters"].items()} | parameters
        self.signals.clear()
        order = TopologicalSorter(
            {name: as_list(item.get("DependsOn", [])) for name, item in body["Resources"].items()}).static_order()
        self.pending = [name for name in order if body["Resources"][name]["Type"].startswith("Custom::")
                        or body["Resources"][name]["Type"] == WAIT_CONDITION]
        self.created, self.failure = [], ""
        for name in *self.pending, "SubmittedHandle":
            del body["Resources"][name]
        body["Parameters"]["SubmittedHandle"] = {"Type": "String", "Default": self.urls.url("signal")}
        secrets, ec2 = self.client("secretsmanager"), self.client("ec2")
        rules = body["Resources"].pop("ClusterKey")["Properties"]["GenerateSecretString"]
        key = secrets.create_secret(Name="key", SecretString=secrets.get_random_password(**rules)["RandomPassword"])
        body["Parameters"]["ClusterKey"] = {"Type": "String", "Default": key["ARN"]}
        # Only AWS may write to the default path.
        body["Parameters"]["Image"]["Default"] = "/debian"
        image = ec2.register_image(Name="debian")["ImageId"]
        self.client("ssm").put_parameter(Name="/debian", Type="String", Value=image)
        subnets = ec2.describe_subnets()["Subnets"]
        parameters |= {"Vpc": subnets[0]["VpcId"], "Subnets": ",".join(subnet["SubnetId"] for subnet in subnets)}
        self.client("cloudformation").create_stack(
            StackName=STACK, TemplateBody=json.dumps(body), Capabilities=["CAPABILITY_IAM"],
            Parameters=[{"ParameterKey": name, "ParameterValue": value} for name, value in parameters.items()])
        self.statements[INSTANCE_KEY] = self.policy(self.resource("Role"))
        group = self.group()
        assert len(group["Instances"]) == group["DesiredCapacity"], "CloudFormation waits for a group's capacity"
        self.status()

    def status(self) -> str:
        """Continues the creation of the stack, and returns its status, followed by the reason for a failure."""
        while self.pending and not self.failure:
            name = self.pending[0]
            if template()["Resources"][name]["Type"] != WAIT_CONDITION:
                outcome = self.send("Create", name)
                self.created.append(name)
            elif self.signals:
                outcome = self.signals[0]
            else:
                return "CREATE_IN_PROGRESS"
            if outcome["Status"] != "SUCCESS":
                self.failure = f"CREATE_FAILED {outcome['Reason']}"
            del self.pending[0]
        return self.failure or "CREATE_COMPLETE"

    def update(self, **parameters: str) -> None:
        """Updates the stack with a new image: sets the sizes that the group declares, and updates custom resources."""
        before = {name: self.properties(name) for name in self.created}
        self.parameters |= parameters
        group = self.properties("Group")
        sizes = {name: int(group[name]) for name in ("MinSize", "MaxSize", "DesiredCapacity") if name in group}
        self.client("autoscaling").update_auto_scaling_group(AutoScalingGroupName=STACK, **sizes)
        for name in self.created:
            if self.properties(name) != before[name]:
                assert self.send("Update", name)["Status"] == "SUCCESS"

    def delete(self) -> None:
        """Deletes the stack, and leaves the buckets."""
        for name in reversed(self.created):
            assert self.send("Delete", name)["Status"] == "SUCCESS"
        for service in "autoscaling", "cloudformation", "events", "iam", "lambda", "secretsmanager", "ssm", "ec2":
            get_backend(service)[DEFAULT_ACCOUNT_ID].reset()

    def properties(self, name: str) -> dict[str, str]:
        """A resource's properties as strings, with parameters filled in."""
        return {key: str(self.parameters.get(value.get("Ref", "")) if isinstance(value, dict) else value)
                for key, value in template()["Resources"][name]["Properties"].items()}

    def send(self, request_type: str, name: str) -> Any:
        """Sends a request to a custom resource, and returns its response."""
        identity = {"StackId": STACK, "RequestId": request_type, "LogicalResourceId": name}
        self.invoke(identity | {
            "RequestType": request_type, "ResourceType": template()["Resources"][name]["Type"],
            "ResourceProperties": self.properties(name), "ResponseURL": self.urls.url("response")})
        response = self.urls.received["response"].pop()
        assert response.items() >= identity.items() and response["PhysicalResourceId"], response
        return response

    def policy(self, role: str) -> list[Any]:
        """The statements of the role with this name."""
        policy = self.client("iam").get_role_policy(RoleName=role, PolicyName="ocr-cluster")["PolicyDocument"]
        # moto returns the policy as a Python literal, which is YAML, and with None for AWS::NoValue.
        return [item for item in yaml.safe_load(str(policy))["Statement"] if isinstance(item, dict)]

    def run_schedule(self, hours_from_now: float) -> None:
        self.invoke({"source": "aws.events"}, hours_from_now)

    def invoke(self, event: dict[str, Any], hours_from_now: float = 0) -> None:
        """Runs the stack's only function, with its own role and a clock that is ahead."""
        (rule,) = self.client("events").list_rules()["Rules"]
        (target,) = self.client("events").list_targets_by_rule(Rule=rule["Name"])["Targets"]
        function = lambda_backends[DEFAULT_ACCOUNT_ID][REGION].get_function(target["Arn"])
        with zipfile.ZipFile(io.BytesIO(function.code_bytes)) as code:
            source = code.read(code.namelist()[0])
        module: dict[str, Any] = {}
        self.statements[FUNCTION_KEY] = self.policy(function.role.rpartition("/")[2])
        # Unlike CloudFormation, moto leaves numeric parameters as numbers.
        variables = {name: str(value) for name, value in function.environment_vars.items()}
        with mock.patch.object(boto3, "DEFAULT_SESSION", function_session()), mock.patch.dict(os.environ, variables):
            exec(source, module)
            module["datetime"] = mock.Mock(now=lambda _: datetime.now(UTC) + timedelta(hours=hours_from_now))
            module["time"] = mock.Mock(sleep=self.sleep)
            module["scaling"].meta.events.register("after-call.*.DescribeScalingActivities", self.add_activities)
            module[function.handler.removeprefix("index.")](event, None)

    def sleep(self, _: float) -> None:
        self.sleep_count += 1

    def add_activities(self, parsed: Any, **_: object) -> None:
        """Fills in moto's response, the newest activity first."""
        parsed["Activities"] = [
            {"StatusCode": status, "StatusMessage": message, "StartTime": datetime.now(UTC) + timedelta(hours=hours)}
            for status, message, hours in reversed(self.activities[:self.sleep_count + 1])]

    def resource(self, name: str) -> str:
        """The physical ID of a resource of the stack."""
        resources = self.client("cloudformation").describe_stack_resources(StackName=STACK)["StackResources"]
        return str(next(item["PhysicalResourceId"] for item in resources if item.get("LogicalResourceId") == name))

    def group(self) -> Any:
        groups = self.client("autoscaling").describe_auto_scaling_groups(AutoScalingGroupNames=[STACK])
        return groups["AutoScalingGroups"][0]

    def launch_data(self) -> Any:
        versions = self.client("ec2").describe_launch_template_versions(
            LaunchTemplateId=self.resource("LaunchTemplate"))
        return versions["LaunchTemplateVersions"][0]["LaunchTemplateData"]

    def user_data(self) -> str:
        return base64.b64decode(self.launch_data()["UserData"]).decode()
