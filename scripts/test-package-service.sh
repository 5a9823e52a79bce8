#!/bin/bash
# What scripts/test-package.sh does with the portable archive in a booted system: the user data of cloud-init makes it a service.
# /srv/share has portable.tar.gz, scans/ and user-data.yaml.
set -euo pipefail
cd /root
share=/srv/share
fail() {
    echo "test-package: $*" >&2
    journalctl --no-pager --unit ocr-node --lines 30 >&2
    exit 1
}

install -d /etc/ocr-cluster /srv/bucket
useradd --system --user-group --home-dir /var/lib/ocr --shell /usr/sbin/nologin ocr
awk '/^  - path: / { file = $3 } /^    content: / { inside = 1; next }
    inside && /^      / { print substr($0, 7) >file; next } { inside = 0 }' "$share/user-data.yaml"
sed -i 's/^seeds = .*/seeds = []/; s/^provider = .*/provider = "none"/' /etc/ocr-cluster/cluster.conf
sed -i '/^PACKAGE=/s/ocr-cluster\.deb/portable.tar.gz/' /usr/local/sbin/ocr-node-setup
# The bucket is a folder here.
od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >/srv/bucket/cluster.key
ln "$share/portable.tar.gz" /srv/bucket/
# shellcheck disable=SC2016 # The new script has these arguments.
printf '#!/bin/sh\ncp "/srv/bucket/${4##*/}" "$5"\n' >/usr/local/bin/aws
chmod 755 /usr/local/bin/aws
sh /usr/local/sbin/ocr-node-setup || fail "ocr-node-setup exited with status $?"

systemctl --quiet is-enabled ocr-node || fail "the service would not start at boot"
ocr-node run "$share/scans/eng_notice.webp" --to text || fail "run exited with status $?"
grep -rq "reading room" text || fail "the text is wrong"
status=$(ocr-node status --json)
[[ $status == *'"done":1'* && $status == *'"engine_mode":"fast'* && $status == *'"sandbox":"seccomp'* ]] ||
    fail "the service has not read the scan with the fast engine in a sandbox: $status"
# Root runs this again as the service's user.
ocr-node doctor >doctor.txt || fail "doctor: $(cat doctor.txt)"

# The archive's engine, built on another release, in this system's Tesseract.
NODE_ACCELERATE_LOG=accelerate.log ocr-node accelerate tesseract "$share/scans/eng_letter.png" fast txt hocr 2>fast.log
OMP_THREAD_LIMIT=1 tesseract "$share/scans/eng_letter.png" plain txt hocr 2>plain.log
grep -q '^accelerate: fast' accelerate.log || fail "$(cat accelerate.log fast.log)"
for kind in txt hocr log; do cmp {plain,fast}."$kind" || fail "accelerate has changed the $kind"; done
grep -q '^ok  *accelerate  *active' doctor.txt || fail "doctor: $(cat doctor.txt)"

mv /opt/ocr-cluster /root/hidden
if /root/hidden/share/ocr-cluster/install-service.sh 2>refusal.txt; then fail "an unreadable archive became the service"; fi
grep -q "the user ocr cannot run" refusal.txt || fail "$(cat refusal.txt)"
mv /root/hidden /opt/newer
/opt/newer/share/ocr-cluster/install-service.sh || fail "the upgrade exited with status $?"
env PATH=/sbin:/bin:/usr/sbin:/usr/bin ocr-node --version >/dev/null || fail "sudo on RHEL would not find ocr-node"
grep -q '^seeds = \[\]' /etc/ocr-cluster/cluster.conf || fail "the upgrade has replaced the configuration"
[[ "$(ocr-node status --json)" == *'"done":1'* ]] || fail "the upgrade has lost the result"
systemctl stop ocr-node
