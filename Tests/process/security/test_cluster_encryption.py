"""Traffic between nodes is encrypted with the cluster secret, alone or together with certificates."""

import contextlib
import socket
import subprocess

import pytest
from weirtest import (
    check,
    counters_sample,
    datagram,
    equal,
    generic_interface,
    port_name,
    running,
    send_udp,
    streams,
    wait_until,
)
from weirtest.cluster_tls import Authority, options
from weirtest.clusters import clustered
from weirtest.hosts import Host

from security.cluster_secrets import OTHER, SECRET, logs, written

MARKER = b"a-port-name-that-is-confidential"
ETH_P_ALL = 3
SO_RCVBUFFORCE = 33


def send_marked_datagram(cluster):
    ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
    wait_until("the ingest node is ready", lambda: ingest.probe("/readyz") == 200)
    sample = counters_sample(1, 0, 1, generic_interface(1), port_name(MARKER.decode()))
    send_udp(int(ingest.ready["sflow"]), [datagram("10.0.0.1", 1, sample)])
    wait_until("the worker has it", lambda: "10.0.0.1" in cluster.front.ask("/agents/json").text, 20)


def tcp_packets(capture):
    packets = []
    with contextlib.suppress(BlockingIOError):
        while True:
            packets.append(capture.recv(1 << 17, socket.MSG_DONTWAIT))
    return [packet for packet in packets if packet[6 if packet[0] >> 4 == 6 else 9] == socket.IPPROTO_TCP]


@pytest.mark.parametrize("has_secret", [False, True])
def test_a_capture_of_node_traffic(directory, has_secret):
    """The run without a secret shows that the capture would contain the datagram."""
    Host(1)
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)] if has_secret else []
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL)) as capture:
        capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        with clustered(workers=1, options=["--shards", 8], node_options=secret) as cluster:
            send_marked_datagram(cluster)
        captured = b"".join(tcp_packets(capture))
    equal("the datagram is readable", MARKER in captured, not has_secret)
    equal("HTTP/2 is readable", b"PRI * HTTP/2.0" in captured, not has_secret)
    key = bytes.fromhex(streams.tls_client(0, SECRET)[-1])
    check("neither the secret nor its key is sent", SECRET.encode() not in captured and key not in captured)


def test_the_handshake_has_forward_secrecy(directory):
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    with clustered(workers=0, node_options=secret) as cluster:

        def connect(*options):
            command = [*streams.tls_client(cluster.front.cluster, SECRET), *options]
            return subprocess.run(command, input="", capture_output=True, text=True, timeout=30, check=False)

        report = connect("-allow_no_dhe_kex").stdout
        check("TLS 1.3 with an ephemeral key", "Reused, TLSv1.3" in report and "Temp Key" in report, report)
        check("TLS 1.2 is refused", connect("-tls1_2").returncode != 0)


def test_certificates_and_a_secret_are_both_required(directory):
    certificates = options(Authority(directory, "ours").sign("node"))
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    wrong = ["--cluster-secret-file", written(directory / "wrong", OTHER)]
    with clustered(workers=1, options=["--shards", 8], node_options=[*certificates, *secret]) as cluster:
        send_marked_datagram(cluster)
        for given, cause in [
            (certificates, "the cluster secret is missing"),
            ([*certificates, *wrong], "the cluster secret is wrong"),
            (secret, "the peer uses a certificate"),
        ]:
            with running("worker", *cluster.addresses, *given) as stranger:
                logs(stranger, "Failed to join", cause)
        equal("the members", {one["name"] for one in cluster.front.status()["members"]}, {"worker-1", "ingest-1"})
