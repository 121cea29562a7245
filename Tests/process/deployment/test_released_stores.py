"""This version opens the cluster stores of each release, and the definitions that it has exported."""

import json
import shutil

import pytest
from security.accounts import command
from weirtest import check, equal, wait_equal, weir
from weirtest.clusters import clustered
from weirtest.compatibility.harness import server_of
from weirtest.compatibility.stored import lasting_differences
from weirtest.compatibility.stores import LARGE_MAP, cluster_on_files, cluster_on_kubernetes, restored_kubernetes
from weirtest.release_catalog import RELEASES, release_of, releases_since

pytestmark = pytest.mark.timeout(300)

SECRETS = ["fake-bgp-password", "FAKE-SECRET", "fake-bearer-key"]
# The page and the query of each view in former-pages.tar.xz, as this version has them.
MIGRATED_VIEWS = {
    "alerts": ("incidents", "from=-1d"),
    "threshold": ("settings", "metric=ifinutilization&above=80"),
    "events": ("incidents", "events=true&threshold=busy"),
    "timeline": ("incidents", "changes=true"),
    "link": ("port", "agent=10.0.0.1&ifindex=1"),
    "setup": ("health", ""),
    "flows": ("flows", "keys=source&from=-1h"),
}


def each_of(releases):
    return pytest.mark.parametrize("release", releases, ids=lambda release: release.name)


@pytest.fixture
def expected(release, directory):
    """Unpacks the stores, and returns the release's responses."""
    shutil.unpack_archive(release.folder / "stores.tar.xz", directory)
    return json.loads((release.folder / "stores-answers.json").read_text())


def check_definitions(what, server, expected):
    responses = expected["definitions"] | {"/map/large/json": LARGE_MAP}
    equal(f"{what}: definitions that differ", lasting_differences(server, responses), [])


def change_definitions(server):
    """The definitions are then stored in this version's form."""
    wait_equal("a change", lambda: server.ask("/flow/new/json", "PUT", body='{"value":"bytes"}').status, 204, 30)


def check_secrets(release, store):
    """Only an export shows them. They are those of the release's data directory."""
    exported = json.loads(command("coordinator", "--store", store, "--export-definitions").stdout)
    for section, member in ("neighbors", "password"), ("notifications", "url"), ("notifications", "key"):
        file = release.folder / f"data/{section}.json"
        if file.exists():
            for name, definition in json.loads(file.read_text())[section].items():
                equal(f"the {member} of {name}", exported[section][name].get(member), definition.get(member))


@each_of(RELEASES)
def test_file_store(release, expected, directory):
    check_secrets(release, f"file:{directory}/store")
    for when in "at the start", "after a restart":
        with cluster_on_files(release, directory, directory / "next.pcap") as cluster:
            check_definitions(when, cluster.front, expected)
            if when == "at the start":
                equal("history and records that differ", lasting_differences(cluster.front, expected["traffic"]), [])
                change_definitions(cluster.front)
    check_secrets(release, f"file:{directory}/store")


@each_of(RELEASES)
def test_kubernetes_store(release, expected, directory):
    with restored_kubernetes(directory) as api:

        def revealed():
            return [secret for secret in SECRETS if api.reveals(secret)]

        # The stores of 0.1 have no secrets.
        equal("whether the release has stored secrets in clear text", bool(revealed()), release.version == (0, 2))
        check_secrets(release, "kubernetes")
        with cluster_on_kubernetes() as cluster:
            check_definitions("the leader", cluster.front, expected)
            wait_equal("no ConfigMap has a secret, although no definition has changed", revealed, [], 40)
            change_definitions(cluster.front)
            check_definitions("a follower", cluster.add_coordinator("coordinator-2"), expected)
        with cluster_on_kubernetes() as cluster:
            check_definitions("after a restart", cluster.front, expected)
        check_secrets(release, "kubernetes")
        [secret] = api.objects("Secret")
        equal("the Secret retains its labels", secret["metadata"]["labels"], {"owner": "helm"})


@each_of(RELEASES)
def test_data_directory(release, expected, directory):
    for when in "at the start", "after a restart":
        with server_of(weir(), "--data-dir", directory / "data") as server:
            check_definitions(when, server, expected)
            change_definitions(server)


@each_of(releases_since((0, 2)))
def test_export(release, expected, directory):
    export = directory / "export.json"
    if (0, 3) <= release.version <= (0, 7):
        check("it has the stored form of a route limit", "weir:maxRoutes" in export.read_text())
    if release.version == (0, 6):
        check("it has the stored form of tunnels", "weir:members=" in export.read_text())
    with server_of(weir(), "--define", export) as server:
        check_definitions("--define", server, expected)


@pytest.mark.parametrize("storage", ["data", "store"])
def test_views_of_former_pages(storage, directory):
    def check_views(when, server):
        def views():
            return {view["name"]: (view["page"], view["query"]) for view in server.json("/views/json")["views"]}

        wait_equal(f"the views {when}", views, MIGRATED_VIEWS, 30)
        equal("a view retains its description", server.json("/view/setup/json")["description"], "On setup")

    shutil.unpack_archive(release_of((0, 3)).folder / "former-pages.tar.xz", directory)
    for when in "at the start", "after a restart":
        if storage == "data":
            with server_of(weir(), "--data-dir", directory / "data") as server:
                check_views(when, server)
        else:
            with clustered(workers=0, store=f"file:{directory}/store") as cluster:
                check_views(when, cluster.front)
                cluster.front.terminate()
