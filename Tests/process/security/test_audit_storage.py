"""The audit log survives restarts and failovers."""

from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.scripts import LOOPBACK

from security.accounts import leader_and_follower


def mute(server, name):
    wait_equal(
        f"PUT {name}", lambda: server.ask(f"/mute/{name}/json", "PUT", body='{"switches":"leaf1"}').status, 204, 30
    )


def check_continues(server, before):
    mute(server, "later")
    answer = server.ask("/audit/json")
    latest, *others = answer.json
    equal("the entries are unchanged", [entry for entry in others if entry["path"] != latest["path"]], before)
    check("IDs increase", latest["path"] == "/mute/later/json" and latest["id"] > before[0]["id"], latest)
    check("the log begins before the restart", int(answer.headers["weir-audit-since"]) <= before[-1]["timestamp"])
    equal(
        "the mutes are stored too",
        server.json("/mute/json"),
        {name: {"switches": ["leaf1"]} for name in ["first", "later"]},
    )


def test_restart_after_a_crash(directory):
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        mute(server, "first")
        before = server.json("/audit/json")
        wait_until("the entry is stored", lambda: "/mute/first/json" in (directory / "audit-0.json").read_text())
        server.process.kill()
    equal("only the owner may read it", (directory / "audit-0.json").stat().st_mode & 0o777, 0o600)
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        check_continues(server, before)
        equal("the server stops", server.terminate(), 0)
    check("and stores its last entry", "/mute/later/json" in (directory / "audit-0.json").read_text())


def test_failover():
    with clustered(workers=0, coordinators=2, options=["--http-hostname", "127.0.0.1"]) as cluster:
        leader, follower = leader_and_follower(cluster, {})
        mute(follower, "first")
        before = follower.json("/audit/json")
        equal("the leader stops", leader.terminate(), 0)
        check_continues(follower, before)
