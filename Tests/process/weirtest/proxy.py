"""A reverse proxy in front of the program, which has it below a path prefix."""

import http.client
import http.server
import threading

PREFIX = "/observe/weir/"


class PrefixProxy(http.server.ThreadingHTTPServer):
    """A typical reverse proxy: it removes the prefix from the paths, and has nothing outside it."""

    daemon_threads = True

    def __init__(self, upstream):
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def do_GET(self):
                if not self.path.startswith(PREFIX):
                    return self.answer(404, [], b"not below the prefix")
                if prepared := self.server.prepared.get(self.path[len(PREFIX) - 1 :]):
                    return self.answer(200, *prepared)
                length = int(self.headers.get("content-length") or 0)
                connection = http.client.HTTPConnection("127.0.0.1", upstream, timeout=60)
                try:
                    connection.request(
                        self.command, self.path[len(PREFIX) - 1 :], self.rfile.read(length) if length else None
                    )
                    answer = connection.getresponse()
                    self.answer(answer.status, answer.getheaders(), answer.read())
                finally:
                    connection.close()

            def answer(self, status, headers, body):
                self.send_response(status)
                for name, value in headers:
                    if name.lower() not in ("transfer-encoding", "content-length", "connection"):
                        self.send_header(name, value)
                if status not in (204, 304):
                    self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_PUT = do_POST = do_DELETE = do_GET

        super().__init__(("127.0.0.1", 0), Handler)
        # Answers that replace the server's, by path: headers and body.
        self.prepared = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # a page that is left gives up what it asked for

    @property
    def base(self):
        return f"http://127.0.0.1:{self.server_address[1]}{PREFIX}"

    @staticmethod
    def partial(body):
        """A JSON answer that says that shards are missing."""
        return [("Weir-Shards", "6/8"), ("content-type", "application/json")], body
