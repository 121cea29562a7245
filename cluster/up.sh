#!/usr/bin/env bash
# Starts a local cluster: etcd (or a file store if etcd is unavailable), coordinators, workers and ingest
# nodes. As root, each node gets its own network namespace on a bridge; otherwise, or with --loopback, all use loopback ports.
#
#     bash cluster/up.sh [--loopback] [--coordinators 2] [--workers 3] [--ingests 2] [--replicas 2]
#
# WEIR names the binary (default: built by deploy/build.sh), CLUSTER_FOLDER the directory for logs, state and node list.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/nodes.sh"

coordinators=2 workers=3 ingests=2 replicas=2 loopback=
while [ $# -gt 0 ]; do
    case "$1 ${2:-}" in
    --loopback*) loopback=yes && shift && continue ;;
    '--coordinators '[1-9]) coordinators=$2 ;;
    '--workers '[1-9]) workers=$2 ;;
    '--ingests '[1-9]) ingests=$2 ;;
    '--replicas '[12]) replicas=$2 ;;
    *) usage ;;
    esac
    shift 2
done
if [ -e "$nodes" ]; then
    echo "A cluster is already running; stop it with bash cluster/down.sh. Nodes: $(cut -d ' ' -f 1 "$nodes" | tr '\n' ' ')" >&2
    exit 1
fi
weir=${WEIR:-$(bash "$top/deploy/build.sh")}
mkdir -p "$folder"
rm -rf "$folder/logs" "$state"
mkdir -m 700 "$folder/logs" "$state" "$state/store"
od -An -v -N32 -tx1 /dev/urandom | tr -d ' \n' >"$state/cluster-secret"
export STATE_DIRECTORY=$state WEIR_CLUSTER_SECRET_FILE=$state/cluster-secret
: >"$nodes"
# If the start fails, ends everything that has been started.
trap 'echo "Failed to start the cluster; logs are in $folder/logs" >&2; bash "$top/cluster/down.sh"' EXIT

# --- Where nodes live --------------------------------------------------------------------------------------------------

bridge=weir-bridge network=10.199.0
[ -n "$loopback" ] || { [ "$(id -u)" = 0 ] && ip link add "$bridge" type bridge 2>/dev/null; } || loopback=yes
if [ -z "$loopback" ]; then
    ip address add "$network.1/24" dev "$bridge"
    ip link set "$bridge" up
fi
last=1

# place NAME : sets address and namespace for a new node.
place() {
    address=127.0.0.1 namespace=-
    [ -z "$loopback" ] || return 0
    last=$((last + 1))
    address="$network.$last" namespace="weir-$1"
    ip netns add "$namespace"
    ip link add "weir$last" type veth peer name eth0 netns "$namespace"
    ip link set "weir$last" master "$bridge" up
    ip -n "$namespace" address add "$address/24" dev eth0
    ip -n "$namespace" link set eth0 up
    ip -n "$namespace" link set lo up
}

# launch NAME PROGRAM... : starts a program at the location chosen by `place`; its output goes to its log.
launch() {
    local name=$1 command=("${@:2}") ticks
    [ "$namespace" = - ] || command=(ip netns exec "$namespace" "${command[@]}")
    setsid "${command[@]}" </dev/null >"$folder/logs/$name.log" 2>&1 &
    # The process may have ended already; `ready` then does not wait for it.
    ticks=$(started $!) || ticks=0
    echo "$name $! $ticks $address $namespace" >>"$nodes"
}

# ready NAME FIELD : waits for the line with which a node reports that it is ready, and prints one of its fields.
ready() {
    local line patience=200
    of_node "$1"
    while ! line=$(grep -m 1 '^ready ' "$folder/logs/$1.log"); do
        if ! is_running "$process" "$ticks" || [ $((patience -= 1)) = 0 ]; then
            tail -n 5 "$folder/logs/$1.log" >&2
            return 1
        fi
        sleep 0.1
    done
    line=${line#*" $2="}
    echo "${line%% *}"
}

# free_port : prints a free port of loopback, for programs that cannot choose one themselves.
free_port() {
    local port
    while port=$((20000 + RANDOM % 10000)); (: >"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
    echo "$port"
}

# port NUMBER : prints the usual port if the node has its own address, and 0, for any free one, on loopback.
port() { [ -z "$loopback" ] && echo "$1" || echo 0; }

# --- Store -------------------------------------------------------------------------------------------------------------

store="file:$state/store"
if unpack etcd etcd-server && unpack openssl openssl; then
    place etcd
    client="https://$address:2379" peer="https://$address:2380"
    [ -z "$loopback" ] || client="https://$address:$(free_port)" peer="https://$address:$(free_port)"
    # The store has the users, so etcd admits only clients with this certificate, which is also its own.
    cert=$state/etcd.pem key=$state/etcd.key
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /O=Weir \
        -addext "subjectAltName=IP:$address" -out "$cert" -keyout "$key" 2>"$folder/logs/openssl.log"
    launch etcd etcd --data-dir "$state/store" --listen-client-urls "$client" --advertise-client-urls "$client" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" \
        --client-cert-auth --trusted-ca-file "$cert" --cert-file "$cert" --key-file "$key" \
        --peer-client-cert-auth --peer-trusted-ca-file "$cert" --peer-cert-file "$cert" --peer-key-file "$key"
    store="etcd:$client?ca=$cert&cert=$cert&key=$key"
else
    echo "etcd or openssl is not available; the coordinators will use a file store." >&2
fi

# --- Nodes -------------------------------------------------------------------------------------------------------------

joins=() urls=() inlets=()
for number in $(seq "$coordinators"); do
    place "coordinator-$number"
    launch "coordinator-$number" "$weir" coordinator --name "coordinator-$number" --store "$store" --replicas "$replicas" \
        --min-workers "$workers" --http-hostname "$address" --http-port "$(port 8008)" \
        --cluster-hostname "$address" --cluster-address "$address" --cluster-port "$(port 7343)"
    urls+=("http://$address:$(ready "coordinator-$number" http)")
    joins+=(--coordinator "$address:$(ready "coordinator-$number" cluster)")
done
for number in $(seq "$workers"); do
    place "worker-$number"
    launch "worker-$number" "$weir" worker --name "worker-$number" --cluster-hostname "$address" --cluster-port "$(port 7343)" \
        "${joins[@]}"
done
for number in $(seq "$ingests"); do
    place "ingest-$number"
    launch "ingest-$number" "$weir" ingest --name "ingest-$number" --cluster-hostname "$address" --cluster-port "$(port 7343)" \
        --sflow-port "$(port 6343)" "${joins[@]}"
    inlets+=("$address:$(ready "ingest-$number" sflow)")
done
for number in $(seq "$workers"); do ready "worker-$number" name >/dev/null; done
trap - EXIT

# Only on loopback does a coordinator recognize its own user.
curl=curl
[ -n "$loopback" ] || curl="curl --oauth2-bearer \"\$(cat '$state/coordinator/read-token')\""
cat <<TEXT
Pages and REST: ${urls[*]}
sFlow (UDP):    ${inlets[*]}
Login:          admin, with the password in $state/coordinator/admin-password
Store:          ${store%%\?*}
Logs:           $folder/logs

    $weir simulate --target ${inlets[0]}
    $curl '${urls[0]}/cluster/json'
    $curl -i '${urls[0]}/metric/ALL/max:ifinutilization/json'
    bash cluster/break.sh kill worker-1
    bash cluster/down.sh
TEXT
