#!/usr/bin/env bash
# Replaces the data of an installed server or cluster with a file from `weir backup`.
# Usage: k8s/restore.sh NAMESPACE FILE [--promote] [--discard-history]
set -Eeuo pipefail

namespace=${1:?usage: $0 NAMESPACE FILE [--promote] [--discard-history]}
file=${2:?usage: $0 NAMESPACE FILE [--promote] [--discard-history]}
shift 2
discards=false
for option in "$@"; do
    case $option in
    --promote) ;;
    --discard-history) discards=true ;;
    *) echo "unknown option $option" >&2 && exit 2 ;;
    esac
done

kube() { kubectl -n "$namespace" "$@"; }
selector() { echo "app.kubernetes.io/name=weir,app.kubernetes.io/component=$1"; }

# restore WORKLOAD POD OPTION... : runs `weir restore` with the image, account and volumes of that pod.
restore() {
    local workload=$1 pod=$2 overrides
    shift 2
    overrides=$(kube get "$workload" -o json | jq --arg pod "$pod" '
        [.spec.volumeClaimTemplates[]?.metadata.name | {name: ., persistentVolumeClaim: {claimName: "\(.)-\($pod)"}}] as $claims
        | .spec.template.spec
        | .restartPolicy = "Never"
        | .volumes += $claims
        | .containers = [.containers[0]
            | del(.livenessProbe, .readinessProbe, .startupProbe, .lifecycle)
            | .stdin = true
            | .stdinOnce = true
            | .args = ["restore", "-", "--replace"] + $ARGS.positional
                + [.args[] | select(test("^--(store|cluster-name|data-dir|history-dir)="))]]
        | {spec: .}' --args -- "$@")
    kube run "restore-$pod" --image=overridden --overrides="$overrides" --restart=Never --rm --stdin --quiet \
        --pod-running-timeout=5m <"$file"
}

# The manifest is the only JSON in the first frame.
manifest=$(head -c 65536 "$file" | grep -a -o -m 1 '{"formatVersion":[^}]*}') || {
    echo "$file is not a file from weir backup" >&2
    exit 1
}
server=$(kube get deployment -l "$(selector server)" -o name)
if [ -n "$server" ]; then
    kube scale "$server" --replicas=0
    trap 'echo "Failed. Repeat this, or scale $server to 1" >&2' ERR
    kube wait pod -l "$(selector server)" --for=delete --timeout=5m
    restore "$server" server "$@"
    kube scale "$server" --replicas=1
    exit
fi

coordinator=$(kube get deployment -l "$(selector coordinator)" -o name)
worker=$(kube get statefulset -l "$(selector worker)" -o name)
coordinator_count=$(kube get "$coordinator" -o jsonpath='{.spec.replicas}')
worker_count=$(kube get "$worker" -o jsonpath='{.spec.replicas}')

mapfile -t histories < <(jq -r '.histories[]' <<<"${manifest%%$'\n'*}" | sort -V)
if ((${#histories[@]} > worker_count)); then
    echo "The backup has ${#histories[@]} workers: scale $worker to that number first, so that each has a volume" >&2
    exit 1
fi
if ((${#histories[@]} < worker_count)); then
    echo "The backup has ${#histories[@]} workers: scale $worker to that number first, and delete the other volumes" >&2
    exit 1
fi

kube scale "$coordinator" "$worker" --replicas=0
trap 'echo "Failed. Scale $coordinator to $coordinator_count and $worker to $worker_count, and repeat this" >&2' ERR
for component in coordinator worker; do
    kube wait pod -l "$(selector "$component")" --for=delete --timeout=5m
done

restore_workers() {
    for index in "${!histories[@]}"; do
        restore "$worker" "${worker#*/}-$index" --worker "${histories[index]}" "$@"
    done
}

if $discards; then
    # Restoring the store checks the entire file, before any history is deleted.
    restore "$coordinator" store "$@"
    restore_workers "$@"
else
    # A volume may have no room for both histories. The store is then still intact.
    restore_workers "$@"
    restore "$coordinator" store "$@"
fi

# Running ingest nodes would give the restored cluster the ID of the former one, or be refused by it.
kube delete pod -l "$(selector ingest)"
kube scale "$coordinator" --replicas="$coordinator_count"
kube scale "$worker" --replicas="$worker_count"
