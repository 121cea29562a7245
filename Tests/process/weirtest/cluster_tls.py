"""Certificates and options for mutual TLS between the nodes of a cluster."""

import os
import pathlib
import shutil
import subprocess


class Authority:
    """A certificate authority, and the certificates that it signs, made by openssl."""

    def __init__(self, directory, name):
        self.directory = pathlib.Path(directory, name)
        self.directory.mkdir()
        self.openssl(
            "req", "-x509", *self.new_key("ca"), "-out", self.path("ca.pem"), "-days", "2", "-subj", f"/CN={name}"
        )

    def path(self, file):
        return str(self.directory / file)

    def sign(self, name):
        self.openssl("req", *self.new_key(name), "-out", self.path(f"{name}.csr"), "-subj", f"/CN={name}")
        self.openssl(
            "x509",
            "-req",
            "-in",
            self.path(f"{name}.csr"),
            "-CA",
            self.path("ca.pem"),
            "-CAkey",
            self.path("ca.key"),
            "-CAcreateserial",
            "-out",
            self.path(f"{name}.pem"),
            "-days",
            "2",
        )
        return self.path(f"{name}.pem"), self.path(f"{name}.key"), self.path("ca.pem")

    def new_key(self, name):
        return (
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-keyout",
            self.path(f"{name}.key"),
        )

    @staticmethod
    def openssl(*arguments):
        subprocess.run(["openssl", *arguments], check=True, capture_output=True, timeout=20)


def options(files):
    return [word for name, path in zip(("cert", "key", "ca"), files) for word in (f"--cluster-tls-{name}", path)]


def install(files, places):
    """Replaces each file atomically, like tools that renew certificates."""
    for source, place in zip(files, places):
        shutil.copyfile(source, place + ".new")
        os.replace(place + ".new", place)
