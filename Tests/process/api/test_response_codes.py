"""Errors and warnings have codes, which the manual and /api-docs list."""

import json
import pathlib
import re

from weirtest import *
from weirtest.clusters import clustered

MANUAL = pathlib.Path(__file__).parents[3] / "deploy/docs/response-codes.md"


def warning_codes(response):
    return [json.loads(value) for value in response.headers.get_all("Weir-Warning", [])]


def test_the_manual_has_the_catalogue():
    with serving("--sflow-port", "0") as server:
        schemas = server.json("/api-docs")["components"]["schemas"]
    errors, warnings = MANUAL.read_text().split("\n## Errors\n")[1].split("\n## Warnings\n")
    for name, section in ("ErrorCode", errors), ("WarningCode", warnings):
        rows = re.findall(r"^\| `([a-z]+(?:_[a-z]+)*)` \|([^|]*)\|", section, re.MULTILINE)
        equal(f"each {name} is documented once", [code for code, _ in rows], schemas[name]["enum"])
        documented = {code: re.findall(r"`(\w+)`", parameters) for code, parameters in rows}
        equal(f"the parameters of each {name}", documented, schemas[name]["x-parameters"])


def test_errors():
    problem = "expected a value (use '' for the empty string)"
    expression = {"code": "invalid_expression", "member": "filter", "position": 11, "problem": problem}
    cases = [
        ("/nowhere", None, {"code": "unknown_endpoint"}),
        ("/flow/absent/json", None, {"code": "not_found"}),
        ("/version", "{}", {"code": "method_not_allowed"}),
        ("/history/flows/ALL/json?n=many", None, {"code": "invalid_parameter", "parameter": "n"}),
        ("/fabric/host/json", None, {"code": "missing_parameter", "parameter": "address"}),
        ("/history/flows/ALL/json?filter=ipprotocol%3D", None, expression),
        ("/flow/f/json", "{value:'bytes',filter:'ipprotocol='}", expression),
        ("/flow/f/json", "{value:", {"code": "invalid_json"}),
        ("/flow/f/json", "{value:'bytes',n:[]}", {"code": "invalid_definition", "member": "n"}),
    ]
    with serving("--sflow-port", "0") as server:
        for path, body, expected in cases:
            response = server.ask(path, "PUT" if body else "GET", body=body)
            equal(f"the code of {path} {body}", json.loads(response.headers["Weir-Error"]), expected)
            equal(f"the body of {path} {body}", list(response.json["error"]), ["status", "message"])
    with serving("--sflow-port", "0", "--history-memory", "0") as server:
        code = server.ask("/history/flows/ALL/json").headers["Weir-Error"]
        equal("a disabled history is no missing resource", json.loads(code), {"code": "history_disabled"})


def test_warnings():
    with serving("--sflow-port", "0") as server:
        unknown = [{"code": "unknown_parameter", "parameter": name} for name in ("zürich", "12")]
        equal("names stay as they are", warning_codes(server.get("/agents/json?z%C3%BCrich=1&12=1")), unknown)

        response = server.get("/history/flows/ALL/json?keys=country:ipsource")
        codes = warning_codes(response)
        equal("each text has a code", len(codes), len(response.headers.get_all("Warning")))
        check("the database is named", {"code": "missing_database", "database": "country"} in codes, codes)

        comparison = server.json("/history/compare/ALL/json")
        codes = [warning["code"] for warning in comparison["warningCodes"]]
        equal("so has each text in a body", len(codes), len(comparison["warnings"]))
        check("such as that of an empty history", "nothing_recorded" in codes, codes)


def test_a_follower_forwards_the_codes():
    with clustered(workers=1, coordinators=2, options=["--shards", 8]) as cluster:
        for coordinator in cluster.coordinators:
            wait_until("the leader responds", lambda one=coordinator: one.ask("/incidents/json").status == 200)
            codes = warning_codes(coordinator.get("/events/json?x=1"))
            equal("the warning has one code", codes.count({"code": "unknown_parameter", "parameter": "x"}), 1)
            errors = coordinator.ask("/incidents/json?severity=x").headers.get_all("Weir-Error")
            equal("and so has the error", errors, ['{"code":"invalid_parameter","parameter":"severity"}'])
