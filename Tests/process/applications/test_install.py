"""`weir app` installs applications from archives, folders and repositories, refuses what could write elsewhere, and
makes a small one whose page shows a moving chart in a browser."""

import io
import shutil
import tarfile

import pytest
from weirtest import *
from weirtest.app_archives import SCRIPT, archive
from weirtest.browser import CHROMIUM, MISSING, browsing

pytestmark = pytest.mark.timeout(240)


def test_archive_names(directory):
    commit = "1a2b3c4" + "d" * 33
    cases = [
        ("top-flows-1.2.0-rc1", "a", "top-flows"),
        ("top-flows-v2.0-beta.2", "a", "top-flows"),
        (f"top-flows-{commit}", "a", "top-flows"),
        (f"top-flows-main-{commit}", "a", "top-flows"),
        ("sflow-rt-top-flows-1a2b3c4", "a", "top-flows"),
        ("owner-flows-1a2b3c4", "a", "flows"),
        ("my-org-top-flows-1a2b3c4", "top-flows", "top-flows"),
        ("my-org-top-flows-1a2b3c4", "a", None),
        ("dot-802.1x-monitor", "a", "dot-802.1x-monitor"),
        ("top-flows-20260101", "a", "top-flows-20260101"),
    ]
    for number, (top, file, name) in enumerate(cases):
        path, apps = directory / f"{file}.tar.gz", directory / str(number)
        # With the extra files and headers of macOS.
        with tarfile.open(path, "w:gz") as tar:
            for entry in [f"._{top}", ".DS_Store", f"{top}/scripts/._top.js", f"{top}/scripts/top.js"]:
                member = tarfile.TarInfo(entry)
                member.size, member.pax_headers = len(SCRIPT), {"LIBARCHIVE.xattr.com.apple.provenance": "AQA"}
                tar.addfile(member, io.BytesIO(SCRIPT))
        done = subprocess.run(
            [weir(), "app", "install", path, "--apps-dir", apps],
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        if name:
            equal(
                top,
                ([str(found.relative_to(apps)) for found in apps.rglob("*.js")], done.stderr),
                ([f"{name}/scripts/top.js"], ""),
            )
        else:
            check(f"{top} is ambiguous", done.returncode == 1 and "top-flows.tar.gz" in done.stderr, done)


def test_install():
    with temporary_directory() as folder, temporary_directory() as empty:
        place = pathlib.Path(folder)
        apps = place / "apps"

        def app(*arguments, status=0, **environment):
            result = subprocess.run(
                [weir(), "app", *map(str, arguments), "--apps-dir", apps],
                capture_output=True,
                text=True,
                env={**os.environ, **environment},
                timeout=120,
                check=False,
            )
            equal(
                f"weir app {' '.join(str(argument).removeprefix(folder) for argument in arguments)}",
                (result.returncode, result.stderr * (not status)),
                (status, ""),
            )
            return result.stdout + result.stderr

        check("no applications", "No applications" in app("list"))
        check("an archive", "Installed browse 1.5 in" in app("install", archive(place / "a.tar.gz")))
        equal("is the application alone", sorted(path.name for path in apps.iterdir()), ["browse"])
        check("and replaces itself", "browse 1.5" in app("install", archive(place / "a.tar", mode="w")))
        refused = {
            "a path outside": ("../outside.js", tarfile.REGTYPE, ""),
            "an absolute path": ("/tmp/outside.js", tarfile.REGTYPE, ""),
            "a way up inside": ("browse-master/../../outside.js", tarfile.REGTYPE, ""),
            "a link": ("browse-master/link", tarfile.SYMTYPE, "/etc"),
            "a hard link": ("browse-master/link", tarfile.LNKTYPE, "/etc/passwd"),
            "a device": ("browse-master/null", tarfile.CHRTYPE, ""),
            "a pipe": ("browse-master/pipe", tarfile.FIFOTYPE, ""),
        }
        for what, member in refused.items():
            check(
                f"{what} is refused", "not allowed" in app("install", archive(place / "bad.tar.gz", member), status=1)
            )
        check("so is what is no application", "is not an application" in app("install", empty, status=1))
        check("and what is not there", "not found" in app("install", "nowhere.tar.gz", status=1))
        equal(
            "nothing was left behind",
            [sorted(path.name for path in apps.iterdir()), (place / "outside.js").exists()],
            [["browse"], False],
        )

        source = place / "from-folder"
        (source / "html").mkdir(parents=True)
        (source / "html/index.html").write_text("a page")
        app("install", source)
        (source / "html/link").symlink_to("/etc/passwd")
        check("a link in a folder is refused", "not allowed" in app("install", source, status=1))
        if shutil.which("git"):
            repository = place / "repositories/someone/from-git"
            (repository / "scripts").mkdir(parents=True)
            (repository / "scripts/a.js").write_bytes(SCRIPT)
            for command in [
                ["init", "-q"],
                ["add", "."],
                ["-c", "user.name=a", "-c", "user.email=a@localhost", "commit", "-qm", "a"],
            ]:
                subprocess.run(["git", "-C", repository, *command], check=True)
            app("install", f"file://{repository}")
            app("remove", "from-git")
            # A folder of this machine stands in for GitHub.
            app(
                "install",
                "someone/from-git",
                GIT_CONFIG_NOSYSTEM="1",
                GIT_CONFIG_GLOBAL="/dev/null",
                GIT_CONFIG_COUNT="1",
                GIT_CONFIG_KEY_0=f"url.file://{place}/repositories/.insteadOf",
                GIT_CONFIG_VALUE_0="https://github.com/",
            )
            check("without the repository's own files", not (apps / "from-git/.git").exists())

        check("a new application", "Created " in app("new", "mine"))
        check("does not replace another", "already exists" in app("new", "mine", status=1))
        with serving(*BRIEF_DEMO, "--apps-dir", apps) as server:
            wait_equal(
                "an installed application answers",
                lambda: server.ask("/app/browse/scripts/top.js/txt").text,
                "here",
                30.0,
            )
            wait_until(
                "the new one has points",
                lambda: len(server.ask("/app/mine/scripts/mine.js/points/json").json) > 2,
                30.0,
            )
            listing = app("list", "--server", f"http://127.0.0.1:{server.http}")
            equal(
                "the list",
                [line.split()[:3] for line in listing.splitlines()[1:3]],
                [["browse", "1.5", "running"], ["from-folder", "-", "pages"]],
            )
            if not CHROMIUM:
                return skip("pages of applications", MISSING)
            with browsing() as browser:
                page = browser.page()
                page.go(f"http://127.0.0.1:{server.http}/app/mine/html/")
                page.wait(
                    "the chart and its table are there",
                    "document.querySelectorAll('table tr').length > 1 && document.querySelector('canvas').width > 300",
                    30.0,
                )
                page.value(
                    "window.said = []; const write = CanvasRenderingContext2D.prototype.fillText;"
                    "CanvasRenderingContext2D.prototype.fillText = function (text, ...place) { said.push(text); write.call(this, text, ...place); }; 0"
                )
                page.wait(
                    "it has a scale, and times",
                    "said.some(text => /^[125]0* Mbit/.test(text)) && said.includes('2 min ago')",
                    30.0,
                )
                before = page.value("points.length")
                page.wait("the chart moves", f"points.length > {before}", 30.0)
                page.go(f"http://127.0.0.1:{server.http}/html/applications.html")
                page.wait(
                    "the page Applications shows them",
                    "document.body.innerText.includes('mine~mine.js') && document.body.innerText.includes('running')",
                    30.0,
                )
                if pictures := os.environ.get("SCREENSHOTS"):
                    page.screenshot(pathlib.Path(pictures, "applications.png"), whole=True)
