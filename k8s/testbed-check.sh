#!/usr/bin/env bash
# Applies the manifests to a real Kubernetes and checks that the cluster does what the manual says: while it is scaled, upgraded
# and broken, it must return the results of a single process that gets the same datagrams.
#
#     bash k8s/testbed-check.sh --testbed FOLDER [--released PROGRAM] [PART...]
#
# FOLDER (or WEIR_TESTBED) has the scripts of a throw-away Kubernetes in network namespaces: up.sh, down.sh, load-image.sh,
# inside.sh. This script starts and stops it, as root; its nodes n1 and n2 are 10.77.0.11 and 10.77.0.12, and all traffic stays
# in its namespaces. The parts are defaults, ingest, secrets, namespaces, failures, partition, nodeport, rolling, applications,
# components and upgrade; by default all run. The first and the last start from PROGRAM, a build of the last release. WEIR
# names the program to test; otherwise deploy/build.sh builds it.
set -Eeuo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
usage() {
    sed -n '2,11s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit 2
}
testbed=${WEIR_TESTBED:-} released='' parts=()
while [ $# -gt 0 ]; do
    case $1 in
    --testbed) testbed=${2:-} && shift ;;
    --released) released=${2:-} && shift ;;
    defaults | ingest | secrets | namespaces | failures | partition | nodeport | rolling | applications | components | upgrade) parts+=("$1") ;;
    *) usage ;;
    esac
    shift || usage
done
[ ${#parts[@]} -gt 0 ] || parts=(defaults ingest secrets namespaces failures partition nodeport rolling applications components upgrade)
[ -x "$testbed/up.sh" ] || usage
testbed=$(realpath "$testbed")
weir=${WEIR:-$(bash "$top/deploy/build.sh")}
work=$(mktemp -d)
failures=0
processes=()

cleanup() {
    end_traffic
    bash "$testbed/down.sh" || true
    rm -rf "$work"
}
trap cleanup EXIT
trap 'exit 130' INT TERM
trap '[ "$BASH_SUBSHELL" != 0 ] || echo "Aborted at line $LINENO: $BASH_COMMAND" >&2' ERR

# --- Reporting ---------------------------------------------------------------------------------------------------------

said() { printf '%4d s  %-4s  %s\n' "$SECONDS" "$1" "$2"; }
title() { printf '\n%s\n' "$*"; }

# check WHAT COMMAND... : reports whether a condition holds, and continues in any case, because the other results are useful too.
check() {
    local what=$1
    shift
    if "$@" >/dev/null 2>&1; then said ok "$what"; else said FAIL "$what" && failures=$((failures + 1)); fi
}

# soon SECONDS COMMAND... : whether the command succeeds within this time.
soon() {
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.3
    done
}

# --- Querying ----------------------------------------------------------------------------------------------------------

# place NAME COMMAND... : runs a command in the network of a part of the testbed.
place() { nsenter --net="/run/netns/k8st-$1" -- "${@:2}"; }
# cluster PATH : queries the address in `service` from a node, which works without the API server, too.
scheme=http credentials=()
cluster() { place n1 curl -sf --connect-timeout 2 --max-time 20 "${credentials[@]}" "${@:2}" "$scheme://$service:8008$1"; }
single() { place out curl -sf --max-time 5 "${@:2}" "http://127.0.0.1:8008$1"; }
namespace=weir
# secret_value SECRET KEY
secret_value() { kubectl -n "$namespace" get secret "$1" -o json | jq -re --arg key "$2" '.data[$key] // empty | @base64d'; }
# Also logs in, if the installation has generated a password.
find_service() {
    local password
    service=$(kubectl -n "$namespace" get service weir -o jsonpath='{.spec.clusterIP}')
    credentials=()
    if password=$(secret_value weir-credentials admin-password 2>/dev/null); then credentials=(--user "admin:$password"); fi
}
# doctor NODE
doctor() {
    secret_value weir-credentials read-token >"$work/read-token"
    bash "$testbed/inside.sh" "$1" "$weir" doctor --server "http://$service:8008" --token-file "$work/read-token" || true
}

# check_status WHAT STATUS PATH [OPTION...] : like `check`, for the status of a response. A new service is reachable only some time after
# its pods are ready, so this waits for a response of Weir; until then, curl reports the status 000.
check_status() {
    local status end=$((SECONDS + 60))
    while status=$(cluster "${@:3}" -o /dev/null -w '%{http_code}' || true) && [ "$status" = 000 ] && [ $SECONDS -lt $end ]; do
        sleep 0.3
    done
    if [ "$status" = "$2" ]; then said ok "$1"; else check "$1: the status is $status" false; fi
}

pods_are_ready() { kubectl -n "$namespace" wait --for=condition=Ready pod --all --timeout=5s; }
has_workers() { cluster /cluster/json | jq -e "[.members[] | select(.role == \"worker\" and .state == \"up\")] | length == $1"; }
shares_shards() { cluster /cluster/json | jq -e "[.members[] | select(.role == \"worker\" and .primaryShards > 0)] | length == $1"; }
has_all_shards() { cluster /cluster/json | jq -e '.missingShards == 0 and .warmingShards == 0'; }
has_all_copies() { cluster /prometheus/cluster/txt | grep -qx 'sflow_cluster_shards_unreplicated 0'; }
hears() { [ "$(cluster /agents/json | jq length)" = "$1" ]; }
total() { "$1" /agents/json | jq "[.[].$2] | add // 0"; }
leader() { cluster /cluster/json | jq -re .leader; }
led_by_another() {
    local name
    name=$(leader) && [ "$name" != "$1" ]
}

# settle WORKERS : waits until any one worker may leave without loss.
settle() {
    check "$1 workers share the shards" soon 60 shares_shards "$1"
    check "no shard is missing or warming" soon 90 has_all_shards
    check "each shard has two complete replicas" soon 30 has_all_copies
}

# poll : sends queries in the background; `asked` reports the results.
poll() {
    : >"$work/polls"
    while sleep 0.2; do
        place n1 curl -s -o /dev/null --max-time 5 "${credentials[@]}" -w '%{http_code} %{time_total} %header{weir-shards}\n' \
            "http://$service:8008/metric/ALL/max:ifinutilization/json" || true
    done >>"$work/polls" &
    processes+=($!)
}
has_more_polls() { [ "$(wc -l <"$work/polls")" -gt "$1" ]; }
asked() {
    # The request in flight belongs to this step.
    soon 10 has_more_polls "$(wc -l <"$work/polls")" || true
    said seen "$(awk '{ n++; if ($1 != 200) failed++; else if ($3 != "1024/1024") part++; if ($2 > slow) slow = $2 }
        END { printf "%d requests meanwhile: %d partial responses, %d failed, slowest %.1f s", n, part, failed, slow }' \
        "$work/polls")"
    cp "$work/polls" "$work/polls.last"
    : >"$work/polls"
}
all_were_whole() { ! grep -v '^200 .* 1024/1024$' "$work/polls.last"; }
none_was_smaller_in_silence() { ! grep '^200 ' "$work/polls.last" | grep -v ' [0-9]*/1024$'; }

# --- Comparing ---------------------------------------------------------------------------------------------------------

# Values that depend only on the datagrams: counters of agents and data sources, and metrics that are no rates.
exact_metrics=ifindex,ifname,iftype,ifspeed,ifdirection,ifadminstatus,ifoperstatus,host_name,uuid,machine_type,os_name,os_release,uptime
exact_metrics+=,cpu_num,cpu_speed,load_one,load_five,load_fifteen,mem_total,mem_free,mem_used,disk_total,disk_free,proc_run,proc_total
facts() {
    "$1" /agents/json | jq -S 'map_values(del(.sFlowDatagramSource, .firstSeen, .lastSeen))'
    "$1" /datasources/ALL/json | jq -S .
    "$1" "/dump/ALL/$exact_metrics/json" | jq -S '[.[] | del(.lastUpdate)]'
}

# rates : prints values that also depend on the arrival times, which differ between the two copies of a datagram, as KEY VALUE
# lines.
rates() {
    "$1" /dump/ALL/ifinoctets,ifoutoctets,ifinpkts,cpu_utilization/json | jq -r '.[] | "\(.agent).\(.dataSource).\(.metricName) \(.metricValue)"'
    "$1" "/activeflows/ALL/pairs/json?maxFlows=20" | jq -r '.[] | "\(.key) \(.value)"'
}

caught_up() { [ "$(total cluster sFlowDatagramsReceived)" = "$(total single sFlowDatagramsReceived)" ]; }

# same WHEN : stops the agents for a moment, and compares the cluster's answers with those of the single process.
same() {
    local count
    kill -STOP "$agents"
    soon 10 caught_up || true
    facts single >"$work/single" && facts cluster >"$work/cluster" || true
    check "$1: $(wc -l <"$work/single") lines of counters and metrics match the single process ($(
        )$(total single sFlowDatagramsReceived) datagrams)" cmp "$work/single" "$work/cluster"
    diff "$work/single" "$work/cluster" >"$work/different" || said seen "$(grep -c '^[<>]' "$work/different") lines differ, as $(
        )$(grep -m 4 '^[<>]' "$work/different" | tr -s ' \n' ' ')"
    rates single | sort >"$work/single" && rates cluster | sort >"$work/cluster" || true
    count=$(join "$work/single" "$work/cluster" | wc -l)
    check "$1: the same $count rates and flows are there" [ "$count" -gt 100 ] # names and keys, whatever their values
    # One copy arrives some milliseconds later: a rate over five seconds differs by less than one percent.
    worst=$(join "$work/single" "$work/cluster" | awk '{ d = $2 > $3 ? $2 - $3 : $3 - $2; if ($2 > 0 && d / $2 > w) w = d / $2 } END { print w + 0 }')
    check "$1: rates differ by arrival times only, at most by $worst of their size" awk "BEGIN { exit !($worst < 0.05) }"
    kill -CONT "$agents"
}

# start_traffic HOST:PORT : starts the simulated fabric outside of the cluster, and a single process that receives the same
# datagrams.
start_traffic() {
    nsenter --net=/run/netns/k8st-out -- "$weir" serve --data-dir /dev/null --sflow-port 6343 --http-port 8008 >"$work/single.log" 2>&1 &
    processes+=($!)
    soon 20 single /version
    nsenter --net=/run/netns/k8st-out -- python3 "$top/k8s/testbed-tee.py" 7000 127.0.0.1:6343 "$1" 10.77.0.5{0..7} &
    processes+=($!)
    nsenter --net=/run/netns/k8st-out -- "$weir" simulate --target 127.0.0.1:7000 --polling 5 >/dev/null &
    agents=$!
    processes+=("$agents")
}
end_traffic() {
    for process in "${processes[@]}"; do kill -CONT "$process" && kill "$process" && wait "$process"; done 2>/dev/null || true
    processes=()
}

define_flow() {
    local flow='{"keys":"ipsource,ipdestination","value":"bytes","t":60}'
    "$1" /flow/pairs/json -X PUT -d "$flow"
}

# --- Kubernetes --------------------------------------------------------------------------------------------------------

# manifests OVERLAY [MANIFESTS] : with smaller CPU requests, because both nodes of the testbed share two processors. OVERLAY is a
# name or an absolute path.
manifests() { (cd "${2:-$top/k8s}/overlays" && kubectl kustomize "$1") | sed 's/cpu: \("1"\|250m\)$/cpu: 50m/'; }
apply() { provide_volumes && manifests "$@" | kubectl apply -f - >/dev/null; }

# The testbed has no volume provisioner, so this stocks enough unused volumes for the most workers that a part has.
provide_volumes() {
    local count folder
    count=$(kubectl get persistentvolumes -o json | jq '[.items[] | select(.spec.claimRef == null)] | length')
    for (( ; count < 4; count++)); do
        folder=$(mktemp -d "$work/volume.XXXXXX")
        chown 6343:6343 "$folder"
        jq -n --arg path "$folder" '{apiVersion: "v1", kind: "PersistentVolume", metadata: {generateName: "volume-"},
            spec: {capacity: {storage: "12Gi"}, accessModes: ["ReadWriteOnce"], hostPath: {path: $path}}}'
    done | jq -s '{apiVersion: "v1", kind: "List", items: .}' >"$work/volumes.json"
    [ "$(jq '.items | length' "$work/volumes.json")" = 0 ] || kubectl create -f "$work/volumes.json" >/dev/null
}

# overlay_with OVERLAY COMPONENT... : writes an overlay that adds these components, and prints its path.
overlay_with() {
    local folder=$work/overlay
    mkdir -p "$folder"
    jq -n --arg k8s "$(realpath --relative-to "$folder" "$top/k8s")" --arg overlay "$1" \
        '{resources: ["\($k8s)/overlays/\($overlay)"], components: ["\($k8s)/components/\($ARGS.positional[])"]}' \
        --args "${@:2}" >"$folder/kustomization.yaml"
    echo "$folder"
}

# finish_rollout WHAT : waits for the rollouts of a cluster on the host network.
finish_rollout() {
    local workload
    for workload in deployment/weir-coordinator statefulset/weir-worker daemonset/weir-ingest-{a,b}; do
        check "$1: $workload is rolled out" kubectl -n weir rollout status "$workload" --timeout=240s
    done
    check "$1: all pods are ready" soon 90 pods_are_ready
}

# store_backup : prints the manual's backup of the store.
store_backup() {
    kubectl -n weir get configmaps -l app.kubernetes.io/name=weir -o json | jq '.items[].metadata |= {name, labels, annotations}'
}

# load_image PROGRAM [OPTION...]
load_image() {
    WEIR_BINARY=$1 bash "$top/deploy/image.sh" --output "$work/image.tar" "${@:2}" >/dev/null
    bash "$testbed/load-image.sh" "$work/image.tar" >/dev/null
}

# start OVERLAY [MANIFESTS]
start() {
    apply "$@"
    check "the autoscaler starts two workers, and all pods become ready" soon 180 eval "kubectl -n weir get pod weir-worker-1 && pods_are_ready"
    find_service
    settle 2
}

# compare_with_traffic [HOST:PORT] : sends traffic to the cluster, by default on the host network, and starts to poll it.
compare_with_traffic() {
    start_traffic "${1:-10.77.0.11:6343}"
    check "a flow is defined at the cluster and at the single process" eval "define_flow cluster && define_flow single"
    check "22 agents are reporting" soon 30 hears 22
    poll
    sleep 15 # Each agent has sent its counters three times.
}

of_pod() { kubectl -n weir get pod "$1" -o jsonpath="{$2}"; }
kill_container() {
    local id
    id=$(of_pod "$1" '.status.containerStatuses[0].containerID')
    bash "$testbed/inside.sh" "$(of_pod "$1" .spec.nodeName)" ctr -n k8s.io tasks kill -s SIGKILL "${id#containerd://}"
}

# pods_on NODE COMPONENT FIELD
pods_on() { kubectl -n weir get pods -l "app.kubernetes.io/component=$2" --field-selector "spec.nodeName=$1" -o jsonpath="{.items[*]$3}"; }
# is_spread COMPONENT : both nodes have one of its pods.
is_spread() { [ -n "$(pods_on n1 "$1" .metadata.name)" ] && [ -n "$(pods_on n2 "$1" .metadata.name)" ]; }
is_complete() { cluster /metric/ALL/max:ifinutilization/json --max-time 1 -D - -o /dev/null | grep -i '^weir-shards: 1024/1024'; }

# lead_on NODE : replaces the coordinator on the other node until the one on this node leads.
lead_on() {
    local wanted
    wanted=$(pods_on "$1" coordinator .metadata.name)
    [ -n "$wanted" ] || return 1
    [ "$(leader)" != "$wanted" ] || return 0
    kubectl cordon "$1"
    kubectl -n weir delete pod "$(leader)" || true
    soon 60 pods_are_ready || true
    kubectl uncordon "$1"
    [ "$(leader)" = "$wanted" ]
}

# cut_off leader|follower : partitions n2, whose coordinator has this role.
cut_off() {
    local began
    title "Node n2 is cut off for 30 seconds, with a worker and the $1"
    check "the $1 is on n2" soon 90 lead_on "$([ "$1" = leader ] && echo n2 || echo n1)"
    settle 3
    : >"$work/polls"
    # Kubernetes keeps the coordinator on n2 behind the service for a while, so the one on n1 is queried directly.
    service=$(pods_on n1 coordinator .status.podIP)
    ip -n k8st-sw link set n2 down
    began=$(date +%s%3N)
    check "the coordinator on n1 returns complete results again" soon 15 is_complete
    said seen "after $(($(date +%s%3N) - began)) ms"
    sleep 25
    check "25 seconds later, too" is_complete
    said seen "coordinators behind the service now: $(kubectl -n weir get endpointslices -l kubernetes.io/service-name=weir -o json |
        jq -r '[.items[].endpoints[] | select(.conditions.ready).nodeName] | join(" ")')"
    check "no shard is missing or warming" soon 10 has_all_shards
    same "node cut off"
    ip -n k8st-sw link set n2 up
    check "all pods are ready when it is back" soon 120 pods_are_ready
    find_service
    settle 3
    same "node back"
    asked
    check "every partial response was marked as partial" none_was_smaller_in_silence
}

# --- Parts -------------------------------------------------------------------------------------------------------------

part_failures() {
    title "overlays/hostnetwork"
    start hostnetwork
    compare_with_traffic
    same "two workers"
    check "the workers are on different nodes" is_spread worker
    check "so are the coordinators" is_spread coordinator
    asked

    title "Scaling: 2, 4, 3 workers"
    check "the autoscaler removes no worker, which would lose history" \
        test "$(kubectl -n weir get hpa/weir-worker -o 'jsonpath={.spec.behavior.scaleDown.selectPolicy}')" = Disabled
    kubectl -n weir scale statefulset/weir-worker --replicas=4 >/dev/null
    check "four workers are there" soon 60 has_workers 4
    settle 4
    same "four workers"
    kubectl -n weir scale statefulset/weir-worker --replicas=3 >/dev/null
    check "the fourth pod has ended" soon 60 eval "! kubectl -n weir get pod weir-worker-3"
    settle 3
    same "three workers"
    asked
    check "every response meanwhile was complete" all_were_whole

    title "Ingest pods are replaced, both sets of each node"
    kubectl -n weir rollout restart daemonset/weir-ingest-{a,b} >/dev/null
    finish_rollout "ingest pods replaced"
    same "ingest pods replaced"
    said seen "lost: $(total cluster sFlowDatagramsLost) of $(total cluster sFlowDatagramsReceived) datagrams"
    asked

    title "A worker is killed (SIGKILL)"
    kill_container weir-worker-0
    sleep 1
    check "it is started again" soon 60 pods_are_ready
    settle 3
    same "worker killed"
    asked
    check "every response meanwhile was complete" all_were_whole

    title "The leading coordinator is deleted at once"
    before=$(leader)
    kubectl -n weir delete pod "$before" --grace-period=0 --force >/dev/null 2>&1
    check "another one leads" soon 30 led_by_another "$before"
    check "its pod is replaced" soon 60 pods_are_ready
    same "other leader"
    asked

    title "Definitions that exceed a ConfigMap"
    jq -nc '{many: [range(400000) | "\(20 + (. / 65536 | floor)).\(. / 256 % 256 | floor).\(. % 256).0/24"]}' >"$work/group.json"
    status=$(cluster /group/large/json -X PUT --data-binary "@$work/group.json" -w '%{http_code}' || true)
    check "400,000 prefixes are stored (status $status)" [ "$status" = 204 ]
    kubectl -n weir delete pod -l app.kubernetes.io/component=coordinator >/dev/null
    check "new coordinators have them" soon 90 eval '[ "$(cluster /group/large/json | jq ".many | length")" = 400000 ]'
    asked

    title "The API server is down for 20 seconds"
    (cd "$testbed" && . ./lib.sh && stop kube-apiserver KILL)
    sleep 20
    (cd "$testbed" && . ./lib.sh && . ./control-plane.sh && start_apiserver)
    check "the API server answers again" soon 60 kubectl get nodes
    check "a coordinator leads" soon 30 leader
    asked
    check "every response meanwhile was complete" all_were_whole
    same "API server restarted"
    # The controllers' caches can stay stale for a minute, and they would then create pods of this part in the next part's namespace.
    (cd "$testbed" && . ./lib.sh && . ./control-plane.sh && stop kube-controller-manager && start_controller_manager)
}

part_partition() {
    title "overlays/hostnetwork, with one of three workers on n2"
    start hostnetwork
    kubectl cordon n2 >/dev/null
    kubectl -n weir scale statefulset/weir-worker --replicas=3 >/dev/null
    settle 3
    kubectl uncordon n2 >/dev/null
    check "n2 has one worker" [ "$(pods_on n2 worker .metadata.name | wc -w)" = 1 ]
    compare_with_traffic
    cut_off follower
    cut_off leader
}

part_nodeport() {
    title "overlays/nodeport, with agents that are already sending"
    start_traffic 10.77.0.12:30343
    sleep 5
    start nodeport
    soon 20 hears 22 || true
    said seen "$(cluster /agents/json | jq length) of 22 agents that sent before there were pods are heard"
    bash "$testbed/inside.sh" n2 conntrack -D -p udp --orig-port-dst 30343 >/dev/null 2>&1 || true
    check "22 agents are reporting once the tracked connections are removed" soon 20 hears 22
    unheard() { echo $(($(total single sFlowDatagramsReceived) - $(total cluster sFlowDatagramsReceived))); }
    is_unheard() { [ "$(unheard)" = "$1" ]; }
    pause_agents() { kill -STOP "$agents" && sleep 1; }
    pause_agents
    before=$(unheard) # Those that were sent before there was anybody.
    kill -CONT "$agents" && sleep 10 && pause_agents
    check "no datagram is lost from then on" is_unheard "$before"
    kill -CONT "$agents"
    ingest=$(kubectl -n weir get pod -l app.kubernetes.io/component=ingest -o jsonpath='{.items[0].metadata.name}')
    kubectl -n weir delete pod "$ingest" --grace-period=0 --force >/dev/null 2>&1
    sleep 10
    # Hosts send every five seconds.
    all_lately() { cluster /agents/json | jq -e '[.[] | select(.lastSeen > 6000)] | length == 0'; }
    check "all agents are reporting after an ingest pod was deleted at once" soon 30 all_lately
    pause_agents
    said seen "$(($(unheard) - before)) datagrams were lost by that"

    title "A stale conntrack entry, and weir doctor on the node"
    node2() { bash "$testbed/inside.sh" n2 "$@"; }
    node2 conntrack -I -p udp -s 10.77.0.57 -d 10.77.0.12 --sport 5555 --dport 30343 -r 10.77.0.12 -q 10.77.0.57 \
        --reply-port-src 30343 --reply-port-dst 5555 -t 120 -u UNREPLIED >/dev/null 2>&1 || true
    doctor n2 >"$work/diagnosis"
    check "weir doctor names the blackholed agent" grep -q 'Datagrams from 10.77.0.57 to NodePort 30343 are blackholed' "$work/diagnosis"
    sed 's/^/              /' "$work/diagnosis"
    node2 conntrack -D -p udp --orig-port-dst 30343 >/dev/null 2>&1 || true
    doctor n2 >"$work/diagnosis"
    check "its advice resolves the finding" eval '! grep -q "are blackholed" "$work/diagnosis"'

    title "overlays/host-agents, with the simulator in the place of hsflowd"
    end_traffic
    kubectl kustomize "$top/k8s/overlays/host-agents" | sed -e 's#image: sflow/host-sflow.*#image: weir:0.8#' \
        -e 's#- /bin/sh$#- /usr/bin/weir\n        - simulate#' \
        -e 's#- /etc/weir/start.sh$#- --target=weir-sflow.weir.svc.cluster.local:6343#' | kubectl apply -f - >/dev/null
    check "a pod runs on each node" soon 60 eval '[ "$(kubectl -n weir-agents get pods -o jsonpath="{.items[*].status.phase}")" = "Running Running" ]'
    from_nodes() { cluster /agents/json | jq -e '[.[].sFlowDatagramSource[]] | map(select(startswith("10.77.0.1") or startswith("10.78."))) | unique | length >= 2'; }
    check "datagrams of both nodes arrive by the service's name" soon 30 from_nodes
    said seen "from $(cluster /agents/json | jq -r '[.[].sFlowDatagramSource[]] | unique | join(", ")')"
    kubectl delete namespace weir-agents >/dev/null
}

part_applications() {
    title "overlays/applications"
    mkdir -p "$work/apps/counter/scripts"
    echo "setHttpHandler(function() { storeSet('count', (storeGet('count') || 0) + 1); return storeGet('count'); });" \
        >"$work/apps/counter/scripts/counter.js"
    load_image "$weir" --apps "$work/apps"
    start applications
    count() { cluster /app/counter/scripts/counter.js/json; }
    check "a script responds" soon 60 count
    before=$(count)
    sleep 5 # Its stored values are written in the background.
    kubectl -n weir delete pod "$(leader)" >/dev/null
    check "it runs again at the next leader" soon 60 count
    check "with what it has stored" [ "$(count)" -gt "$before" ]
}

part_components() {
    title "overlays/nodeport with a users file, a certificate and an agent list"
    token=$("$weir" token add check --role write --users-file "$work/users" 2>/dev/null | tail -n 1)
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=weir -addext subjectAltName=DNS:weir \
        -keyout "$work/key.pem" -out "$work/cert.pem" 2>/dev/null
    {
        kubectl apply -k "$top/k8s/namespace"
        kubectl -n weir create secret generic weir-users --from-file="$work/users"
        kubectl -n weir create secret tls weir-tls --cert "$work/cert.pem" --key "$work/key.pem"
        kubectl -n weir create configmap weir-sflow --from-literal=agents=10.0.0.0/8
    } >/dev/null
    apply "$(overlay_with nodeport users-file certificate agent-list)"
    check "all pods become ready" soon 120 eval "kubectl -n weir get pod weir-worker-1 && pods_are_ready"
    find_service
    scheme=https credentials=(--cacert "$work/cert.pem" --resolve "weir:8008:$service") service=weir
    check_status "a request without credentials gets 401" 401 /agents/json
    credentials+=(-H "Authorization: Bearer $token")
    settle 2
    check "the role write may define a flow" define_flow cluster
    check_status "but may not change DDoS protection" 403 /protection/json -X PUT -d '{}'
    start_traffic 10.77.0.12:30343
    check "22 agents are reporting" soon 30 hears 22
    scheme=http credentials=()
}

source "$top/k8s/testbed-defaults.sh"
source "$top/k8s/testbed-secret.sh"
source "$top/k8s/testbed-namespaces.sh"
source "$top/k8s/testbed-rolling.sh"
source "$top/k8s/testbed-upgrade.sh"

title "Kubernetes"
# The output consists of several variables, which must be split.
# shellcheck disable=SC2046
export $(bash "$testbed/up.sh")
route_agents_to_pods
load_image "$weir"
said seen "nodes $(kubectl get nodes -o jsonpath='{range .items[*]}{.metadata.name} {.status.nodeInfo.kubeletVersion} {end}')"
for part in "${parts[@]}"; do
    "part_$part"
    end_traffic
    kubectl delete namespace weir --ignore-not-found >/dev/null
done

title "$([ $failures = 0 ] && echo "All checks passed." || echo "$failures checks failed.")"
exit $((failures > 0))
