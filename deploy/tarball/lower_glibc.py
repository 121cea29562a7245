"""Rewrites ELF files of Debian 12 in place so that they load with glibc 2.34, which RHEL 9 has: lower_glibc.py FILE...

Only five symbols are newer. Their references lose the version, and bind to an older glibc's function or to compat.c.
Any other newer symbol fails the build, rather than the start on a user's machine.
"""

import re
import subprocess
import sys

OLDEST_MINOR = 34
IN_OLDER_GLIBC = {"hypot", "hypotf"}
IN_COMPAT = {"arc4random", "arc4random_buf", "_dl_find_object"}


def run(*command: str) -> str:
    return subprocess.check_output(["env", "LC_ALL=C", *command], text=True)


def is_too_new(version: str) -> bool:
    return version.startswith("GLIBC_2.") and int(version.split(".")[1]) > OLDEST_MINOR


def replace_requirements(path: str) -> None:
    """The loader also checks versions that no symbol uses. Each becomes a duplicate of an older version of the same
    library."""
    header, *libraries = (
        run("readelf", "--version-info", "--wide", path).partition("Version needs section")[2].split("File: ")
    )
    section = int(re.findall(r"Offset: (\w+)", header)[0], 16)
    with open(path, "r+b") as file:
        for library in libraries:
            entries = {name: section + int(offset, 16) for offset, name in re.findall(r"(\w+): +Name: (\S+)", library)}
            for version in filter(is_too_new, entries):
                older = next(offset for name, offset in entries.items() if not is_too_new(name))
                for field in 0, 8:  # vna_hash and vna_name of Elf64_Vernaux
                    file.seek(older + field)
                    value = file.read(4)
                    file.seek(entries[version] + field)
                    file.write(value)


def lower(path: str) -> None:
    symbols = {
        name
        for name, version in re.findall(r"(\w+)@(\S+)", run("nm", "--dynamic", "--undefined-only", path))
        if is_too_new(version)
    }
    if unknown := symbols - IN_OLDER_GLIBC - IN_COMPAT:
        sys.exit(
            f"{path} needs a glibc newer than 2.{OLDEST_MINOR} for {', '.join(sorted(unknown))}: build on Debian 12, or extend compat.c"
        )
    if symbols:
        run("patchelf", *(word for name in symbols for word in ("--clear-symbol-version", name)), path)
        replace_requirements(path)
    if symbols & IN_COMPAT:
        run("patchelf", "--add-needed", "libweir-compat.so", path)


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        lower(argument)
