# shellcheck shell=bash disable=SC2154,SC2034
# The part of testbed-check.sh about the defaults: an upgraded installation is closed, and loses nothing in a restart.

# outside_status URL [OPTION...] : the status for a client in the agents' network.
outside_status() { place out curl -s --max-time 5 -o /dev/null -w '%{http_code}' "$@" || true; }
# outside_gets STATUS URL [OPTION...]
outside_gets() { [ "$(outside_status "${@:2}")" = "$1" ]; }

# The worst case: the agents reach every pod, and no network policy is enforced.
route_agents_to_pods() {
    local number
    for number in 1 2; do ip -n k8st-out route replace "10.78.$number.0/24" via "10.77.0.1$number"; done
}

# check_api_is_closed ADDRESS:PORT
check_api_is_closed() {
    local path token
    token=$(secret_value weir-credentials read-token)
    for path in /version /status; do
        check "$1: the probe $path responds" outside_gets 200 "http://$1$path"
    done
    for path in /agents/json /flow/json /history/json /prometheus/cluster/txt /users/json /backup; do
        check "$1: $path is refused" outside_gets 401 "http://$1$path"
    done
    check "$1: a change is refused" outside_gets 401 "http://$1/flow/before/json" -X DELETE
    check "$1: HTTPS is refused too" outside_gets 401 "https://$1/agents/json" --insecure
    check "$1: the read token reads" outside_gets 200 "http://$1/prometheus/cluster/txt" --oauth2-bearer "$token"
    check "$1: but changes nothing" outside_gets 403 "http://$1/flow/before/json" --oauth2-bearer "$token" -X DELETE
}

check_everything_is_closed() {
    local address
    for address in $(of_pods coordinator .status.podIP); do check_api_is_closed "$address:8008"; done
    for address in $(of_pods coordinator,worker .status.podIP); do
        check "$address: the probe of the cluster port responds" outside_gets 200 "http://$address:7343/healthz"
    done
    check_port_is_closed
}

record_traffic() { place out "$weir" simulate --target 10.77.0.11:6343 --duration 5 --polling 2; }
recorded_bytes() { cluster "/history/flows/ALL/json?keys=ipsource&from=$1&to=$2" | jq -cSe '[.. | objects | select(has("key")) | {key, total}] | select(length > 0)'; }
has_recorded() { [ "$(recorded_bytes "$1" "$2")" = "$3" ]; }
claims() { kubectl -n weir get persistentvolumeclaims -o jsonpath='{.items[*].metadata.uid}'; }

part_defaults() {
    local workers from to recorded secret secrets volumes
    title "The last release, with a generated cluster secret and volumes"
    [ -n "$released" ] || { said skip "--released names no program" && return; }
    start_release recommended-persistent
    check "a flow is defined" cluster /flow/before/json -X PUT -d '{"keys":"ipsource","value":"bytes"}'
    from=$(((EPOCHSECONDS / 60 - 1) * 60000))
    check "agents send" record_traffic
    to=$(((EPOCHSECONDS / 60 + 1) * 60000))
    soon 70 eval '((EPOCHSECONDS * 1000 > to))'
    check "the history has their flows" recorded_bytes "$from" "$to"
    recorded=$(recorded_bytes "$from" "$to") secret=$(secret_value weir-cluster secret) volumes=$(claims)

    title "Upgrade by the steps of the changelog"
    stop_all_nodes
    start_all_nodes "$weir"
    check "the definitions are retained" has_only_flow before
    check "so is the history" soon 60 has_recorded "$from" "$to" "$recorded"
    check "and the cluster secret" [ "$(secret_value weir-cluster secret)" = "$secret" ]
    check "and the volumes" [ "$(claims)" = "$volumes" ]

    title "From the agents' network, everything but the probes is refused"
    check_everything_is_closed
    check "a command in a coordinator's pod needs no credentials" \
        kubectl -n weir exec deployment/weir-coordinator -- weir token add script --role write

    title "The overlay is applied again, and all pods are restarted at once"
    secrets=$(secret_values)
    apply hostnetwork
    kubectl -n weir delete pods --all >/dev/null
    check "all pods are ready" soon 180 eval "kubectl -n weir get pod weir-worker-1 && pods_are_ready"
    check "the Secrets are retained" has_secrets "$secrets"
    check "so are the password and the definitions" soon 30 has_only_flow before
    check "and the added token" mentions /users/json script
    check "and the history" soon 60 has_recorded "$from" "$to" "$recorded"
    check "agents send" record_traffic
    check "and are received" soon 30 hears 22
}
