"""Secrets on Kubernetes are encrypted, and each coordinator can read them. deployment/test_released_stores.py has
those that earlier releases have stored."""

import json

from alerts.support import hooks
from security.accounts import PASSWORD, add_token, add_user, bearer, command
from weirtest import equal, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.kubernetes import ENCRYPTION_KEY_SECRET, fake_kubernetes


def test_secrets_and_sessions(directory):
    users = directory / "users"
    admin = bearer(add_token(users, "admin", "admin"))
    add_user(users, "alice", "admin")
    with fake_kubernetes(directory) as api, hooks() as hook:
        api.create(ENCRYPTION_KEY_SECRET)
        # Large enough for chunks.
        destinations = {f"d{number}": {"url": hook.url(f"s3cret{'x' * 4000}"), "key": "s3cret"} for number in range(20)}
        with clustered(workers=0, store="kubernetes", options=["--users-file", users]) as cluster:
            leader, path, body = cluster.front, "/notification/json", json.dumps(destinations)
            wait_equal("they are stored", lambda: leader.ask(path, "PUT", admin, body).status, 204, 30)
            wait_equal("no ConfigMap has a secret", lambda: api.reveals("s3cret"), False, 40)
            wait_equal("there is no warning", lambda: leader.ask("/warnings/json", headers=admin).json, [])
            login = leader.ask("/login", "POST", body=json.dumps({"user": "alice", "password": PASSWORD}))
            session = {"Cookie": login.headers["set-cookie"].split(";")[0]}

            successor = cluster.add_coordinator("coordinator-2")
            wait_until("a follower has them", lambda: "d19" in successor.ask(path, headers=admin).json, 30)
            leader.terminate()
            wait_equal("a session survives", lambda: successor.ask("/session/json", headers=session).status, 200, 30)

        exported = json.loads(command("coordinator", "--store", "kubernetes", "--export-definitions").stdout)
        secrets = {name: {"url": one["url"], "key": one["key"]} for name, one in exported["notifications"].items()}
        equal("an export has the secrets", secrets, destinations)
