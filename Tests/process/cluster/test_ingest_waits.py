"""An ingest node that starts before there is a leader: the service manager does not wait for ever, and the port opens
when the node has joined."""

from weirtest.clusters import *

AGENTS = 40


def test_ingest_waits() -> None:
    coordinator_port = free_port()
    with temporary_directory() as folder, contextlib.ExitStack() as ends:
        manager = ends.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(f"{folder}/notify")
        manager.settimeout(60)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind(("127.0.0.1", 0))
            sflow_port = probe.getsockname()[1]
        ingest = ends.enter_context(
            running(
                "ingest",
                "--coordinator",
                f"127.0.0.1:{coordinator_port}",
                "--cluster-port",
                "0",
                "--sflow-port",
                sflow_port,
                env={**os.environ, "NOTIFY_SOCKET": f"{folder}/notify"},
            )
        )
        equal("without a leader the service starts nevertheless", manager.recv(100), b"READY=1")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
            # Fails if the node has the port.
            other.bind(("127.0.0.1", sflow_port))
        equal("nothing says yet that datagrams are passed on", ingest.output, [])

        with clustered(options=["--cluster-port", coordinator_port]) as cluster:
            ingest.wait_line("ready ", 30)
            sample = counters_sample(1, 0, 1, generic_interface(1))
            send_udp(sflow_port, [datagram(f"10.0.0.{number + 1}", 1, sample) for number in range(AGENTS)])
            wait_equal("the agents are there", lambda: len(cluster.front.json("/agents/json")), AGENTS, 30)
            members = {member["name"]: member for member in cluster.front.status()["members"]}
            equal(
                "and nothing was dropped",
                [m["load"]["dropped"] for m in members.values() if m["role"] == "ingest"],
                [0],
            )
        ingest.terminate(30)
