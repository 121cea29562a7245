"""Clones share their builds (deploy/compile.sh): only what differs is compiled, and nothing of another clone gets into
a program. The real compiler builds a package of a few lines."""

import shutil

from weirtest import *

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription
let package = Package(name: "small", targets: [.executableTarget(name: "small")])
"""


def clone(folder: pathlib.Path, **sources: str) -> pathlib.Path:
    for path in ["deploy/compile.sh", "deploy/packages.sh", "Sources/API/WebUI/libraries.txt"]:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, folder / path)
    (folder / "Tests").mkdir()
    (folder / "Sources/small").mkdir()
    (folder / "Package.swift").write_text(MANIFEST)
    for name, text in sources.items():
        (folder / f"Sources/small/{name}.swift").write_text(text)
    return folder


def test_builds() -> None:
    with temporary_directory() as name:
        folder = pathlib.Path(name)
        scratch = folder / "the builds"
        program = scratch / "one/debug/small"

        def build(top: pathlib.Path) -> subprocess.CompletedProcess[str]:
            command = ["bash", str(top / "deploy/compile.sh"), "one"]
            return subprocess.run(
                command, env=os.environ | {"SWIFT_SCRATCH": str(scratch)}, capture_output=True, text=True, check=False
            )

        done = build(clone(folder / "first", main="print(1)"))
        check("a first clone is compiled", done.returncode == 0 and "Compiling" in done.stdout, done)
        done = build(clone(folder / "same", main="print(1)"))
        check("another with the same sources is not", done.returncode == 0 and "Compiling" not in done.stdout, done)

        broken = clone(folder / "broken", main="print(1)", wrong='let number: Int = ""')
        done = build(broken)
        check(
            "an error fails, and names the clone's file",
            done.returncode and f"{broken}/Sources/small/wrong.swift:1:" in done.stdout,
            done,
        )

        # Of the same size as the first one's, and older.
        other = clone(folder / "other", main="print(2)")
        os.utime(other / "Sources/small/main.swift", (0, 0))
        done = build(other)
        check("files of the last clone are gone", done.returncode == 0, done)
        equal("other content is compiled, whatever its time", subprocess.check_output([program], text=True), "2\n")


def test_a_virtual_package_counts_as_installed(directory: pathlib.Path) -> None:
    """Debian 13 has libcurl4 only as a name that libcurl4t64 provides."""
    packages = [
        "Package: libcurl4t64\nStatus: install ok installed\nProvides: other, libcurl4 (= 8.14)",
        "Package: libsnmp40t64\nStatus: deinstall ok config-files\nProvides: libsnmp40",
        "Package: git\nStatus: install ok installed",
    ]
    (directory / "status").write_text("".join(f"{fields}\nVersion: 1\nArchitecture: all\n\n" for fields in packages))
    # A user other than root only gets the command that installs what is missing.
    script = "source deploy/packages.sh; id() { echo 1000; }; install_missing git libcurl libcurl4 libsnmp40"
    environment = os.environ | {"DPKG_ADMINDIR": str(directory)}
    done = subprocess.run(
        ["bash", "-c", script], cwd=ROOT, env=environment, capture_output=True, text=True, check=False
    )
    equal("missing packages", done.stderr.partition("apt-get install ")[2].split(), ["libcurl", "libsnmp40"])
