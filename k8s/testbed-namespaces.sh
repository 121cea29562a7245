# shellcheck shell=bash disable=SC2154,SC2034
# The part of testbed-check.sh with two installations, in the namespaces weir and staging. They have no network policy
# and the same secret, so only the cluster identity separates them.

# within NAMESPACE COMMAND... : runs a command whose queries go to the installation in that namespace.
within() {
    local namespace=$1 service credentials
    find_service
    "${@:2}"
}

# install_in NAMESPACE
install_in() {
    mkdir -p "$work/$1"
    jq -n --arg namespace "$1" --arg base "$(realpath --relative-to "$work/$1" "$top/k8s/base")" \
        '{namespace: $namespace, resources: [$base], patches: [{target: {kind: "NetworkPolicy"},
          patch: "{kind: NetworkPolicy, metadata: {name: any}, $patch: delete}"}, {target: {name: "weir-cluster"},
          patch: "{kind: Secret, metadata: {name: any}, stringData: {secret: shared-by-both-installations}}"}]}' >"$work/$1/kustomization.yaml"
    apply "$work/$1"
}

sflow_address() { kubectl -n "$1" get service weir-sflow -o jsonpath='{.spec.clusterIP}'; }

# define NAME : a flow and a label rule with this name.
define() {
    cluster "/flow/$1/json" -X PUT -d '{"keys":"ipsource","value":"bytes"}' &&
        cluster "/label/$1/json" -X PUT -d "{\"switches\":[\"*\"],\"labels\":{\"customer\":\"$1\"}}"
}
# mentions PATH TEXT, and its opposite. Both fail without a response.
mentions() { cluster "$1" >"$work/response" && grep -q "$2" "$work/response"; }
omits() { cluster "$1" >"$work/response" && ! grep -q "$2" "$work/response"; }
has_only_definitions() {
    local path
    for path in /flow/json /label/json /labels/json; do
        mentions "$path" "$1" && omits "$path" "$2" || return 1
    done
}
has_flows() { cluster "/activeflows/ALL/$1/json" | jq -e 'length > 0'; }
has_own_members() {
    local pods
    pods=$(kubectl -n "$namespace" get pods -o json | jq '[.items[].metadata.name]')
    cluster /cluster/json |
        jq -e --argjson pods "$pods" '[.members[] | select(.state == "up").name] - $pods == []'
}
is_working() { pods_are_ready && shares_shards 2 && has_all_shards && has_all_copies; }

# check_separation WHEN : agents stay listed for minutes, so this also finds those that strayed earlier.
check_separation() {
    check "$1: weir works" soon 180 within weir is_working
    check "$1: staging works" soon 180 within staging is_working
    check "$1: weir has its 22 agents" soon 60 within weir hears 22
    check "$1: weir has no agent of staging" within weir omits /agents/json '"192\.0\.2\.'
    check "$1: staging has its 32 agents" soon 60 within staging hears 32
    check "$1: staging has no agent of weir" within staging omits /agents/json '"10\.[0-9.]*" *:'
    check "$1: weir has only its definitions" soon 30 within weir has_only_definitions acme trial
    check "$1: its workers evaluate them" soon 30 within weir has_flows acme
    check "$1: staging has only its definitions" soon 30 within staging has_only_definitions trial acme
    check "$1: weir has only its members" soon 30 within weir has_own_members
    check "$1: staging has only its members" soon 30 within staging has_own_members
}

# addresses NAMESPACE COMPONENTS : one line for each pod.
addresses() {
    kubectl -n "$1" get pods -l "app.kubernetes.io/component in ($2)" -o json |
        jq -r '.items[].status.podIP // empty' | sort
}

has_addresses() { [ "$(addresses "$1" "$2" | wc -l)" = "$3" ]; }

# reuse_addresses FILE : the next pod on each node gets an address from the file. Nodes assign addresses in a cycle, so
# reuse would otherwise take hundreds of pods.
reuse_addresses() {
    local number address
    for number in 1 2; do
        address=$(grep -m 1 "^10\.78\.$number\." "$1") || continue
        printf %s "${address%.*}.$((${address##*.} - 1))" |
            bash "$testbed/inside.sh" "n$number" tee /var/lib/cni/networks/pods/last_reserved_ip.0 >/dev/null
    done
}

# exchange_pods COMPONENTS FIRST SECOND : deletes these pods in both namespaces. Those of FIRST return before those of
# SECOND, and get its addresses.
exchange_pods() {
    local selector="app.kubernetes.io/component in ($1)" namespace reused
    addresses "$3" "$1" >"$work/addresses"
    for namespace in "$2" "$3"; do
        kubectl -n "$namespace" create quota paused --hard=pods=0 >/dev/null
    done
    kubectl delete pods --all-namespaces -l "$selector" --grace-period=1 >/dev/null
    reuse_addresses "$work/addresses"
    for namespace in "$2" "$3"; do
        kubectl -n "$namespace" delete quota paused >/dev/null
        # Any change ends the backoff of the controllers.
        kubectl -n "$namespace" annotate --overwrite statefulsets,replicasets --all "resumed=$SECONDS" >/dev/null
        check "the pods of $namespace return" soon 120 has_addresses "$namespace" "$1" "$(wc -l <"$work/addresses")"
    done
    reused=$(addresses "$2" "$1" | comm -12 - "$work/addresses" | wc -l)
    check "$reused pods of $2 have former addresses of $3" [ "$reused" -gt 0 ]
}

# Replaces staging with a copy of the store of weir, as in a restore drill.
start_copy() {
    kubectl delete namespace staging >/dev/null
    kubectl create namespace staging --save-config >/dev/null
    store_backup | kubectl -n staging create -f - >/dev/null
    install_in staging
}

# Unlike a failed query, a response with one of these agents shows that the copy has reached the original's workers.
record_agents_of_copy() {
    while sleep 0.3; do
        within staging cluster /agents/json --max-time 2 || true
    done >>"$work/agents-of-copy" 2>/dev/null
}

check_copy() {
    title "A copy of the store of weir is started in staging"
    end_agents_of_staging
    start_copy
    : >"$work/agents-of-copy"
    record_agents_of_copy &
    processes+=($!)
    check "the copy works" soon 180 within staging is_working
    check "it has the copied definitions" soon 30 within staging has_only_definitions acme trial
    check "they are replaced in the copy" soon 30 within staging eval \
        'define trial && cluster /flow/acme/json -X DELETE && cluster /label/acme/json -X DELETE'
    start_agents_of_staging
    check_separation "copy"
    check "the copy was queried from its start" grep -q '"192\.0\.2\.' "$work/agents-of-copy"
    check "and never returned an agent of weir" eval '! grep -q "\"10\.[0-9.]*\" *:" "$work/agents-of-copy"'
}

start_agents_of_staging() {
    nsenter --net=/run/netns/k8st-n1 -- python3 "$top/k8s/testbed-agents.py" "$(sflow_address staging)" 6343 &
    agents_of_staging=$!
    processes+=($!)
}
end_agents_of_staging() {
    local process remaining=()
    kill "$agents_of_staging"
    wait "$agents_of_staging" || true
    for process in "${processes[@]}"; do
        [ "$process" = "$agents_of_staging" ] || remaining+=("$process")
    done
    processes=("${remaining[@]}")
}

part_namespaces() {
    title "Two installations with the same secret, and without a network policy"
    install_in weir
    check "weir works" soon 180 within weir is_working
    install_in staging
    check "staging works" soon 180 within staging is_working
    check "there is no network policy" [ -z "$(kubectl get networkpolicies --all-namespaces -o name)" ]
    check "both get definitions" eval 'within weir define acme && within staging define trial'
    nsenter --net=/run/netns/k8st-n1 -- "$weir" simulate --target "$(sflow_address weir):6343" --polling 5 >/dev/null &
    processes+=($!)
    start_agents_of_staging
    check_separation "installed"

    title "The workers exchange their addresses under running coordinators and ingest pods"
    exchange_pods worker staging weir
    check_separation "workers"
    title "The coordinators and workers exchange their addresses under running ingest pods"
    exchange_pods coordinator,worker weir staging
    check_separation "coordinators and workers"
    title "The coordinators exchange their addresses under running workers and ingest pods"
    exchange_pods coordinator staging weir
    check_separation "coordinators"

    check_copy
    end_traffic
    kubectl delete namespace staging >/dev/null
}
