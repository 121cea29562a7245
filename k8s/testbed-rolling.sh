# shellcheck shell=bash disable=SC2154
# The parts of testbed-check.sh about rolling updates of the ingest pods.

# Returns when the old pods have exited, which is later than the end of the rollout.
replace_ingest_pods() {
    local old
    mapfile -t old < <(kubectl -n weir get pods -l app.kubernetes.io/component=ingest -o name)
    kubectl -n weir rollout restart deployment/weir-ingest &&
        kubectl -n weir rollout status deployment/weir-ingest --timeout=120s &&
        kubectl -n weir wait --for=delete "${old[@]}" --timeout=60s
}

# check_no_loss WHEN : stops the agents for a moment, and compares the cluster's count with that of the single process.
check_no_loss() {
    local sent received
    kill -STOP "$agents"
    soon 10 caught_up || true
    sent=$(total single sFlowDatagramsReceived) received=$(total cluster sFlowDatagramsReceived)
    check "$1: $((sent - received)) of $sent datagrams were lost" [ "$received" = "$sent" ]
    kill -CONT "$agents"
}

part_rolling() {
    local round
    title "overlays/nodeport, whose ingest pods are replaced"
    start nodeport
    compare_with_traffic 10.77.0.12:30343
    check_no_loss "before the updates"
    for round in 1 2 3; do
        check "rolling update $round is complete" replace_ingest_pods
        check_no_loss "after update $round"
    done
    same "ingest pods replaced"
    asked
    check "every response meanwhile was complete" all_were_whole
}

ingest_pods() { kubectl -n weir get pods -l app.kubernetes.io/component=ingest -o name | sort; }
has_none_of() { [ -z "$(ingest_pods | comm -12 - "$1")" ]; }

part_ingest() {
    title "overlays/hostnetwork, whose ingest pods are replaced by an apply"
    start hostnetwork
    compare_with_traffic
    ingest_pods >"$work/old-pods"
    apply "$(overlay_with_variable WEIR_LOG_FORMAT json)"
    finish_rollout "changed setting"
    check "all pods of both sets are new" soon 30 has_none_of "$work/old-pods"
    check_no_loss "after the update"

    title "The new ingest pods cannot join"
    # Any readable file will do as another secret.
    apply "$(overlay_with_variable WEIR_CLUSTER_SECRET_FILE /etc/passwd)"
    check "the rollout stalls" eval '! kubectl -n weir rollout status daemonset/weir-ingest-b --timeout=60s'
    check "n1 still receives" receives_sflow n1
    check "n2 still receives" receives_sflow n2
    check_no_loss "while it is stalled"
    apply hostnetwork
    finish_rollout "reverted setting"
    check_no_loss "after the repair"
}

receives_sflow() { [ -n "$(place "$1" ss -Hlun 'sport = 6343')" ]; }

# overlay_with_variable NAME VALUE : writes an overlay that sets it in the ingest pods, and prints its path.
overlay_with_variable() {
    local folder=$work/variable
    mkdir -p "$folder"
    jq -n --arg overlay "$(realpath --relative-to "$folder" "$top/k8s/overlays/hostnetwork")" --arg name "$1" --arg value "$2" \
        '{resources: [$overlay], patches: [{target: {kind: "DaemonSet"}, patch: {apiVersion: "apps/v1", kind: "DaemonSet",
          metadata: {name: "any"}, spec: {template: {spec: {containers: [{name: "weir", env: [{name: $name, value: $value}]}]}}}} | tojson}]}' \
        >"$folder/kustomization.yaml"
    echo "$folder"
}
