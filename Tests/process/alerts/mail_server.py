"""aiosmtpd on the loopback interface, with replies that a test can replace."""

import contextlib
import email
import email.policy
import ssl

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from weirtest import wait_until
from weirtest.clusters import free_port

PASSWORD = "s3cr3t p@ss:wörd"
CREDENTIALS = {"user": "robot@example.com", "password": PASSWORD}
RECIPIENTS = ["noc@example.com", "oncall+weir@example.org"]


class Mailbox:
    def __init__(self, url):
        self.definition = {"url": url, "from": "weir@example.com", "to": RECIPIENTS, "problems": False}
        # By recipient, or for "DATA" or "AUTH".
        self.refusals = {}
        self.envelopes = []
        self.refused = []
        self.users = []

    def authenticate(self, _server, _session, _envelope, _mechanism, credentials):
        self.users.append(credentials.login.decode())
        if credentials.password.decode() == PASSWORD:
            return AuthResult(success=True)
        refusal = self.refusals.get("AUTH", f"535 5.7.8 not {credentials.password.hex()}")
        return AuthResult(success=False, handled=False, message=refusal)

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        if refusal := self.refusals.get(address):
            return refusal
        envelope.rcpt_tos.append(address)
        return "250-Recipient\r\n250 OK"

    async def handle_DATA(self, _server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        if refusal := self.refusals.get("DATA"):
            self.refused.append(message)
            return refusal
        envelope.message = message
        envelope.client_name = session.host_name
        self.envelopes.append(envelope)
        return "250 OK"

    async def handle_QUIT(self, *_):
        return "421 An error after the delivery does not matter"

    def wait(self, count):
        wait_until(f"{count} e-mails", lambda: len(self.envelopes) >= count, 40)
        return [envelope.message for envelope in self.envelopes]


@contextlib.contextmanager
def mail_server(certificate=None, scheme="smtp", **options):
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
        options["ssl_context" if scheme == "smtps" else "tls_context"] = context
    port = free_port()
    mailbox = Mailbox(f"{scheme}://127.0.0.1:{port}")
    controller = Controller(
        mailbox,
        hostname="127.0.0.1",
        port=port,
        server_hostname="localhost",
        ready_timeout=30,
        authenticator=mailbox.authenticate,
        auth_require_tls=False,
        **options,
    )
    controller.start()
    try:
        yield mailbox
    finally:
        controller.stop()
