#!/bin/bash
# Runs a command in a system that lies in a folder: scripts/test-package-enter.sh plain|systemd FOLDER COMMAND…
#
#   plain     the command is the system's first process
#   systemd   the system is booted first
# The system has no network but its own loopback interface, no disks, and the kernel's settings only to read. What it writes
# goes to FOLDER. All of its processes end with the command.
# Needs root, umount in FOLDER, and control groups of version 2.
# Not systemd-nspawn: that would bring systemd to this machine, and a seccomp filter which a real machine does not have.
set -euo pipefail
mode=$1
system=$(realpath "$2")
shift 2

environment=(env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8
    DEBIAN_FRONTEND=noninteractive NODE_CLOUD_PROVIDER=none AWS_EC2_METADATA_DISABLED=true container=other)
namespaces=(--mount --pid --net --ipc --uts --cgroup)
enter=("${environment[@]}" unshare "${namespaces[@]}" --fork --kill-child "$0" first-process "$system")

fail() {
    echo "test-package: $*" >&2
    exit 1
}

# In the new namespaces: makes the folder their root.
change_root() {
    ip link set lo up
    mount --bind "$system" "$system"
    cd "$system"
    mount -t proc proc proc
    mount --bind -o ro proc/sys proc/sys
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    mount -t tmpfs -o mode=755 tmpfs dev
    cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} dev/
    install -d -m 1777 dev/pts dev/shm
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    pivot_root . mnt
    umount --lazy /mnt
    mount --make-rshared /
}

halt_system() {
    kill -KILL "${init:-$holder}" 2>/dev/null || true
    wait "$holder" 2>/dev/null || true
    find "$group" -depth -type d -delete
}

inside() { "${environment[@]}" nsenter --target "$init" "${namespaces[@]}" "$@"; }

boot_system() {
    local groups state
    groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) ||
        fail "systemd needs control groups of version 2, and none are mounted"
    group=$(mktemp -d "$groups$(sed -n 's/^0:://p' /proc/self/cgroup)/test-package.XXXXXX")
    chmod 755 "$group"
    (
        echo "$BASHPID" >"$group/cgroup.procs"
        # Services do not inherit the environment, and none of them is to ask the cloud of this machine.
        exec "${enter[@]}" /lib/systemd/systemd systemd.setenv=NODE_CLOUD_PROVIDER=none \
            systemd.setenv=AWS_EC2_METADATA_DISABLED=true systemd.mask=timers.target
    ) >"$system/boot.log" 2>&1 &
    holder=$!
    trap halt_system EXIT
    for _ in {1..120}; do
        sleep 0.5
        init=$(pgrep --parent "$holder" --exact systemd) || continue
        state=$(inside systemctl is-system-running 2>&1) || true
        # Degraded: units that want hardware have failed.
        case "$state" in running | degraded) return ;; esac
    done
    fail "systemd has not come up: ${state:-} $(cat "$system/boot.log")"
}

case "$mode" in
plain) exec "${enter[@]}" "$@" ;;
systemd)
    boot_system
    inside "$@"
    ;;
first-process)
    [ $$ -eq 1 ] || fail "first-process is for the new namespaces only"
    change_root
    # The kernel and its clock are those of this machine.
    exec setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio "$@"
    ;;
*) fail "$mode is neither plain nor systemd" ;;
esac
