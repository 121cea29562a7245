"""Replays the recorded responses of a real NetBox.

Under Tests/Tools/NetBox/record_responses.py it forwards to one instead.
"""

import contextlib
import http.server
import json
import os
import pathlib
import threading
import urllib.error
import urllib.request

RECORDING = pathlib.Path(__file__).resolve().parents[2] / "Tools/NetBox/responses.json"
REAL_URL = os.environ.get("REAL_NETBOX")
TOKEN = os.environ.get("REAL_NETBOX_TOKEN", "nbt_recorded.0123456789abcdef")
RECORDED_URL = "http://netbox.example.com"
# Weir requests these fields, but the recording was made without them. Remove this after the next recording.
UNRECORDED_FIELDS = [",virtual_chassis&", ",site&"]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        status, text = self.server.respond(self.path, self.headers.get("Authorization", ""))
        status, text = self.server.alter(self.path, status, text.replace(RECORDED_URL, self.server.public_url))
        if status is None:
            # Closes the connection without a response.
            return
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Location", self.server.public_url + self.path)
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class NetBox(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        # What `next` and redirects lead to.
        self.public_url = self.url
        self.alter = lambda path, status, text: (status, text)
        self.requests = []
        self.pages = {} if REAL_URL else json.loads(RECORDING.read_text())
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def respond(self, path, authorization):
        is_authorized = authorization == f"Token {TOKEN}"
        if not REAL_URL and path not in self.pages:
            for field in UNRECORDED_FIELDS:
                path = path.replace(field, "&")
        if is_authorized and path in self.pages:
            return 200, json.dumps(self.pages[path])
        if not REAL_URL:
            return 404 if is_authorized else 403, "{}"
        request = urllib.request.Request(REAL_URL + path, headers={"Authorization": authorization})
        try:
            with urllib.request.urlopen(request, timeout=120) as response:
                self.pages[path] = json.loads(response.read().decode().replace(REAL_URL, RECORDED_URL))
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        return 200, json.dumps(self.pages[path])

    def save_if_real(self):
        if REAL_URL:
            lines = [f"{json.dumps(path)}: {json.dumps(page)}" for path, page in self.pages.items()]
            RECORDING.write_text("{\n" + ",\n".join(lines) + "\n}\n")
