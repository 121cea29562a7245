"""The attacks of the simulated fabric are seen as what they are, over IPv4 and IPv6, and soon: from captures, with the
truth that was written beside them."""

import datetime
import re

import pytest
from weirtest import *

pytestmark = pytest.mark.timeout(200)

NAMES = {"gre": "protocol-47"}
ATTACKS = [
    *(
        f"{kind}{version}"
        for kind in [
            "dns",
            "ntp",
            "cldap",
            "memcached",
            "ssdp",
            "udp",
            "syn",
            "synack",
            "ack",
            "icmp",
            "fragment",
            "gre",
        ]
        for version in ["", ":ipv6"]
    ),
    "ntp:carpet",
    "udp:ipv6:carpet",
]
PROTECTED = {"10.1.4.0/24": "10.1.4.0/24", "FD00:1:4::/64": "FD00:1:4::/48"}
# The simulated hosts have 1 Gbit/s, which is ordinary for these kinds elsewhere.
LIMITS = {kind: {"packets": 10_000} for kind in ["udp", "ack", "protocol-47"]}


def simulated(path, attack, seconds):
    """Writes a capture; returns the attack's target and the milliseconds of its begin."""
    done = subprocess.run(
        [weir(), "simulate", "--write", path, "--attack", attack, "--duration", str(seconds)],
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        raise AssertionError(done.stderr)
    truth = next(line for line in done.stdout.splitlines() if line.startswith("attack "))
    words = dict(word.split("=", 1) for word in truth.split()[1:])
    return words["target"], int(words["begin"])


def told(path, define):
    """What the log says of each attack."""
    arguments = ["--replay-pace", "fast", "--replay-end", "exit", "--define", define, "--http-port", "0"]
    with running("serve", "--replay", path, *arguments) as program:
        equal("the capture ends", program.wait_exit(60), 0)
        return [dict(re.findall(r"(\w+)=(\S+)", line)) for line in program.errors if line.endswith("Attack")]


def test_simulated_attacks():
    with temporary_directory() as directory:
        path, define = f"{directory}/attack.pcap", pathlib.Path(directory, "define.json")
        define.write_text(
            json.dumps({"protection": {"groups": {"rack": {"prefixes": list(PROTECTED.values())}}, "limits": LIMITS}})
        )
        for attack in ATTACKS:
            target, begin = simulated(path, attack, 14)
            kind = NAMES.get(attack.split(":")[0], attack.split(":")[0])
            found = told(path, define)
            expected = (kind, PROTECTED.get(target, target))
            seen = next((one for one in found if (one["kind"], one["target"]) == expected), None)
            check(f"{attack}: it is named", seen, found)
            if "carpet" not in attack:
                equal(f"{attack}: nothing else is told", len(found), 1)
            began = datetime.datetime.fromisoformat(seen["began"]).timestamp() * 1000
            # Half of it is at one port, and there are 40 samples a second of some kinds: a second is just enough.
            most = 4000 if "carpet" in attack else 1500
            check(f"{attack}: soon", 0 < began - begin <= most, began - begin)
            check(f"{attack}: with what would be done", seen["mitigation"].startswith(f"ddos_discard_{kind}_"), seen)
