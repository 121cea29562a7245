"""A network with known traffic per customer, and the everyday operations that change it.

A rule gives each port the customer of the first letter of its name. The members of a LAG inherit it.
"""

import collections
import dataclasses
import itertools
import struct

from weirtest import CAPTURE_START, counters_sample, datagram, framed, generic_interface, host_description, port_name
from weirtest.traffic import packet_sample

LETTERS = "abc"
SPEED = 10**10
# Seconds from the start of a capture to midnight.
MIDNIGHT = -CAPTURE_START % 86_400
ETHERNET, LAG, VIRTUAL = 6, 161, 53


@dataclasses.dataclass(eq=False)
class Port:
    name: str
    type: int = ETHERNET
    octets: int = 0
    lag: "Port | None" = None


@dataclasses.dataclass(eq=False)
class Switch:
    address: str
    name: str
    boot: int
    ports: dict
    sequence: int = 0
    # Its datagrams are lost until this second.
    unreachable: int = 0


class Customers:
    def __init__(self, random, polling):
        self.random, self.polling, self.now = random, polling, MIDNIGHT
        self.numbers = itertools.count(1)
        self.owners = {letter: f"{letter}-corp" for letter in LETTERS}
        self.rule_names = {letter: letter for letter in LETTERS}
        self.switches = [self.new_switch() for _ in range(3)]
        self.bytes = collections.Counter()
        self.sent, self.requests = [], []
        self.poll()

    def rule(self, letter):
        return {"switches": ["edge*"], "ports": [f"{letter}-*"], "labels": {"customer": self.owners[letter]}}

    def name(self, letter=None):
        return f"{letter or self.random.choice(LETTERS)}-{next(self.numbers)}"

    def new_switch(self):
        number = next(self.numbers)
        kinds = itertools.product(LETTERS, [ETHERNET, ETHERNET, VIRTUAL])
        ports = {index: Port(self.name(letter), kind) for index, (letter, kind) in enumerate(kinds, 1)}
        # By these it is a switch, and not a server.
        ports |= {index: Port(f"swp{index}") for index in range(20, 25)}
        return Switch(f"10.0.{number // 250}.{number % 250 + 1}", f"edge{number}", self.now, ports)

    # Traffic

    def run(self, seconds):
        for _ in range(seconds // self.polling):
            self.now += self.polling
            self.poll(has_traffic=True)

    def poll(self, has_traffic=False):
        for switch in self.switches:
            self.send(switch, self.forward(switch) if has_traffic else [])

    def forward(self, switch):
        samples = []
        for index, port in switch.ports.items():
            owner = self.owners.get((port.lag or port).name[0])
            if owner and port.type != LAG:
                packets = self.polling * self.random.randint(50_000, 100_000)
                port.octets += 1000 * packets
                self.bytes[owner] += 1000 * packets
                host = bytes([10, 9, 0, index % 250])
                samples.append(packet_sample(switch.sequence + 1, host, host[::-1], at=index, ports=(index, 20)))
        return samples

    def send(self, switch, samples, delay=0):
        switch.sequence += 1
        samples.append(counters_sample(switch.sequence, 2, 1, host_description(switch.name)))
        samples += [counters_sample(switch.sequence, 0, index, *self.records(switch, index)) for index in switch.ports]
        time = self.now + delay
        if time >= switch.unreachable:
            data = datagram(switch.address, switch.sequence, *samples, uptime=1000 * (time - switch.boot) + 1)
            self.sent.append((time, switch.address, data))

    def records(self, switch, index):
        port = switch.ports[index]
        # The counters of a LAG are sums, so they jump when its members change.
        cables = [one for one in switch.ports.values() if one.lag is port] or [port]
        octets = sum(one.octets for one in cables)
        counters = bytearray(generic_interface(index, SPEED * len(cables), octets, octets // 2))
        struct.pack_into(">I", counters, 12, port.type)
        lags = [number for number, one in switch.ports.items() if one is port.lag]
        memberships = [framed(7, bytes(16) + struct.pack(">I4B", lag, *[0x3D] * 4) + bytes(32)) for lag in lags]
        return bytes(counters), port_name(port.name), *memberships

    # Operations

    def operate(self, operation):
        """Agents report a change at once, as Host sFlow does."""
        position = self.random.randrange(len(self.switches))
        operation(self, self.switches[position])
        self.send(self.switches[position], [], delay=2)

    def pick(self, switch, kind):
        """The ifIndex of a customer's port, which is added if there is none."""
        found = [index for index, one in switch.ports.items() if one.type == kind and one.name[0] in LETTERS]
        return self.random.choice(found) if found else self.add(switch, kind)

    def add(self, switch, kind):
        index = 100 + next(self.numbers)
        switch.ports[index] = Port(self.name(), kind)
        return index

    def reassign_port(self, switch):
        switch.ports[self.pick(switch, ETHERNET)].name = self.name()

    def rename_switch(self, switch):
        switch.name = f"edge{next(self.numbers)}"

    def replace_vm(self, switch):
        del switch.ports[self.pick(switch, VIRTUAL)]
        self.add(switch, VIRTUAL)

    def join_lag(self, switch):
        port = switch.ports[self.pick(switch, ETHERNET)]
        port.name, port.lag = self.name("member"), switch.ports[self.pick(switch, LAG)]

    def dissolve_lags(self, switch):
        switch.ports = {index: port for index, port in switch.ports.items() if port.type != LAG}
        for port in switch.ports.values():
            if port.lag:
                port.name, port.lag = self.name(), None

    def reboot(self, switch):
        switch.boot, switch.sequence = self.now + 1, 0
        for port in switch.ports.values():
            port.octets = 0

    def renumber(self, switch):
        self.reboot(switch)
        switch.ports = dict(zip(self.random.sample(list(switch.ports), len(switch.ports)), switch.ports.values()))

    def replace_switch(self, switch):
        self.switches[self.switches.index(switch)] = self.new_switch()
        self.requests.append((f"/inventory/switch/{switch.address}/json", "DELETE", None))

    def change_rule(self):
        letter = self.random.choice(LETTERS)
        self.owners[letter] = f"{letter}-corp{next(self.numbers)}"
        self.requests.append((f"/label/{self.rule_names[letter]}/json", "PUT", self.rule(letter)))

    def rename_rules(self):
        self.rule_names = {letter: f"rule{next(self.numbers)}" for letter in LETTERS}
        document = {"labels": {name: self.rule(letter) for letter, name in self.rule_names.items()}}
        self.requests.append(("/definitions/json?prune=true", "PUT", document))

    def hand_over_by_new_rule(self):
        self.owners[LETTERS[0]] = f"successor{next(self.numbers)}"
        self.rename_rules()

    def add_wrong_rule(self):
        """It is added as in the console, and corrected at once."""
        path = f"/label/wrong{next(self.numbers)}/json"
        for ports in f"{LETTERS[0]}-*", "unused":
            rule = {"switches": ["edge*"], "ports": [ports], "labels": {"customer": "wrong"}}
            self.requests.append((path, "PUT", rule))

    OPERATIONS = (
        reassign_port,
        rename_switch,
        replace_vm,
        join_lag,
        join_lag,
        join_lag,
        dissolve_lags,
        reboot,
        renumber,
        replace_switch,
    )
