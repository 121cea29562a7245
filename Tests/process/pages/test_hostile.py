"""The pages with unusual data: names that contain markup, change the writing direction or are very long; a thousand agents; a
server that stops; and all of it behind a path prefix."""

import urllib.request

import pytest
from weirtest import *
from weirtest.proxy import PrefixProxy

pytestmark = pytest.mark.timeout(240)

SCRIPT = "<script>document.title='owned'</script>"
IMAGE = "<img src=x onerror=\"document.title='owned'\">"
TURNED = "\u202eexe.gnp\u202c"
LONG = "long" * 2500
AGENT_COUNT = 1000
PORTS_AN_AGENT = 4


# --- Datagrams ------------------------------------------------------------------------------------------------------

def url_sample(sequence, url):
    """A flow sample (0:1) whose only record is extended_url (0:1005), with any text as its URL."""
    record = framed(1005, struct.pack(">I", 1) + opaque(url) + opaque("host.example"))
    packet = bytes.fromhex("020000000001 020000000002 0800") + struct.pack(
        ">BBHHHBBH4s4s", 0x45, 0, 40, 0, 0, 64, 6, 0, bytes([10, 0, 0, 1]), bytes([10, 0, 0, 2])) + bytes(20)
    header = framed(1, struct.pack(">IIII", 1, 1500, 4, len(packet)) + packet + bytes(-len(packet) % 4))
    return framed(1, struct.pack(">IIIIIIII", sequence, 1, 1000, 1000 * sequence, 0, 1, 2, 2) + header + record)


def hostile(agent, host, port, url, sequence):
    return datagram(agent, sequence,
                    counters_sample(sequence, 2, 1, host_description(host)),
                    counters_sample(sequence, 0, 1, generic_interface(1, in_octets=10**8 * sequence, out_octets=10**7 * sequence), port_name(port)),
                    url_sample(sequence, url))


def many(number, sequence):
    agent = f"10.{number // 250}.{number % 250}.1"
    ports = [counters_sample(sequence, 0, index, generic_interface(index, in_octets=10**7 * sequence * (number % 50)), port_name(f"swp{index}"))
             for index in range(1, PORTS_AN_AGENT + 1)]
    return datagram(agent, sequence, counters_sample(sequence, 2, 1, host_description(f"leaf{number}")), *ports)


# --- What is shown --------------------------------------------------------------------------------------------------

NO_MARKUP = "document.title !== 'owned' && !document.querySelector('main script, main img')"


def after_a_second(server):
    """A rate requires two counter samples at different times."""
    wait_until("a second has passed", lambda: all(a["lastSeen"] >= 1000 for a in server.json("/agents/json").values()))


def send_hostile(server, sequence):
    if sequence > 1:
        after_a_second(server)
    send_udp(server.sflow, [
        hostile("192.0.2.1", SCRIPT, IMAGE, SCRIPT, sequence), hostile("192.0.2.2", TURNED, TURNED, TURNED, sequence),
        hostile("192.0.2.3", LONG, LONG, LONG, sequence)])


def names_are_text(server, browser, base):
    send_hostile(server, 1)
    wait_until("the agents are there", lambda: len(server.json("/agents/json")) == 3)
    names = {agent["hostName"] for agent in server.json("/agents/json").values()}
    check("the server has the names as they came", SCRIPT in names and TURNED in names, names)
    server.ask("/flow/urls/json", "PUT", body='{"keys":"url","value":"bytes","t":100}')
    server.ask("/threshold/t/json", "PUT", body='{"metric":"urls","value":1,"byFlow":true}')
    server.ask("/topology/json", "PUT", body=json.dumps({"links": {
        SCRIPT: {"node1": SCRIPT, "port1": IMAGE, "node2": TURNED, "port2": TURNED}, IMAGE: {"node1": LONG, "port1": "p", "node2": IMAGE, "port2": "q"}}}))
    send_hostile(server, 2)
    wait_until("flows are there", lambda: len(server.json("/activeflows/ALL/urls/json")) == 3)
    page = browser.page(records_requests=True)
    for path, place in [("html/agents.html", "#agents"), ("html/index.html", "#ports"),
                        ("html/metrics.html?metric=ifinoctets", "#rows"), ("html/metrics.html?metric=host_name", "#rows"),
                        ("html/flows.html?name=urls", "#flows"), ("html/flows.html?keys=url,agent&mode=max&view=sankey", "#sankey"),
                        ("html/switch.html?agent=192.0.2.1", "#ports"), ("html/switch.html?agent=192.0.2.1", "#metrics"),
                        ("html/port.html?agent=192.0.2.1&ifindex=1", "#title"), ("html/host.html?address=192.0.2.1", "#subtitle"),
                        ("html/path.html?source=10.0.0.1", "#hops"), ("html/path.html?source=10.0.0.1", "#fabric"),
                        ("html/port.html?agent=192.0.2.1&ifindex=1", "#ports"),
                        ("html/topology.html", "#links"), ("html/topology.html", "#fabric"), ("html/incidents.html?events=true", "#incidents"),
                        ("html/agents.html?agent=" + urllib.request.quote(SCRIPT), "#stage, #title")]:
        page.go(base + path)
        page.wait(f"{path} {place}: the names are shown", f"""[...document.querySelectorAll('{place}')].some(e => e.textContent.includes("<script>")
            || e.textContent.includes("<img") || e.innerText.includes("<script>"))""")
        check(f"{path} {place}: markup is shown as text", page.value(NO_MARKUP))
        wide = page.value("document.documentElement.scrollWidth")
        check(f"{path} {place}: a name without end does not widen the page", wide <= 1280, wide)
        check(f"{path} {place}: and is cut", page.value("Math.max(...[...document.querySelectorAll('bdi.name')].map(e => e.textContent.length), 0) < 130"))
        check(f"{path} {place}: a name that turns the direction stands alone",
              page.value("[...document.querySelectorAll('td, svg text')].filter(e => e.textContent.includes('\\u202e')).every(e => "
                         "e.tagName === 'text' || e.querySelector('bdi') !== null)"))
        equal(f"{path} {place}: the console is silent", page.console, [])
        equal(f"{path} {place}: nothing outside the prefix", [u for u in page.urls if not u.startswith(base)], [])
    page.go(base + "html/flows.html?name=urls")
    page.wait("a hostile key can be chosen", "[...document.querySelectorAll('#flows button')].some(e => e.textContent.includes('<script>'))")
    page.value("[...document.querySelectorAll('#flows button')].find(e => e.textContent.includes('<script>')).click()")
    page.wait("and narrows", "document.querySelectorAll('#flows tbody tr').length === 1", 15)
    equal("its filter is understood", page.value("document.querySelector('#results .failure').textContent"), "")
    page.type("#search", "script")
    page.wait("search results have the name", "document.getElementById('search-results').innerText.includes('<script>')")
    check("as text", page.value(NO_MARKUP + " && !document.querySelector('header script')"))
    page.close()


def foreign_pages(server, proxy, browser):
    """A page of another site, in the browser of somebody who can reach the server, sends what needs no leave of the server."""
    proxy.prepared["/foreign"] = proxy.partial(b"{}")
    page = browser.page()
    page.go(proxy.base + "foreign")
    post = f"""fetch('http://127.0.0.1:{server.http}/flow/stolen/json', {{
        method: 'POST', mode: 'no-cors', body: '{{"keys":"ipsource","value":"bytes"}}'}}).then(answer => answer.type)"""
    equal("a foreign page can send", page.value(post), "opaque")
    equal("but defines nothing", server.ask("/flow/stolen/json").status, 404)
    proxy.prepared.clear()
    page.close()


def a_thousand_agents(server, browser, base):
    send_udp(server.sflow, (many(number, 1) for number in range(AGENT_COUNT)))
    wait_until("the agents are there", lambda: server.analyzer()["sFlowAgents"] >= AGENT_COUNT, 20)
    after_a_second(server)
    send_udp(server.sflow, (many(number, 2) for number in range(AGENT_COUNT)))
    page = browser.page()
    for path, ready in [("html/agents.html", "document.querySelectorAll('#agents tbody tr').length >= 200"),
                        ("html/metrics.html?metric=ifinutilization", "document.querySelectorAll('#rows tbody tr').length === 15"),
                        ("html/index.html", "document.querySelectorAll('#ports tbody tr').length === 10")]:
        page.go(base + path)
        page.wait(f"{path}: shows a thousand agents", ready, 20)
        page.value("""window.gaps = []; (() => { let last = performance.now();
            const tick = now => { window.gaps.push(now - last); last = now; requestAnimationFrame(tick); }; requestAnimationFrame(tick); })()""")
        page.pump(8)
        page.wait(f"{path}: draws on with a thousand agents", "window.gaps.length > 100", 60)
        gaps = sorted(page.value("window.gaps"))
        figure(f"frames_of_{path}", f"{len(gaps)}, slowest {gaps[-1]:.0f} ms, 99 % within {gaps[len(gaps) * 99 // 100]:.0f} ms")
        equal(f"{path}: the console is silent", page.console, [])
    page.go(base + "html/agents.html")
    page.wait("the rows are there", "document.querySelectorAll('#agents tbody tr').length >= 200", 20)
    page.type("#find", "leaf777")
    page.wait("one is found among a thousand", "document.querySelectorAll('#agents tbody tr').length === 1", 20)
    check("one is found among a thousand", page.value("location.search") == "?find=leaf777")
    page.close()


def cluster():
    """The answer of a coordinator after one of three workers has died."""
    def member(name, state, **more):
        return {"name": name, "role": "worker", "address": "127.0.0.1:1", "version": "0.1-1", "state": state, "lastSeenMs": 120, "primaryShards": 3,
                "replicaShards": 0, "load": {"datagramsPerSecond": 12.5, "samplesPerSecond": 80.0, "agents": 12, "queued": 0, "dropped": 0},
                "lagMs": 3, "epoch": 12, **more}

    return {"role": "coordinator", "name": "coordinator-1", "leader": "coordinator-1", "epoch": 12, "shards": 8, "replicas": 1, "missingShards": 2,
            "coordinators": [{"name": SCRIPT, "address": IMAGE, "state": "gone"}], "clusterName": IMAGE,
            "store": {"kind": "file", "address": IMAGE, "state": "available", "sinceMs": 5},
            "refusedNodes": [{"name": SCRIPT, "address": IMAGE, "reason": "other_cluster", "message": IMAGE, "persistent": True}],
            "warmingShards": 1, "frozen": False, "definitionsVersion": 7,
            "members": [member("worker-1", "up"), member("worker-2", "draining"), member(SCRIPT, "gone", error=IMAGE)],
            "handovers": [{"from": "worker-2", "to": "worker-1", "shards": 97, "sinceEpoch": 4}],
            "shardMap": [["worker-1"], ["worker-2"], [SCRIPT], [SCRIPT]] + [["worker-1"], ["worker-2"]] * 2}


def missing_shards(proxy, browser):
    proxy.prepared["/cluster/json"] = proxy.partial(json.dumps(cluster()).encode())
    page = browser.page()
    page.go(proxy.base + "html/cluster.html")
    page.wait("missing shards are told first", "document.getElementById('stage').textContent.includes('2 of 8 shards are missing')")
    page.wait("members have their states", "[...document.querySelectorAll('#members tbody tr')].some(r => r.textContent.includes('<script>') && r.textContent.includes('gone'))")
    check("the shard map is folded away", not page.value("document.getElementById('map').checkVisibility()"))
    page.value("document.querySelector('#internals summary').click()")
    check("handovers are shown", page.value("document.querySelector('#handovers tbody').textContent.includes('97')"))
    page.wait("the map counts what is missing", "document.getElementById('map').getAttribute('aria-label')?.includes('8 shards, 2 missing')")
    check("incomplete answers are told on every page", page.value("document.querySelector('p.notice[role=status]').textContent.includes('6 of 8 shards')"))
    page.value("document.getElementById('map').focus()")
    for _ in range(3):
        page.press("ArrowRight", 39)
    check("the map is read by keys", page.value("document.getElementById('map-reading').textContent").startswith("Shard 2: missing, last on <script>"))
    check("markup is shown as text", page.value(NO_MARKUP))
    page.go(proxy.base + "html/health.html")
    page.wait("the health page shows what is held", "document.getElementById('figures').textContent.includes('6/8')")
    equal("the console is silent", page.console, [])
    proxy.prepared.clear()
    page.close()


def test_empty_stages(browser):
    with serving("--sflow-port", "0") as server:
        page = browser.page()
        base = f"http://127.0.0.1:{server.http}/"
        page.go(base + "html/index.html")
        page.wait("without datagrams it says where to point an agent", "document.getElementById('stage').textContent.includes('No datagrams received yet')")
        send_udp(server.sflow, [b"\0\0\0\x09" + bytes(60)])
        page.wait("with NetFlow only it says so", "document.getElementById('stage').textContent.includes('none can be decoded')")
        send_udp(server.sflow, [many(1, 1)])
        page.wait("with counters only it says that sampling is off", "document.getElementById('stage').textContent.includes('sampling is disabled')")
        send_udp(server.sflow, [datagram("10.0.1.1", 2, url_sample(1, "u"))])
        page.wait("with all of it nothing is amiss", "document.getElementById('stage').textContent === ''")
        page.wait("top talkers need no definition", "document.querySelector('#talkers tbody').innerText.includes('10.0.0.1')", 20)
        equal("the console is silent", page.console, [])
        server.kill()
        page.wait("a server that went away is told", "document.querySelector('.health.bad')?.textContent.includes('cannot be reached')")
        check("and its last data is greyed out", page.value("getComputedStyle(document.querySelector('main')).filter") == "grayscale(1)")
        page.close()


@pytest.mark.budget(20)
def test_hostile_data(browser, server):
    proxy = PrefixProxy(server.http)
    names_are_text(server, browser, proxy.base)
    missing_shards(proxy, browser)
    foreign_pages(server, proxy, browser)
    a_thousand_agents(server, browser, proxy.base)
    proxy.shutdown()
    proxy.server_close()
    equal("SIGTERM ends the server with 0", server.terminate(), 0)
