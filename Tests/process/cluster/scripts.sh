#!/usr/bin/env bash
# Tests the scripts of cluster/: a cluster starts on loopback ports, answers, loses a worker to break.sh, and leaves nothing
# behind.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.." || exit 1
CLUSTER_FOLDER=$(mktemp -d)
export CLUSTER_FOLDER
trap 'bash cluster/down.sh >/dev/null; rm -rf "$CLUSTER_FOLDER"' EXIT

check() {
    if "${@:2}"; then
        echo "ok    $1"
    else
        echo "FAIL  $1" && exit 1
    fi
}

# within SECONDS COMMAND... : repeats the command until it succeeds.
within() {
    local deadline=$((SECONDS + $1))
    until "${@:2}"; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 0.1
    done
}

status() { curl --silent --max-time 5 "$url/cluster/json" | jq -e "$1" >/dev/null; }
none_runs() { for process in $processes; do ended "$process" || return 1; done; }
# Whether a process has ended. A container's first process may not collect dead processes, which then remain as zombies.
# One look decides, because a zombie can be collected at any moment.
ended() { ! ps -o stat= -p "$1" | grep -q '^[^Z]'; }

check "a cluster comes up" bash cluster/up.sh --loopback --workers 2 --ingests 1 >"$CLUSTER_FOLDER/up"
check "a second one beside it does not" eval '! bash cluster/up.sh --loopback 2>/dev/null'
url=$(sed -n 's/^Pages and REST: \([^ ]*\).*/\1/p' "$CLUSTER_FOLDER/up")
processes=$(cut -d ' ' -f 2 "$CLUSTER_FOLDER/nodes")
check "all shards have owners" within 10 status '.missingShards == 0 and ([.members[] | select(.primaryShards > 0)] | length) == 2'
check "a worker is paused" bash cluster/break.sh pause worker-2
check "and goes on" bash cluster/break.sh continue worker-2
check "a worker is killed" bash cluster/break.sh kill worker-1
check "the other has all shards" within 15 status '.lostShards == 0 and (.members[] | select(.name == "worker-2") | .primaryShards == 1024)'
check "a link of loopback cannot be cut" eval '! bash cluster/break.sh partition worker-2 2>/dev/null'
check "the cluster goes down" bash cluster/down.sh >/dev/null
check "nothing is left running" none_runs

# Simulates a machine without nft: the folder has the other programs that break.sh requires, and an `ip` that only records its
# arguments.
bare="$CLUSTER_FOLDER/bare"
mkdir "$bare"
for program in bash dirname cat cut tr; do ln -s "$(command -v $program)" "$bare"; done
printf '#!/usr/bin/env bash\necho "$*" >>"%s/told"\n' "$bare" >"$bare/ip"
chmod +x "$bare/ip"
echo "far 1 0 192.0.2.1 weir-far" >"$bare/nodes"
break_bare() { CLUSTER_FOLDER="$bare" PATH="$bare" bash cluster/break.sh "$@" 2>"$bare/errors"; }
check "without nft no node is cut off" eval '! break_bare partition far'
check "and it is said what to install" grep -q "apt-get install nftables" "$bare/errors"
check "a slow link is mended all the same" break_bare heal far
check "by nothing else" [ "$(cat "$bare/told")" = "netns exec weir-far tc qdisc delete dev eth0 root" ]
