"""The page Topology with many kinds of fabrics: tiers by role, rings and rows in their shape, and hundreds of nodes
that remain readable, on a screen and on a phone."""

import itertools

from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, Page, browsing

Link = tuple[str, str]
SWITCHES = [f"sw{number}" for number in range(1, 7)]


def between(lower: list[str], upper: list[str]) -> list[Link]:
    """All links between two tiers."""
    return [(a, b) for a in lower for b in upper]


def numbered(name: str, count: int) -> list[str]:
    return [f"{name}{number}" for number in range(1, count + 1)]


ROWS: dict[str, tuple[list[Link], list[list[str]]]] = {
    "as many leaves as spines": (
        between(["leaf1", "leaf2"], ["spine1", "spine2"]),
        [["spine1", "spine2"], ["leaf1", "leaf2"]],
    ),
    "fewer leaves than spines": (
        between(["leaf1", "leaf2"], numbered("spine", 4)),
        [numbered("spine", 4), ["leaf1", "leaf2"]],
    ),
    "three tiers, and a firewall without a role": (
        between(["tor1", "tor2"], ["agg1", "agg2"])
        + between(["agg1", "agg2"], ["core1"])
        + [("fw", "agg1"), ("tor1", "tor2")],
        [["core1"], ["agg1", "agg2"], ["fw", "tor1", "tor2"]],
    ),
    "four switches in a row": (list(itertools.pairwise(SWITCHES[:4])), [SWITCHES[:4]]),
    "a ring of four": (list(zip(SWITCHES[:4], SWITCHES[1:4] + SWITCHES[:1])), [["sw1", "sw2"], ["sw4", "sw3"]]),
    "a full mesh": ([(a, b) for a in SWITCHES for b in SWITCHES if a < b], [SWITCHES[:3], SWITCHES[3:]]),
    "two sides without names that tell": (between(SWITCHES[:3], SWITCHES[3:]), [SWITCHES[:3], SWITCHES[3:]]),
    "a hub": ([("sw1", other) for other in SWITCHES[1:]], [["sw1"], SWITCHES[1:]]),
}
PODS = range(1, 13)
LARGE: dict[str, list[Link]] = {
    "two hundred leaves below eight spines": between(numbered("leaf", 200), numbered("spine", 8)),
    "twelve pods below sixteen superspines": [
        link
        for pod in PODS
        for link in between(numbered(f"p{pod}-leaf", 16), numbered(f"p{pod}-spine", 4))
        + between(numbered(f"p{pod}-spine", 4), numbered("superspine", 16))
    ],
    "a row of a hundred": list(itertools.pairwise(numbered("sw", 100))),
}

# Returns a list of the faults in a drawing.
FAULTS = """(() => {
    const drawing = document.querySelector('svg.fabric'), whole = drawing.getBoundingClientRect(), faults = [];
    const inside = r => r.left >= whole.left - 1 && r.right <= whole.right + 1 && r.top >= whole.top - 1 && r.bottom <= whole.bottom + 1;
    for (const line of drawing.querySelectorAll('path.link')) if (!inside(line.getBoundingClientRect())) faults.push('cut off: ' + line.parentNode.textContent);
    const boxes = [...drawing.querySelectorAll('a.node')].map(a => ({name: a.querySelector('text').textContent, box: a.querySelector('rect').getBoundingClientRect(),
        text: a.querySelector('text').getBoundingClientRect()}));
    boxes.forEach(({name, box, text}, index) => {
        if (!inside(box)) faults.push('cut off: ' + name);
        if (text.width > box.width || text.height < 9) faults.push('not to be read: ' + name);
        for (const other of boxes.slice(index + 1)) {
            const width = Math.min(box.right, other.box.right) - Math.max(box.left, other.box.left);
            const height = Math.min(box.bottom, other.box.bottom) - Math.max(box.top, other.box.top);
            if (width > 2 && height > 2) faults.push(name + ' covers ' + other.name);
        }
    });
    return faults.slice(0, 10);
})()"""


def document(pairs: list[Link]) -> dict[str, dict[str, dict[str, str]]]:
    return {
        "links": {
            f"L{number}": {"node1": a, "port1": f"p{number}", "node2": b, "port2": f"q{number}"}
            for number, (a, b) in enumerate(pairs, 1)
        }
    }


def draw(server: Server, page: Page, pairs: list[Link]) -> None:
    nodes = {node for pair in pairs for node in pair}
    equal("the topology is taken", server.ask("/topology/json", "PUT", body=json.dumps(document(pairs))).status, 204)
    version = server.json("/topology/json")["version"]
    page.wait(
        "it is drawn",
        f"document.getElementById('document').dataset.version === '{version}'"
        f" && document.querySelectorAll('svg.fabric a.node').length === {len(nodes)}",
        20,
    )


def pods_are_apart(page: Page) -> None:
    """Discovery may miss some links, so the leaves of a pod need not have the same neighbours."""
    all_links = LARGE["twelve pods below sixteen superspines"]
    for pods, width in itertools.product([4, 12], [390, 1280]):
        names = tuple(f"p{pod}-" for pod in range(1, pods + 1))
        pairs = [pair for index, pair in enumerate(all_links) if pair[0].startswith(names) and index % 7]
        nodes = sorted({node for pair in pairs for node in pair})
        links = list(document(pairs)["links"].items())
        boxes = page.value(f"""import('./fabric-layout.js').then(({{layout}}) =>
            layout({json.dumps(nodes)}, {json.dumps(links)}, {width}).boxes.map(box => box.nodes))""")
        mixed = [box for box in boxes if len({node.rpartition("-")[0] for node in box}) > 1]
        equal(f"{pods} pods at {width} pixels: no stack has two pods", mixed, [])
        equal("and each node is in one stack", sorted(node for box in boxes for node in box), nodes)


def test_topology() -> None:
    if not CHROMIUM:
        return skip("drawings of topologies", MISSING)
    with serving("--sflow-port", "0") as server, browsing() as browser:
        page = browser.page()
        page.go(f"http://127.0.0.1:{server.http}/html/topology.html")
        for name, (pairs, rows) in ROWS.items():
            seen = page.value(f"""import('./components/fabric-tiers.js').then(({{neighboursOf, rowsOf}}) => {{
                const links = {json.dumps([{"node1": a, "node2": b} for a, b in pairs])};
                return rowsOf(neighboursOf([...new Set(links.flatMap(link => [link.node1, link.node2]))], links), 8); }})""")
            equal(f"{name}: rows", seen, rows)
        pods_are_apart(page)
        for name, pairs in [(name, pairs) for name, (pairs, _) in ROWS.items()] + list(LARGE.items()):
            draw(server, page, pairs)
            for width in (1280, 390):
                page.look(width)
                page.pump(0.2)
                equal(f"{name}: drawn whole and to be read at {width} pixels", page.value(FAULTS), [])
            page.look(1280)
            lines = page.value("document.querySelectorAll('path.link').length")
            check(f"{name}: no more lines than can be followed", 0 < lines < 150, lines)
        equal("the console is silent", page.console, [])
        page.close()
