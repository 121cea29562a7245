"""A switch that samples only some ports: its uplinks hide nothing, and its edge ports raise the upper bound."""

import struct

import pytest
from weirtest import capture, check, counters_sample, datagram, equal, framed, opaque, serving
from weirtest.leaves import LOCAL, REMOTE, SPINE, UPLINK, Leaves, between
from weirtest.switches import frame, interface, replayed

# From a port without sampling to one with it, and back.
EXCHANGE = (
    (4000, [(1, 5, 1, frame(105, 101, 64, ("10.1.0.5", "10.1.0.1")))]),
    (5000, [(1, 1, 5, frame(101, 105, 64, ("10.1.0.1", "10.1.0.5")))]),
)
ON_SECOND_LEAF = (
    (4000, [(2, 5, 1, frame(205, 201, 64, ("10.2.0.5", "10.2.0.1")))]),
    (5000, [(2, 1, 5, frame(201, 205, 64, ("10.2.0.1", "10.2.0.5")))]),
)


def recorded(directory, seconds=600, **options):
    return capture(directory / "leaves.pcap", Leaves(**options).datagrams(seconds))


def total(server, start, value="frames"):
    """Of 100 seconds."""
    return server.get(f"/history/flows/ALL/json?aggMode=dedup&{between(start, start + 100)}&value={value}")


def check_range(response, rate):
    low, high = response.json["range"]
    check("the range has the truth", low <= 100 * rate <= high <= 110 * rate, (low, rate, high))


@pytest.mark.parametrize("has_spine_agent", [True, False])
@pytest.mark.parametrize("samples_uplinks", [True, False])
@pytest.mark.parametrize(
    ("flows", "rate"), [((LOCAL,), 18_000), (EXCHANGE, 18_000), (EXCHANGE + ON_SECOND_LEAF, 27_000)]
)
def test_edge_ports(directory, flows, rate, samples_uplinks, has_spine_agent):
    path = recorded(
        directory,
        flows=REMOTE + flows,
        is_sampled=lambda _switch, _second, port: port != 5 and (samples_uplinks or port != UPLINK),
        is_lost=lambda switch, _: switch == SPINE and not has_spine_agent,
    )
    with replayed(path) as server:
        response = total(server, 300)
        check_range(response, rate)
        check_range(total(server, 300, "bytes"), 1000 * rate)
        check("a warning names the port", "such as switch1 swp5" in str(response.headers), response.headers)


@pytest.mark.parametrize("ttl", [64, 128])
def test_uplinks_to_a_spine_without_an_agent(directory, ttl):
    def with_ttl(header):
        return header[:22] + bytes([header[22] + ttl - 64]) + header[23:]

    path = recorded(
        directory,
        flows=tuple((rate, [(*hop[:3], with_ttl(hop[3])) for hop in hops]) for rate, hops in REMOTE),
        is_sampled=lambda _switch, _second, port: port != UPLINK,
        is_lost=lambda switch, _: switch == SPINE,
    )
    with replayed(path) as server:
        response = total(server, 300)
        check_range(response, 9000)
        equal("no warning", response.headers["Warning"], None)


def test_the_past_of_a_port_that_samples_now(directory):
    options = ["--data-dir", directory / "data", "--history-dir", directory / "history"]
    path = recorded(
        directory, 900, flows=(*REMOTE, LOCAL), is_sampled=lambda _, second, port: port != 5 or second > 400
    )
    with replayed(path, *options) as server:
        check_range(total(server, 200), 18_000)
        check_range(total(server, 700), 18_000)
        equal("no warning afterwards", total(server, 700).headers["Warning"], None)
        server.terminate()
    with serving("--sflow-port", 0, *options) as server:
        check_range(total(server, 200), 18_000)


def test_a_router_that_samples_only_its_provider_in_both_directions(directory):
    provider, inside = 1, 2
    inbound, outbound = frame(1, 2, 50, ("198.51.100.1", "10.1.0.1")), frame(3, 4, 64, ("10.1.0.1", "198.51.100.1"))
    datagrams = []
    for second in range(300):
        samples = []
        for number, (ports, header) in enumerate([((provider, inside), inbound), ((inside, provider), outbound)]):
            sequence = 2 * second + number + 1
            fields = struct.pack(">8I", sequence, provider, 1000, 1000 * sequence, 0, *ports, 1)
            samples.append(framed(1, fields + framed(1, struct.pack(">3I", 1, 1000, 4) + opaque(header))))
        for port in (provider, inside) if second % 10 == 0 else ():
            samples.append(counters_sample(second // 10 + 1, 0, port, interface(port, 1000 * second, 1000 * second)))
        datagrams.append((second, "10.0.0.1", datagram("10.0.0.1", second + 1, *samples, uptime=1000 * second)))
    with replayed(capture(directory / "router.pcap", datagrams)) as server:
        response = total(server, 150)
        check_range(response, 2000)
        equal("no warning", response.headers["Warning"], None)


def test_a_stated_fabric_port(directory):
    with replayed(recorded(directory, flows=(*REMOTE, LOCAL), is_sampled=lambda *where: where[2] != 5)) as server:
        server.ask("/topology/json", "PUT", body='{"nodes": {"switch1": {"ports": {"swp5": {"kind": "fabric"}}}}}')
        response = total(server, 300)
        check_range(response, 9000)
        equal("no warning", response.headers["Warning"], None)


def test_ports_count_only_while_they_lack_sampling(directory):
    def is_sampled(_switch, second, port):
        return port != 7 and (port != 5 or second > 150)

    quiet = (1000, [(2, 7, 8, frame(207, 208, 64, ("10.2.0.7", "10.2.0.8")))])
    with replayed(recorded(directory, 900, flows=(*REMOTE, LOCAL, quiet), is_sampled=is_sampled)) as server:
        low, high = server.json(f"/history/flows/ALL/json?aggMode=dedup&value=frames&{between(0, 900)}")["range"]
        check("the range has the truth", low <= 900 * 19_000 <= high <= 990 * 19_000, (low, high))


def test_a_port_that_takes_the_ifindex_of_the_uplink(directory):
    path = recorded(
        directory,
        flows=(*REMOTE, LOCAL),
        is_sampled=lambda *where: where[2] != 5,
        is_down=lambda switch, second: switch == 1 and 300 <= second < 330,
        shift=lambda switch, second: 4 * (switch == 1 and second >= 300),
    )
    with replayed(path) as server:
        for start in 100, 450:
            check_range(total(server, start), 18_000)
