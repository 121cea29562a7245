#!/usr/bin/env bash
# Runs the packages under a real systemd, in a systemd-nspawn container without a network. As root:
#
#     bash deploy/systemd-check.sh ROOT OLD_DEB DEB RPM
#
# OLD_DEB is the last release. ROOT is a Debian 12 tree, which debootstrap creates if it is absent; the checks use a copy of it.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
if [ $# -ne 4 ]; then
    sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
fi
source "$top/deploy/packages.sh"
source "$top/deploy/checks.sh"
install_missing debootstrap jq systemd-container
packages=systemd,systemd-sysv,dbus,ca-certificates,curl,procps,rpm,libc-ares2,libmaxminddb0,libmd4c-html0,libyaml-0-2,${packages_apps[0]}
[ -d "$1" ] || debootstrap --variant minbase --include "$packages" bookworm "$1"
work=$(mktemp -d)
root=$work/machine
cp -a "$1" "$root"
echo "127.0.0.1 localhost" >"$root/etc/hosts"
cp "$2" "$root/opt/old.deb"
cp "$3" "$root/opt/new.deb"
cp "$4" "$root/opt/new.rpm"
cp -R "$top/Tests/process/applications/apps/faults" "$root/opt/"
version=$(dpkg-deb -f "$3" Version)

systemd-nspawn --quiet --boot --directory "$root" --private-network --register no --keep-unit --link-journal no --console passive >"$work/console" &
container=$!
inside() { nsenter --all --target "$(pgrep -x -P $container systemd)" env -i PATH=/usr/sbin:/usr/bin "$@"; }
trap '[ $? = 0 ] || inside journalctl -n 40 --no-pager || true; kill $container && wait; rm -rf "$work"' EXIT
# The server's own user needs no credentials.
api() { inside runuser -u weir -- curl -fsS --max-time 30 "${@:2}" "http://127.0.0.1:8008$1"; }
refuses_root() { [ "$(inside curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:8008/agents/json)" = 401 ]; }
admits() { inside curl -fsS --user "admin:$(<"$root$1")" http://127.0.0.1:8008/users/json; }
holds() { api "$1" | jq -en "input | $2"; }
runs() { [ "$(api /version)" = "$1" ]; }
process() { inside systemctl show --value -p MainPID "$1"; }
has_restarted() { [ "$(process "$1")" != "$2" ] && inside systemctl is-active "$1"; }
has_history() { holds '/history/flows/ALL/json?keys=ipsource' 'tostring | test("10\\.1\\.")'; }
records() { inside weir simulate --target 127.0.0.1:6343 --duration 2 && has_history; }
accepts_bgp() { inside bash -c ': </dev/tcp/127.0.0.1/179'; }
enable_bgp() { printf 'bgp.start = yes\nbgp.port = 179\n' >>"$root/etc/weir/$1.conf"; }

check_server() {
    local before token script=/app/faults/scripts/calls.js
    eventually "BGP listens on port 179" accepts_bgp
    eventually "the history records" records
    eventually "another user is refused" refuses_root
    eventually "the generated password is accepted" admits /var/lib/weir/admin-password
    echo 'apps.memory.max = 100M' >>"$root/etc/weir/weir.conf"
    inside systemctl reload-or-restart weir
    eventually "the history survives reload-or-restart" has_history
    before=$(process weir)
    inside systemctl kill --signal HUP weir
    eventually "SIGHUP restarts the server" has_restarted weir "$before"

    before=$(process weir)
    inside weir app install /opt/faults
    eventually "a new application is loaded" api $script/json
    api $script/heap/json 2>/dev/null || true
    eventually "a script that runs out of memory is restarted" holds /scripts/json '."faults~calls.js" | .restarts == 1 and .alive'
    inside systemctl daemon-reload
    eventually "the server has not restarted" test "$(process weir)" = "$before"

    inside install -m 640 -g weir /dev/null /etc/weir/users
    inside weir token add first --role read --users-file /etc/weir/users >/dev/null
    echo 'users.file = /etc/weir/users' >>"$root/etc/weir/weir.conf"
    inside systemctl restart weir
    token=$(inside weir token add second --role read --users-file /etc/weir/users)
    eventually "the users file is reloaded" api /agents/json --oauth2-bearer "$token"
}

# check_cluster COMMAND... : the command installs the package again.
check_cluster() {
    local before units=(weir-coordinator weir-worker@1 weir-ingest@a weir-ingest@b)
    enable_bgp coordinator
    inside systemctl disable --quiet --now weir
    inside systemctl enable --quiet --now "${units[@]}"
    eventually "the cluster records" records
    eventually "the coordinator refuses another user" refuses_root
    eventually "it accepts the generated password" admits /var/lib/weir/coordinator/admin-password
    eventually "the coordinator listens on port 179" accepts_bgp
    before=$(process weir-worker@1)
    inside "$@"
    eventually "an upgrade restarts the worker" has_restarted weir-worker@1 "$before"
    eventually "the worker's history survives it" has_history
    eventually "the single server stays stopped" test "$(process weir)" = 0
}

eventually "systemd has started" inside systemctl is-active multi-user.target
inside dpkg --install /opt/old.deb
eventually "the last release starts" runs "$(dpkg-deb -f "$2" Version)"
api /flow/pairs/json -X PUT -d '{"keys":"ipsource,ipdestination","value":"bytes"}'
enable_bgp weir
inside dpkg --force-confold --install /opt/new.deb
eventually "the upgrade runs $version" runs "$version"
eventually "it retains the definitions" holds /flow/json .pairs
check_server
check_cluster dpkg --install /opt/new.deb
inside dpkg --purge weir
eventually "a purge leaves no process, data or enabled unit" test -z "$(inside pgrep weir; find "$root"/{var/lib,etc/systemd} -name 'weir*')"

# Debian's rpm database is empty, so it cannot resolve dependencies.
inside rpm --install --nodeps /opt/new.rpm
enable_bgp weir
inside systemctl enable --quiet --now weir
eventually "the rpm runs $version" runs "$version"
check_server
check_cluster rpm --reinstall --nodeps /opt/new.rpm
inside rpm --erase weir
eventually "a removal leaves no process or enabled unit" test -z "$(inside pgrep weir; find "$root/etc/systemd" -name 'weir*')"
eventually "it retains the history" test -d "$root/var/lib/weir/history"
