#!/usr/bin/env bash
# Ends the cluster that up.sh has started, by the processes that it has noted, and removes its network namespaces and bridge.
# Logs stay.
#
#     bash cluster/down.sh
set -uo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/nodes.sh"
[ $# = 0 ] || usage
if [ ! -e "$nodes" ]; then
    echo "No cluster is running."
    exit 0
fi

left() {
    while read -r name process ticks address namespace; do
        ! is_running "$process" "$ticks" || echo "$process"
    done <"$nodes"
}

# A paused process does not react to SIGTERM, and workers would wait for others to take over their shards, which never happens
# here. Therefore, processes that have not ended after two seconds are killed.
for process in $(left); do
    kill -TERM "$process"
    kill -CONT "$process"
done
patience=20
while [ -n "$(left)" ] && [ $((patience -= 1)) -gt 0 ]; do sleep 0.1; done
for process in $(left); do kill -KILL "$process"; done
patience=50
while [ -n "$(left)" ] && [ $((patience -= 1)) -gt 0 ]; do sleep 0.1; done
still=$(left)

bridged=
while read -r name process ticks address namespace; do
    [ "$namespace" = - ] && continue
    bridged=yes
    # Deleting the namespace would also delete the link, but the kernel may do that much later.
    ip link delete "weir${address##*.}"
    ip netns delete "$namespace"
done <"$nodes"
[ -z "$bridged" ] || ip link delete weir-bridge
if [ -n "$still" ]; then
    echo "Still running: $still" >&2
    exit 1
fi
rm -rf "$nodes" "$state"
echo "The cluster is stopped; logs are in $folder/logs"
