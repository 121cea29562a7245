"""Options for a server whose BGP speaker and API listen on loopback."""

SERVER = [
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
    "--sflow-port",
    "0",
]
BGP = ["--http-hostname", "127.0.0.1", "--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", "0"]
