"""How the country and ASN databases are found, and the names of autonomous systems."""

import json
import pathlib
import re
import subprocess

from weirtest import Server, check, equal, serving, wait_equal, weir
from weirtest.clusters import clustered
from weirtest.geo import DATABASES, install


def paths(server: Server) -> dict[str, str]:
    state = server.json("/geo/json")
    return {name: state[name]["path"] for name in ("country", "asn") if name in state}


def test_without_databases(server: Server) -> None:
    equal("nothing is known", server.json("/geo/json?asn=64496"), {"names": {}})
    equal("that is no warning", [line for line in server.errors if "mmdb" in line], [])
    for text in "AS64496", "-1", "4294967296", "1.5", ",".join(["1"] * 501):
        equal(f"asn={text[:20]}", server.ask(f"/geo/json?asn={text}").status, 400)


def test_live_flows_without_a_database(server: Server) -> None:
    for name, keys, is_warned in ("countries", "country:ipsource", True), ("hosts", "ipsource", False):
        server.ask(f"/flow/{name}/json", "PUT", body=json.dumps({"keys": keys, "value": "bytes"}))
        warning = server.get(f"/activeflows/ALL/{name}/json").headers.get("warning", "")
        equal(name, "no country database is loaded" in warning, is_warned)


def test_files_of_geoipupdate(directory: pathlib.Path) -> None:
    folder = install(directory, {"GeoLite2-ASN": "asn", "GeoLite2-City": "combined", "GeoLite2-Country": "country"})
    with serving("--sflow-port", "0") as server:
        expected = {"country": f"{folder}/GeoLite2-Country.mmdb", "asn": f"{folder}/GeoLite2-ASN.mmdb"}
        equal("the smaller edition is preferred", paths(server), expected)
        state = server.json("/geo/json?asn=64496,4200000000,64500&asn=1")
        equal("the version", (state["asn"]["type"], state["asn"]["built"]), ("Synthetic-ASN", 1_750_000_000_000))
        equal("the names", state["names"], {"64496": "Example Transit", "4200000000": "Réseau d'exemple"})


def test_settings_win(directory: pathlib.Path) -> None:
    install(directory)
    combined = DATABASES / "combined.mmdb"
    with serving("--sflow-port", "0", "--geo-asn", combined, "--geo-country", directory / "absent.mmdb") as server:
        equal("also one whose file is missing", paths(server), {"asn": str(combined)})
        equal("names in IPinfo's schema", server.json("/geo/json?asn=64511")["names"], {"64511": "Example Six"})


def test_damaged_file_is_a_warning(directory: pathlib.Path) -> None:
    (install(directory) / "GeoLite2-ASN.mmdb").write_bytes(b"<html>")
    done = subprocess.run([weir(), "serve", "--check"], capture_output=True, text=True, timeout=60, check=False)
    equal("the check passes", done.returncode, 0)
    check("and names the file", "GeoLite2-ASN.mmdb" in done.stderr, done.stderr)


def test_worker_without_a_database() -> None:
    country, asn = ("--geo-country", DATABASES / "country.mmdb"), ("--geo-asn", DATABASES / "asn.mmdb")
    with clustered(workers=0, options=[*country, *asn]) as cluster:
        cluster.add_worker("complete", *country, *asn)
        cluster.add_worker("partial", *asn)
        cluster.wait_map(2)

        def workers(key: str) -> list[str]:
            response = cluster.front.ask(f"/history/flows/ALL/json?keys={key}:ipsource")
            return re.findall(r"no \w+ database is loaded on worker [^;]+", response.headers.get("warning", ""))

        wait_equal("countries", lambda: workers("country"), ["no country database is loaded on worker partial"], 20)
        equal("autonomous systems", workers("asn"), [])
