# shellcheck shell=bash disable=SC2154
# The part of testbed-check.sh about the generated Secrets.

secret_values() { secret_value weir-cluster secret && secret_value weir-credentials admin-password && secret_value weir-credentials read-token; }
has_secrets() { [ "$(secret_values)" = "$1" ]; }
of_pods() { kubectl -n weir get pods -l "app.kubernetes.io/component in ($1)" -o jsonpath="{.items[*]$2}"; }

# stream_status ADDRESS:PORT PATH : the status for a client in the agents' network that opens a stream between nodes without the
# secret. It names the node protocol, which is checked first.
stream_status() { outside_status "http://$1$2" --http2-prior-knowledge -X POST -H 'weir-protocol: 10'; }

# all_respond STATUS COMPONENT PATH
all_respond() {
    local address addresses
    addresses=$(of_pods "$2" .status.podIP)
    [ -n "$addresses" ] || return 1
    for address in $addresses; do
        [ "$(stream_status "$address:7343" "$3")" = "$1" ] || return 1
    done
}

check_port_is_closed() {
    check "coordinators reject a client without the secret" soon 30 all_respond 401 coordinator /weir/member
    check "workers reject it too" soon 30 all_respond 401 worker /weir/envelopes
}

part_secrets() {
    local began=$SECONDS secrets
    title "overlays/hostnetwork"
    apply hostnetwork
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
    secrets=$(secret_values)
    check "the objects do not differ from the manifests" eval "manifests hostnetwork | kubectl diff -f -"
    apply hostnetwork
    check "a client-side apply retains the Secrets" has_secrets "$secrets"
    manifests hostnetwork | kubectl apply --server-side --force-conflicts -f - >/dev/null
    check "a server-side apply retains them" has_secrets "$secrets"
    kubectl -n weir replace -f "$top/k8s/base/secrets.yaml" >/dev/null
    check "the coordinators restore them after a replacement" soon 30 has_secrets "$secrets"
    end_traffic
    kubectl delete namespace weir >/dev/null

    title "overlays/hostnetwork, while the coordinators may not use the Secret"
    manifests hostnetwork | sed 's/^  - weir-cluster$/  - another/' | kubectl apply -f - >/dev/null
    check "a coordinator names the cause" soon 90 \
        eval 'kubectl -n weir logs deployment/weir-coordinator | grep "cannot use the Kubernetes Secret weir-cluster"'
    check "no coordinator listens" all_respond 000 coordinator /weir/member
    check "no other container has started" eval '! of_pods worker,ingest .status.phase | grep Running'
    apply hostnetwork
    check "all pods become ready with the permission" soon 240 pods_are_ready
}
