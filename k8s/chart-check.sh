#!/usr/bin/env bash
# Installs, upgrades, rolls back and uninstalls the Helm chart on the throw-away Kubernetes that testbed-check.sh describes:
#
#     bash k8s/chart-check.sh TESTBED OLD_IMAGE NEW_IMAGE [cluster|single|adoption|generated...]
#
# The images are files from `deploy/image.sh --output`, of the last release and of this version. WEIR names a built executable.
set -Eeuo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
if [ $# -lt 3 ]; then
    sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
fi
source "$top/deploy/checks.sh"
# For the commit of the last release.
source "$top/k8s/testbed-upgrade.sh"
testbed=$1
weir=${WEIR:-$(bash "$top/deploy/build.sh")}
tag() { tar -xOf "$1" manifest.json | jq -r '.[0].RepoTags[0] | split(":")[1]'; }
old=$(tag "$2") new=$(tag "$3")

KUBECONFIG=$("$testbed/up.sh" | cut -d = -f 2)
export KUBECONFIG
work=$(mktemp -d)
trap '[ $? = 0 ] || kubectl get pods,pvc,events; "$testbed/down.sh"; rm -rf "$work"' EXIT
"$testbed/load-image.sh" "$2"
"$testbed/load-image.sh" "$3"
kubectl config set-context --current --namespace weir
kubectl apply -k "$top/k8s/namespace"
helm package "$top/k8s/chart" --destination "$work"
package=$(echo "$work"/weir-*.tgz)

# The testbed has no volume provisioner.
for number in 1 2 3; do
    install -d -o 6343 -g 6343 "$work/volume$number"
    kubectl apply -f - <<YAML
{ apiVersion: v1, kind: PersistentVolume, metadata: { name: volume$number },
  spec: { capacity: { storage: 12Gi }, accessModes: [ReadWriteOnce], hostPath: { path: $work/volume$number } } }
YAML
done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=weir -keyout "$work/key" -out "$work/cert" 2>/dev/null
token=$("$weir" token add check --role admin --users-file "$work/users")
kubectl create secret generic weir-users --from-file "$work/users"
kubectl create secret tls weir-tls --cert "$work/cert" --key "$work/key"
kubectl create secret generic weir-cluster --from-literal "secret=$(openssl rand -hex 32)"

deploy() {
    helm upgrade --install weir "${chart:-$package}" --wait --timeout 4m \
        --set secrets.users=weir-users,secrets.tls=weir-tls,secrets.cluster=weir-cluster \
        --set http.service.type=NodePort,http.service.externalTrafficPolicy=Cluster "$@"
}
api() {
    "$testbed/agent.sh" curl -fsS --max-time 10 --cacert "$work/cert" --oauth2-bearer "$token" --resolve weir:30008:10.77.0.11 \
        "${@:2}" "https://weir:30008$1"
}
holds() { api "$1" | jq -en "input | $2"; }
runs() { [[ $(api /version) == "$1"-* ]]; }
receives() {
    "$testbed/agent.sh" "$weir" simulate --target "10.77.0.11:$1" --duration 3 && holds /agents/json 'length >= 6'
}
encryption_key() { kubectl get secret weir-weir-encryption-key -o json | jq -ce .data; }
cluster_secret() { kubectl get secret weir-cluster -o json | jq -re .data.secret; }
has_history() { holds '/history/flows/ALL/json?keys=ipsource&from=-30m' 'tostring | test("10\\.1\\.")'; }

part_cluster() {
    git -C "$top" archive "$release" k8s/chart | tar -x -C "$work"
    chart=$work/k8s/chart deploy
    eventually "the installed cluster runs $old" runs "$old"
    eventually "a flow is defined" api /flow/pairs/json -X PUT -d '{"keys":"ipsource,ipdestination","value":"bytes"}'
    # The changelog's upgrade with all nodes stopped. The autoscaler restores the two workers.
    kubectl delete deployment,statefulset,daemonset -l app.kubernetes.io/name=weir --cascade=foreground
    deploy --set ingress.enabled=true,ingress.host=weir.example
    eventually "the upgraded cluster runs $new" runs "$new"
    eventually "the upgrade retains definitions" holds /flow/json .pairs
    eventually "sFlow arrives at the NodePort" receives 30343
    eventually "the history has flows" has_history
    eventually "an encryption key is generated" encryption_key
    key=$(encryption_key)
    helm uninstall weir --wait --cascade foreground
    deploy
    eventually "a new installation finds the definitions" holds /flow/json .pairs
    eventually "and the history" has_history
    eventually "and the encryption key" test "$(encryption_key)" = "$key"
}

part_single() {
    deploy --set mode=single
    eventually "the single server receives sFlow" receives 30343
    deploy --set mode=single,definitions.flows.sources.keys=ipsource,definitions.flows.sources.value=bytes
    eventually "an upgrade loads definitions from the values" holds /flow/json .sources
    helm rollback weir --wait --timeout 4m
    eventually "the history survives an upgrade and a rollback" has_history
}

part_adoption() {
    kubectl apply -k "$top/k8s/overlays/hostnetwork"
    deploy --take-ownership --server-side=false --set sflow.hostNetwork=true,secrets.cluster=
    eventually "the chart takes over the overlay hostnetwork" receives 6343
    deploy --set sflow.hostNetwork=true,secrets.cluster=,worker.maxReplicas=8,ingest.resources.limits.memory=600Mi
    eventually "the next upgrade changes what kubectl has set" receives 6343
}

# It deletes the cluster secret that the other parts use, so it comes last.
part_generated() {
    local values=(--set 'secrets.cluster=,persistence.enabled=false') secret
    kubectl delete secret weir-cluster
    deploy "${values[@]}"
    eventually "the cluster port has a secret" holds /cluster/security/json '.clusterPort == "secret"'
    eventually "the nodes accept each other" receives 30343
    secret=$(cluster_secret)
    deploy "${values[@]}" --set settings.log-level=debug
    eventually "an upgrade retains the secret" test "$(cluster_secret)" = "$secret"
    helm rollback weir --wait --timeout 4m
    eventually "so does a rollback" test "$(cluster_secret)" = "$secret"
    # Argo CD renders the chart without access to the cluster, and applies the result.
    helm get values weir -o yaml | helm template weir "$package" --namespace weir --values - >"$work/rendered"
    kubectl apply -f "$work/rendered"
    eventually "and applying the rendered chart" test "$(cluster_secret)" = "$secret"
    eventually "which leaves no drift" kubectl diff -f "$work/rendered"
    eventually "the nodes still accept each other" receives 30343
}

shift 3
[ $# -gt 0 ] || set -- cluster single adoption generated
for part; do
    "part_$part"
    helm uninstall weir --wait --cascade foreground
done
