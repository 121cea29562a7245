"""Installs a real NetBox with PostgreSQL and Redis in the cache, and runs it on loopback."""

import contextlib
import os
import pathlib
import secrets
import socket
import subprocess
import time
from collections.abc import Iterator

VERSION = "4.7.3"
CACHE = pathlib.Path.home() / f".cache/weir/netbox-{VERSION}"
PROGRAMS = CACHE / "environment/bin"
EMPTY_DATABASE = CACHE / "empty.sql"
START_SECONDS = 600
# PostgreSQL refuses to run as root.
UNPRIVILEGED = ["unshare", "--map-user=1", "--map-group=1"] if os.getuid() == 0 else []

Word = str | pathlib.Path


def run(*command: Word) -> None:
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def install() -> None:
    if (PROGRAMS / "netbox").exists():
        return
    print(f"Installing NetBox in {CACHE}", flush=True)
    packages = ["python=3.12", "pip", "postgresql", "redis-server"]
    run("micromamba", "create", "-y", "-p", PROGRAMS.parent, "-c", "conda-forge", *packages)
    run(PROGRAMS / "pip", "install", f"netbox=={VERSION}")


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


@contextlib.contextmanager
def daemon(log: pathlib.Path, ready: str, *command: Word) -> Iterator[None]:
    """Runs a program, and waits until its log contains `ready`."""
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output, cwd=log.parent) as process:
        try:
            deadline = time.monotonic() + START_SECONDS
            while ready not in log.read_text():
                if process.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"{log.stem} did not start:\n{log.read_text()}")
                time.sleep(0.2)
            yield
        finally:
            process.terminate()


def configure(root: pathlib.Path, redis_port: int) -> None:
    redis = {"HOST": "127.0.0.1", "PORT": redis_port}
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "netbox", "HOST": str(root)}
    settings = {
        "ALLOWED_HOSTS": ["127.0.0.1"],
        "DATABASES": {"default": database},
        "REDIS": {"tasks": redis | {"DATABASE": 0}, "caching": redis | {"DATABASE": 1}},
        "SECRET_KEY": secrets.token_hex(32),
        "API_TOKEN_PEPPERS": {1: secrets.token_hex(32)},
        "ISOLATED_DEPLOYMENT": True,
        "CENSUS_REPORTING_ENABLED": False,
        # So that a few objects need several pages.
        "MAX_PAGE_SIZE": 3,
    }
    run(PROGRAMS / "netbox", "setup", "--target", root)
    (root / "conf/configuration.py").write_text("".join(f"{name} = {value!r}\n" for name, value in settings.items()))


def create_tables(root: pathlib.Path) -> None:
    connection: list[Word] = ["-h", root, "-U", "netbox", "-d", "postgres"]
    if EMPTY_DATABASE.exists():
        run(PROGRAMS / "psql", *connection, "-v", "ON_ERROR_STOP=1", "-f", EMPTY_DATABASE)
        return
    print("Creating NetBox's database, which takes about eight minutes once", flush=True)
    run(PROGRAMS / "netbox", "migrate")
    partial = EMPTY_DATABASE.with_suffix(".partial")
    run(PROGRAMS / "pg_dump", *connection, "-f", partial)
    partial.rename(EMPTY_DATABASE)


@contextlib.contextmanager
def databases(root: pathlib.Path) -> Iterator[None]:
    """Runs PostgreSQL and Redis for an empty NetBox, with all files in `root`."""
    install()
    os.environ.update(NETBOX_ROOT=str(root), PYTHONUNBUFFERED="1")
    redis_port = free_port()
    configure(root, redis_port)
    run(*UNPRIVILEGED, PROGRAMS / "initdb", "-D", root / "data", "-U", "netbox", "-A", "trust", "-E", "UTF8", "-N")
    postgres: list[Word] = [*UNPRIVILEGED, PROGRAMS / "postgres", "-D", root / "data", "-k", root, "-h", "", "-F"]
    redis: list[Word] = [PROGRAMS / "redis-server", "--bind", "127.0.0.1", "--port", str(redis_port)]
    with daemon(root / "postgres.log", "ready to accept", *postgres), daemon(root / "redis.log", "Ready to", *redis):
        create_tables(root)
        yield
