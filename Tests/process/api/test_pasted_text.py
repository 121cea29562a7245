"""Files and request bodies as people save and paste them."""

from security.accounts import command
from weirtest import *
from weirtest.scripts import LOOPBACK

TOKEN = "0123456789abcdef" * 2
LINK = '"l1": {"node1": "leaf", "port1": "swp%d", "node2": "spine", "port2": "swp%d"}'
TOPOLOGY = '{"links": {\n' + LINK % (1, 1) + ",\n" + LINK % (2, 2) + "}}"


def test_duplicate_names(directory):
    (directory / "define.json").write_text('{"topology": ' + TOPOLOGY + "}")
    message = 'line 3, column 1: expected each member once, found the duplicate name "l1"'
    done = command("serve", "--define", directory / "define.json", "--check")
    check("a file", done.returncode == 1 and message in done.stderr, done.stderr)
    with serving(*LOOPBACK) as server:
        for path in ["/topology/json", "/topology/import/json", "/definitions/json", "/mute/json", "/workload/a/json"]:
            response = server.ask(path, "PUT", body=TOPOLOGY)
            check(path, response.status == 400 and message in response.json["error"]["message"], response.text)


def test_tokens_and_settings(directory):
    token, settings = directory / "token", directory / "weir.conf"
    settings.write_text(f"\u00a0# pasted from a web page\n\u00a0\nadmin.token.file\u00a0=\u00a0{token}\u00a0\n")
    for encoding in ["utf-8-sig", "utf-8"]:
        token.write_bytes(f"{TOKEN}\u00a0\r\n".encode(encoding))
        with serving(*LOOPBACK, "--config", settings) as server:
            statuses = [
                server.ask("/protection/json", "PUT", {"Authorization": f"Bearer {text}"}, "{}").status
                for text in [TOKEN, TOKEN[::-1]]
            ]
            equal(encoding, statuses, [204, 401])
    token.write_text(f"{TOKEN}\u200b\n")
    with running("serve", *LOOPBACK, "--http-port", "0", "--config", settings) as program:
        check(
            "an invisible character is named",
            program.wait_exit() == 1 and r"line 1 contains the character \u{200B}" in program.errors[-1],
            program.errors,
        )
