#!/bin/bash
# What scripts/test-package.sh does in the fresh system. /srv/share has new.deb, former.deb, scans/ and user-data.yaml.
set -euo pipefail
cd /root
share=/srv/share
data=/var/lib/ocr
scans=7

has_systemd() { [ -d /run/systemd/system ]; }
fail() {
    echo "test-package: $*" >&2
    for log in /srv/apt.log "$data/node.log"; do
        if [ -s "$log" ]; then tail -n 20 "$log" >&2; fi
    done
    if has_systemd; then journalctl --no-pager --unit ocr-node --lines 30 >&2; fi
    exit 1
}
step() { printf '== %s\n' "$*"; }
apt() { apt-get -y -q -o Dpkg::Use-Pty=0 "$@" >/srv/apt.log 2>&1 </dev/null || fail "apt-get $*"; }
# What a line of JSON has for a key, the first time.
value() { sed -E "s/.*\"$1\":\"?([^,\"}]*).*/\1/"; }
total() { ocr-node status --json | sed -E 's/.*"work":\{([^}]*)\}.*/{\1}/' | value "$1"; }
has() { [ "$(ocr-node status --json 2>/dev/null | value "$1")" = "$2" ]; }
answers() { ocr-node status >/dev/null 2>&1 || [ $? = 2 ]; }
is_busy() { [ "$(total running)" -gt 0 ]; }
unit() { systemctl show --value --property "$1" ocr-node; }
unit_has() { [ "$(unit "$1")" = "$2" ]; }
as() { setpriv --reuid="$1" --regid="$1" --init-groups --reset-env env NODE_CLOUD_PROVIDER=none "${@:2}"; }
soon() {
    for _ in {1..300}; do
        if "$@"; then return 0; fi
        sleep 0.2
    done
    return 1
}

# With systemd the package has done it, and the very next command is answered. Else the unit's own command runs as its user.
start_service() {
    local command
    if has_systemd; then
        answers || fail "the service does not answer after the installation"
        return
    fi
    read -ra command <<<"$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/ocr-node.service)"
    (umask 077 && exec setpriv --reuid=ocr --regid=ocr --init-groups "${command[@]}" --detach) >/dev/null ||
        fail "the service does not start"
}
# What people keep in their homes is theirs.
left_behind() {
    find / -xdev \( -path /proc -o -path /home -o -path /root -o -path /srv -o -path /tmp \) -prune -o \
        \( -name '*ocr-node*' -o -name '*ocr-cluster*' -o -path "$data" \) -print
    getent passwd ocr || true
    getent group ocr || true
}
remove_batches() {
    local name
    for name in $(ocr-node batches --json | grep -o '"name":"[^"]*"' | value name); do
        ocr-node batch rm "$name" --yes >/dev/null
    done
}
# exits STATUS TEXT COMMAND…: the command must exit with this status and print this text.
exits() {
    local said status=0
    said=$("${@:3}" 2>&1) || status=$?
    [[ $status = "$1" && $said == *"$2"* ]] || fail "${*:3} exited with $status, not $1 and '$2': $said"
}
restart_service() {
    if has_systemd; then
        systemctl restart ocr-node || fail "the service does not start"
    else
        ocr-node stop >/dev/null 2>&1 || true
    fi
    start_service
}
is_nodejs() { [[ "$(node --version 2>&1)" == v[0-9]* ]]; }

step "From apt install to the first text"
! command -v swift >/dev/null || fail "this system has Swift"
begin=$(date +%s%N)
apt install "$share/new.deb"
ocr-node run "$share/scans/eng_letter.png" >first.txt || fail "the first scan has no text"
end=$(date +%s%N)
[ -s first.txt ] || fail "the first text is empty"
echo "   $(((end - begin) / 100000000))" | sed -E 's/(.)$/.\1 s/; s/ \./ 0./'
if ldd /usr/bin/ocr-node | grep 'not found'; then fail "libraries are missing"; fi
# Importing all of Foundation anywhere would add 40 MB.
if grep -qa icudt /usr/bin/ocr-node; then fail "ICU is linked into the binary"; fi
IFS=+ read -r release commit < <(ocr-node --version)
[[ "$(dpkg-query -W -f '${Version}' ocr-cluster)" == "$release"+*"$commit" ]] ||
    fail "the package's version does not name release $release and commit $commit"
[ -s /etc/ssl/certs/ca-certificates.crt ] || fail "there are no certificates to know stores and web servers by"
zgrep -q 'ocr.*run' /usr/share/man/man1/ocr-node-run.1.gz || fail "there is no manual"
bash -c '. /usr/share/bash-completion/completions/ocr-node && complete -p ocr-node' >/dev/null || fail "bash completes nothing"

step "A folder becomes text, and again only what is new"
apt install tesseract-ocr-deu tesseract-ocr-fra
(cd "$share/scans" && ocr-node run --manifest manifest.csv --to /root/text) || fail "run ended with $?"
[ "$(find text -name '*.txt' | wc -l)" -eq "$scans" ] || fail "there are not $scans texts"
again=$(cd "$share/scans" && ocr-node run --manifest manifest.csv --to /root/text --json)
[ "$(value written <<<"$again")" -eq 0 ] || fail "the second run wrote again: $again"

step "A model is adapted with what the package recommends"
ocr-node adapt "$share"/scans/eng_* --name own --json >adapted.json || true
grep -q '"after":{' adapted.json || fail "no model was trained and tested: $(cat adapted.json)"
rm -f /usr/share/tesseract-ocr/5/tessdata/own.traineddata

step "The tesseract command gets the fast engine, also for a user without a home"
apt install tesseract-ocr
exits 0 "accelerate     active" ocr-node doctor
exits 0 "accelerate: fast" setpriv --reuid=nobody --regid=nogroup --clear-groups --reset-env env NODE_ACCELERATE_LOG=- \
    ocr-node accelerate tesseract "$share/scans/eng_letter.png" /tmp/accelerated
OMP_THREAD_LIMIT=1 tesseract "$share/scans/eng_letter.png" - 2>/dev/null | cmp - /tmp/accelerated.txt ||
    fail "accelerate has changed the text"

step "The node of the service answers root and the group ocr"
start_service
ocr-node status >/dev/null || fail "root is not answered"
useradd --create-home --groups ocr member
useradd stranger
as member ocr-node status >/dev/null || fail "the group ocr is not answered"
if as stranger ocr-node status >/dev/null 2>&1; then fail "everybody is answered"; fi
(cd /home/member && as member ocr-node run "$share/scans/eng_notice.webp" --to text --format text,pdf) ||
    fail "run of the group ocr ended with $?"
[ "$(find /home/member/text -name 'eng_notice*' -user member -size +0 | wc -l)" -eq 2 ] || fail "the group ocr has no documents"
[ "$(total "done")" -gt 0 ] || fail "the service has read nothing"
[[ "$(ocr-node status --json | value engine_mode)" == fast* ]] || fail "the packaged program has not the fast engine"
has address 127.0.0.1:7400 || fail "the lone node is not on loopback"
sandbox() { ocr-node status --json "$@" | grep -o '"sandbox":"[^"]*"'; }
ocr-node start --detach --data-dir /srv/free --listen 127.0.0.1:7401 >/dev/null
# A node reports its sandbox only after its first worker has started.
soon sandbox --data-dir /srv/free >/dev/null || fail "the second node reports no sandbox"
[[ "$(sandbox)" == *seccomp* && "$(sandbox)" == "$(sandbox --data-dir /srv/free)" ]] ||
    fail "the service's workers are less confined than others: $(sandbox)"
kill "$(cat /srv/free/lock)"

step "Each user is told what to do, and no command hides the service"
exits 0 "sudo ocr-node doctor" as stranger ocr-node doctor
exits 0 "the service is running" as member ocr-node doctor
exits 3 "use sudo" as stranger ocr-node start
exits 3 "already running" timeout 60 ocr-node start --http
exits 78 "without the cluster key" timeout 60 ocr-node join 127.0.0.1:7401
install -d -m 700 /root/private
cp "$share/scans/eng_letter.png" /root/private/
exits 3 "the user ocr" ocr-node submit /root/private
[ ! -e node-data ] || fail "a command has left ./node-data"

step "Nothing that root runs keeps the service from starting"
config=/etc/ocr-cluster/cluster.conf
cp "$config" /srv/cluster.conf
printf '[http]\nlisten = "127.0.0.1:7480"\ntoken_file = "%s"\n' "$data/http.tokens" >"$config"
exits 0 "http://127.0.0.1:7480/" ocr-node http-token
exits 0 "wrote" ocr-node keygen "$data/spare.key"
exits 0 "backed up" ocr-node backup /root/ocr.backup
exits 0 "stopped" ocr-node stop
exits 0 "" ocr-node doctor
if has_systemd; then
    soon unit_has ActiveState inactive || fail "the service is $(unit ActiveState)"
    exits 3 "systemctl start ocr-node" timeout 60 ocr-node start
    exits 3 "which is not running" ocr-node run "$share/scans/zxx_blank.tif" --data-dir "$data"
    # As after a copy with sudo.
    chown root:root "$data"/ledger.sqlite*
    exits 1 "root owns ledger.sqlite" ocr-node doctor
else
    exits 0 "is ready" ocr-node start --detach
fi
restart_service
[ -z "$(find "$data" ! -user ocr)" ] || fail "root owns $(find "$data" ! -user ocr)"
cp /srv/cluster.conf "$config"
remove_batches
exits 0 "restored" ocr-node restore /root/ocr.backup
[ "$(total "done")" -gt 0 ] || fail "the restore has no results"
remove_batches
userdel --remove member 2>/dev/null
userdel stranger
[ "$(node --version)" = "$(ocr-node --version)" ] || fail "node is not ocr-node"

if has_systemd; then
    step "systemd starts a node again that was killed, and waits for one that it stops"
    unit_has UnitFileState enabled || fail "the service would not start at boot"
    ocr-node pause >/dev/null
    ocr-node submit "$share/scans/fra_typescript.jpg" --language fra+deu+eng --batch stopped >/dev/null
    kill -KILL "$(unit MainPID)"
    soon unit_has NRestarts 1 || fail "the node was not started again"
    soon answers || fail "the node does not answer after kill -9"
    ocr-node resume >/dev/null
    soon is_busy || fail "the job does not run"
    # So that it cannot be done after the next start.
    ocr-node pause >/dev/null
    systemctl stop ocr-node
    unit_has Result success || fail "the stop ended as $(unit Result)"
    systemctl start ocr-node
    answers || fail "the node does not answer when systemctl start has ended"
    [ "$(total "done")" -eq 1 ] || fail "the stop did not wait for the running job"
    remove_batches

    step "A service without a language waits for one"
    apt remove tesseract-ocr-{eng,deu,fra}
    systemctl restart ocr-node 2>/dev/null || true
    soon unit_has ActiveState failed || fail "the service is $(unit ActiveState)"
    unit_has ExecMainStatus 78 || fail "the node ended with $(unit ExecMainStatus)"
    apt install tesseract-ocr-{eng,deu,fra}
    start_service

    step "remove stops the service and keeps its data"
    apt remove ocr-cluster
    unit_has ActiveState inactive || fail "the service is $(unit ActiveState)"
    [ -s "$data/ledger.sqlite" ] || fail "the ledger is gone"
    apt install "$share/new.deb"
    start_service
fi

step "An empty node leaves nothing behind"
apt purge ocr-cluster
left=$(left_behind)
[ -z "$left" ] || fail "purge left $left"

step "An upgrade loses no pending job"
apt install "$share/former.deb"
start_service
ocr-node pause >/dev/null
(cd "$share/scans" && ocr-node submit --manifest manifest.csv --batch kept >/dev/null) || fail "submit ended with $?"
apt install "$share/new.deb"
if ! has_systemd; then
    if answers; then fail "the former node still runs"; fi
    grep -q 'ocr-node start --detach' /srv/apt.log || fail "nobody says that the node has to be started again"
fi
start_service
has boot 2 || fail "the node was not started exactly once more"
[ "$(total pending)" -eq "$scans" ] || fail "$(total pending) of $scans jobs are pending"
ocr-node resume >/dev/null
ocr-node wait --batch kept --timeout 10m >/dev/null 2>&1 || fail "wait ended with $?"
[ "$(total "done")" -eq "$scans" ] || fail "$(total "done") of $scans jobs are done"

step "Results that are nowhere else survive a purge"
apt purge ocr-cluster
grep -q "$data stays" /srv/apt.log || fail "purge does not say where the data is"
apt install "$share/new.deb"
start_service
[ "$(total "done")" -eq "$scans" ] || fail "results are gone"
ocr-node batch rm kept --yes >/dev/null

step "run uses the node that is there"
ran=$(ocr-node run "$share/scans/eng_letter.png" --to /root/one --json) || fail "run ended with $?"
[ "$(total "done")" -eq 1 ] || fail "run did not use the node of the service"
ocr-node batch rm "$(value batch <<<"$ran")" --yes >/dev/null

step "Node.js comes and goes"
apt install nodejs
is_nodejs || fail "node is not Node.js"
ocr-node status >/dev/null || fail "ocr-node does not work beside Node.js"
apt remove nodejs
[ "$(node --version)" = "$(ocr-node --version)" ] || fail "node is not ours again"
apt purge ocr-cluster
apt install nodejs
apt install "$share/new.deb"
is_nodejs || fail "node is not Node.js any more"
apt purge ocr-cluster
is_nodejs || fail "removing the package took Node.js along"
left=$(left_behind)
[ -z "$left" ] || fail "purge left $left"

step "The user data of cloud-init installs it, and its node joins"
apt purge nodejs
install -d /etc/ocr-cluster
useradd --system --user-group --home-dir "$data" --shell /usr/sbin/nologin ocr
awk '/^  - path: / { file = $3 } /^    content: / { inside = 1; next }
    inside && /^      / { print substr($0, 7) >file; next } { inside = 0 }' "$share/user-data.yaml"
sed -i 's/^seeds = .*/seeds = ["127.0.0.1:7401"]/; s/^provider = .*/provider = "none"/' /etc/ocr-cluster/cluster.conf
# The bucket is a folder here.
install -d /srv/bucket
od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >/srv/bucket/cluster.key
cp "$share/new.deb" /srv/bucket/ocr-cluster.deb
# shellcheck disable=SC2016 # The new script has these arguments.
printf '#!/bin/sh\ncp "/srv/bucket/${4##*/}" "$5"\n' >/usr/local/bin/aws
chmod 755 /usr/local/bin/aws
sh /usr/local/sbin/ocr-node-setup >/srv/apt.log 2>&1 || fail "ocr-node-setup ended with $?"
grep -q 7401 /etc/ocr-cluster/cluster.conf || fail "the package has replaced the configuration"
ocr-node start --detach --data-dir /srv/seed --key /srv/bucket/cluster.key --listen 127.0.0.1:7401 >/dev/null
start_service
soon has nodes_alive 2 || fail "the node has not joined"

if has_systemd; then
    step "A service that is stopped leaves its cluster, and one that is set up by hand joins"
    systemctl stop ocr-node
    [[ "$(ocr-node status --json --data-dir /srv/seed)" == *'"state":"left"'* ]] || fail "the node has not left in order"
    apt purge ocr-cluster
    rm -rf "$data" /etc/ocr-cluster
    apt install "$share/new.deb"
    for port in 7402 7403; do
        ocr-node join 127.0.0.1:7401 --detach --data-dir "/srv/seed-$port" --key /srv/bucket/cluster.key \
            --listen "127.0.0.1:$port" --workers 1 >/dev/null
    done
    ocr-node keygen wrong.key >/dev/null
    exits 2 "error: wrong cluster key" ocr-node join 127.0.0.1:7401 --key wrong.key --timeout 5s
    # As in docs/operating/cluster.md#create-a-cluster.
    exits 0 "joined" ocr-node join 127.0.0.1:7401 --key /srv/bucket/cluster.key
    soon has nodes_alive 4 || fail "the node has not joined"
    soon ocr-node status >/dev/null || fail "status exits with $?"
    exits 0 "; safe to terminate" ocr-node drain

    step "A key that was copied with sudo is enough for join"
    apt purge ocr-cluster
    rm -rf "$data"
    apt install "$share/new.deb"
    install -m 600 /srv/bucket/cluster.key "$data/"
    exits 0 "joined" ocr-node join 127.0.0.1:7401
    soon has nodes_alive 4 || fail "the node has not joined"
    [ ! -e node-data ] || fail "a command has left ./node-data"
fi
