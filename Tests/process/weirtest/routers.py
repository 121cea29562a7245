"""Real BGP routers on loopback addresses, as Debian has them: GoBGP, FRR, BIRD and ExaBGP. Each connects to a Weir at
127.0.0.1 and says what it has been told; Tests/run.sh unpacks their programs."""

import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

from weirtest.ports import free_port

WEIR_AS = 65000
FAMILIES = ("ipv4", "ipv6", "flowspec", "flowspec6")


def library_path(program):
    """Of a program that is unpacked, not installed."""
    root = pathlib.Path(program).resolve().parents[3]
    return str(root / "usr/lib/x86_64-linux-gnu/frr")


class Router:
    """A daemon that connects to Weir, or waits for it to connect when `weir_port` is None."""

    name, program, system, families = "", "", WEIR_AS, FAMILIES

    def __init__(self, directory, weir_port, password=None, system=None, second=None):
        self.directory = pathlib.Path(directory) / self.name
        self.directory.mkdir()
        # Its AS, and the address and port of a second Weir.
        self.system = system or self.system
        self.second = second
        self.weir_port = weir_port
        self.password = password
        self.port = free_port(self.address)
        self.process = None
        self.start()

    @classmethod
    def is_there(cls):
        return shutil.which(cls.program) is not None

    def definition(self, **more):
        """What Weir is told of it."""
        definition = {"address": self.address, "as": self.system, "localAs": WEIR_AS, **more}
        if self.weir_port is None:
            definition["port"] = self.port
        if self.password:
            definition.setdefault("password", self.password)
        return definition

    def start(self):
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(
                self.command(),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**os.environ, **self.environment()},
                cwd=self.directory,
            )

    def stop(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait(10)

    @property
    def weirs(self):
        """The address and port of each; no port where that one connects."""
        return [("127.0.0.1", self.weir_port), *([self.second] if self.second else [])]

    def rules(self) -> dict[str, str]:
        """What the router says of each rule, by the address that the rule is for."""
        raise NotImplementedError

    def environment(self):
        return {}

    def log(self):
        return (self.directory / "log").read_text(errors="replace")[-3000:]


class GoBGP(Router):
    """The one that knows all families and actions."""

    name, program, address = "gobgp", "gobgpd", "127.0.0.2"
    # For commands.
    commands = "127.0.0.2"

    def __init__(self, directory, weir_port, near=False, **options):
        # Whether it takes Weir's segments only from the same link.
        self.near = near
        super().__init__(directory, weir_port, **options)

    def command(self):
        families = "\n".join(
            f'[[neighbors.afi-safis]]\n[neighbors.afi-safis.config]\nafi-safi-name = "{family}"\n'
            "[neighbors.afi-safis.mp-graceful-restart.config]\nenabled = true"
            for family in ("ipv4-unicast", "ipv6-unicast", "ipv4-flowspec", "ipv6-flowspec")
        )
        self.api = free_port(self.commands)
        neighbors = "\n".join(
            f"""
[[neighbors]]
[neighbors.config]
neighbor-address = "{address}"
peer-as = {WEIR_AS}
{f'auth-password = "{self.password}"' if self.password else ""}
[neighbors.transport.config]
local-address = "{self.address}"
remote-port = {port or 1}
passive-mode = {"false" if port else "true"}
[neighbors.timers.config]
connect-retry = 1
idle-hold-time-after-reset = 1
[neighbors.ttl-security.config]
enabled = {"true" if self.near else "false"}
ttl-min = 255
[neighbors.graceful-restart.config]
enabled = true
restart-time = 60
{families}"""
            for address, port in self.weirs
        )
        config = self.directory / "gobgpd.toml"
        config.write_text(f"""
[global.config]
as = {self.system}
router-id = "10.0.0.2"
port = {self.port}
local-address-list = ["{self.address}"]
{neighbors}
""")
        return ["gobgpd", "-t", "toml", "-f", config, "--api-hosts", f"{self.commands}:{self.api}"]

    def ask(self, *words):
        answer = subprocess.run(
            ["gobgp", "-u", self.commands, "-p", str(self.api), "-j", *words],
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        return (
            json.loads(answer.stdout) if answer.returncode == 0 and answer.stdout.strip().startswith(("{", "[")) else {}
        )

    def routes(self, family="ipv4"):
        """Attributes by type, by prefix or rule as GoBGP writes it."""
        table = self.ask(
            "global", "rib", "-a", {"flowspec": "ipv4-flowspec", "flowspec6": "ipv6-flowspec"}.get(family, family)
        )
        return {prefix: {entry["type"]: entry for entry in paths[0]["attrs"]} for prefix, paths in table.items()}

    def knows(self):
        return {prefix for family in FAMILIES for prefix in self.routes(family)}

    def rules(self):
        found = {**self.routes("flowspec"), **self.routes("flowspec6")}
        return {
            re.search(r"destination: ([^/]*)", rule)[1]: f"{rule} {json.dumps(attributes)}"
            for rule, attributes in found.items()
        }


class GoBGP6(GoBGP):
    """Over IPv6."""

    address = "::1"
    weirs = property(lambda self: [("::1", self.weir_port)])


class BIRD(Router):
    """Outside of the AS."""

    name, program, address, system = "bird", "bird", "127.0.0.4", 65004

    def command(self):
        config = self.directory / "bird.conf"
        channels = "\n".join(
            f"{family} {{ import all; export none; }};" for family in ("ipv4", "ipv6", "flow4", "flow6")
        )
        sessions = "".join(
            f"""
protocol bgp weir{number} {{
  local {self.address} port {self.port} as {self.system};
  neighbor {address} port {port or 1} as {WEIR_AS};
  multihop;
  {"passive;" if self.weir_port is None else ""}
  {f'password "{self.password}";' if self.password else ""}
  connect delay time 1;
  connect retry time 1;
  error wait time 1, 2;
  graceful restart on;
  {channels}
}}
"""
            for number, (address, port) in enumerate(self.weirs)
        )
        config.write_text(f"""
router id 10.0.0.4;
protocol device {{}}
flow4 table flowtab4;
flow6 table flowtab6;
{sessions}""")
        return ["bird", "-f", "-c", config, "-s", self.directory / "ctl"]

    def ask(self, *words):
        return subprocess.run(
            ["birdc", "-s", self.directory / "ctl", *words], capture_output=True, text=True, timeout=60, check=False
        ).stdout

    def shown(self):
        """All that it has been told, as text."""
        return self.ask("show", "route", "all")

    def rules(self):
        return {
            re.search(r"dst ([^/]*)", rule)[1]: rule
            for rule in re.split(r"^(?=flow[46] )", self.shown(), flags=re.M)[1:]
        }

    def knows(self):
        """Prefixes, and rules as BIRD writes them."""
        return set(re.findall(r"^([\da-f:.]+/\d+|flow[46] \{.*?\}) ", self.shown(), re.M))


class FRR(Router):
    """Outside of the AS; it takes FlowSpec of IPv4 alone."""

    name, program, address, system = "frr", "bgpd", "127.0.0.3", 65003
    families = ("ipv4", "ipv6", "flowspec")

    def command(self):
        config = self.directory / "bgpd.conf"
        active = "\n".join(
            f" address-family {family}\n  neighbor {address} activate\n exit-address-family"
            for family in ("ipv4 unicast", "ipv6 unicast", "ipv4 flowspec")
            for address, _ in self.weirs
        )
        neighbors = "".join(
            f"""
 neighbor {address} remote-as {WEIR_AS}
 neighbor {address} port {port or 1}
 neighbor {address} update-source {self.address}
 neighbor {address} disable-connected-check
 neighbor {address} timers connect 1
{f" neighbor {address} passive" if port is None else ""}
{f" neighbor {address} password {self.password}" if self.password else ""}"""
            for address, port in self.weirs
        )
        config.write_text(f"""
router bgp {self.system}
 bgp router-id 10.0.0.3
 no bgp ebgp-requires-policy
 no bgp default ipv4-unicast
 bgp graceful-restart
{neighbors}
{active}
""")
        return [
            "bgpd",
            "-f",
            config,
            "-Z",
            "-S",
            "-l",
            self.address,
            "-p",
            str(self.port),
            "-P",
            "0",
            "--vty_socket",
            self.directory,
            "-i",
            self.directory / "pid",
        ]

    def environment(self):
        return {"LD_LIBRARY_PATH": library_path(shutil.which("bgpd"))}

    def ask(self, command):
        """What `vtysh` would show; it speaks with the daemon like this."""
        with socket.socket(socket.AF_UNIX) as terminal:
            terminal.settimeout(60)
            terminal.connect(str(self.directory / "bgpd.vty"))
            for line in ("enable", command):
                terminal.sendall(line.encode() + b"\0")
                answer = b""
                while len(answer) < 4 or answer[-4:-1] != b"\0\0\0":
                    answer += terminal.recv(65536)
        return answer[:-4].decode()

    def awaits_connection(self):
        return json.loads(self.ask("show bgp neighbors json"))["127.0.0.1"]["bgpState"] == "Active"

    def rules(self):
        blocks = self.ask("show bgp ipv4 flowspec detail").split("BGP flowspec entry")[1:]
        return {re.search(r"Destination Address ([^/]*)", rule)[1]: rule for rule in blocks}

    def knows(self):
        found = set()
        for family in ("ipv4", "ipv6"):
            found |= set(json.loads(self.ask(f"show bgp {family} unicast json") or "{}").get("routes", {}))
        return found | {f"rule for {destination}" for destination in self.rules()}


class ExaBGP(Router):
    """Outside of the AS. It writes down every update that it gets."""

    name, program, address, system = "exabgp", "/usr/bin/python3", "127.0.0.5", 65005

    @classmethod
    def is_there(cls):
        found = (
            subprocess.run([cls.program, "-c", "import exabgp"], capture_output=True, check=False)
            if super().is_there()
            else None
        )
        return found is not None and found.returncode == 0

    def command(self):
        (self.directory / "write.py").write_text(
            f"import os\nos.set_blocking(0, True)\nout = open('{self.directory}/updates', 'ab', buffering=0)\n"
            "while data := os.read(0, 65536):\n    out.write(data)\n"
        )
        (self.directory / "updates").touch()
        config = self.directory / "exabgp.conf"
        config.write_text(f"""
process writing {{
    run /usr/bin/python3 {self.directory}/write.py;
    encoder json;
}}
neighbor 127.0.0.1 {{
    router-id 10.0.0.5;
    local-address {self.address};
    local-as {self.system};
    peer-as {WEIR_AS};
    {f"connect {self.weir_port};" if self.weir_port else f"passive true; listen {self.port};"}
    {f'md5-password "{self.password}";' if self.password else ""}
    family {{
        ipv4 unicast;
        ipv6 unicast;
        ipv4 flow;
        ipv6 flow;
    }}
    api {{
        processes [ writing ];
        receive {{
            parsed;
            update;
        }}
    }}
}}
""")
        return [self.program, "-m", "exabgp", config]

    def environment(self):
        return {"exabgp.daemon.user": "root", "exabgp.api.cli": "false", "exabgp.tcp.attempts": "0"}

    def rules(self):
        found = {}
        for update in self.updates():
            for family, hops in update.get("announce", {}).items():
                for rule in itertools.chain(*hops.values()) if family.endswith("flow") else []:
                    words = f"{rule['string']} {json.dumps(update['attribute'])}"
                    found[re.search(r"destination-ipv[46] ([^/]*)", words)[1]] = words
        return found

    def updates(self):
        """The updates so far."""
        lines = (self.directory / "updates").read_text().splitlines()
        messages = [json.loads(line)["neighbor"]["message"] for line in lines]
        return [message["update"] for message in messages if "update" in message]
