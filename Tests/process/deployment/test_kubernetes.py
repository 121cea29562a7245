"""Checks the output of k8s/: every overlay against the schemas of every Kubernetes version that the validator has; the rules that
no schema covers (selectors, ports, security, service links); and each container's arguments with the real program."""

import re

from security.accounts import add_token, certificate
from weirtest import *
from weirtest.prerequisites import tool

from deployment.manifests import FOLDER, pods, read, run, with_components

OLDEST = (1, 25)
# Settings that the pod security standard "restricted" requires for the pods of ordinary roles.
RESTRICTED = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}


def versions(validator):
    """The versions to check: one of each minor version, from the oldest supported one to the validator's newest."""
    newest = re.search(r"Defaults to (\d+)\.(\d+)", run(validator, "--help").stdout)
    return [f"{OLDEST[0]}.{minor}" for minor in range(OLDEST[1], int(newest[2]) + 1)]


def schemas(validator: str, folder: pathlib.Path, outputs: dict[str, str]) -> None:
    # Overlays have most of their objects in common, and the validator reads its schemas anew for each object.
    documents = sorted({document.strip() for text in outputs.values() for document in text.split("\n---\n")})
    path = folder / "all.yaml"
    path.write_text("\n---\n".join(documents) + "\n")
    known = versions(validator)
    check("there are schemas of several versions", len(known) > 5, known)
    for version in known:
        done = run(validator, "--strict", "--quiet", "-k", version, str(path))
        check(f"Kubernetes {version}: all {len(documents)} objects pass", done.returncode == 0, (done.stdout + done.stderr)[-600:])


def matches(selector, labels):
    return bool(selector) and selector.items() <= labels.items()


def selectors(name, objects):
    templates = pods(objects)
    for owner, template in templates:
        check(f"{name}: {owner['metadata']['name']} selects its own pods",
              matches(owner["spec"]["selector"]["matchLabels"], template["metadata"]["labels"]))
        others = [o["metadata"]["name"] for o, t in templates
                  if o is not owner and matches(owner["spec"]["selector"]["matchLabels"], t["metadata"]["labels"])]
        equal(f"{name}: {owner['metadata']['name']} selects no other's", others, [])
    for one in objects:
        spec = one.get("spec", {})
        selector = {"Service": lambda: spec["selector"], "PodDisruptionBudget": lambda: spec["selector"]["matchLabels"],
                    "NetworkPolicy": lambda: spec["podSelector"]["matchLabels"]}.get(one["kind"])
        if not selector:
            continue
        chosen = [t for _, t in templates if matches(selector(), t["metadata"]["labels"])]
        check(f"{name}: {one['kind']} {one['metadata']['name']} selects pods", chosen)
        if one["kind"] == "Service":
            named = {port["name"] for t in chosen for c in t["spec"]["containers"] for port in c.get("ports", [])}
            wanted = {port["targetPort"] for port in spec["ports"] if isinstance(port["targetPort"], str)}
            check(f"{name}: Service {one['metadata']['name']}: its ports are there", wanted <= named, (wanted, named))


def security(name, objects):
    for owner, template in pods(objects):
        spec, what = template["spec"], f"{name}: {owner['metadata']['name']}"
        check(f"{what}: no WEIR_… variables from services", spec.get("enableServiceLinks") is False)
        if owner["metadata"]["namespace"] != "weir":
            continue
        check(f"{what}: is nobody's root", spec["securityContext"]["runAsNonRoot"] and spec["securityContext"]["runAsUser"] > 0)
        equal(f"{what}: system calls", spec["securityContext"]["seccompProfile"], {"type": "RuntimeDefault"})
        for container in spec["containers"]:
            equal(f"{what}: restricted", container["securityContext"], RESTRICTED)
            check(f"{what}: asks for what it needs", {"requests", "limits"} <= container["resources"].keys())


def host_agent(objects: list) -> None:
    """hsflowd opens its sources as root, and then drops its permissions with setgid and setuid: without these two it would
    end."""
    added = [set(c["securityContext"]["capabilities"]["add"]) for _, t in pods(objects) for c in t["spec"]["containers"]
             if c["name"] == "hsflowd"]
    check("host-agents: hsflowd may become another user", added and added[0] >= {"SETUID", "SETGID"}, added)
    (_, template), = pods(objects)
    socket_path = "/run/containerd/containerd.sock"
    volumes = [volume["name"] for volume in template["spec"]["volumes"] if volume.get("hostPath", {}).get("path") == socket_path]
    mounts = [mount["mountPath"] for mount in template["spec"]["containers"][0]["volumeMounts"] if mount["name"] in volumes]
    equal("host-agents: containerd's socket is where hsflowd expects it", mounts, [socket_path])
    configuration = next(one["data"]["hsflowd.conf"] for one in objects if one["kind"] == "ConfigMap")
    check("host-agents: pods are reported", template["spec"].get("hostPID") and re.search(r"(?m)^ *k8s \{", configuration), configuration)


def secrets(directory):
    """Files as the mounted Secrets have them, below a directory that stands for /etc/weir."""
    for folder in "users", "tls", "cluster":
        (directory / folder).mkdir()
    add_token(directory / "users/users", "prometheus", "read")
    (directory / "cluster/secret").write_text("0123456789abcdef")
    for file, name in zip(certificate(directory, "weir"), ["tls.crt", "tls.key"]):
        file.rename(directory / "tls" / name)


def role_of(template: dict) -> str | None:
    return template["metadata"]["labels"].get("app.kubernetes.io/component")


def closed(name: str, objects: list) -> None:
    """Every API has credentials and every node the cluster secret, in Secrets that Weir may fill and that no apply resets."""
    secrets = {one["metadata"]["name"]: one for one in objects if one["kind"] == "Secret"}
    for secret in secrets.values():
        equal(f"{name}: members of a Secret", set(secret), {"apiVersion", "kind", "metadata"})
    rules = [rule for one in objects if one["kind"] == "Role" for rule in one["rules"] if rule["resources"] == ["secrets"]]
    equal(f"{name}: Secrets that Weir may fill", {secret for rule in rules for secret in rule["resourceNames"]}, set(secrets))
    for _, template in pods(objects):
        role, spec = role_of(template), template["spec"]
        (container,) = spec["containers"]
        equal(f"{name}: {role}: empty variables", [one for one in container.get("env", []) if one.get("value") == ""], [])
        equal(f"{name}: {role}: has a token", spec["automountServiceAccountToken"], role in ("coordinator", "server"))
        if role in ("coordinator", "server"):
            check(f"{name}: {role}: credentials", "--credentials-kubernetes=weir-credentials" in container["args"] and "weir-credentials" in secrets)
        if role == "coordinator":
            check(f"{name}: generates the cluster secret", "--cluster-secret-kubernetes=weir-cluster" in container["args"] and "weir-cluster" in secrets)
        if role in ("worker", "ingest"):
            required = {"secretName": "weir-cluster", "items": [{"key": "secret", "path": "secret"}]}
            check(f"{name}: {role}: waits for the cluster secret", {"name": "cluster-secret", "secret": required} in spec["volumes"])
            check(f"{name}: {role}: uses it", {"name": "WEIR_CLUSTER_SECRET_FILE", "value": "/etc/weir/cluster/secret"} in container["env"])


def rollouts(name: str, objects: list) -> None:
    """An apply replaces every pod, and never stops both ingest pods of a node."""
    check(f"{name}: no pod waits to be deleted", "OnDelete" not in json.dumps(objects))
    sets = {one["metadata"]["labels"]["weir/set"]: one["spec"] for one in objects if "weir/set" in one["metadata"].get("labels", {})}
    if not sets:
        return
    first, second = (sets[key]["template"]["spec"]["containers"][0] for key in "ab")
    equal(f"{name}: set b surges", sets["b"]["updateStrategy"]["rollingUpdate"], {"maxSurge": 1, "maxUnavailable": 0})
    check(f"{name}: two of its pods fit on a node", {"name": "CLUSTER_PORT", "value": "0"} in second["env"] and "ports" not in second)
    equal(f"{name}: it waits for set a", second["startupProbe"]["httpGet"], first["readinessProbe"]["httpGet"])


def volumes(name, objects):
    """Workers and the single server have a volume, and no other pod has one."""
    claims = {one["metadata"]["name"]: one for one in objects if one["kind"] == "PersistentVolumeClaim"}
    for owner, template in pods(objects):
        claimed = {claim["metadata"]["name"]: claim for claim in owner["spec"].get("volumeClaimTemplates", [])}
        for volume in template["spec"].get("volumes", []):
            equal(f"{name}: sources of the volume {volume['name']}", len(volume.keys() - {"name"}), 1)
            if "persistentVolumeClaim" in volume:
                claimed[volume["name"]] = claims[volume["persistentVolumeClaim"]["claimName"]]
        container = template["spec"]["containers"][0]
        equal(f"{name}: {owner['metadata']['name']}: volume claims", len(claimed), int(role_of(template) in ("worker", "server")))
        for volume, claim in claimed.items():
            check(f"{name}: the claim is mounted", {"name": volume, "mountPath": "/data"} in container["volumeMounts"])
            limit = next(one["value"] for one in container["env"] if one["name"] == "WEIR_HISTORY_DISK_MAX")
            size = claim["spec"]["resources"]["requests"]["storage"]
            check(f"{name}: the history and its reserve fit", int(limit.removesuffix("G")) + 1 < int(size.removesuffix("Gi")), (limit, size))
    for one in objects:
        if one["kind"] == "HorizontalPodAutoscaler":
            equal(f"{name}: the autoscaler removes no worker", one["spec"]["behavior"]["scaleDown"].get("selectPolicy"), "Disabled")


def arguments(name, objects, directory):
    """Checks the arguments of each container with the real program."""
    values = {"metadata.name": "pod-0", "status.podIP": "192.0.2.1", "status.hostIP": "192.0.2.2"}
    # A label that the pod lacks gives an empty value.
    values |= {"spec.nodeName": "node-1", "metadata.labels['topology.kubernetes.io/zone']": ""}
    for owner, template in pods(objects):
        for container in template["spec"]["containers"]:
            if container["image"].split(":")[0] not in ("weir", "weir-apps"):
                continue
            given = {}
            for variable in container.get("env", []):
                source = variable.get("valueFrom", {})
                given[variable["name"]] = variable.get("value", "").replace("/etc/weir", str(directory)) or (
                    values[source["fieldRef"]["fieldPath"]] if "fieldRef" in source else "192.0.2.0/24" if "configMapKeyRef" in source else "1")
            words = [re.sub(r"\$\((\w+)\)", lambda match: given[match[1]], word) for word in container["args"]]
            words = [word.replace("=/run/weir", f"={directory}").replace("=/data", f"={directory}/data") for word in words]
            given = {key: f"{directory}/data" if value == "/data" else value for key, value in given.items()}
            done = run(weir(), *words, "--check", env={**os.environ, **given}, cwd="/")
            # The service account does not exist outside a pod.
            check(f"{name}: {owner['metadata']['name']}: weir takes its arguments",
                  done.returncode == 0 or "only works inside a pod" in done.stderr, done.stderr)


def test_kubernetes(directory):
    kubectl, validator = tool("kubectl"), tool("kubernetes-validate")
    if not kubectl:
        return skip("k8s", "no kubectl on the path")
    folders = [FOLDER / "base", *sorted((FOLDER / "overlays").iterdir())]
    folders.append(with_components(directory, "nodeport").rename(directory / "components"))
    outputs = {}
    for folder in folders:
        done = run(kubectl, "kustomize", str(folder))
        check(f"{folder.name}: kustomize builds it", done.returncode == 0 and done.stdout, done.stderr)
        equal(f"{folder.name}: without complaint", done.stderr, "")
        outputs[folder.name] = done.stdout
    if not validator:
        return skip("k8s: schemas and the rest", "no kubernetes-validate on the path (PyPI)")
    schemas(validator, directory, outputs)
    secrets(directory)
    for name, text in outputs.items():
        objects = read(validator, text)
        selectors(name, objects)
        security(name, objects)
        closed(name, objects)
        rollouts(name, objects)
        volumes(name, objects)
        arguments(name, objects, directory)
        exposed = [one for one in objects if one["kind"] == "Service" and one["spec"].get("type") == "LoadBalancer"]
        equal(f"{name}: ports at a load balancer", [port["port"] for one in exposed for port in one["spec"]["ports"]], [8008] * (name == "loadbalancer"))
        if name == "host-agents":
            host_agent(objects)
