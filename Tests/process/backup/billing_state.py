"""The usage and definitions that a restored backup must reproduce."""

import random

from alerts.support import put
from weirtest import CAPTURE_START, check, wait_equal
from weirtest.billing import HOUR, QUERIES, differences
from weirtest.customers import LETTERS, MIDNIGHT, Customers
from weirtest.leaves import between

INTERVAL = between(MIDNIGHT + 600, MIDNIGHT + 2 * HOUR + 1500)
STATE = ["/label/json", "/notification/json", "/flow/json", "/workloads/json", "/views/json"]


def traffic():
    """Two hours that are stored as usage, and the beginning of one that is not."""
    network = Customers(random.Random(1), polling=60)
    # Enough for each worker to have some.
    network.switches += [network.new_switch() for _ in range(5)]
    network.run(MIDNIGHT + 2 * HOUR + 1800 - network.now)
    return network


def configure(node, network):
    for letter in LETTERS:
        put(node, f"/label/{letter}/json", **network.rule(letter))
    put(node, "/notification/noc/json", url="http://127.0.0.1:1/s3cret", problems=False)
    put(node, "/flow/pairs/json", keys="ipsource", value="bytes")
    # Only the dated facts say to whom these ports belonged before.
    rule = network.rule(LETTERS[0]) | {"labels": {"customer": "successor"}}
    put(node, f"/label/{LETTERS[0]}/json?from={1000 * (CAPTURE_START + MIDNIGHT + HOUR)}", **rule)


def observe(node):
    bills = {query: node.json(f"/history/usage/ALL/json?{query}&{INTERVAL}")["rows"] for query in QUERIES}
    stored = {path: node.json(path) for path in STATE}
    for rule in stored["/label/json"].values():
        # The ports that it matches now.
        del rule["state"]
    return bills | stored


def observe_original(node):
    observed = observe(node)
    customers = {row["labels"]["customer"]: row["in"]["bytes"] for row in observed[QUERIES[-1]]}
    check("both owners of the ports have a bill", len(customers) > len(LETTERS) and all(customers.values()), customers)
    return observed


def expect(node, original):
    wait_equal("bills and state", lambda: differences(observe(node), original), [], 30)
