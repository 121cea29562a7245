# shellcheck shell=bash disable=SC2034 # it is sourced by others, which use what is set here
# Shared by up.sh, down.sh and break.sh, which source it: the location of the cluster's files, and the processes of its nodes.

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$top/deploy/packages.sh"

# The folder for logs, the state and the list of nodes. Each cluster needs its own.
folder=${CLUSTER_FOLDER:-$weir_cache/cluster}
[[ $folder == /* ]] || folder=$PWD/$folder
# The store, the credentials and the nodes' data directories, which last as long as the cluster.
state="$folder/state"
# The list has one line per node: name, process, start time of the process (clock ticks since boot), address, namespace or "-".
nodes="$folder/nodes"

# started PROCESS : prints the start time of a process, which distinguishes it from a later one with the same number; nothing if
# there is none.
started() {
    local line
    { line=$(<"/proc/$1/stat"); } 2>/dev/null || return 1
    # The name in parentheses may contain anything; after it, the start time is the twentieth field (proc(5)).
    set -- ${line##*) }
    [ "$1" != Z ] && echo "${20}"
}

# is_running PROCESS STARTED : whether the process with this start time still runs.
is_running() { [ "$(started "$1")" = "$2" ]; }

# of_node NAME : sets process, ticks, address and namespace; fails with a message if there is no such node.
of_node() {
    local name
    while read -r name process ticks address namespace; do
        [ "$name" = "$1" ] && return 0
    done < <(cat "$nodes" 2>/dev/null)
    echo "Unknown node $1. Nodes: $(cut -d ' ' -f 1 "$nodes" 2>/dev/null | tr '\n' ' ')" >&2
    return 1
}

usage() {
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2
    exit 2
}
