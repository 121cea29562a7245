"""Runs `weir doctor` and checks its output."""

from weirtest import check, running


def doctor(server, *arguments):
    """Exit status, and the output on one line."""
    with running("doctor", *arguments, "--server", f"http://127.0.0.1:{server}") as program:
        status = program.wait_exit(30)
        return status, " ".join(" ".join(program.output).split())


def told(what, seen, status, *words):
    check(f"{what}: ends with {status}", seen[0] == status, seen)
    for word in words:
        check(f"{what}: says '{word}'", word in seen[1], seen)
