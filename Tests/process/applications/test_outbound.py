"""HTTP requests of scripts: redirects, credentials, proxies and trust."""

from weirtest import *
from weirtest.outbound import environment, issue, web_server
from weirtest.scripts import SCRIPT, scripted

SOURCE = """
    const results = [];
    setHttpHandler(({path, body}) => {
      try {
        if (path[0] === 'http') return http(...body);
        if (path[0] === 'http2') return http2(body);
        if (body) for (let n = 0; n < 100; n++) httpAsync({...body, success: ({status}) => results.push(status), error: ({body}) => results.push(body)});
        return results;
      } catch (error) {
        return error.message;
      }
    });"""


def call(server, function, argument):
    return server.ask(f"{SCRIPT}{function}/json", "POST", body=json.dumps(argument)).json


def test_redirects_and_credentials(directory):
    with (
        web_server() as first,
        web_server("127.0.0.2") as second,
        scripted(directory, SOURCE, env=environment()) as server,
    ):
        response = call(server, "http2", {"url": f"{first.url}/302?end", "user": "a", "password": "b"})
        equal(
            "a relative location",
            [response["url"], response["body"], "Location" in response["headers"], response["headers"]["X-Final"]],
            [f"{first.url}/end", "done", False, "yes"],
        )
        equal(
            "credentials stay with the same host",
            [first.requests[-1].headers[name] for name in ["authorization", "user-agent"]],
            ["Basic YTpi", "weir"],
        )
        call(
            server,
            "http2",
            {"url": f"{first.url}/302?{second.url}/", "headers": {"Authorization": "Bearer x", "Cookie": "a=b"}},
        )
        equal("and go to no other", second.requests[-1].headers.keys() & {"authorization", "cookie"}, set())
        for status in [301, 307]:
            call(server, "http", [f"{first.url}/{status}?/end", "post", "text/plain", "payload"])
            equal(
                f"a POST follows {status}",
                [getattr(first.requests[-1], name) for name in ["method", "path", "body"]],
                ["POST", "/end", "payload"],
            )
        with_password = first.url.replace("//", "//a:b@")
        equal(
            "a redirected PUT is an error, without the secrets",
            call(server, "http", [f"{with_password}/307?/end", "put"]),
            f"{first.url} returned status 307",
        )
        equal("credentials in the URL", first.requests[-1].headers["authorization"], "Basic YTpi")
        equal("a large response", len(call(server, "http", [f"{first.url}/large"])), 2**20)
        for request, cause in [
            ({"url": first.url, "headers": {"a": "b\r\nc: d"}}, "invalid method or header"),
            ({"url": f"file://{directory}/test.js"}, "expected http:"),
        ]:
            message = call(server, "http2", request)
            check(cause, cause in message, message)
        call(server, "async", {"url": second.url})
        wait_equal("concurrent requests", lambda: server.json(f"{SCRIPT}async/json"), [200] * 100, 60)


def test_proxy_and_trust(directory):
    issue(directory, "root")
    intermediate, _ = issue(directory, "intermediate", "root")
    with web_server("127.0.0.2", issue(directory, "leaf", "intermediate")) as target, web_server() as proxy:
        with scripted(
            directory, SOURCE, env=environment(HTTPS_PROXY=proxy.url, http_proxy=proxy.url, SSL_CERT_FILE=intermediate)
        ) as server:
            equal("SSL_CERT_FILE with an intermediate CA", call(server, "http", [target.url]), "done")
            equal("this machine", call(server, "http", [f"http://127.0.0.1:{server.http}/status"]).strip(), "OK")
            equal(
                "only the former through the proxy",
                [(request.method, f"https://{request.path}") for request in proxy.requests],
                [("CONNECT", target.url)],
            )
        with scripted(directory, SOURCE, env=environment()) as server:
            message = call(server, "http", [f"{target.url}/secret"])
            check("an unknown CA", "certificate" in message and "secret" not in message, message)
