"""E-mail against aiosmtpd, and Adaptive Cards against a mock of a Teams workflow."""

import base64
import json
import socket
import time

import pytest
from weirtest import (
    counters_sample,
    datagram,
    generic_interface,
    port_name,
    send_udp,
    serving,
    wait_until,
)
from weirtest.outbound import issue
from weirtest.scripts import LOOPBACK

from .mail_server import CREDENTIALS, PASSWORD, RECIPIENTS, mail_server
from .support import QUIET, Switch, hooks, put, threshold, wait_idle

NOC = "/notification/noc/json"


def failure(server, mailbox, **members):
    """The error of a test notification; empty if it was delivered."""
    put(server, NOC, **mailbox.definition | members)
    response = server.ask("/notification/noc/test/json", "POST")
    return "" if response.status == 204 else response.json["error"]["message"]


def test_one_thread_across_an_outage_and_a_restart(directory):
    certificate = issue(directory, "mail")
    options = [*LOOPBACK, "--notify-ca", certificate[0], "--data-dir", directory / "data"]
    with mail_server(certificate, require_starttls=True) as mailbox:
        with serving(*options, **QUIET) as server, Switch(server.sflow) as switch:
            put(server, NOC, **mailbox.definition, **CREDENTIALS)
            threshold(server, "noc")
            mailbox.refusals["DATA"] = "451 4.3.0 Try again"
            switch.fast = {1}
            wait_until("an attempt", lambda: mailbox.refused, 40)
            mailbox.refusals.clear()
            mailbox.wait(1)
            threshold(server, "noc", severity="critical")
            mailbox.wait(2)
            wait_idle(server, 1)
            visible = [server.get(path).text for path in (NOC, "/notification/json", "/alerts/json", "/audit/json")]
            server.terminate()
            for text in visible + server.errors:
                assert "s3cr3t" not in text and "smtp://" not in text
        with serving(*options, **QUIET) as server, Switch(server.sflow):
            first, *updates = messages = mailbox.wait(3)
    assert [message.get_content().splitlines()[0] for message in messages] == [
        "[FIRING] fast (warning)",
        "[FIRING] fast (critical)",
        "[RESOLVED] fast (critical)",
    ]
    assert first["Subject"].startswith("[Weir] fast on leaf7 swp1 (weir-")
    assert abs(first["Date"].datetime.timestamp() - time.time()) < 600
    assert [address.addr_spec for address in first["To"].addresses] == mailbox.envelopes[0].rcpt_tos == RECIPIENTS
    assert first["Message-ID"] == mailbox.refused[0]["Message-ID"]
    assert len({message["Message-ID"] for message in messages}) == 3
    for update in updates:
        assert update["In-Reply-To"] == update["References"] == first["Message-ID"]
        assert update["Subject"] == f"Re: {first['Subject']}"


def test_tls_and_authentication(directory):
    trusted = issue(directory, "trusted")
    unknown = issue(directory, "unknown")
    with serving(*LOOPBACK, "--notify-ca", trusted[0], **QUIET) as server:
        for scheme, excluded in [("smtp", "PLAIN"), ("smtps", "LOGIN")]:
            with mail_server(trusted, scheme, auth_exclude_mechanism=[excluded]) as mailbox:
                assert failure(server, mailbox, **CREDENTIALS) == ""
                assert mailbox.users == [CREDENTIALS["user"]]
                error = failure(server, mailbox, user="a", password="wrong")
                assert error.endswith("user or password: 535 5.7.8 not ***")
                login, plain = (base64.b64encode(text).decode() for text in (b"incorrect", b"\0a\0incorrect"))
                mailbox.refusals["AUTH"] = f"534-Got incorrect, {login}, {plain[:-3]}.\r\n534 Use an app password"
                error = failure(server, mailbox, user="a", password="incorrect")
                assert error.endswith("534 Got ***, ***, ***. Use an app password")
            with mail_server(unknown, scheme) as mailbox:
                assert "certificate" in failure(server, mailbox, **CREDENTIALS)
                assert not mailbox.users
        with mail_server() as mailbox:
            assert failure(server, mailbox, tls=False) == ""
            assert "STARTTLS" in failure(server, mailbox)
            assert "STARTTLS" in failure(server, mailbox, **CREDENTIALS)
            assert (len(mailbox.envelopes), mailbox.users) == (1, [])
        with mail_server(trusted, require_starttls=True) as mailbox:
            assert "refused the sender: 530" in failure(server, mailbox, tls=False)
            mailbox.refusals["DATA"] = f"554 Spam from {PASSWORD}".encode()
            error = failure(server, mailbox, **CREDENTIALS)
            assert "refused the message: 554 Spam from ***" in error and "s3cr3t" not in error
        assert "connect to HOST" in failure(server, mailbox)


def test_refused_recipients():
    with mail_server() as mailbox, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch:
        for recipient in RECIPIENTS:
            mailbox.refusals = {recipient: "450 Greylisted"}
            assert f"{recipient}: 450 Greylisted" in failure(server, mailbox, tls=False)
            assert mailbox.envelopes.pop().rcpt_tos == [other for other in RECIPIENTS if other != recipient]
        mailbox.refusals = dict.fromkeys(RECIPIENTS, "550 No such user")
        threshold(server, "noc")
        switch.fast = {1}
        wait_until("a message that nobody got is retried", lambda: server.json(NOC)["state"]["retries"], 40)
        assert not mailbox.envelopes

        failed = server.json(NOC)["state"]["failed"]
        del mailbox.refusals[RECIPIENTS[1]]
        mailbox.wait(1)
        wait_idle(server, 1)
        assert [envelope.rcpt_tos for envelope in mailbox.envelopes] == [RECIPIENTS[1:]]
        state = server.json(NOC)["state"]
        assert state["failed"] == failed + 1
        assert f"{RECIPIENTS[0]}: 550 No such user" in state["lastError"]
        assert "550" in failure(server, mailbox, tls=False)


def test_full_mailbox_across_a_restart(directory):
    full, other = RECIPIENTS
    options = [*LOOPBACK, "--data-dir", directory]
    with mail_server() as mailbox:
        mailbox.refusals[full] = "452 4.2.2 Mailbox full"
        with serving(*options, **QUIET) as server, Switch(server.sflow) as switch:
            put(server, NOC, **mailbox.definition, tls=False)
            threshold(server, "noc")
            switch.fast = {1}
            wait_until("a retry", lambda: server.json(NOC)["state"]["retries"] > 1, 40)
            assert [envelope.rcpt_tos for envelope in mailbox.envelopes] == [[other]]
            state = server.json(NOC)["state"]
            assert (state["queued"], state["failed"]) == (1, 0)
            assert f"{full}: 452 4.2.2 Mailbox full" in state["lastError"]
            server.terminate()
        mailbox.refusals.clear()
        with serving(*options, **QUIET) as server:
            first, retried = mailbox.wait(2)
            wait_idle(server, 1)
    assert [envelope.rcpt_tos for envelope in mailbox.envelopes] == [[other], [full]]
    assert (retried["Message-ID"], retried["To"]) == (first["Message-ID"], first["To"])


def test_ehlo_name():
    with mail_server() as mailbox, serving(*LOOPBACK, **QUIET) as server:
        for path in "", "/", "/weir.example.net":
            assert failure(server, mailbox, tls=False, url=mailbox.definition["url"] + path) == ""
    host = socket.gethostname().replace("_", "")
    default = host if "." in host else f"{host}.example.com"
    assert [envelope.client_name for envelope in mailbox.envelopes] == [default, default, "weir.example.net"]


@pytest.mark.parametrize(
    "name",
    ["a\r\nBcc: b@example.com\r\n.\r\nü€😀ü€😀", "=?utf-8?Q?a?= =41 [a](b) <at>c</at> {{DATE(d)}}"],
    ids=["lines", "markup"],
)
def test_names_stay_text(name):
    with mail_server() as mailbox, hooks() as hook, serving(*LOOPBACK, **QUIET) as server:
        put(server, NOC, **mailbox.definition, tls=False)
        put(server, "/notification/teams/json", url=hook.url("teams"), format="teams", problems=False)
        threshold(server, "noc", "teams")
        sample = counters_sample(1, 0, 1, generic_interface(1, 9 * 10**9), port_name(name))
        send_udp(server.sflow, [datagram("192.0.2.1", 1, sample)])
        (message,) = mailbox.wait(1)
        (alert,) = server.json("/alerts/json")["alerts"]
        server.ask("/threshold/fast/json", "DELETE")
        posts = hook.wait("teams", 2)
    # The sFlow decoder has already replaced the control characters.
    text = name.replace("\r\n", "\ufffd\ufffd")
    assert text in message["Subject"] and text in message.get_content()
    assert "Bcc" not in message and not message.defects
    assert message.get_content().splitlines()[-1] == alert["url"]
    assert all(line.isascii() and len(line) <= 76 for line in mailbox.envelopes[0].content.splitlines())

    for post, status in zip(posts, ["FIRING", "RESOLVED"], strict=True):
        (attachment,) = post["attachments"]
        assert (post["type"], attachment["contentType"]) == ("message", "application/vnd.microsoft.card.adaptive")
        card = attachment["content"]
        assert (card["type"], card["actions"][0]["url"]) == ("AdaptiveCard", alert["url"])
        assert {block["type"] for block in card["body"]} == {"RichTextBlock"}
        title, summary, *_ = [block["inlines"][0]["text"] for block in card["body"]]
        assert title == f"[{status}] fast (warning)"
        assert text in summary.replace("\u200b", "")
        assert "{{" not in summary and "<at>" not in summary


def test_invalid_definitions():
    valid = {"url": "smtp://127.0.0.1", "from": "a@example.com", "to": "b@example.com, c@example.com"}
    with serving(*LOOPBACK, **QUIET) as server:
        put(server, NOC, **valid)
        for member, change in [
            ("url", {"url": "smtp://me:s3cr3t@127.0.0.1"}),
            ("url", {"url": "smtp://"}),
            ("url", {"url": "smtp://\u0301"}),
            ("url", {"format": "teams"}),
            ("url", {"url": "https://127.0.0.1", "format": "email"}),
            ("from", {"from": None}),
            ("from", {"from": "Weir <a@example.com>"}),
            ("to", {"to": []}),
            ("to[0]", {"to": ["b@example.com\r\nDATA"]}),
            ("password", {"user": "me"}),
            ("password", {"user": "me", "password": "s3cr3t\0"}),
            ("user", {"password": PASSWORD}),
            ("tls", {"tls": False, **CREDENTIALS}),
            ("tls", {"tls": False, "url": "smtps://127.0.0.1"}),
            ("heartbeat", {"heartbeat": 60}),
        ]:
            response = server.ask(NOC, "PUT", body=json.dumps(valid | change))
            assert response.status == 400 and f"{member}: " in response.text, change
            assert "s3cr3t" not in response.text
