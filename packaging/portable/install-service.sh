#!/bin/sh
# Runs the unpacked portable archive as the systemd service ocr-node: sudo share/ocr-cluster/install-service.sh
#
# It creates the user ocr and its data directory, links ocr-node in /usr/local/bin and /usr/sbin to this archive, and starts or
# restarts the service. An existing configuration and existing data stay, so a newer archive's script upgrades the service.
set -eu
umask 022
prefix=$(dirname "$(dirname "$(dirname "$(readlink -f "$0")")")")
program=$prefix/bin/ocr-node

fail() {
    printf 'error: %s\n  hint: %s\n' "$1" "$2" >&2
    exit 1
}

[ "$(id -u)" -eq 0 ] || fail "only root can install a service" "use sudo, or run \`ocr-node start --detach\` as yourself"
[ -d /run/systemd/system ] || fail "systemd is not running" "run \`ocr-node start --detach\` instead"
# Where /usr/sbin is the same directory as /usr/bin, a link there is from an earlier run of this script.
[ ! -e /usr/bin/ocr-node ] || [ -L /usr/bin/ocr-node ] ||
    fail "the Debian package is installed" "run \`apt remove ocr-cluster\` first; it keeps the data"
id ocr >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/ocr --shell /usr/sbin/nologin ocr
chroot --userspec=ocr:ocr / "$program" --version >/dev/null ||
    fail "the user ocr cannot run $program" "unpack the archive where every user can read it, such as in /opt"

# The group ocr may command the node: the setgid bit of its data directory says so.
[ -d /var/lib/ocr ] || install -d -o ocr -g ocr -m 2750 /var/lib/ocr
[ -e /etc/ocr-cluster/cluster.conf ] ||
    install -D -m 644 "$prefix/share/ocr-cluster/cluster.conf.example" /etc/ocr-cluster/cluster.conf
mkdir -p /usr/local/bin
ln -sf "$program" /usr/local/bin/ocr-node
# On RHEL 8 and 9, sudo does not search /usr/local/bin. The service does not need this link, and /usr may be read-only.
ln -sf "$program" /usr/sbin/ocr-node || echo "warning: if sudo does not find ocr-node, call /usr/local/bin/ocr-node" >&2
install -m 644 "$prefix/lib/systemd/system/ocr-node.service" /etc/systemd/system/
systemctl daemon-reload
systemctl --quiet enable ocr-node
systemctl restart ocr-node
