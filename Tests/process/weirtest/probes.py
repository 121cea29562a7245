"""Two live switches whose links appear on demand, which shows how long their discovery takes."""

import itertools
import threading
import time

from weirtest import send_udp
from weirtest.switches import Network

SWITCHES = ("probe1", "probe2")
PORTS = range(1, 65)
PORTS_PER_POLL = 8
SAMPLES_PER_LINK = 4


class Probes:
    def __init__(self, sflow_port: int, polling_seconds: int) -> None:
        self.sflow_port = sflow_port
        self.network = Network()
        self.network.agents = {name: f"192.0.2.{number}" for number, name in enumerate(SWITCHES, 1)}
        self.start = time.monotonic()
        self.lock = threading.Lock()
        self.closed = threading.Event()
        threading.Thread(target=self.poll, args=[polling_seconds], daemon=True).start()

    def poll(self, interval: int) -> None:
        """Spreads the ports over the interval, as the simulated switches do."""
        groups = [PORTS[first : first + PORTS_PER_POLL] for first in range(0, len(PORTS), PORTS_PER_POLL)]
        for ports in itertools.cycle(groups):
            if self.closed.wait(interval / len(groups)):
                return
            with self.lock:
                seconds = time.monotonic() - self.start
                for name in SWITCHES:
                    self.network.describe(seconds, name)
                    for port in ports:
                        self.network.poll(seconds, name, port)
                self.flush()

    def show_link(self, port: int) -> None:
        with self.lock:
            times = [time.monotonic() - self.start] * SAMPLES_PER_LINK
            macs = (0xFF_0000_0100 + port, 0xFF_0000_0200 + port)
            self.network.cable(*((name, port) for name in SWITCHES), macs, times=times)
            self.flush()

    def flush(self) -> None:
        send_udp(self.sflow_port, [data for _, _, data in self.network.datagrams()])
        self.network.samples.clear()

    def close(self) -> None:
        self.closed.set()
