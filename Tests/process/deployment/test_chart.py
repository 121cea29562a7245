"""The Helm chart renders the same objects as the kustomize overlays, and the program accepts what its options produce.
k8s/chart-check.sh installs it on a real cluster."""

import json
import os
import pathlib
import re
import shutil
import urllib.parse
from typing import Any

import pytest
import yaml
from weirtest import ROOT, Server, serving
from weirtest.prerequisites import required_tool

from deployment import manifests
from deployment.chart import helm, objects

OWN_SECRETS = "secrets.users=weir-users,secrets.tls=weir-tls"
AGENTS = (
    "{0}.env[0].name=WEIR_SFLOW_ALLOW_AGENTS,{0}.env[0].valueFrom.configMapKeyRef.name=weir-sflow,"
    "{0}.env[0].valueFrom.configMapKeyRef.key=agents"
)
HOST_NETWORK = "sflow.hostNetwork=true,sflow.service.type=ClusterIP"
VOLATILE = "persistence.enabled=false"
OVERLAYS = {
    "nodeport": [],
    "loadbalancer": ["http.service.type=LoadBalancer"],
    "hostnetwork": [HOST_NETWORK],
    "applications": [HOST_NETWORK, "coordinator.imageRepository=weir-apps,coordinator.resources.limits.memory=2Gi"],
    "single": ["mode=single"],
}
# Kubernetes' defaults, and what only one of the tools needs.
IGNORED = [
    ("type", "ClusterIP"),
    ("externalTrafficPolicy", "Cluster"),
    ("namespace", "weir"),
    ("annotations", {"helm.sh/resource-policy": "keep"}),
]


def normalized(value: Any, name: str = "") -> Any:
    if isinstance(value, dict):
        return {key: normalized(member, key) for key, member in value.items() if (key, member) not in IGNORED}
    if name in ("env", "volumes", "volumeMounts"):
        return sorted(value, key=lambda one: one["name"])
    return list(map(normalized, value)) if isinstance(value, list) else value


@pytest.mark.parametrize("overlay", OVERLAYS)
def test_no_drift(overlay: str) -> None:
    expected = objects(manifests.run(required_tool("kubectl"), "kustomize", ROOT / "k8s/overlays" / overlay))
    assert normalized(objects(helm(*OVERLAYS[overlay]))) == normalized(expected)


@pytest.mark.parametrize(("overlay", "receiver"), [("hostnetwork", "ingest"), ("single", "server")])
def test_no_drift_of_components(directory: pathlib.Path, overlay: str, receiver: str) -> None:
    expected = objects(
        manifests.run(required_tool("kubectl"), "kustomize", manifests.with_components(directory, overlay))
    )
    assert normalized(objects(helm(*OVERLAYS[overlay], OWN_SECRETS, AGENTS.format(receiver)))) == normalized(expected)


def test_generated_secrets() -> None:
    for assignment, names in {
        "mode=cluster": ["weir-credentials", "weir-cluster", "weir-weir-encryption-key"],
        "secrets.cluster=weir-cluster": ["weir-credentials", "weir-weir-encryption-key"],
        "mode=single": ["weir-credentials"],
        "mode=single,bucket.serviceAccount.enabled=true": ["weir-credentials"],
    }.items():
        done = helm(assignment)
        assert done.stdout == helm(assignment).stdout, "Argo CD would report drift"
        rendered = objects(done)
        assert len(rendered) == len(re.findall(r"(?m)^kind: ", done.stdout)), "an object is rendered twice"
        secrets = [one for one in rendered.values() if one["kind"] == "Secret"]
        assert sorted(one["metadata"]["name"] for one in secrets) == sorted(names)
        for secret in secrets:
            assert secret.keys() == {"apiVersion", "kind", "metadata"}, "an upgrade would reset its data"
            assert secret["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
        (role,) = (one for one in rendered.values() if one["kind"] == "Role")
        assert role["rules"][-1]["resourceNames"] == names
        assert f"ServiceAccount/{role['metadata']['name']}" in rendered


def test_own_cluster_secret() -> None:
    for owner, template in manifests.pods(objects(helm("secrets.cluster=mine")).values()):
        assert template["spec"]["volumes"] == [{"name": "cluster-secret", "secret": {"secretName": "mine"}}], owner
        assert "--cluster-secret" not in json.dumps(template), owner


def test_worker_without_a_volume_stores_nothing() -> None:
    (worker,) = objects(helm(VOLATILE))["StatefulSet/weir-worker"]["spec"]["template"]["spec"]["containers"]
    assert {"name": "WEIR_DATA_DIR", "value": "/dev/null"} in worker["env"]


def test_invalid_values() -> None:
    for assignment, message in {
        "mode=both": "mode",
        "persistance.enabled=false": "persistance",
        "worker.replicas=3": "worker",
        "worker.minReplicas=1": "minReplicas",
        "persistence.size=8Gi": "must exceed",
        "ingress.enabled=true": "ingress.host",
        "mode=single,sflow.hostNetwork=true": "requires mode",
        "serviceMonitor.enabled=true,secrets.users=a": "tokenSecret",
        r"settings.http\.port=80": "sets http.port itself",
        "settings.http-port=80": "sets http.port itself",
        "ingest.settings.shutdown-delay=1M": "must be a duration",
        "sflow.service.ipFamilyPolicy=DualStack": "ipFamilyPolicy",
        "worker.minReplicas=20": "exceeds worker.maxReplicas",
        r"settings.history\.disk\.max=50G": "overflow",
        rf"mode=single,{VOLATILE},settings.history\.disk\.max=1G": "overflow",
    }.items():
        done = helm(assignment)
        assert done.returncode != 0 and message in done.stderr, (assignment, done.stderr)


def test_settings_and_definitions(directory: pathlib.Path) -> None:
    rendered = objects(
        helm(
            "mode=single",
            VOLATILE,
            values={
                "settings": {"agents.max": 1_000_000, "http.readonly": False},
                "server": {"settings": {"http.readonly": True}},
                "definitions": {
                    "flows": {"web": {"keys": "ipsource", "value": "bytes", "filter": "tcpsourceport=80&ipttl=64"}}
                },
            },
        )
    )
    (directory / "definitions.json").write_text(rendered["ConfigMap/weir-definitions"]["data"]["definitions.json"])
    (container,) = rendered["Deployment/weir"]["spec"]["template"]["spec"]["containers"]
    (mount,) = (one["mountPath"] for one in container["volumeMounts"] if one["name"] == "definitions")
    variables = {one["name"]: one.get("value", "").replace(mount, str(directory)) for one in container["env"]}
    with serving("--sflow-port", "0", env=os.environ | variables) as server:
        assert server.json("/flow/web/json")["filter"] == "tcpsourceport=80&ipttl=64"
        assert server.json("/session/json")["readOnly"]


def test_scale_in_only_if_no_history_is_lost() -> None:
    for values, policy in {
        "persistence: {enabled: false}": "Disabled",
        "settings: {history.memory: 0}": None,
        "bucket: {url: 'https://s3.example/history', secret: weir-bucket}": None,
        "worker: {settings: {history-memory: '0'}}": None,
        "coordinator: {settings: {history.memory: 0}}": "Disabled",
        "{settings: {history.memory: 0}, worker: {settings: {history.memory: 1G}}}": "Disabled",
        "{settings: {history.memory: 0}, worker: {env: [{name: WEIR_HISTORY_MEMORY, value: 1G}]}}": "Disabled",
    }.items():
        behavior = objects(helm(values=values))["HorizontalPodAutoscaler/weir-worker"]["spec"]["behavior"]
        assert behavior["scaleDown"].get("selectPolicy") == policy, values


def test_grace_period_covers_the_shutdown_delay() -> None:
    for assignment, name, delays, grace_period in [
        (VOLATILE, "Deployment/weir-ingest", ["15"], 30),
        ("ingest.settings.shutdown-delay=60s", "Deployment/weir-ingest", ["60s"], 75),
        ("ingest.settings.shutdown-delay=1m", "Deployment/weir-ingest", ["1m"], 75),
        ("ingest.settings.shutdown-delay=1.5m200ms", "Deployment/weir-ingest", ["1.5m200ms"], 106),
        (HOST_NETWORK, "DaemonSet/weir-ingest-a", [], 20),
    ]:
        pod = objects(helm(assignment))[name]["spec"]["template"]["spec"]
        assert [one["value"] for one in pod["containers"][0]["env"] if one["name"] == "WEIR_SHUTDOWN_DELAY"] == delays
        assert pod["terminationGracePeriodSeconds"] == grace_period, assignment


def test_network_policy_admits_the_host_network() -> None:
    any_source = {"ports": [{"port": "cluster"}]}
    for networks, rule in {
        "{0.0.0.0/0,::/0}": any_source,
        "{0.0.0.0/0}": any_source | {"from": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]},
        "{192.0.2.0/24}": any_source | {"from": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]},
    }.items():
        rendered = objects(helm(HOST_NETWORK, f"networkPolicy.nodeNetworks={networks}"))
        for role in "coordinator", "worker":
            assert rendered[f"NetworkPolicy/weir-{role}"]["spec"]["ingress"][-1] == rule, networks
    assert any_source not in objects(helm())["NetworkPolicy/weir-worker"]["spec"]["ingress"]


def test_ip_families() -> None:
    for assignment, policies in {
        "mode=cluster": ["PreferDualStack", None],
        "sflow.service.ipFamilyPolicy=null": ["PreferDualStack", None],
        "sflow.service.ipFamilyPolicy=SingleStack": ["SingleStack", None],
        "sflow.service.type=LoadBalancer,http.service.type=NodePort": [None, None],
        "http.service.ipFamilyPolicy=RequireDualStack": ["PreferDualStack", "RequireDualStack"],
    }.items():
        rendered = objects(helm(assignment))
        services = rendered["Service/weir-sflow"], rendered["Service/weir"]
        assert [one["spec"].get("ipFamilyPolicy") for one in services] == policies, assignment


def test_fields_that_argo_cd_compares() -> None:
    optional = "ingress.enabled=true,ingress.host=a.example,serviceMonitor.enabled=true,prometheusRule.enabled=true"
    rendered = objects(helm(optional))
    for name, one in rendered.items():
        assert all(one["metadata"].values()), f"the API server drops the empty metadata of {name}"
    worker = rendered["StatefulSet/weir-worker"]["spec"]
    sources = [one.get("valueFrom", {}) for one in worker["template"]["spec"]["containers"][0]["env"]]
    assert [one["resourceFieldRef"]["divisor"] for one in sources if "resourceFieldRef" in one] == ["1"]
    (claim,) = worker["volumeClaimTemplates"]
    assert (claim["apiVersion"], claim["kind"]) == ("v1", "PersistentVolumeClaim")


def test_netbox() -> None:
    for mode, role in [("cluster", "weir-coordinator"), ("single", "weir")]:
        rendered = objects(helm("netbox.url=https://netbox.example,netbox.secret=weir-netbox", f"mode={mode}"))
        (workload,) = [one for one in rendered.values() if "weir-netbox" in json.dumps(one)]
        assert workload["metadata"]["name"] == role
        (container,) = workload["spec"]["template"]["spec"]["containers"]
        assert {one["name"]: one["value"] for one in container["env"] if "NETBOX" in one["name"]} == {
            "WEIR_NETBOX": "https://netbox.example",
            "WEIR_NETBOX_TOKEN_FILE": "/etc/weir/netbox/token",
        }
        assert {"name": "netbox", "mountPath": "/etc/weir/netbox", "readOnly": True} in container["volumeMounts"]


def test_bucket() -> None:
    bucket = "bucket.url=https://s3.example/history,bucket.region=eu-west-1,bucket.secret=weir-bucket"
    for mode, name in [("cluster", "StatefulSet/weir-worker"), ("single", "Deployment/weir")]:
        rendered = objects(helm(bucket, f"mode={mode}"))
        (container,) = rendered.pop(name)["spec"]["template"]["spec"]["containers"]
        assert {one["name"]: one["value"] for one in container["env"] if "BUCKET" in one["name"]} == {
            "WEIR_HISTORY_BUCKET": "https://s3.example/history",
            "WEIR_HISTORY_BUCKET_REGION": "eu-west-1",
            "WEIR_HISTORY_BUCKET_CREDENTIALS_FILE": "/etc/weir/bucket/credentials",
        }
        assert {"name": "bucket", "mountPath": "/etc/weir/bucket", "readOnly": True} in container["volumeMounts"]
        assert "weir-bucket" not in json.dumps(rendered), "no other pod gets the credentials"
    assert "requires persistence.enabled" in helm(bucket, VOLATILE).stderr


def definitions(*assignments: str, values: dict | str) -> str:
    return objects(helm(*assignments, values=values))["ConfigMap/weir-definitions"]["data"]["definitions.json"]


def test_unquoted_definitions(directory: pathlib.Path) -> None:
    values = """
        definitions:
          flows:
            bare: {keys: ipsource, value: bytes, n: 20, log: yes}
            quoted: {keys: ipsource, value: bytes, "n": 15}
            overridden: {keys: ipsource, value: bytes, n: 20}
          thresholds:
            large: {metric: bare, value: 12500000001}
          maps:
            "no": {4200000001: [4200000002, "NO"]}
    """
    (directory / "definitions.json").write_text(definitions("definitions.flows.overridden.n=10", values=values))
    with serving("--sflow-port", "0", "--define", directory / "definitions.json") as server:
        flows = server.json("/flow/json")
        assert {name: flow["n"] for name, flow in flows.items()} == {"bare": 20, "quoted": 15, "overridden": 10}
        assert flows["bare"]["log"]
        assert server.json("/threshold/large/json")["value"] == 12500000001
        assert server.json("/map/no/json") == {"4200000001": ["4200000002", "NO"]}


def test_misread_values_are_rejected() -> None:
    for values, message in {
        "definitions: {flows: {y: {value: bytes}}}": "a name in definitions.flows was read as true",
        "definitions: {groups: {sites: {NO: [10.0.0.0/8]}}}": "a name in definitions.groups.sites was read as false",
        "definitions: {maps: {region: {north: [SE, NO]}}}": "an element of definitions.maps.region.north",
        "properties: {chat.channel: 1234567890123456789}": "rounded",
        "properties: {n: 20}": "a name in properties was read as false",
    }.items():
        done = helm(values=values)
        assert done.returncode != 0 and message in done.stderr, (values, done.stderr)
    text = json.dumps({"maps": {"web": {"true": ["80"]}}})
    assert definitions(values={"definitions": text}) == text


def test_shipped_yaml_is_unambiguous() -> None:
    """PyYAML and Prometheus read a bare n as text, so no other test would notice what Helm and kubectl make of it."""
    ambiguous = re.compile(r"y|n|yes|no|on|off|0\d+", re.IGNORECASE)
    paths = [path for path in (ROOT / "k8s").rglob("*.y*ml") if path.parent.name != "templates"]
    for path in paths:
        for token in yaml.scan(path.read_text()):
            if isinstance(token, yaml.ScalarToken) and token.plain:
                assert not ambiguous.fullmatch(token.value), f"{path}:{token.start_mark.line + 1}: quote it"


def test_overrides() -> None:
    rendered = objects(
        helm(
            values={
                "podSecurityContext": None,
                "properties": {"browse-flows.maxFlows": 1_000_000},
                "settings": {"snmp.community": "a$$b$(POD_NAME)", "history.dir": "/disk", "history-disk-max": "50G"},
            }
        )
    )
    pod = rendered["Deployment/weir-coordinator"]["spec"]["template"]["spec"]
    assert pod["securityContext"] == {}
    assert pod["containers"][0]["args"][-1] == "-Dbrowse-flows.maxFlows=1000000"
    assert {"name": "WEIR_SNMP_COMMUNITY", "value": "a$$$$b$$(POD_NAME)"} in pod["containers"][0]["env"]
    (worker,) = rendered["StatefulSet/weir-worker"]["spec"]["template"]["spec"]["containers"]
    assert [one["value"] for one in worker["env"] if "DISK" in one["name"]] == ["50G"]


def test_options_match_the_kubernetes_schema(directory: pathlib.Path) -> None:
    role = {
        "nodeSelector": {"a": "b"},
        "tolerations": [{"operator": "Exists"}],
        "podAnnotations": {"a": "b"},
        "podLabels": {"a": "b"},
    }
    options = "ingress.enabled=true,ingress.host=weir.example,ingress.tlsSecret=a,sflow.service.type=LoadBalancer,persistence.storageClass=a"
    rendered = objects(
        helm("mode=single,workloads.enabled=true,image.pullSecrets={a}", OWN_SECRETS, options, values={"server": role})
    )
    pod = rendered["Deployment/weir"]["spec"]["template"]["spec"]
    (subject,) = rendered["ClusterRoleBinding/weir-workloads"]["subjects"]
    assert (
        pod["automountServiceAccountToken"]
        and pod["serviceAccountName"] == subject["name"]
        and f"ServiceAccount/{subject['name']}" in rendered
    )
    (directory / "all.yaml").write_text(yaml.dump_all(rendered.values()))
    done = manifests.run(required_tool("kubernetes-validate"), "--strict", "--quiet", directory / "all.yaml")
    assert done.returncode == 0, done.stdout + done.stderr


def test_monitoring(server: Server) -> None:
    rendered = objects(helm("mode=single,serviceMonitor.enabled=true,prometheusRule.enabled=true"))
    assert rendered["PrometheusRule/weir"]["spec"] == yaml.safe_load((ROOT / "deploy/prometheus/rules.yml").read_text())
    endpoints = rendered["ServiceMonitor/weir"]["spec"]["endpoints"]
    jobs = set(re.findall(r"- job_name: (\S+)", (ROOT / "deploy/prometheus/prometheus.yml").read_text()))
    assert {one["relabelings"][0]["replacement"] for one in endpoints} == jobs - {"weir-cluster"}
    assert [
        one["params"]["aggMode"] for one in endpoints if one["params"].get("metric") == ["weir_edge_pair_bits"]
    ] == [["edge"]]
    for one in endpoints:
        server.get(f"{one['path']}?{urllib.parse.urlencode(one['params'], doseq=True)}")
    configuration = yaml.safe_load((ROOT / "deploy/prometheus/prometheus.yml").read_text())
    sizes = {job["job_name"]: job.get("params", {}).get("n") for job in configuration["scrape_configs"]}
    for one in endpoints:
        assert one["params"].get("n") == sizes[one["relabelings"][0]["replacement"]]


def test_monitor_sends_a_token() -> None:
    for assignment, credentials in {
        "mode=cluster": {"name": "weir-credentials", "key": "read-token"},
        "secrets.users=a,serviceMonitor.tokenSecret=b": {"name": "b", "key": "token"},
    }.items():
        endpoints = objects(helm("serviceMonitor.enabled=true", assignment))["ServiceMonitor/weir"]["spec"]["endpoints"]
        assert endpoints and all(one["authorization"] == {"credentials": credentials} for one in endpoints)


def test_chart_is_self_contained(directory: pathlib.Path) -> None:
    chart = ROOT / "k8s/chart"
    assert not [path for path in chart.rglob("*") if path.is_symlink()], "Flux omits symbolic links"
    for name, option in {"rules.yml": "prometheusRule", "prometheus.yml": "serviceMonitor"}.items():
        original = f"deploy/prometheus/{name}"
        assert (chart / "files" / name).read_text() == (ROOT / original).read_text(), f"cp {original} k8s/chart/files"
        incomplete = shutil.copytree(chart, directory / option, ignore=shutil.ignore_patterns(name))
        done = manifests.run(required_tool("helm"), "template", incomplete, f"--set={option}.enabled=true")
        assert f"{name} is missing" in done.stderr


def test_external_addresses() -> None:
    ingress = f"{HOST_NETWORK},ingress.enabled=true,ingress.host=a.example"
    node = {"fieldRef": {"fieldPath": "status.hostIP"}}
    for assignment, expected in {
        ingress: ["http://a.example"],
        f"{ingress},ingress.tlsSecret=a": ["https://a.example"],
        f"{ingress},ingress.host=*.example": [],
        f"{ingress},settings.http-external-url=https://b": ["https://b"],
        f"{ingress},coordinator.env[0].name=WEIR_HTTP_EXTERNAL_URL,coordinator.env[0].value=https://b": ["https://b"],
        "sflow.service.nodePort=31000": [node, "31000"],
        "sflow.service.nodePort=null": [node, "0"],
        "sflow.service.externalTrafficPolicy=Local": ["30343"],
        "sflow.service.type=LoadBalancer": ["6343"],
    }.items():
        (container,) = objects(helm(assignment))["Deployment/weir-coordinator"]["spec"]["template"]["spec"][
            "containers"
        ]
        values = [one.get("value") or one["valueFrom"] for one in container["env"] if "EXTERNAL" in one["name"]]
        assert values == expected, assignment
