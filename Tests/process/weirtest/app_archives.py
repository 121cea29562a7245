"""Builds the archives from which applications are installed."""

import io
import tarfile

SCRIPT = b"// version: 1.5\nsetHttpHandler(() => 'here');\n"


def archive(path, *members, mode="w:gz"):
    """An archive as GitHub makes them, with more members: (name, type, link)."""
    with tarfile.open(path, mode) as tar:
        for name, kind, link in [("browse-master/scripts/top.js", tarfile.REGTYPE, ""), *members]:
            member = tarfile.TarInfo(name)
            member.type, member.linkname = kind, link
            member.size = len(SCRIPT) if kind == tarfile.REGTYPE else 0
            tar.addfile(member, io.BytesIO(SCRIPT))
    return path
