"""Runs `weir backup`, `weir restore` and `weir promote`."""

import subprocess

from weirtest import check, weir

LOOPBACK = ["--sflow-port", 0, "--sflow-address", "127.0.0.1"]


def attempt(*arguments, stdin=b""):
    return subprocess.run([weir(), *map(str, arguments)], input=stdin, capture_output=True, timeout=120, check=False)


def succeed(*arguments, stdin=b""):
    done = attempt(*arguments, stdin=stdin)
    check(f"weir {arguments[0]} succeeds", done.returncode == 0, done.stderr)
    return done.stdout


def fail(cause, *arguments, stdin=b""):
    done = attempt(*arguments, stdin=stdin)
    check(f"weir {arguments[0]} fails: {cause}", done.returncode == 1 and cause.encode() in done.stderr, done)


def at(node):
    return ["--server", f"http://127.0.0.1:{node.http}"]


def files(directory):
    """The contents of all files except locks."""
    found = [path for path in directory.rglob("*") if path.is_file() and path.name != ".weir.lock"]
    return {str(path.relative_to(directory)): path.read_bytes() for path in found}
