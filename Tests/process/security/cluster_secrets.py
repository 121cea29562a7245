"""Secret files for a cluster, and checks of which nodes it accepts."""

from weirtest import streams, wait_until

# What `open_stream` returns when the TLS handshake fails.
NO_HANDSHAKE = "0"
SECRET, OTHER = "0123456789abcdef-first", "0123456789abcdef-second"


def written(path, *lines):
    path.with_suffix(".new").write_text("\n".join(lines))
    return path.with_suffix(".new").rename(path)


def open_stream(node, path, secret=None):
    """The status with which a node answers a client that opens a stream between nodes and ends it at once."""
    headers = streams.member_headers(node.cluster, secret)
    return str(streams.post(node.cluster, path, headers, secret=secret).status)


def logs(node, *texts):
    def is_logged():
        return any(all(text in line for text in texts) for line in node.errors)

    wait_until(f"a log line with {texts}", is_logged, 20)


def has_complete_results(cluster):
    answers = [node.ask("/agents/json", headers={"Weir-Require": "complete"}) for node in cluster.coordinators]
    return all(answer.status == 200 and answer.json for answer in answers)
