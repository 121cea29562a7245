"""Ports for programs that cannot choose their own."""

import atexit
import contextlib
import random
import socket

# Below the ephemeral range, where a connection of another test could take a port before its program has started.
CANDIDATES = range(20_000, 30_000)


def free_port(address: str = "127.0.0.1") -> int:
    """No other test gets the same one while this process runs."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    for port in random.SystemRandom().sample(CANDIDATES, 100):
        with contextlib.suppress(OSError), socket.socket(family) as probe, contextlib.ExitStack() as stack:
            lock = stack.enter_context(socket.socket(socket.AF_UNIX))
            lock.bind(f"\0weir-test-port-{port}")
            probe.bind((address, port))
            atexit.register(stack.pop_all().close)
            return port
    raise OSError(f"no free port at {address}")
