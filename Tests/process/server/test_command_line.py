"""Command-line conventions: JSON logs, exit codes, shell completion and the manual page."""

import datetime
import json
import os
import re
import shutil
import subprocess
import urllib.parse

import pytest
from weirtest import check, equal, serving, wait_until, weir

LOCAL = ["--http-hostname", "127.0.0.1", "--sflow-address", "127.0.0.1", "--sflow-port", "0"]


def run(*arguments):
    return subprocess.run([weir(), *map(str, arguments)], check=False, capture_output=True, text=True, timeout=60)


def test_json_log(directory):
    texts = ['quote " backslash \\ "level":"error"}', "line\nbreak\r\x1b[31m", "123", "true", "ünï \u2028 😀"]
    (directory / "log.js").write_text("".join(f"logInfo({json.dumps(text)});\n" for text in texts))
    name = 'a"b\\c'
    with serving(
        *LOCAL, "--log-format", "json", "--script-file", directory / "log.js", env=os.environ | {"RTMEM": "1G"}
    ) as server:
        server.get(f"/agents/json?{urllib.parse.quote(name)}=1")
        wait_until("the script has logged", lambda: sum('"log.js"' in line for line in server.errors) > len(texts), 30)
        equal("exit code after SIGTERM", server.terminate(), 0)
    records = [json.loads(line) for line in server.errors]
    check(
        "every value is a string",
        all(isinstance(value, str) for record in records for value in record.values()),
        records,
    )
    equal(
        "every record starts with time, level and message",
        {tuple(record)[:3] for record in records},
        {("time", "level", "message")},
    )
    now = datetime.datetime.now(datetime.UTC)
    check(
        "times are RFC 3339 in UTC",
        all(
            re.fullmatch(r"[\d-]{10}T[\d:]{8}\.\d{3}Z", record["time"])
            and abs(now - datetime.datetime.fromisoformat(record["time"])) < datetime.timedelta(minutes=10)
            for record in records
        ),
        records,
    )
    equal(
        "a script's messages are unchanged",
        [record["message"] for record in records if record.get("script") == "log.js"],
        texts,
    )
    check("so is a client's text", any(f"'{name}'" in record.get("warning", "") for record in records), records)
    check(
        "warnings about settings are records, too",
        records[0]["level"] == "warning" and "RTMEM" in records[0]["message"],
        records[0],
    )
    check("the ready line is not a log message", server.output[0].startswith("ready role=serve "), server.output)


@pytest.mark.parametrize(
    ("arguments", "status", "text"),
    [(["--define", "missing.json"], 1, "missing.json"), (["--shards", "x"], 2, "shards")],
)
def test_fatal_errors_as_json(arguments, status, text):
    done = run("serve", *LOCAL, "--http-port", "0", "--log-format", "json", *arguments)
    last = [json.loads(line) for line in done.stderr.splitlines()][-1]
    check(
        "the error is a record",
        done.returncode == status and last["level"] == "error" and text in last["message"],
        done,
    )


def test_exit_codes():
    equal(
        "the help lists them",
        re.findall(r"^  (\d) ", run("help").stdout.partition("Exit codes")[2], re.M),
        ["0", "1", "2"],
    )
    for status, arguments in [
        (0, ["version"]),
        (1, ["--replay", "missing.pcap", "--check"]),
        (2, ["--no-such-option"]),
        (2, ["completion", "csh"]),
    ]:
        equal(f"weir {' '.join(arguments)}", run(*arguments).returncode, status)


def complete_bash(script, line, directory):
    words = re.split(r" |(=)", line)
    program = 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _weir; printf "%s\\n" "${COMPREPLY[@]}"'
    words = [word for word in words if word is not None]
    return subprocess.run(
        ["bash", "-c", program, "-", script, *words],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
        timeout=60,
    )


def complete_fish(script, line, directory):
    return subprocess.run(
        ["fish", "--no-config", "-c", "source $argv[1]; complete -C $argv[2] | cut -f1 | sed 's/.*=//'", script, line],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
        timeout=60,
        env=os.environ | {"HOME": str(script.parent)},
    )


def complete_zsh(script, line, directory):
    """zsh completes only in a terminal. There, a wrapper around compadd writes the matches to a file."""
    matches = script.parent / "matches"
    matches.write_text("")
    (script.parent / "setup").write_text(f"""
        autoload -U compinit; compinit -uD; source {script}
        compadd() {{
            local -a found
            (( ${{@[(I)-[OAD]]}} )) || {{ builtin compadd -O found "$@"; print -l -- $found >>{matches} }}
            builtin compadd "$@"
        }}
        finish() {{ zle complete-word; exit }}; zle -N finish; bindkey '^I' finish; print READY$?""")
    program = """zmodload zsh/zpty; zpty shell zsh -fi; zpty -w shell "source $1"; zpty -r shell out '*READY0*'
        zpty -wn shell "$2"$'\\t'; while zpty -r shell out; do :; done; cat $3"""
    return subprocess.run(
        ["zsh", "-fc", program, "-", script.parent / "setup", line, matches],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
        timeout=60,
    )


@pytest.mark.parametrize(
    ("shell", "complete"),
    [("bash", complete_bash), ("zsh", complete_zsh), ("fish", complete_fish)],
    ids=["bash", "zsh", "fish"],
)
def test_completion(shell, complete, directory):
    if not shutil.which(shell):
        pytest.skip(f"{shell} is not installed")
    script, files = directory / f"weir.{shell}", directory / "files"
    script.write_text(run("completion", shell).stdout)
    (files / "fabric").mkdir(parents=True)
    (files / "flows.json").touch()
    for line, expected in {
        "weir co": {"completion", "coordinator"},
        "weir serve --notify": {"--notify", "--notify-ca", "--notify-cert", "--notify-key", "--notify-template"},
        "weir --no-http-h": {"--no-http-html"},
        "weir simulate --leav": {"--leaves"},
        "weir worker --leav": set(),
        "weir serve --log-format ": {"json", "text"},
        "weir serve --replay-end=ho": {"hold"},
        "weir serve --define fl": {"flows.json"},
        "weir serve --data-dir f": {"fabric"},
        "weir bench dec": {"decode"},
        "weir completion ": {"bash", "fish", "zsh"},
    }.items():
        done = complete(script, line, files)
        equal(
            f"{shell}: {line}<TAB>", ({word.rstrip("/") for word in done.stdout.split()}, done.stderr), (expected, "")
        )


def test_manual_page():
    if not shutil.which("groff"):
        pytest.skip("groff is not installed")
    done = subprocess.run(
        ["groff", "-man", "-Tutf8", "-P-cbou", "-ww"],
        input=run("man").stdout,
        check=False,
        capture_output=True,
        text=True,
        timeout=60,
    )
    equal("groff has no warnings", (done.returncode, done.stderr), (0, ""))
    check(
        "it has the usual sections",
        all(f"\n{name}\n" in done.stdout for name in ["NAME", "SYNOPSIS", "OPTIONS", "EXIT STATUS"]),
        done.stdout,
    )
    commands = re.findall(r"^  ([a-z]+) {2,}\S", run("help").stdout, re.M)
    options = {
        option for command in commands for option in re.findall(r"^  (--[\w-]+)", run("help", command).stdout, re.M)
    }
    check("the help lists options", {"--sflow-port", "--leaves", "--log-format"} <= options, options)
    equal("options that the page lacks", options - set(re.findall(r"^ +(--[\w-]+)", done.stdout, re.M)), set())
