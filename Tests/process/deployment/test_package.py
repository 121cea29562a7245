"""Installs, upgrades and removes the Debian package with the real dpkg below a separate folder. Only systemctl is
simulated: it records its arguments, and knows which units run. Also tests the image where docker cannot build one."""

import shutil

from weirtest import *

from deployment.dpkg_root import Machine

# Calls a function that only exists since a security update of the library.
PROGRAM = r"""
#include <stdio.h>
void nghttp2_option_set_max_continuations(void *, unsigned long);
int main(int count, char **words) {
    if (count > 9) nghttp2_option_set_max_continuations(words, 1);
    puts("weir 7.8-9");
}
"""
WANTS = "etc/systemd/system/multi-user.target.wants"


def build(folder: pathlib.Path, revision: int | str = "") -> str:
    program = folder / "program"
    if not program.exists():
        done = subprocess.run(
            ["cc", "-x", "c", "-", "-o", program, "-l:libnghttp2.so.14"], input=PROGRAM, capture_output=True, text=True
        )
        check("a program to pack is compiled", done.returncode == 0, done.stderr)
    done = subprocess.run(
        ["bash", ROOT / "deploy/deb.sh", folder],
        capture_output=True,
        text=True,
        timeout=120,
        env={**os.environ, "WEIR_BINARY": str(program), "WEIR_REVISION": str(revision), "COMPRESSION_LEVEL": "0"},
    )
    check(f"revision {revision} is packed", done.returncode == 0, done.stderr)
    return done.stdout.strip()


def image_without_a_daemon(folder: pathlib.Path) -> None:
    """Only docker's client is installed, or its daemon is stopped."""
    tools = folder / "tools"
    tools.mkdir()
    for tool in ["bash", "dirname", "realpath", "sed"]:
        (tools / tool).symlink_to(shutil.which(tool))
    (tools / "docker").write_text("#!/bin/bash\necho 'Cannot connect to the Docker daemon' >&2\nexit 1\n")
    (tools / "docker").chmod(0o755)
    done = subprocess.run(
        [shutil.which("bash"), ROOT / "deploy/image.sh"],
        capture_output=True,
        text=True,
        timeout=60,
        env={"PATH": str(tools), "WEIR_BINARY": "/bin/true"},
    )
    check(
        "docker without its daemon is told with a way out",
        done.returncode == 1 and "systemctl start docker" in done.stderr and "Cannot connect" not in done.stderr,
        done.stderr,
    )


def test_package_and_image_have_the_version_of_the_program(directory) -> None:
    if os.geteuid() != 0 or not shutil.which("dpkg-shlibdeps") or not shutil.which("cc"):
        return skip("the Debian package", "needs root, dpkg-shlibdeps and cc")
    package = build(directory)
    equal(
        "package version",
        subprocess.run(["dpkg-deb", "-f", package, "Version"], capture_output=True, text=True).stdout,
        "7.8-9\n",
    )
    # This ldd also lists the loader of aarch64.
    loader = shutil.copy(directory / "program", directory / "ld-linux-aarch64.so.1")
    (directory / "ldd").write_text(f'#!/bin/sh\n{shutil.which("ldd")} "$@"\necho "\t{loader} (0x0)"\n')
    (directory / "ldd").chmod(0o755)
    # This podman only logs its arguments, and requires the loader at its original path.
    (directory / "podman").write_text(f'#!/bin/bash\necho "$*" >{directory}/log\nls "${{!#}}/root{loader}"\n')
    (directory / "podman").chmod(0o755)
    environment = os.environ | {"PATH": f"{directory}:{os.environ['PATH']}", "WEIR_BINARY": str(directory / "program")}
    subprocess.run(["bash", ROOT / "deploy/image.sh"], env=environment, timeout=60, check=True)
    check("image tag", "/weir:7.8 " in (directory / "log").read_text(), (directory / "log").read_text())


def test_rpm_generates_a_secret_once(directory: pathlib.Path) -> None:
    if os.geteuid() != 0:
        return skip("the Debian package", "needs root")
    script = (ROOT / "deploy/rpm/weir.spec").read_text().partition("\n%post\n")[2].partition("\n%")[0]

    def install(machine: Machine) -> str:
        (machine.root / "etc/weir").mkdir(parents=True, exist_ok=True)
        command = ["sh", "-c", script.replace("/etc/", f"{machine.root}/etc/")]
        output = subprocess.check_output(command, env=machine.environment, text=True, timeout=60)
        check("it says where the password is", "/var/lib/weir/admin-password" in output, output)
        return machine.cluster_secret()

    first, second = Machine(directory / "first"), Machine(directory / "second")
    secret = install(first)
    equal("an upgrade preserves it", install(first), secret)
    check("another machine gets another", install(second) != secret)


def test_package() -> None:
    with temporary_directory() as name:
        image_without_a_daemon(pathlib.Path(name))
    missing = [tool for tool in ("dpkg-shlibdeps", "deb-systemd-helper", "cc") if not shutil.which(tool)]
    if missing or os.geteuid() != 0:
        return skip("the Debian package", f"needs root and {', '.join(missing)}")
    with temporary_directory() as name:
        folder = pathlib.Path(name)
        first, second = build(folder, 1), build(folder, 2)
        depends = subprocess.run(["dpkg-deb", "-f", first, "Depends"], capture_output=True, text=True).stdout
        check(
            "it needs the library's version that has what it calls",
            "libnghttp2-14 (>= 1.52.0-1+deb12u2" in depends,
            depends,
        )
        machine = Machine(folder)
        check("it says where the password is", "/var/lib/weir/admin-password" in machine.dpkg("--install", first))
        secret = machine.cluster_secret()
        for path in [
            "man/man1/weir.1.gz",
            "bash-completion/completions/weir",
            "zsh/vendor-completions/_weir",
            "fish/vendor_completions.d/weir.fish",
        ]:
            content = (machine.root / "usr/share" / path).read_bytes()
            equal(
                f"{path} is the program's output", gunzip(content) if path.endswith(".gz") else content, b"weir 7.8-9\n"
            )
        equal("the first installation starts the server", machine.running, ["weir.service"])
        machine.dpkg("--remove", "weir")
        equal("without the package nothing runs", machine.running, [])
        machine.dpkg("--install", first)
        equal("installed again, it runs again", machine.running, ["weir.service"])
        machine.restarted()
        machine.dpkg("--install", second)
        equal("an upgrade restarts what runs", machine.restarted(), ["weir.service"])

        # The machine runs the parts of a cluster instead.
        (machine.root / WANTS / "weir.service").unlink()
        (machine.played / "active/weir.service").unlink()
        parts = ["weir-ingest@a.service", "weir-ingest@b.service", "weir-worker@1.service"]
        for unit in parts:
            (machine.root / WANTS / unit).symlink_to(
                "/lib/systemd/system/" + unit.replace("@a", "@").replace("@b", "@").replace("@1", "@")
            )
            (machine.played / "active" / unit).touch()
        machine.dpkg("--install", second)
        equal("an upgrade restarts the parts of a cluster, one by one", machine.restarted(), parts)
        equal("and starts nothing else", machine.running, parts)
        machine.dpkg("--remove", "weir")
        machine.dpkg("--install", second)
        equal("installed again, the same parts run", machine.running, parts)
        (machine.played / "active" / parts[0]).unlink()
        machine.dpkg("--install", second)
        equal("an upgrade leaves alone what somebody has stopped", machine.running, parts[1:])
        (machine.root / "var/lib/weir").mkdir(parents=True, exist_ok=True)
        history = machine.root / "var/lib/weir-worker/1/history"
        history.mkdir(parents=True)
        machine.dpkg("--install", second)
        machine.dpkg("--remove", "weir")
        check("an upgrade and a removal preserve the history", history.exists())
        equal("and the cluster secret", machine.cluster_secret(), secret)
        machine.dpkg("--purge", "weir")
        equal(
            "a purge leaves nothing",
            [
                path
                for path in ["var/lib/weir", "var/lib/weir-worker", "etc/weir", "run/weir.installed"]
                if (machine.root / path).exists()
            ],
            [],
        )
