# shellcheck shell=bash disable=SC2154
# The part of testbed-check.sh about upgrades. It uses the commands of the changelog, and of "Roll back" in the manual.

# The commit of the last release, for its manifests.
release=75091c72

all_run() {
    cluster /cluster/json | jq -e --arg version "$("$1" --version)" '[.members[] | "weir \(.version)"] | unique == [$version]'
}
has_only_flow() { cluster /flow/json | jq -e --arg name "$1" 'keys == [$name]'; }
cluster_id() { cluster /cluster/json | jq -re .clusterId; }
has_no_pods() { [ -z "$(kubectl -n weir get pods -o name)" ]; }

stop_all_nodes() {
    workers=$(kubectl -n weir get statefulset/weir-worker -o jsonpath='{.spec.replicas}')
    kubectl -n weir delete deployment,statefulset,daemonset -l app.kubernetes.io/name=weir --cascade=foreground >/dev/null
    check "all pods have ended" has_no_pods
}

# start_all_nodes PROGRAM [MANIFESTS]
start_all_nodes() {
    local workload
    apply hostnetwork "${@:2}"
    kubectl -n weir scale statefulset/weir-worker --replicas="$workers" >/dev/null
    for workload in statefulset/weir-worker deployment/weir-coordinator; do
        check "$workload is rolled out" kubectl -n weir rollout status "$workload" --timeout=180s
    done
    check "all pods are ready" soon 90 pods_are_ready
    find_service
    check "all members run $("$1" --version)" soon 30 all_run "$1"
}

# A rollout ends before the previous pods do, and one of those may still lead.
coordinators_are_replaced() { [ "$(kubectl -n weir get pod -l app.kubernetes.io/component=coordinator -o name | wc -l)" = 2 ]; }

check_upgrade_with_stop() {
    local id began
    title "Upgrade from the last release, with all nodes stopped"
    id=$(cluster_id)
    began=$SECONDS
    stop_all_nodes
    said seen "the stop took $((SECONDS - began)) s"
    store_backup >"$work/store.json"
    start_all_nodes "$weir"
    said seen "all pods were ready $((SECONDS - began)) s after the stop began"
    settle 3
    check "the cluster retains its ID" [ "$(cluster_id)" = "$id" ]
    check "and its definitions" has_only_flow before
}

check_rolling_upgrade() {
    title "All nodes are replaced one at a time, as in an upgrade that retains the protocol"
    compare_with_traffic
    kubectl -n weir rollout restart deployment/weir-coordinator statefulset/weir-worker daemonset/weir-ingest-{a,b} >/dev/null
    finish_rollout "rolling upgrade"
    check "the previous coordinators have ended" soon 60 coordinators_are_replaced
    settle 3
    same "rolling upgrade"
    asked
    check "every response meanwhile was complete" all_were_whole
    end_traffic
}

check_restore() {
    title "Rollback to the last release, by a restore of the backup"
    stop_all_nodes
    kubectl -n weir delete configmaps -l app.kubernetes.io/name=weir >/dev/null
    kubectl -n weir create -f "$work/store.json" >/dev/null
    start_all_nodes "$released" "$work/k8s"
    settle 3
    check "the definitions are those of the backup" has_only_flow before
}

check_stalled_upgrade() {
    title "The new manifests are applied without a stop"
    check "Kubernetes refuses to add volumes to the workers" eval '! apply hostnetwork'
    check "the rollout stalls" eval '! kubectl -n weir rollout status deployment/weir-coordinator --timeout=30s'
    check "the last release still returns complete results" soon 30 is_complete
    stop_all_nodes
    start_all_nodes "$weir"
    settle 3
    check "the definitions are retained" has_only_flow before
}

# start_release OVERLAY
start_release() {
    git -C "$top" archive "$release" k8s | tar -x -C "$work"
    load_image "$released"
    start "$1" "$work/k8s"
}

part_upgrade() {
    local workers
    title "The last release, with more workers than the autoscaler's minimum"
    [ -n "$released" ] || { said skip "--released names no program" && return; }
    start_release hostnetwork
    kubectl -n weir scale statefulset/weir-worker --replicas=3 >/dev/null
    settle 3
    check "a flow is defined" cluster /flow/before/json -X PUT -d '{"keys":"ipsource","value":"bytes"}'

    check_upgrade_with_stop
    check_rolling_upgrade
    check_restore
    check_stalled_upgrade
}
