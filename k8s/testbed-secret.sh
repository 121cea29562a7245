# shellcheck shell=bash disable=SC2154
# The parts of testbed-check.sh about the cluster secret.

secret_value() { kubectl -n weir get secret weir-cluster -o json | jq -re .data.secret; }
has_secret() { [ "$(secret_value)" = "$1" ]; }
of_pods() { kubectl -n weir get pods -l "app.kubernetes.io/component in ($1)" -o jsonpath="{.items[*]$2}"; }

# stream_status ADDRESS PATH : the status for a client without the secret that opens a stream between nodes. It names the
# node protocol, which is checked first.
stream_status() {
    place n1 curl -s --max-time 5 --http2-prior-knowledge -o /dev/null -w '%{http_code}' -X POST \
        -H 'weir-protocol: 10' "http://$1:7343$2" || true
}

# all_respond STATUS COMPONENT PATH
all_respond() {
    local address addresses
    addresses=$(of_pods "$2" .status.podIP)
    [ -n "$addresses" ] || return 1
    for address in $addresses; do
        [ "$(stream_status "$address" "$3")" = "$1" ] || return 1
    done
}

# doctor_reports TEXT
doctor_reports() {
    place n1 "$weir" doctor --server "http://$service:8008" | tr -s ' \n' ' ' >"$work/diagnosis" || true
    grep -q "$1" "$work/diagnosis"
}

check_port_is_closed() {
    check "coordinators reject a client without the secret" soon 30 all_respond 401 coordinator /weir/member
    check "workers reject it too" soon 30 all_respond 401 worker /weir/envelopes
    check "weir doctor reaches the cluster" doctor_reports 'datagrams received'
    check "and reports no open port" eval '! grep -q "cluster port is open" "$work/diagnosis"'
}

part_recommended() {
    local began=$SECONDS secret
    title "overlays/recommended"
    apply recommended
    check "all pods become ready" soon 180 eval "kubectl -n weir get pod weir-worker-1 && pods_are_ready"
    said seen "after $((SECONDS - began)) s"
    check "no container was restarted" \
        eval '! of_pods coordinator,worker,ingest .status.containerStatuses[0].restartCount | grep "[1-9]"'
    find_service
    settle 2
    start_traffic 10.77.0.11:6343
    check "22 agents are reporting" soon 30 hears 22
    check_port_is_closed

    title "The overlay is applied again"
    secret=$(secret_value)
    check "the objects do not differ from the manifests" eval "manifests recommended | kubectl diff -f -"
    apply recommended
    check "a client-side apply retains the secret" has_secret "$secret"
    manifests recommended | kubectl apply --server-side --force-conflicts -f - >/dev/null
    check "a server-side apply retains it" has_secret "$secret"
    kubectl replace -f "$top/k8s/components/cluster-secret/secret.yaml" >/dev/null
    check "the coordinators restore it after a replacement" soon 30 has_secret "$secret"
    end_traffic
    kubectl delete namespace weir >/dev/null

    title "overlays/recommended, while the coordinators may not use the Secret"
    manifests recommended | sed 's/^  - weir-cluster$/  - another/' | kubectl apply -f - >/dev/null
    check "a coordinator names the cause" soon 90 \
        eval 'kubectl -n weir logs deployment/weir-coordinator | grep "cannot use the Kubernetes Secret weir-cluster"'
    check "no coordinator listens" all_respond 000 coordinator /weir/member
    check "no other container has started" eval '! of_pods worker,ingest .status.phase | grep Running'
    apply recommended
    check "all pods become ready with the permission" soon 240 pods_are_ready
}

part_closing() {
    title "overlays/hostnetwork, whose cluster port is then closed"
    start hostnetwork
    compare_with_traffic
    check "weir doctor reports the open port" doctor_reports 'The cluster port is open:'
    roll "the secret is optional" "$(overlay_with hostnetwork cluster-secret cluster-secret-optional)"
    check "weir doctor still reports it" doctor_reports 'because its secret is optional'
    roll "the secret is required" recommended
    check_port_is_closed
    same "port closed"
    asked
    check "every response meanwhile was complete" all_were_whole
}
