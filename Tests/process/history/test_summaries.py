"""Summaries through the routes, and the pins of incidents. With SUMMARY_DAYS=31, `test_accuracy` has 5,000 hosts and
the default directory."""

import collections
import itertools
import statistics

from weirtest import *
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.history_samples import START, totals
from weirtest.history_segments import SAMPLES, batches
from weirtest.switches import replayed

HOUR, DAY = 3600, 86_400
# In seconds of a capture.
MIDNIGHT = -CAPTURE_START % DAY
# A longer silence in a capture is a gap.
BURST = 400
RATE = 1000
SUMMARY = b"WHS6"
HOSTS_PER_LEAF = 40
SPINES = 4
SAMPLE = struct.Struct(">16I HIHIH HHIBBHII HH8xH8x")


def host_address(host):
    return 0x0A010001 + (host // HOSTS_PER_LEAF << 8) + host % HOSTS_PER_LEAF


def host_text(host):
    return socket.inet_ntoa(struct.pack(">I", host_address(host)))


def during(start, length):
    return f"from={START + 1000 * (MIDNIGHT + start)}&to={START + 1000 * (MIDNIGHT + start + length)}"


class Network:
    """Leaves and spines that route, and sample at all three hops. Hosts and their peers have Zipf distributions."""

    def __init__(self, hosts):
        self.random = random.Random(1)
        self.hosts = self.random.sample(range(hosts), hosts)
        self.weights = list(itertools.accumulate(1 / rank for rank in range(1, hosts + 1)))
        self.sequences = collections.Counter()
        # What the first hops have sampled on the first day, by source and destination.
        self.truth = collections.Counter()

    def pairs(self, count):
        sources = self.random.choices(self.hosts, cum_weights=self.weights, k=count)
        peers = self.random.choices(self.hosts, cum_weights=self.weights, k=count)
        return [(source, (source + peer) % len(self.hosts)) for source, peer in zip(sources, peers, strict=True)]

    def sample(self, is_counted, source, destination):
        client = 32768 + self.random.getrandbits(15)
        spine, hop, length = client % SPINES, self.random.randrange(3), self.random.choice([90, 600, 1518, 1518])
        first, entrance = divmod(source, HOSTS_PER_LEAF)
        last, outlet = divmod(destination, HOSTS_PER_LEAF)
        devices = [1000 + source, SPINES + first, spine, SPINES + last]
        ports = [(1 + entrance, 49 + spine), (1 + first, 1 + last), (49 + spine, 1 + outlet)][hop]
        if hop == 0 and is_counted:
            self.truth[source, destination] += RATE * length
        sflow = (1, 112, 0, ports[0], RATE, 0, 0, *ports, 1, 1, 72, 1, length, 4, 54)
        ethernet = (0x200, devices[hop + 1], 0x200, devices[hop], 0x800)
        ip = (0x4500, length - 18, 0, 64 - hop, 6, 0, host_address(source), host_address(destination))
        return devices[hop + 1], SAMPLE.pack(*sflow, *ethernet, *ip, client, 443 + destination % 5, 0x5010)

    def packets(self, seconds, pairs_at, pause=BURST):
        """Continues until the last hour is summarized."""
        for second in range(0, seconds + 3 * BURST, pause):
            by_device = collections.defaultdict(list)
            for pair in pairs_at(second):
                device, sample = self.sample(second < min(seconds, DAY), *pair)
                by_device[device].append(sample)
            for device, samples in by_device.items():
                agent = f"10.0.0.{1 + device}"
                for first in range(0, len(samples), 8):
                    self.sequences[agent] += 1
                    data = datagram(agent, self.sequences[agent], *samples[first : first + 8], uptime=1000 * second + 1)
                    yield MIDNIGHT + second, udp_packet(agent, data)


def deviations(found, truth):
    """Of the largest first."""
    return [abs(found.get(key, 0) / total - 1) for key, total in sorted(truth.items(), key=lambda item: -item[1])]


def wait_summarized(server, seconds):
    end = START + 1000 * (MIDNIGHT + seconds)
    wait_until("summaries", lambda: any(tier["to"] >= end for tier in server.json("/history/json")["summaryTiers"]), 60)


def test_accuracy(directory):
    days = int(os.environ.get("SUMMARY_DAYS", "0"))
    hosts, seconds, burst = (5000, days * DAY, 16_000) if days else (400, HOUR, 3000)
    network = Network(hosts)
    # A thirtieth of the samples still fills a daily summary.
    packets = network.packets(seconds, lambda second: network.pairs(burst if second < DAY else burst // 30))
    options = ["--data-dir", directory / "data", "--history-disk-max", f"{10_240 * hosts // 5000}M"]
    with serving(*replay(pcap(directory / "a.pcap", packets), *options)) as server:
        server.wait_line("replayed ", 1800 if days else 60)
        wait_summarized(server, seconds)
        for keys, sides in {"ipsource": [0], "ipdestination": [1], "ipsource,ipdestination": [0, 1]}.items():
            truth = collections.Counter()
            for pair, total in network.truth.items():
                truth[",".join(host_text(pair[side]) for side in sides)] += total
            query = f"keys={keys}&aggMode=dedup&n=10000&{during(0, min(seconds, DAY))}"
            # The small network's samples are complete, and would be preferred.
            query += "" if days else "&basedOn=summaries"
            errors = deviations(totals(server, query), truth)
            top = max(errors[: hosts // 50])
            figure(f"{keys}: largest error of the top {hosts // 50}", round(top, 4))
            check(f"top {keys} within 1 %", top < 0.01, top)
            if len(sides) == 1:
                figure(f"{keys}: median error", round(statistics.median(errors), 4))
                check(f"median {keys} within 10 %", statistics.median(errors) < 0.1)
        for keys in ["ipsource", "ipsource,ipdestination"] if days else []:
            before = server.processor_seconds()
            totals(server, f"keys={keys}&{during(HOUR // 2, seconds - HOUR)}")
            figure(f"{keys}: CPU seconds for {days} days", round(server.processor_seconds() - before, 2))


def two_hours(directory, count):
    """The second hour has a spike from host 7 to host 50."""
    network = Network(80)
    spike = {HOUR + 600: [(7, 50)] * 600}
    # After a longer pause, an agent counts as silent.
    packets = network.packets(2 * HOUR, lambda at: network.pairs(count) + spike.get(at, []), pause=60)
    return pcap(directory / "a.pcap", packets)


def test_routes(directory):
    options = ["--data-dir", directory / "data", "--history-disk-max", "50M"]
    with replayed(two_hours(directory, 100), *options) as server:
        wait_summarized(server, 2 * HOUR)
        equal("a clean stop", server.terminate(), 0)
    with serving("--sflow-port", "0", *options) as server:
        server.ask("/group/racks/json", "PUT", body=json.dumps({"one": ["10.1.0.0/24"], "rest": ["0.0.0.0/0"]}))
        job = {"addresses": ["10.1.0.0/28"], "start": START + 1000 * (MIDNIGHT + HOUR)}
        server.ask("/workload/job/json", "PUT", body=json.dumps(job))
        rule = {"prefixes": ["10.1.0.0/24"], "labels": {"rack": "one"}}
        server.ask("/label/rack/json", "PUT", body=json.dumps(rule))
        for keys in ["group:ipsource:racks", "workload:ipsource", "label:ipsource:rack", "agent"]:
            query = f"keys={keys}&aggMode=dedup&{during(0, 2 * HOUR)}&basedOn="
            errors = deviations(totals(server, query + "summaries"), totals(server, query + "samples"))
            check(f"{keys} is the same from both", max(errors) < 0.01, errors)

        def request(query):
            response = server.get(f"/history/flows/ALL/json?{during(0, 2 * HOUR)}&{query}")
            return response.json, " ".join(response.headers.get_all("warning") or [])

        equal("complete samples are preferred", request("keys=ipsource")[0]["basedOn"], ["samples"])
        equal("other keys read samples", request("keys=tcpflags&basedOn=summaries")[0]["basedOn"], ["samples"])
        body, warning = request("basedOn=summaries")
        equal("the default step grows", (body["basedOn"], body["step"]), (["summaries"], 1000 * HOUR))
        check("without a warning", "step" not in warning, warning)
        check("a shorter step gets one", "cannot be honored" in request("basedOn=summaries&step=5m")[1])
        body, warning = request("basedOn=summaries&filter=ipsource=192.0.2.1")
        check("nothing found is a bound", body["other"]["total"] is None and body["upperBound"] > 0, body)
        equal("but zero in complete data", request("filter=ipsource=192.0.2.1")[0]["other"]["total"], 0)
        comparison = server.json(f"/history/compare/ALL/json?{during(HOUR, HOUR)}&basedOn=summaries")
        equal("a comparison reads them", comparison["baseline"]["basedOn"], ["summaries"])
        grown = [row["values"] for row in comparison["dimensions"]["conversations"]["grew"]]
        equal("and finds only the spike", grown, [[host_text(7), host_text(50)]])
        expected = request("basedOn=summaries")[0]
        samples = [batch for batch in batches(directory / "data" / "history") if batch.kind == SAMPLES]
        intact = {batch.path: batch.path.read_bytes() for batch in samples}
        for batch in samples:
            batch.corrupt()
        equal("summaries replace damaged samples", request("n=10")[0], expected)
        for path, content in intact.items():
            path.write_bytes(content)
        next(batch for batch in batches(directory / "data" / "history") if batch.kind == SUMMARY).corrupt()
        body, _ = request("basedOn=summaries")
        equal("samples replace a damaged one", (body["basedOn"], body["gaps"]), (["samples", "summaries"], []))


def test_replicas_count_once(directory):
    with clustered(workers=0, replicas=2, options=["--shards", 8]) as cluster:
        for name in ["worker-1", "worker-2", "worker-3"]:
            cluster.add_worker(name, "--history-dir", directory / name)
        cluster.wait_map(3)
        cluster.add_ingest("ingest-1", *replay(two_hours(directory, 15))).wait_line("replayed ", 60)
        query = f"keys=agent&aggMode=sum&{during(HOUR, HOUR)}&basedOn="
        path = f"/history/flows/ALL/json?{query}summaries"
        wait_equal("all workers have summaries", lambda: cluster.front.json(path)["basedOn"], ["summaries"], 30)
        errors = deviations(totals(cluster.front, query + "summaries"), totals(cluster.front, query + "samples"))
        check("they equal the samples", max(errors) < 1e-6, errors)


def test_incidents_pin_their_traffic(directory):
    path = directory / "a.pcap"
    options = [
        "--duration",
        "110",
        "--rate",
        "100000",
        "--elephants",
        "1",
        "--no-drops",
        "--fault",
        "link-down:start=60",
    ]
    subprocess.run([weir(), "simulate", "--write", path, *options], check=True, capture_output=True)
    with replayed(path) as server:
        equal("there is no event", server.json("/events/json"), [])
        wait_equal("both ends", lambda: len({pin["agent"] for pin in server.json("/history/json")["pins"]}), 2)
