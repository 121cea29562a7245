"""The main use with real input: after a fast replay of a capture, the server answers the tutorial's queries, identically for any
number of shards and for repeated queries."""

from weirtest import *
from weirtest.captures import AGENTS, fabric
from weirtest.fabric_responses import QUERIES

NAMES = ["leaf1", "leaf2", "spine1", "spine2"]



def tutorial(server):
    """Sends the first queries of the tutorial."""
    agents = server.json("/agents/json")
    equal("the four switches are there", sorted(agents), AGENTS)
    equal("with their names", [agents[a].get("hostName") for a in AGENTS], NAMES)
    equal("every datagram of the capture belongs to one", sum(a["sFlowDatagramsReceived"] for a in agents.values()), 9279)
    equal("none was lost", sum(a["sFlowDatagramsLost"] for a in agents.values()), 0)
    most = server.json("/metric/ALL/max:ifinutilization,max:ifoututilization/json")
    equal("answers come in the order asked", [m["metricName"] for m in most], ["max:ifinutilization", "max:ifoututilization"])
    check("the busiest port is a busy one", all(10 < m["metricValue"] <= 100 for m in most), most)
    check("and is named", all(m["agent"] in AGENTS and m["dataSource"].isdigit() for m in most), most)
    names = server.json("/dump/ALL/ifname/json")
    check("interface names come from the port-name records", {"swp1s0", "swp49", "swp50"} <= {
        row["metricValue"] for row in names}, names[:5])
    top = server.json("/table/ALL/ifname,sort:ifinutilization:-1/json")[0]
    equal("/table and /metric agree on the busiest port", (top[1]["agent"], top[1]["dataSource"], top[1]["metricValue"]),
          (most[0]["agent"], most[0]["dataSource"], most[0]["metricValue"]))
    host = server.json("/metric/leaf1/load_one,host_name,os_name/json")
    check("hosts have host metrics", host[0]["metricN"] == 1 and host[1]["metricValue"] == "leaf1", host)
    check("time stands still after the capture", server.get("/dump/ALL/ALL/json").body == server.get("/dump/ALL/ALL/json").body)


def answers(capture, *arguments):
    """All answers of a server that replays the capture, as bytes."""
    queries = [capture.query(query) for query in QUERIES]
    with serving(*capture.replay(*arguments)) as server:
        replayed = server.wait_line("replayed ", 60)
        lines = [line.split()[0] for line in server.output]
        equal(f"{' '.join(arguments)}: ready before replayed", lines, ["ready", "replayed"])
        equal("the books of the file", {name: replayed[name] for name in ("packets", "datagrams", "refused")},
              {"packets": str(capture.datagrams), "datagrams": str(capture.datagrams), "refused": "0"})
        server.check_books(" ".join(arguments))
        first = [server.get(query).body for query in queries]
        second = [server.get(query).body for query in queries]
        differing = [query for query, a, b in zip(queries, first, second) if a != b]
        equal(f"{len(queries)} queries answered twice are the same to the byte", differing, [])
        if arguments == ("--shards", "1") and capture.agents == AGENTS:
            equal("its end is the time of its last frame", replayed["at"], "1426272954088")
            tutorial(server)
        equal("SIGTERM ends a held replay with 0", server.terminate(), 0)
        return first


def test_serve_replay():
    with temporary_directory() as folder:
        same_for_any_shards(fabric(folder))


def same_for_any_shards(capture):
    one = answers(capture, "--shards", "1")
    for shards in ["2", "7"]:
        many = answers(capture, "--shards", shards)
        differing = [query for query, a, b in zip(QUERIES, one, many) if a != b]
        equal(f"{len(QUERIES)} answers of {shards} shards are those of one to the byte", differing, [])
    empty = [query for query, body in zip(QUERIES, one) if len(body) < 3 and "192.0.2.1" not in query]
    check("nearly all queries have something to answer", len(empty) < 3, empty)
