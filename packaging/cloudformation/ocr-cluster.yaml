# Usage: docs/start/spot-instances.md. Checked with cfn-lint and moto (Tests/Deployment); it has not run on real AWS.
AWSTemplateFormatVersion: "2010-09-09"
Description: Recognises the scans under an S3 prefix on spot instances, writes the text to S3, and scales to zero when done.

# The patterns also keep quotes and wildcards out of the boot script and the IAM policy.
Parameters:
  Source:
    Type: String
    Description: The S3 prefix with the scans, such as s3://my-archive/scans/
    AllowedPattern: ^s3://[a-z0-9.-]+/([^'"\\$*?\x00-\x1f]*/)?$
    ConstraintDescription: must look like s3://bucket/prefix/, ending with a slash, without quotes, backslashes, $, * or ?
  Sink:
    Type: String
    Description: >-
      The S3 prefix for the results, such as s3://my-archive/results. It must be outside Source. Instances keep their
      addresses and error logs next to it, under SINK.fleet/
    AllowedPattern: ^s3://[a-z0-9.-]+(/[A-Za-z0-9._=-]+)+$
    ConstraintDescription: must look like s3://bucket/prefix, with no slash at the end, in letters, digits and . _ = -
  Languages:
    Type: String
    Description: >-
      Tesseract language codes, whose models the instances install: auto+deu+fra to detect one of them on each page, or
      deu+fra for pages in both. Empty detects the language among those of the package.
    Default: ""
    # The languages that Debian packages, frak2021 and adapted models. Any other would fail only after the fleet has booted.
    AllowedPattern: "^((\
      auto|afr|amh|ara|asm|aze|aze_cyrl|bel|ben|bod|bos|bre|bul|cat|ceb|ces|chi_sim|chi_sim_vert|chi_tra|\
      chi_tra_vert|chr|cos|cym|dan|deu|div|dzo|ell|eng|enm|epo|est|eus|fao|fas|fil|fin|fra|frk|frm|fry|gla|gle|\
      glg|grc|guj|hat|heb|hin|hrv|hun|hye|iku|ind|isl|ita|ita_old|jav|jpn|jpn_vert|kan|kat|kat_old|kaz|khm|kir|\
      kmr|kor|kor_vert|lao|lat|lav|lit|ltz|mal|mar|mkd|mlt|mon|mri|msa|mya|nep|nld|nor|oci|ori|osd|pan|pol|por|\
      pus|que|ron|rus|san|sin|slk|slv|snd|spa|spa_old|sqi|srp|srp_latn|sun|swa|swe|syr|tam|tat|tel|tgk|tha|tir|\
      ton|tur|uig|ukr|urd|uzb|uzb_cyrl|vie|yid|yor|frak2021|[A-Za-z0-9_][A-Za-z0-9_.-]*@[0-9a-f]{16}\
      )([+](?!$)|$))*$"
    ConstraintDescription: must be Tesseract codes joined by +, such as deu+fra; `apt-cache search tesseract-ocr-` lists them
  Handwriting:
    Type: String
    Description: >-
      Whether instances download the handwriting model and the word lists of their languages. It makes handwritten pages
      searchable, but does not transcribe them.
    Default: "false"
    AllowedValues: ["true", "false"]
  Size:
    Type: Number
    Description: >-
      The number of spot instances to ask for. The stack needs only one of them. Changing it resizes a running fleet, and
      does not restart a finished one.
    Default: 10
    MinValue: 1
    MaxValue: 200
  MaxHours:
    Type: Number
    Description: >-
      Hours from the creation of the stack after which all instances are terminated, even if work remains. A new stack
      resumes from the sink. 0 sets no limit.
    Default: 24
    MinValue: 0
  Package:
    Type: String
    Description: >-
      The Debian package from `make package`, such as s3://my-archive/ocr-cluster/ocr-cluster.deb, or the portable archive,
      whose name must end in .tar.gz
    AllowedPattern: ^s3://[a-z0-9.-]+(/[A-Za-z0-9._=+-]+)+$
    ConstraintDescription: must look like s3://bucket/key
  Vpc:
    Type: AWS::EC2::VPC::Id
  Subnets:
    Type: List<AWS::EC2::Subnet::Id>
    Description: >-
      Subnets of that VPC with internet access, ideally in three or more availability zones. Replicas are spread across
      zones.
  PublicAddress:
    Type: String
    Description: >-
      Whether instances get a public IPv4 address, which they need unless the subnets have a NAT gateway. By default, each
      subnet's own setting applies.
    Default: subnet
    AllowedValues: [subnet, "true", "false"]
  Batch:
    Type: String
    Description: The name of the batch in the sink. A batch that the sink already has is resumed.
    Default: archive
    AllowedPattern: ^[A-Za-z0-9][A-Za-z0-9_-]*$
    MaxLength: 63
  RetryFailed:
    Type: String
    Description: Whether a new stack that resumes a batch also retries its failed jobs, once
    Default: "false"
    AllowedValues: ["true", "false"]
  KmsKey:
    Type: String
    Description: >-
      Optional. The ARN of the customer managed KMS key that encrypts the scans, the package or the sink. Separate several
      with commas. The key policy must let IAM policies grant access, as the default one does.
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+(,(?!$)|$))*$
    ConstraintDescription: must be key ARNs, such as arn:aws:kms:REGION:ACCOUNT:key/ID; IAM policies cannot name an alias
  SubmitOptions:
    Type: String
    Description: >-
      More flags for `ocr-node submit`, such as --outputs pdf-layer. Instances download the models for
      --quality best, --model best and --reader paddle.
    Default: ""
    AllowedPattern: ^(?!.*--(reader(=| +)(?!paddle( |$))[^ ]|user-words|user-patterns|manifest))[A-Za-z0-9 ,.=_-]*$
    ConstraintDescription: >-
      must consist of letters, digits, spaces and , . = _ - and cannot use what instances lack: a reader other than paddle,
      or the file of --user-words, --user-patterns or --manifest
  Cpus:
    Type: Number
    Description: vCPUs per instance. Any current x86-64 instance type with 2 to 4 GiB per vCPU qualifies, except flex types.
    Default: 4
    AllowedValues: [2, 4, 8, 16, 32]
  DiskSize:
    Type: Number
    Description: GiB of disk per instance
    Default: 30
    MinValue: 10
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Description: >-
      The SSM parameter of the image. The Debian package needs the release that it was built on. The portable archive needs
      only cloud-init and systemd.
    Default: /aws/service/debian/release/12/latest/amd64
  RootDevice:
    Type: String
    Description: The name of the image's root device, which gets DiskSize. Ubuntu and RHEL use /dev/sda1.
    Default: /dev/xvda
    AllowedValues: [/dev/xvda, /dev/sda1]
  KeyName:
    Type: String
    Description: Optional. An EC2 key pair, to log in as admin and run `sudo ocr-node status`.
    Default: ""
  SshFrom:
    Type: String
    Description: Optional. The address range that may connect with SSH, such as 203.0.113.7/32
    Default: ""
    AllowedPattern: ^([0-9]{1,3}(\.[0-9]{1,3}){3}/[0-9]{1,2})?$

Conditions:
  HasKmsKey: !Not [!Equals [!Ref KmsKey, ""]]
  HasKeyName: !Not [!Equals [!Ref KeyName, ""]]
  SubnetDecidesAddress: !Equals [!Ref PublicAddress, subnet]
  HasSsh: !Not [!Equals [!Ref SshFrom, ""]]

Resources:
  ClusterKey:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      Description: The cluster key, in the format of `ocr-node keygen` (64 hexadecimal digits)
      GenerateSecretString:
        PasswordLength: 64
        ExcludeCharacters: ghijklmnopqrstuvwxyz
        ExcludeUppercase: true
        ExcludePunctuation: true
        RequireEachIncludedType: false

  SecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: OCR cluster nodes
      VpcId: !Ref Vpc
  NodeTcp:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref SecurityGroup
      SourceSecurityGroupId: !Ref SecurityGroup
      IpProtocol: tcp
      FromPort: 7400
      ToPort: 7400
  NodeUdp:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref SecurityGroup
      SourceSecurityGroupId: !Ref SecurityGroup
      IpProtocol: udp
      FromPort: 7400
      ToPort: 7400
  Ssh:
    Type: AWS::EC2::SecurityGroupIngress
    Condition: HasSsh
    Properties:
      GroupId: !Ref SecurityGroup
      CidrIp: !Ref SshFrom
      IpProtocol: tcp
      FromPort: 22
      ToPort: 22

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: ec2.amazonaws.com}
            Action: sts:AssumeRole
      Policies:
        - PolicyName: ocr-cluster
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # Not limited to prefixes: S3 answers 403 instead of 404 for a missing key unless the caller may list the bucket.
              - Sid: List
                Effect: Allow
                Action: s3:ListBucket
                Resource:
                  - !Sub ["arn:${AWS::Partition}:s3:::${Bucket}", {Bucket: !Select [2, !Split [/, !Ref Source]]}]
                  - !Sub ["arn:${AWS::Partition}:s3:::${Bucket}", {Bucket: !Select [2, !Split [/, !Ref Sink]]}]
              # Finds the parts that a reclaimed instance has left of a large PDF, so that they can be aborted.
              - Sid: ListUploads
                Effect: Allow
                Action: s3:ListBucketMultipartUploads
                Resource: !Sub ["arn:${AWS::Partition}:s3:::${Bucket}", {Bucket: !Select [2, !Split [/, !Ref Sink]]}]
              - Sid: ReadScansAndPackage
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub ["arn:${AWS::Partition}:s3:::${Path}*", {Path: !Select [1, !Split ["s3://", !Ref Source]]}]
                  - !Sub ["arn:${AWS::Partition}:s3:::${Path}", {Path: !Select [1, !Split ["s3://", !Ref Package]]}]
              - Sid: WriteResults
                Effect: Allow
                Action: [s3:GetObject, s3:PutObject, s3:AbortMultipartUpload]
                Resource: !Sub
                  - arn:${AWS::Partition}:s3:::${Path}/${Batch}/*
                  - Path: !Select [1, !Split ["s3://", !Ref Sink]]
              - Sid: DiscoveryAndLogs
                Effect: Allow
                Action: [s3:GetObject, s3:PutObject, s3:DeleteObject]
                Resource: !Sub
                  - arn:${AWS::Partition}:s3:::${Path}.fleet/${AWS::StackName}/*
                  - Path: !Select [1, !Split ["s3://", !Ref Sink]]
              # Only through S3, so the statements above still decide what is read and written.
              - !If
                - HasKmsKey
                - Sid: UseKmsKey
                  Effect: Allow
                  Action: [kms:Decrypt, kms:GenerateDataKey]
                  Resource: !Split [",", !Ref KmsKey]
                  Condition: {StringLike: {kms:ViaService: s3.*.amazonaws.com}}
                - !Ref AWS::NoValue
              - Sid: ReadClusterKey
                Effect: Allow
                Action: secretsmanager:GetSecretValue
                Resource: !Ref ClusterKey
              # This action does not support resource-level permissions.
              - Sid: ChooseSubmitter
                Effect: Allow
                Action: autoscaling:DescribeAutoScalingGroups
                Resource: "*"
              - Sid: LeaveGroup
                Effect: Allow
                Action: autoscaling:TerminateInstanceInAutoScalingGroup
                Resource: !Sub
                  arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${AWS::StackName}
              - Sid: CancelUnfilledCapacity
                Effect: Allow
                Action: autoscaling:UpdateAutoScalingGroup
                Resource: !Sub
                  arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${AWS::StackName}
                Condition: {NumericLessThanEquals: {autoscaling:MaxSize: !Ref Size}}
  InstanceProfile:
    Type: AWS::IAM::InstanceProfile
    Properties:
      Roles: [!Ref Role]

  LaunchTemplate:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        KeyName: !If [HasKeyName, !Ref KeyName, !Ref AWS::NoValue]
        IamInstanceProfile: {Name: !Ref InstanceProfile}
        NetworkInterfaces:
          - DeviceIndex: 0
            Groups: [!Ref SecurityGroup]
            AssociatePublicIpAddress: !If [SubnetDecidesAddress, !Ref AWS::NoValue, !Ref PublicAddress]
            DeleteOnTermination: true
        MetadataOptions: {HttpTokens: required}
        BlockDeviceMappings:
          - DeviceName: !Ref RootDevice
            Ebs: {VolumeSize: !Ref DiskSize, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true}
        UserData:
          Fn::Base64: !Sub |
            #cloud-config
            write_files:
              - path: /etc/ocr-cluster/cluster.conf
                content: |
                  [cluster]
                  seeds = ["${Sink}.fleet/${AWS::StackName}/seeds"]
                  key = "/etc/ocr-cluster/cluster.key"

                  [work]
                  exit_when_idle = "10m"
                  wait_for_work = "1h"
                  # ocr-fleet acts on this file. The node's service cannot run the AWS CLI where that is a snap.
                  idle_command = ["touch", "/var/lib/ocr/idle"]
                  # Jobs whose source stays unreachable fail before exit_when_stalled ends the fleet, so the batch finishes.
                  source_patience = "1h"

                  [cloud]
                  provider = "ec2"
              - path: /etc/systemd/system/ocr-fleet.service
                content: |
                  [Unit]
                  Description=Install the OCR node, submit the batch, and leave the group when the node is idle or down
                  After=network-online.target
                  Wants=network-online.target

                  [Service]
                  ExecStart=/usr/local/sbin/ocr-fleet
                  Restart=on-failure
                  RestartSec=300

                  [Install]
                  WantedBy=multi-user.target
              - path: /usr/local/sbin/ocr-fleet
                permissions: "0755"
                content: |
                  #!/bin/sh
                  # Installs the node, makes sure that the batch is submitted, and terminates the instance once the node has exited.
                  set -u
                  export AWS_DEFAULT_REGION='${AWS::Region}' DEBIAN_FRONTEND=noninteractive PATH="$PATH:/snap/bin"
                  stack='${AWS::StackName}'
                  fleet='${Sink}.fleet/${AWS::StackName}'
                  instance=$(cat /var/lib/cloud/data/instance-id)
                  key=/etc/ocr-cluster/cluster.key
                  installed=/var/lib/ocr-fleet.installed
                  submitter=/var/lib/ocr-fleet.submitter
                  output=/run/ocr-fleet.output
                  package='${Package}'
                  options='${SubmitOptions}'

                  # Keeps trying for longer than an interruption notice lasts, so that an interrupted instance never gets to `fail`.
                  retry() {
                      for _ in 1 2 3 4 5 6 7 8 9; do
                          "$@" && return
                          sleep 30
                      done
                      "$@"
                  }
                  leave() {
                      retry aws autoscaling terminate-instance-in-auto-scaling-group --instance-id "$instance" \
                          --should-decrement-desired-capacity
                  }
                  # Unlike the AWS CLI, the wait condition's URL takes a reason. Every image has Python, because cloud-init needs it.
                  send_signal() {
                      python3 - '${SubmittedHandle}' "$instance" "$@" <<'END'
                  import json, sys, urllib.error, urllib.request
                  url, instance, status, reason = sys.argv[1:]
                  body = json.dumps({"Status": status, "Reason": reason, "UniqueId": instance.replace("-", ""), "Data": ""})
                  try:
                      urllib.request.urlopen(urllib.request.Request(url, body.encode(), {"Content-Type": ""}, method="PUT"), timeout=60)
                  except urllib.error.HTTPError as error:
                      # 403 means that the URL has expired, long after the stack was created.
                      if error.code != 403:
                          raise
                  END
                  }
                  # signal STATUS REASON
                  signal() { retry send_signal "$@"; }
                  # Leaving shrinks the group, so a permanent error ends with no instances instead of endless replacements.
                  fail() {
                      echo "ocr-fleet: $1" >&2
                      journalctl --no-pager --lines 500 --unit ocr-fleet --unit ocr-node | aws s3 cp - "$fleet/logs/$instance.log"
                      signal FAILURE "$1"
                      leave
                      exit 1
                  }
                  capture() {
                      "$@" >"$output" 2>&1
                      status=$?
                      cat "$output"
                      return "$status"
                  }
                  # must ACTION COMMAND... fails with the end of the command's output, which the stack's events then show.
                  must() {
                      action=$1
                      shift
                      retry capture "$@" || fail "cannot $action: $(tail -c 800 "$output" | tr -s '\n ' ' ')"
                  }
                  # values FLAG prints each value that the options give to a flag, which is a regular expression.
                  values() { echo " $options" | grep -oE -- " ($1)(=| +)[^ ]+" | sed 's/.*[ =]//'; }
                  asks_for() { [ "$(values "$1" | tail -n 1)" = "$2" ]; }
                  # Flags may also name a language in words, which only selects among those that are installed.
                  requested() { { echo '${Languages}' && values '-l|--lang|--language|--language-for'; } | tr + '\n'; }
                  languages() { requested | grep -xE '[a-z]{3}(_[a-z]+)*'; }
                  install_aws() {
                      command -v aws >/dev/null || { apt-get update -q && apt-get install -qy awscli; } ||
                          snap install aws-cli --classic || dnf install -y awscli2
                  }
                  install_package() {
                      models=$({ languages; echo osd; } | sed 's/_/-/g; s/^/tesseract-ocr-/')
                      # shellcheck disable=SC2086 # One word per package.
                      apt-get update -q && aws s3 cp --only-show-errors "$package" /run/ocr-cluster.deb &&
                          apt-get install -qy -o Dpkg::Options::=--force-confold /run/ocr-cluster.deb $models &&
                          rm /run/ocr-cluster.deb
                  }
                  install_archive() {
                      models=$(languages | grep -vxE 'eng|osd')
                      # shellcheck disable=SC2086 # One word per language.
                      aws s3 cp --only-show-errors "$package" /run/ocr-cluster.tar.gz && mkdir -p /opt/ocr-cluster &&
                          tar -xzf /run/ocr-cluster.tar.gz -C /opt/ocr-cluster --strip-components=1 &&
                          { [ -z "$models" ] || /opt/ocr-cluster/bin/ocr-node models install fast $models; } &&
                          /opt/ocr-cluster/share/ocr-cluster/install-service.sh && rm /run/ocr-cluster.tar.gz
                  }
                  install_node() {
                      # The installation starts the node at once, so its user and the key must exist first.
                      id ocr >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/ocr --shell /usr/sbin/nologin ocr
                      install_aws && (umask 077 && aws secretsmanager get-secret-value --secret-id '${ClusterKey}' \
                          --query SecretString --output text >"$key") && chown ocr:ocr "$key" || return
                      case "$package" in
                      *.tar.gz) install_archive ;;
                      *) install_package ;;
                      esac
                  }
                  has_python() { python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; }
                  # Debian packages venv separately. Ubuntu 22.04, RHEL 9 and Amazon Linux have Python 3.11 beside an older default.
                  install_python() {
                      has_python || { apt-get update -q && apt-get install -qy python3-venv && has_python; } ||
                          apt-get install -qy python3.11-venv || dnf install -y python3.11
                  }
                  install_models() {
                      if requested | grep -qx frak2021; then ocr-node models install fast frak2021 || return; fi
                      if ${Handwriting}; then ocr-node models install handwriting || return
                      elif asks_for --quality best; then ocr-node models install lines || return; fi
                      if asks_for --model best; then
                          # `auto` alone has only English to pick. It detects the script with the osd model of the same set.
                          # shellcheck disable=SC2046 # One word per language.
                          ocr-node models install best $(languages || echo eng) osd || return
                      fi
                      if asks_for --reader paddle; then
                          install_python && ocr-node readers install paddle && systemctl restart ocr-node
                      fi
                  }
                  group() {
                      aws autoscaling describe-auto-scaling-groups --auto-scaling-group-names "$stack" --output text \
                          --query "AutoScalingGroups[0] | $1"
                  }
                  # The IDs of the group's instances that are not being terminated, in ascending order.
                  in_service() { group "sort(Instances[?LifecycleState=='InService'].InstanceId)" | tr '\t' '\n'; }
                  # One submitter is enough. If it goes, the instance with the lowest ID submits again, which adds only what the
                  # cluster and the sink lack.
                  is_submitter() {
                      [ ! -e "$submitter" ] || return 0
                      members=$(in_service)
                      [ "$(echo "$members" | head -n 1)" = "$instance" ] || return
                      ! echo "$members" | grep -qxF "$(aws s3 cp "$fleet/submitter" - 2>/dev/null)" || return
                      touch "$submitter"
                      # Without this object, another instance merely submits too.
                      echo "$instance" | aws s3 cp - "$fleet/submitter" || true
                  }
                  # Listing needs neither s3:GetObject nor the KMS key. A folder marker or a README may be readable when scans are not.
                  read_scan() {
                      bucket=$(echo '${Source}' | cut -d / -f 3)
                      keys=$(aws s3api list-objects-v2 --bucket "$bucket" --prefix="$(echo '${Source}' | cut -d / -f 4-)" \
                          --no-paginate --output text --query "Contents[?Size > \`0\`].[Key] || \`[]\`") || return
                      scan=$(printf '%s\n' "$keys" | grep -iE -m 1 '\.(tiff?|jpe?g|png|jp2|webp|pdf|zip|tar)$' ||
                          printf '%s\n' "$keys" | head -n 1)
                      # `submit` refuses an empty prefix, unless it is to watch it.
                      [ -n "$scan" ] || return 0
                      echo "s3://$bucket/$scan"
                      aws s3api get-object --bucket "$bucket" --key="$scan" --range bytes=0-0 /dev/null >/dev/null
                  }
                  has_jobs() { [ -n "$(ocr-node jobs --batch '${Batch}' --limit 1 --json 2>/dev/null)" ]; }
                  submit() {
                      # Later submitters only submit: a job that kills its machine must not be retried by every replacement.
                      is_first=true
                      [ "$(aws s3 cp "$fleet/started" - 2>/dev/null)" != '${AWS::StackId}' ] || is_first=false
                      if $is_first; then must "read a scan" read_scan; fi
                      # A submission that has jobs and is still running after ten minutes has a large prefix to list.
                      { sleep 600 && until has_jobs; do sleep 60; done && signal SUCCESS "the prefix is being listed"; } &
                      timer=$!
                      language='${Languages}'
                      [ -z "$language" ] || language="--language $language"
                      # shellcheck disable=SC2086 # One word per option.
                      must "submit the batch" ocr-node submit '${Source}' $language --batch '${Batch}' \
                          --sink '${Sink}' $options
                      kill "$timer" 2>/dev/null
                      if $is_first; then
                          # A resumed batch may be idle already. The attempts end long before exit_when_idle, and fail without a node.
                          if ${RetryFailed}; then must "retry the failed jobs" ocr-node retry --batch '${Batch}' --failed; fi
                          echo '${AWS::StackId}' | aws s3 cp - "$fleet/started"
                      fi
                      signal SUCCESS "the batch is submitted"
                  }
                  # Auto Scaling would otherwise launch the instances that it could not get earlier, as soon as others leave. A lower
                  # maximum lowers the desired capacity and never raises it, so all instances can do this at once.
                  cancel_unfilled_capacity() {
                      sizes=$(group "[length(Instances[?!starts_with(LifecycleState, 'Terminat')]), DesiredCapacity]") || return
                      granted=$(echo "$sizes" | cut -f 1)
                      [ "$granted" -ge "$(echo "$sizes" | cut -f 2)" ] ||
                          aws autoscaling update-auto-scaling-group --auto-scaling-group-name "$stack" --max-size "$granted"
                  }
                  # Returns whether the node is up. Ends the script instead if the node has exited for lack of work.
                  check_node() {
                      if [ -e /var/lib/ocr/idle ]; then
                          echo "ocr-fleet: the node has exited for lack of work"
                          retry cancel_unfilled_capacity
                          leave
                          exit
                      fi
                      # Status 2 means that the node is up and data is moving.
                      ocr-node status >/dev/null || [ $? = 2 ]
                  }

                  if [ ! -e "$installed" ]; then
                      must "install the node" install_node
                      must "install the models" install_models
                      touch "$installed"
                  fi
                  retry check_node || fail "the node does not start"
                  echo "ocr-fleet: the node is up"
                  submitted=false
                  while true; do
                      if ! retry check_node; then
                          # An instance that is already being terminated must not shrink the group: it may have a replacement.
                          if in_service | grep -qxF "$instance"; then fail "the node has been down for five minutes"; fi
                      elif ! $submitted && is_submitter && check_node; then
                          # The second check is for a submitter that has left because the whole cluster is done.
                          submit
                          submitted=true
                      fi
                      sleep 60
                  done
            runcmd:
              - [systemctl, enable, --now, ocr-fleet]

  ScalerRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: lambda.amazonaws.com}
            Action: sts:AssumeRole
      Policies:
        - PolicyName: ocr-cluster
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: ReadGroup
                Effect: Allow
                Action: [autoscaling:DescribeAutoScalingGroups, autoscaling:DescribeScalingActivities]
                Resource: "*"
              - Sid: ResizeGroup
                Effect: Allow
                Action: autoscaling:SetDesiredCapacity
                Resource: !Sub
                  arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${AWS::StackName}
              - Sid: SayWhy
                Effect: Allow
                Action: s3:PutObject
                Resource: !Sub
                  - arn:${AWS::Partition}:s3:::${Path}.fleet/${AWS::StackName}/logs/max-hours.log
                  - Path: !Select [1, !Split ["s3://", !Ref Sink]]
              - !If
                - HasKmsKey
                - Sid: UseKmsKey
                  Effect: Allow
                  Action: kms:GenerateDataKey
                  Resource: !Split [",", !Ref KmsKey]
                  Condition: {StringLike: {kms:ViaService: s3.*.amazonaws.com}}
                - !Ref AWS::NoValue
  Scaler:
    Type: AWS::Lambda::Function
    Properties:
      Description: Sets the group's capacity for the stack, and scales it to zero once it is MaxHours old
      Role: !GetAtt ScalerRole.Arn
      Runtime: python3.13
      Handler: index.handler
      Timeout: 540
      Environment:
        Variables:
          GROUP: !Ref AWS::StackName
          MAX_HOURS: !Ref MaxHours
          LOG: !Sub ${Sink}.fleet/${AWS::StackName}/logs/max-hours.log
      Code:
        ZipFile: |
          import json
          import os
          import time
          from datetime import UTC, datetime
          from typing import Any
          from urllib.request import Request, urlopen

          import boto3

          GROUP = os.environ["GROUP"]
          # Seven minutes, which is within the function's timeout.
          LAUNCH_POLLS, POLL_SECONDS = 84, 5
          scaling = boto3.client("autoscaling")


          def groups() -> Any:
              return scaling.describe_auto_scaling_groups(AutoScalingGroupNames=[GROUP])["AutoScalingGroups"]


          def scale_to(capacity: int) -> None:
              scaling.set_desired_capacity(AutoScalingGroupName=GROUP, DesiredCapacity=capacity, HonorCooldown=False)


          def launch_first() -> None:
              scale_to(1)
              for _ in range(LAUNCH_POLLS):
                  (group,) = groups()
                  # An instance that has failed later reports that itself, and empties the group.
                  if not group["DesiredCapacity"] or any(i["LifecycleState"] == "InService" for i in group["Instances"]):
                      return
                  # Newest first. They include those of an earlier stack of the same name.
                  for latest in scaling.describe_scaling_activities(AutoScalingGroupName=GROUP)["Activities"][:1]:
                      if latest["StatusCode"] in ("Failed", "Cancelled") and latest["StartTime"] >= group["CreatedTime"]:
                          scale_to(0)
                          raise RuntimeError(latest.get("StatusMessage", latest["StatusCode"]))
                  time.sleep(POLL_SECONDS)
              scale_to(0)
              raise RuntimeError("no instance has started in time")


          def enforce_time_limit() -> None:
              limit, now = os.environ["MAX_HOURS"], datetime.now(UTC)
              for group in groups():
                  hours = (now - group["CreatedTime"]).total_seconds() / 3600
                  if 0 < float(limit) <= hours and group["DesiredCapacity"] > 0:
                      scale_to(0)
                      bucket, key = os.environ["LOG"].removeprefix("s3://").split("/", 1)
                      note = f"{now:%Y-%m-%dT%H:%MZ} MaxHours={limit} has passed; terminating all instances\n"
                      boto3.client("s3").put_object(Bucket=bucket, Key=key, Body=note.encode())


          def apply(event: Any) -> None:
              if event["RequestType"] == "Delete":
                  return
              (group,) = groups()
              if event["ResourceType"] == "Custom::FirstInstance":
                  if event["RequestType"] == "Create" and group["DesiredCapacity"] == 0:
                      launch_first()
              # An empty group has finished, failed or reached MaxHours.
              elif group["DesiredCapacity"] > 0:
                  scale_to(int(event["ResourceProperties"]["Size"]))


          def handler(event: Any, context: object) -> None:
              if "RequestType" not in event:
                  enforce_time_limit()
                  return
              response = {name: event[name] for name in ("StackId", "RequestId", "LogicalResourceId")}
              response |= {"PhysicalResourceId": GROUP, "Status": "SUCCESS"}
              try:
                  apply(event)
              except Exception as error:
                  response |= {"Status": "FAILED", "Reason": f"cannot resize the group {GROUP}: {error}"[:800]}
              request = Request(event["ResponseURL"], json.dumps(response).encode(), {"Content-Type": ""}, method="PUT")
              urlopen(request, timeout=30).close()
  # MaxHours is checked every five minutes instead of once, so that it can be changed and also ends a fleet that was
  # restarted by hand.
  TimeLimitSchedule:
    Type: AWS::Events::Rule
    Properties:
      ScheduleExpression: rate(5 minutes)
      State: ENABLED
      Targets:
        - {Id: TimeLimit, Arn: !GetAtt Scaler.Arn}
  TimeLimitPermission:
    Type: AWS::Lambda::Permission
    Properties:
      FunctionName: !Ref Scaler
      Action: lambda:InvokeFunction
      Principal: events.amazonaws.com
      SourceArn: !GetAtt TimeLimitSchedule.Arn

  Group:
    Type: AWS::AutoScaling::AutoScalingGroup
    # No instance runs without the time limit, even while the stack is being created or deleted.
    DependsOn: [NodeTcp, NodeUdp, TimeLimitPermission]
    Properties:
      # The role and the boot script need the name before the group exists.
      AutoScalingGroupName: !Ref AWS::StackName
      MinSize: "0"
      MaxSize: !Ref Size
      # No DesiredCapacity: CloudFormation would wait for all of it, and restore it whenever it updates the group.
      VPCZoneIdentifier: !Ref Subnets
      CapacityRebalance: true
      MixedInstancesPolicy:
        InstancesDistribution:
          OnDemandBaseCapacity: 0
          OnDemandPercentageAboveBaseCapacity: 0
          SpotAllocationStrategy: price-capacity-optimized
        LaunchTemplate:
          LaunchTemplateSpecification:
            LaunchTemplateId: !Ref LaunchTemplate
            Version: !GetAtt LaunchTemplate.LatestVersionNumber
          Overrides:
            - InstanceRequirements:
                VCpuCount: {Min: !Ref Cpus, Max: !Ref Cpus}
                MemoryMiB: {Min: 4096}
                MemoryGiBPerVCpu: {Min: 2, Max: 4}
                CpuManufacturers: [amd, intel]
                InstanceGenerations: [current]
                AcceleratorCount: {Max: 0}
                # Flex types are not marked as burstable, but may be throttled under sustained load.
                ExcludedInstanceTypes: ["*-flex.*"]
      # A node sees the termination in its instance metadata and drains within 120 seconds.
      LifecycleHookSpecificationList:
        - LifecycleHookName: drain
          LifecycleTransition: autoscaling:EC2_INSTANCE_TERMINATING
          HeartbeatTimeout: 150
          DefaultResult: CONTINUE
      Tags:
        - {Key: Name, Value: !Ref AWS::StackName, PropagateAtLaunch: true}

  # One instance submits the batch. If that fails, the stack rolls back; otherwise it asks for the others without waiting.
  FirstInstance:
    Type: Custom::FirstInstance
    DependsOn: Group
    Properties:
      ServiceToken: !GetAtt Scaler.Arn
      ServiceTimeout: 600
  SubmittedHandle:
    Type: AWS::CloudFormation::WaitConditionHandle
  Submitted:
    Type: AWS::CloudFormation::WaitCondition
    DependsOn: FirstInstance
    Properties:
      Handle: !Ref SubmittedHandle
      Timeout: "1800"
  Fleet:
    Type: Custom::Fleet
    DependsOn: [Group, Submitted]
    Properties:
      ServiceToken: !GetAtt Scaler.Arn
      ServiceTimeout: 600
      Size: !Ref Size

Outputs:
  Export:
    Description: Run this on any machine after the group has scaled to zero
    Value: !Sub ocr-node export --from ${Sink} --batch ${Batch} --format text -o text
  Logs:
    Description: Where instances that fail leave their logs, and where reaching MaxHours is recorded
    Value: !Sub ${Sink}.fleet/${AWS::StackName}/logs/
