"""Runs `weir definitions` against a server."""

from security.accounts import command
from weirtest import check


def run(server, action, text=None, *options):
    file = [] if text is None else ["-"]
    return command("definitions", action, *file, "--server", f"http://127.0.0.1:{server.http}", *options, stdin=text)


def apply(server, text, *options):
    done = run(server, "apply", text, *options)
    check("the apply succeeds", done.returncode == 0, done.stderr)
    return done.stdout
