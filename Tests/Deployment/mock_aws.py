"""Deploys the CloudFormation template on moto, a mock of AWS, in this process and on loopback.

moto lacks two things that the template uses, so this module adds them: the Secrets Manager resource and SignalResource.
It also checks each request of an instance or a function against its role. moto would run a function in Docker, and
has no timers, so `run_schedule` runs it here.
"""

import base64
import functools
import io
import json
import logging
import os
import zipfile
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import boto3
import yaml
from cfnlint.decode import cfn_yaml
from moto.awslambda.models import lambda_backends
from moto.cloudformation.responses import CloudFormationResponse
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.authorization import ActionAuthenticatorMixin
from moto.iam.access_control import IAMPolicy, PermissionResult
from moto.moto_api._internal.models import moto_api_backend
from moto.server import ThreadedMotoServer

ROOT = Path(__file__).resolve().parents[2]
TEMPLATE = ROOT / "packaging/cloudformation/ocr-cluster.yaml"
REGION = "eu-central-1"
STACK = "ocr"
INSTANCE_KEY = "AKIAINSTANCE"


@functools.cache
def template_json() -> str:
    return json.dumps(cfn_yaml.load(str(TEMPLATE)))


def template() -> Any:
    """A copy of the template, with its intrinsic functions in their long form."""
    return json.loads(template_json())


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


class MockAWS:
    """An empty AWS account. Everything that it starts ends with `cleanup`."""

    def __init__(self, cleanup: ExitStack) -> None:
        self.statements: list[Any] = []
        # The actions that instances called, the requests that the role does not allow, and the stack's signals.
        self.used: set[str] = set()
        self.denied: list[str] = []
        self.signals: list[str] = []

        def signal_resource(request: Any) -> str:
            self.signals.append(" ".join(map(request._get_param, ["StackName", "LogicalResourceId", "Status"])))
            return "<SignalResourceResponse/>"

        def authorize(request: Any, _: type, resource: str = "*") -> None:
            self.authorize(request, resource)

        cleanup.enter_context(
            mock.patch.object(CloudFormationResponse, "signal_resource", signal_resource, create=True))
        cleanup.enter_context(
            mock.patch.object(ActionAuthenticatorMixin, "_authenticate_and_authorize_action", authorize))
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
            # Loading moto's catalogue of images would take most of the time of a deployment.
            "MOTO_EC2_LOAD_DEFAULT_AMIS": "false",
        }
        cleanup.enter_context(mock.patch.dict(os.environ, self.environment, clear=True))

    def client(self, service: str) -> Any:
        """An administrator's client."""
        return boto3.client(
            service, REGION, endpoint_url=self.url, aws_access_key_id="testing", aws_secret_access_key="testing")

    def authorize(self, request: Any, resource: str) -> None:
        credential = request.headers.get("Authorization", "").partition("Credential=")[2].split("/")
        if credential[0] != INSTANCE_KEY:
            return
        action = f"{credential[3]}:{as_list(request._get_action())[0]}"
        self.used.add(action)
        # moto knows the resource of a request only for S3.
        statements = self.statements if resource != "*" else [item | {"Resource": "*"} for item in self.statements]
        policy = IAMPolicy(json.dumps({"Statement": statements}))
        if policy.is_action_permitted(action, resource) != PermissionResult.PERMITTED:
            self.denied.append(f"{action} {resource}")

    def deploy(self, **parameters: str) -> None:
        body = template()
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
        self.statements = self.policy(self.resource("Role"))

    def policy(self, role: str) -> list[Any]:
        """The statements of the role with this name."""
        policy = self.client("iam").get_role_policy(RoleName=role, PolicyName="ocr-cluster")["PolicyDocument"]
        # moto returns the policy as a Python literal, which is YAML.
        return list(yaml.safe_load(str(policy))["Statement"])

    def run_schedule(self, hours_from_now: float) -> None:
        """Runs the function that the stack's schedule invokes, with its own role and a clock that is ahead."""
        (rule,) = self.client("events").list_rules()["Rules"]
        (target,) = self.client("events").list_targets_by_rule(Rule=rule["Name"])["Targets"]
        function = lambda_backends[DEFAULT_ACCOUNT_ID][REGION].get_function(target["Arn"])
        with zipfile.ZipFile(io.BytesIO(function.code_bytes)) as code:
            source = code.read(code.namelist()[0])
        module: dict[str, Any] = {}
        statements = self.policy(function.role.rpartition("/")[2])
        # Unlike CloudFormation, moto leaves numeric parameters as numbers.
        variables = {name: str(value) for name, value in function.environment_vars.items()}
        with (mock.patch.object(self, "statements", statements),
              mock.patch.dict(os.environ, variables, AWS_DEFAULT_REGION=REGION)):
            exec(source, module)
            module["datetime"] = mock.Mock(now=lambda _: datetime.now(UTC) + timedelta(hours=hours_from_now))
            module[function.handler.removeprefix("index.")]({}, None)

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
