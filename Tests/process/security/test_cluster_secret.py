"""The cluster secret: required, introduced node by node, and rotated."""


import pytest
from server.test_doctor import doctor
from weirtest import check, equal, running, streams, wait_until
from weirtest.clusters import Coordinator, clustered

from security.accounts import BGP

SECRET, OTHER = "0123456789abcdef-first", "0123456789abcdef-second"


def written(path, *lines):
    path.with_suffix(".new").write_text("\n".join(lines))
    return path.with_suffix(".new").rename(path)


def open_stream(node, path, secret=None):
    """The status with which a node answers a client that opens a stream between nodes and ends it at once."""
    credentials = [f"authorization: Bearer {secret}"] if secret else []
    return str(streams.post(node.cluster, path, streams.member_headers(node.cluster, *credentials)).status)


def has_complete_results(cluster):
    answers = [node.ask("/agents/json", headers={"Weir-Require": "complete"}) for node in cluster.coordinators]
    return all(answer.status == 200 and answer.json for answer in answers)


def test_secret_is_required_and_can_be_rotated(directory):
    file = written(directory / "secret", SECRET)
    with clustered(workers=1, coordinators=2, node_options=["--cluster-secret-file", file]) as cluster:
        cluster.add_ingest("ingest-1", "--demo")
        wait_until("the cluster works", lambda: has_complete_results(cluster), 30)
        leader = next(node for node in cluster.coordinators if node.leads)
        paths = [
            (node, f"/weir/{name}")
            for node in cluster.coordinators
            for name in ["forward", "member", "events", "routes", "time"]
        ]
        paths += [(cluster.workers[0], f"/weir/{name}") for name in ["envelopes", "ask", "shards"]]
        equal(
            "no stream opens without it",
            {open_stream(*stream, secret) for stream in paths for secret in [None, OTHER]},
            {"401"},
        )
        equal("probes stay open", {node.probe("/healthz") for node in cluster.nodes()}, {200})
        with running("worker", *cluster.addresses) as stranger:
            wait_until(
                "a worker without it is told why",
                lambda: any("--cluster-secret-file" in line for line in stranger.errors),
            )
        for lines, statuses in [
            ([SECRET, OTHER], ["200", "200"]),
            ([OTHER, SECRET], ["200", "200"]),
            ([OTHER], ["401", "200"]),
        ]:
            written(file, *lines)
            equal(
                f"secrets {lines}", [open_stream(leader, "/weir/time", secret) for secret in [SECRET, OTHER]], statuses
            )
            wait_until("results stay complete", lambda: has_complete_results(cluster))
        check("no log shows it", SECRET not in cluster.log() and OTHER not in cluster.log())


@pytest.mark.timeout(240)
def test_introducing_the_secret_node_by_node(directory):
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    with clustered(workers=2, coordinators=2, replicas=2, options=["--shards", "16"]) as cluster:
        cluster.add_ingest("ingest-1", "--demo")
        for options in [[*secret, "--cluster-secret-optional"], secret]:
            cluster.node_options = options
            for nodes in cluster.coordinators, cluster.workers, cluster.ingests:
                for node in list(nodes):
                    equal(f"{node.name} stops", node.terminate(60), 0)
                    nodes.remove(node)
                    if nodes is cluster.coordinators:
                        # At its old port, which the members know.
                        cluster.add_coordinator(node.name, "--cluster-port", node.cluster)
                    elif nodes is cluster.workers:
                        cluster.add_worker(node.name)
                    else:
                        cluster.add_ingest(node.name, "--demo")
                    cluster.wait_map(2, 60)
                    wait_until(f"complete results after {node.name}", lambda: has_complete_results(cluster), 30)
                    check("no node rejects another", "Rejected a connection" not in cluster.log(), cluster.log)
        equal(
            "in the end it is required", {open_stream(node, "/weir/forward") for node in cluster.coordinators}, {"401"}
        )


def test_warning_about_an_open_cluster_port(directory):
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    for options, count in [(BGP, 1), ([], 0), ([*BGP, *secret], 0), ([*BGP, *secret, "--cluster-secret-optional"], 1)]:
        node = Coordinator(f"file:{directory}/store", *options)
        node.terminate()
        equal(f"warnings with {options}", sum("--cluster-secret-file" in line for line in node.errors), count)


def test_doctor_reports_an_open_cluster_port(directory):
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    for options, protection, finding in [
        ([], "open", "The cluster port is open:"),
        ([*secret, "--cluster-secret-optional"], "optionalSecret", "because its secret is optional"),
        (secret, "secret", None),
        (["--cluster-hostname", "127.0.0.1"], "loopback", None),
    ]:
        with clustered(workers=1, options=["--shards", "16"], node_options=options) as cluster:
            equal("the protection", cluster.front.json("/cluster/security/json"), {"clusterPort": protection})
            reports = {"weir doctor": doctor(cluster.front.http)[1], "Health": cluster.front.get("/setup/json").text}
            for name, report in reports.items():
                check(
                    f"{name} with {protection}", finding in report if finding else "port is open" not in report, report
                )
