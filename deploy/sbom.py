"""Prints a release's bill of materials in CycloneDX format: sbom.py VERSION ARCHIVE IMAGE

The components are those whose licences contents.sh has installed. Versions come from this machine, which must have
built the files.
"""

import json
import pathlib
import re
import subprocess
import sys
import tarfile
import urllib.parse
from collections.abc import Iterator
from typing import IO, Any

Component = dict[str, Any]
TOP = pathlib.Path(__file__).resolve().parent.parent
LICENCE = re.compile(r"share/doc/(?:([^/]+)/copyright|weir/licences/([^/]+))$")
# A phrase of each licence that statically linked code has. The first match applies.
PHRASES = {
    "Runtime Library Exception": "Apache-2.0 WITH Swift-exception",
    "Apache License": "Apache-2.0",
    "MIT License": "MIT",
}


def licences(file: IO[bytes]) -> Iterator[tuple[str, bool, str]]:
    """Yields the name, whether it is a Debian package, and the licence text. An image has its files in nested
    archives."""
    with tarfile.open(fileobj=file) as archive:
        for member in archive:
            if not member.isfile() or not (content := archive.extractfile(member)):
                continue
            if found := LICENCE.search(member.name):
                yield found[1] or found[2], bool(found[1]), content.read().decode(errors="replace")
            elif re.search(r"^blobs/|\.tar$", member.name) and tarfile.is_tarfile(content):
                content.seek(0)
                yield from licences(content)


def debian_package(name: str, text: str) -> Component:
    fields = subprocess.check_output(
        ["dpkg-query", "-W", "-f", "${Version} ${Architecture} ${source:Package}\n", name], text=True
    )
    version, architecture, source = map(urllib.parse.quote, fields.split()[:3])
    # Debian lists the licences of the entire source package, and some copyright files are not machine-readable.
    names = sorted(set(re.findall(r"^License: *(\S.*?) *$", text, re.M))) if text.startswith("Format:") else []
    return {
        "version": urllib.parse.unquote(version),
        "purl": f"pkg:deb/debian/{urllib.parse.quote(name)}@{version}?arch={architecture}&upstream={source}",
        "licenses": [{"license": {"name": "; ".join(names) or "See the text", "text": {"content": text}}}],
    }


def linked_code() -> dict[str, Component]:
    swift = re.findall(
        r"Swift version (\S+)", subprocess.check_output(["swift", "--version"], text=True, stderr=subprocess.STDOUT)
    )[0]
    packages = re.findall(
        r'\.package\(url: "https://(\S+?)(?:\.git)?", exact: "(\S+)"', (TOP / "Package.swift").read_text()
    )
    return {
        "swift": {"version": swift, "description": "The Swift runtime and standard library, with libdispatch"},
        "llhttp": {"description": "Included in swift-nio"},
        **{
            path.rpartition("/")[2]: {"version": version, "purl": f"pkg:swift/{path}@{version}"}
            for path, version in packages
        },
    }


def main(version: str, archive: str, image: str) -> None:
    linked = linked_code()
    components: dict[str, Component] = {}
    artifacts: dict[str, set[str]] = {}
    for path, kinds in (archive, {"archive", "rpm"}), (image, {"image"}):
        with open(path, "rb") as file:
            for name, is_debian, text in licences(file):
                artifacts.setdefault(name, set() if is_debian else {"deb"}).update(kinds)
                if is_debian:
                    components[name] = debian_package(name, text)
                else:
                    licence = next((licence for phrase, licence in PHRASES.items() if phrase in text), "See the text")
                    components[name] = linked.get(name, {}) | {
                        "licenses": [{"license": {"name": licence, "text": {"content": text}}}]
                    }
    if missing := linked.keys() - components.keys():
        sys.exit(
            f"The licences of {', '.join(sorted(missing))} are missing: run deploy/build.sh on this machine first."
        )
    print(
        json.dumps(
            {
                "bomFormat": "CycloneDX",
                "specVersion": "1.5",
                "version": 1,
                "metadata": {"component": {"type": "application", "name": "weir", "version": version}},
                "components": [
                    {
                        "type": "library",
                        "name": name,
                        "properties": [{"name": "weir:artifacts", "value": ",".join(sorted(artifacts[name]))}],
                        **component,
                    }
                    for name, component in sorted(components.items())
                ],
            },
            indent=1,
        )
    )


if __name__ == "__main__":
    main(*sys.argv[1:])
