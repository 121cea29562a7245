#!/usr/bin/env python3
"""Runs the NetBox tests against a real NetBox, and records the responses that they otherwise replay.

Usage: python3 Tests/Tools/NetBox/record_responses.py PATH/TO/weir
"""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from installation import PROGRAMS, daemon, databases, free_port
from populate import Inventory

TESTS = pathlib.Path(__file__).resolve().parents[2] / "process/api/test_netbox.py"
# Weir's token has only the permissions that the manual lists.
CREATE_TOKENS = """
from core.models import ObjectType
from users.models import ObjectPermission, Token, User
users = [User.objects.create(username="admin", is_superuser=True), User.objects.create(username="weir")]
permission = ObjectPermission.objects.create(name="weir", actions=["view"])
permission.object_types.set(ObjectType.objects.filter(model__in=["device", "interface", "prefix"]))
permission.users.add(users[1])
for user in users:
    token = Token.objects.create(user=user, write_enabled=user.is_superuser)
    print(f"nbt_{token.key}.{token.token}")
"""


@contextlib.contextmanager
def empty_netbox() -> Iterator[tuple[Inventory, str]]:
    """Yields an administrator's client, and the token for Weir."""
    with tempfile.TemporaryDirectory() as root, databases(pathlib.Path(root)):
        output = subprocess.check_output([PROGRAMS / "netbox", "shell", "-c", CREATE_TOKENS], text=True)
        admin_token, weir_token = output.split()[-2:]
        address = f"127.0.0.1:{free_port()}"
        log = pathlib.Path(root, "netbox.log")
        with daemon(log, address, PROGRAMS / "netbox", "runserver", "--noreload", "--skip-checks", address):
            yield Inventory(f"http://{address}", admin_token), weir_token


def main() -> int:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with empty_netbox() as (inventory, token):
        inventory.populate()
        variables = {"WEIR": os.path.abspath(sys.argv[1]), "REAL_NETBOX": inventory.url, "REAL_NETBOX_TOKEN": token}
        return subprocess.run(["pytest-3", "-s", TESTS], env=os.environ | variables, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
