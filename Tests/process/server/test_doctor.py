"""`weir doctor` with real servers: agents that are healthy, lose datagrams, have fallen silent, or were never heard. Also `weir
dns`, with whose records agents find the server."""

from weirtest import *
from weirtest.diagnostics import doctor, told
from weirtest.switches import replayed


def report(agent, sequence, name=None):
    records = [generic_interface(1), *([host_description(name)] if name else [])]
    return datagram(agent, sequence, counters_sample(sequence, 0, 1, *records))


def test_live():
    with serving("--sflow-port", "0", "--sflow-address", "127.0.0.1") as server:
        port = ("--sflow-port", server.sflow)
        told("nothing has arrived", doctor(server.http, *port), 1, "No datagram has been received since the server started")
        send_udp(server.sflow, [report("10.0.0.1", n, "leaf1") for n in range(1, 40)])
        wait_until("they are taken in", lambda: server.json("/agents/json").get("10.0.0.1"))
        told("all is well", doctor(server.http, *port), 0, "1 of 1 agents reporting", "1 socket owned by weir", "No problems found.")
        told("a healthy agent by name", doctor(server.http, "leaf1", *port), 0, "10.0.0.1 (leaf1): last datagram",
             "39 datagrams received, 0 datagrams lost", "39 counter samples", "No problems found.", "no flow samples")
        told("an agent that was never heard", doctor(server.http, "10.0.0.99", *port), 1, "No datagram has been received from 10.0.0.99")
        told("asked by the sender's address", doctor(server.http, "127.0.0.1", *port), 1, "datagrams from agent 10.0.0.1 (leaf1)")

        # Half of the datagrams are lost, and NetFlow version 9 arrives too.
        send_udp(server.sflow, [report("10.0.0.2", n) for n in range(1, 40, 2)] + [struct.pack(">HH", 9, 1) + bytes(40)])
        wait_until("they are taken in", lambda: len(server.json("/agents/json")) == 2)
        seen = doctor(server.http, *port)
        told("loss and NetFlow", seen, 1, "19 datagrams from 10.0.0.2 never arrived, 48.7 % of those sent", "lost in transit", "NetFlow")
        told("the agent without loss", doctor(server.http, "10.0.0.1", *port), 1, "NetFlow")
        check("the agent without loss is not blamed for the other", "never arrived" not in doctor(server.http, "leaf1", *port)[1])
        http = server.http
    told("nobody answers", doctor(http), 1, f"Cannot reach the server at http://127.0.0.1:{http}", "systemctl status weir")


def test_renamed_executable(directory, monkeypatch):
    (directory / "weir-0.4").symlink_to(os.path.abspath(weir()))
    monkeypatch.setenv("WEIR", str(directory / "weir-0.4"))
    with serving("--sflow-port", "0", "--sflow-address", "127.0.0.1") as server:
        _, text = doctor(server.http)
        check("an idle server is no port conflict", "owned by weir-0.4" in text and "in use by" not in text, text)


def test_silent():
    with temporary_directory() as folder:
        path = os.path.join(folder, "silent.pcap")
        capture(path, [(0, "192.0.2.1", report("10.0.0.1", 1, "leaf1"))]
                + [(20 * n, "192.0.2.2", report("10.0.0.2", n + 1)) for n in range(8)])
        with serving("--replay", path, "--replay-pace", "fast", "--replay-end", "hold") as server:
            wait_until("all is read", lambda: server.json("/agents/json").get("10.0.0.2", {}).get("sFlowDatagramsReceived") == 8)
            told("a silent agent", doctor(server.http), 1, "10.0.0.1 (leaf1) is not reporting: last datagram 2 min ago",
                 "Other agents are reporting (1)", "1 of 2 agents reporting")


def test_silence_follows_the_polling_interval(directory):
    """The first switch has missed eight polls in 40 seconds, and the second none in 100."""
    polls = {"10.0.0.1": range(0, 541, 5), "10.0.0.2": range(0, 481, 120), "10.0.0.3": range(0, 581, 10)}
    sent = [(second, agent, report(agent, n)) for agent in polls for n, second in enumerate(polls[agent], 1)]
    with replayed(capture(directory / "polls.pcap", sorted(sent))) as server:
        problems = server.json("/fabric/problems/json?kind=switch_silent")["problems"]
        equal("fabric health", [problem["location"]["agent"] for problem in problems], ["10.0.0.1"])
        told("the doctor", doctor(server.http), 1, "10.0.0.1 is not reporting", "2 of 3 agents reporting")
        setup = server.json("/setup/json")
        check("the setup page", "10.0.0.1 is not reporting" in str(setup), setup)
        equal("the console's list", server.json("/inventory/silent/json")["agents"], ["10.0.0.1"])


def test_records():
    with running("dns", "c1.example.com,c2.example.com:6344", "--domain", "lan.example.com", "--rate", "512") as program:
        equal("weir dns ends well", program.wait_exit(), 0)
        equal("weir dns", program.output, [
            "_sflow._udp.lan.example.com. 60 IN SRV 0 0 6343 c1.example.com.",
            "_sflow._udp.lan.example.com. 60 IN SRV 0 0 6344 c2.example.com.",
            '_sflow._udp.lan.example.com. 60 IN TXT "txtvers=1" "sampling=512" "sampling.bps_ratio=0" "polling=20"'])
    with running("dns", "c1.example.com") as program:
        equal("weir dns ends well", program.wait_exit(), 0)
        equal("without --rate, the speed decides", program.output[-1], '_sflow._udp 60 IN TXT "txtvers=1" "sampling=1000" "polling=20"')
    with running("dns", "192.0.2.1") as program:
        equal("an address is refused", program.wait_exit(), 2)


def test_failing_services(directory):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        (directory / "token").write_text("secret")
        pods = ["--workloads-kubernetes", "--workloads-kubernetes-url", url, "--workloads-kubernetes-token-file", directory / "token"]
        with serving("--sflow-port", "0", *pods) as server:
            server.ask("/notification/noc/json", "PUT", body=json.dumps({"url": url, "heartbeat": 10}))
            wait_until("a delivery fails", lambda: server.json("/notification/noc/json")["state"].get("lastError"), 30)
            told("both", doctor(server.http), 1, "job workload-pods fails", "The last notification to noc failed")
