"""The memory limit: a flood of forged agent addresses, each with one datagram, beside agents that go on sending. The
process stays below its limit, the real agents stay whole, and answers tell that something was dropped."""

from weirtest.traffic import *

ROOM_MEGABYTES = 60
FORGED = 300_000


def flood(server, real):
    """Forged agents, and among them all real ones again and again."""
    largest = 0.0
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        template = bytearray(
            datagram("10.0.0.0", 1, counters_sample(1, 0, 1, generic_interface(1, in_octets=1), port_name("eth0")))
        )
        for number in range(FORGED):
            # The address stands behind the version and its own type.
            struct.pack_into(">I", template, 8, 0x0B000000 + number)
            sender.sendto(template, ("127.0.0.1", server.sflow))
            if number % 100 == 0:
                agent = real[number // 100 % len(real)]
                sender.sendto(agent.counter_datagram(number // 100 // len(real)), ("127.0.0.1", server.sflow))
                time.sleep(0.004)
            if number % 5000 == 0:
                largest = max(largest, server.resident_megabytes())
    return max(largest, server.resident_megabytes())


def test_memory_limit():
    with serving("--sflow-port", "0") as server:
        server.json("/dump/ALL/ALL/json")
        idle = server.resident_megabytes()
    limit = round(idle + ROOM_MEGABYTES)
    real = [Agent(number) for number in range(40)]
    with serving("--sflow-port", "0", "--memory-max", f"{limit}M") as server:
        send_udp(server.sflow, [agent.counter_datagram(0) for agent in real])
        wait_until("the real agents are there", lambda: len(server.json("/agents/json")) == len(real))
        equal("far below the limit nothing is dropped", server.get("/agents/json").headers["weir-dropped"], None)
        largest = flood(server, real)
        figure("limit_mb", limit)
        figure("largest_rss_mb", round(largest))
        check(f"{FORGED} forged agents do not drive the process beyond its limit", largest <= 1.05 * limit, largest)
        answer = server.get("/metric/ALL/max:ifindex/json")
        check(
            "answers tell of it", (answer.headers["weir-dropped"] or "").startswith("agents="), answer.headers.items()
        )
        missing = {agent.address for agent in real} - set(server.json("/agents/json"))
        equal("the real agents are all there", missing, set())
        late = Agent(len(real))
        rounds = itertools.count()

        def is_known():
            send_udp(server.sflow, [late.counter_datagram(next(rounds))])
            return late.address in server.json("/agents/json")

        wait_until("a new agent gets in when the flood is over", is_known)
        books = server.check_books("a flood")
        check("what was dropped is counted", books["stages"]["memory"]["agents_dropped"] > 0, books["stages"]["memory"])
        figure("dropped", books["stages"]["memory"])
        figure("refused", books["stages"]["shards"]["refused.too_many_agents"])
