#!/usr/bin/env python3
"""Lints the repository for rules that compilers and other linters do not check. Prints one line per finding, `file:line: rule: what to do`.

    python3 Tests/Tools/lint.py              checks the clone that this file is in
    python3 Tests/Tools/lint.py --self-test  checks that every rule detects its violations

A rule is a function from a `Repository` to findings; a repository is texts by path, so that the self-test makes its own.
"""
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import NamedTuple

# The folders of Sources, from bottom to top. A module may import modules of its own tier and of lower ones; the package manager
# rejects cycles.
TIERS = ["Support", "Protocols", "Engine", "Cluster", "Services", "API", "weir"]
# The folders of a tier that group the modules of a feature.
FEATURES = {"Engine": {"Counting", "DDoS", "GPU", "Health", "History", "Hosts", "Network"}}
# Modules without side effects: their input is bytes and times, their output is state and answers. They import only each other.
PURE_TIER = "Engine"
PURE_ELSEWHERE = {
    "BGP",
    "Bytes",
    "Diagnosis",
    "ExactStatistics",
    "JSON",
    "Membership",
    "Packets",
    "ResponseCodes",
    "SFlow",
    "Timestamps",
    "Vectors",
    "Wire",
}
PURE_IMPORTS = {"CInvariants", "CPrefetch", "CVectors", "CZstd", "Synchronization"}
PURE_SCOPED_IMPORTS = {"Glibc.exp", "Glibc.log", "Glibc.pow", "Glibc.sqrt"}
# Types of the standard library that have files with extensions here.
STANDARD_TYPES = {"Array", "RawSpan", "Sequence"}
CLOCKS = r"\b(ContinuousClock|SuspendingClock|clock_gettime|gettimeofday)\b|\bDate\(|\bTask\.sleep\b"
INVARIANTS = "Sources/Support/Bytes/Invariants.swift"

TOP_LEVEL = {"Package.swift", "Sources", "Tests", "cluster", "deploy", "k8s", "README.md"}
LINES_MAX = 400
# Tables of constants, which may be longer.
LONG_FILES = {"Package.swift", "Sources/weir/Settings/SettingsCatalogue.swift"}
# The words are composed, so that this file does not contain them itself.
FORBIDDEN = [
    (r"(?<![\w.~-])/(?:work|farm|root)/", "is a machine-specific path: derive it from the clone, HOME or an argument"),
    (r"\b(?:TO" r"DO|FIX" r"ME|X" r"XX)\b", "marks something unfinished: do it, or say in an issue what is missing"),
    (r"(?m)^(?:<{7}|>{7}) ", "is a merge conflict marker: resolve the conflict"),
]
FORBIDDEN_IN_SWIFT = [
    (r"\btry" r"!", "traps: handle the error, or `try #require` in a test"),
    (r"\bas" r"!", "traps: use `as?` and handle nil"),
]
# The flow language's own code, the decoder of the definitions that workers receive, and the requests of benchmarks.
QUERY_TEXT_OWNERS = (
    "Sources/Engine/FlowLanguage/Building/", "Sources/Engine/FlowLanguage/Compiler/Compiler", "Sources/Engine/FlowLanguage/Keys/",
    "Sources/Engine/FlowLanguage/Syntax/", "Sources/Engine/History/History/Flows/FlowScan.swift",
    "Sources/weir/Program/Commands/Bench/",
)
KEY_FUNCTIONS = "null|or|if|first|range|mask|label|count|avg|workload|vlanhost|hostaddress"
FLOW_KEYS = (
    r"(?:(?:in|out)putifindex|(?:ip6?|mac|vlan|tcp|udp)(?:source|destination|\\\([^)]*\))\w*|ip6?ttl|ipprotocol|is(?:uni|multi|broad)cast"
    r"|vxlanvni|vlan|direction|reason)")
# In a string without blanks, which is no message: a key function with a key, or a comparison of a key.
QUERY_TEXT = re.compile(
    rf'(?<!example: )"(?:[^"\s]*[&|(\[])?(?:(?:{KEY_FUNCTIONS}):(?:\[|\\\(|{FLOW_KEYS})|{FLOW_KEYS}(?:\.\w+)?!?[=~])[^"\s]*"')
# In the files that use the flow language: an operator beside an interpolation, or between the elements of a list.
FILTER_OPERATOR = re.compile(r'\)[&|]\(?\\\(|\)!?=null|joined\(separator: "&"\)|}\.joined\(separator: "\|"\)|"\\\([\w.]+\)!?=\\\([\w.]+\)"')
UNTYPED_QUERIES = [
    (r"\bFlowDefinition\(\s*(?:keys|value):", "use `FlowDefinition(by:counting:where:)` or a `GroupedQuery`"),
    (r"\b(?:definition|typed)\.keys(?: \+?= (?!\[\]|list\()|\.append\()", "use `group(by:)` or `replace(_:with:)`"),
    (r"\.key\.(?:split|prefix)\b|\b(?:flow|row)\.key\.has(?:Pre|Suf)fix\b|\bcomponents\[\d", "read the keys of a row with a `Grouping`"),
]
IMPORT = re.compile(
    r"^[ \t]*(?:@\w+(?:\([^)]*\))?[ \t]+)*(?:(?:public|package|internal|fileprivate|private)[ \t]+)?"
    r"import[ \t]+(?:(?:struct|class|enum|protocol|func|var|let|typealias)[ \t]+)?([A-Za-z_][\w.]*)", re.M)
PYTHON_IMPORT = re.compile(r"^[ \t]*(?:from +[\w.]+ +)?import +(?:\([^)]*\)|.*)", re.M)


class Finding(NamedTuple):
    path: str
    line: int
    rule: str
    advice: str

    def __str__(self):
        return f"{self.path}:{self.line}: {self.rule}: {self.advice}"


def module_folder(path):
    """The parts of Sources/TIER/MODULE or Sources/TIER/FEATURE/MODULE; None for a file in no such folder."""
    parts = path.split("/")
    if parts[0] != "Sources" or len(parts) < 4:
        return None
    depth = 4 if parts[2] in FEATURES.get(parts[1], ()) else 3
    return parts[:depth] if len(parts) > depth else None


class Repository:
    def __init__(self, files, dependencies=None, target_paths=None):
        self.files = files  # text by path; binary files have none
        self.dependencies = dependencies or {}  # names by target, as Package.swift gives them
        self.target_paths = target_paths  # None if they are unknown
        self.code = {path: blanked(text) for path, text in files.items() if path.endswith(".swift")}
        self.tiers = {parts[-1]: parts[1] for parts in map(module_folder, files) if parts}  # by module
        self.pure = PURE_ELSEWHERE | {module for module, tier in self.tiers.items() if tier == PURE_TIER}

    def sources(self):
        for path, code in self.code.items():
            if parts := module_folder(path):
                yield path, parts[-1], code

    def matching(self, pattern):
        return [path for path in self.files if re.fullmatch(pattern, path)]


def blanked(text):
    """Swift source in which spaces replace comments and the contents of strings; line numbers stay the same."""
    token = re.compile(r'//[^\n]*|/\*|(#*)("""|")', re.S)
    result, position = [], 0
    while found := token.search(text, position):
        result.append(text[position:found.start()])
        end = end_of_comment(text, found.end()) if found[0] == "/*" else found.end()
        if found[2]:
            end = end_of_string(text, found.end(), found[2], found[1])
        result.append(re.sub(r"[^\n]", " ", text[found.start():end]))
        position = end
    return "".join(result) + text[position:]


def end_of_comment(text, position):
    depth = 1
    for found in re.compile(r"/\*|\*/").finditer(text, position):
        depth += 1 if found[0] == "/*" else -1
        if depth == 0:
            return found.end()
    return len(text)


def end_of_string(text, position, quote, hashes):
    """The end of a string literal. Interpolations belong to it; strings inside them are skipped."""
    pattern = re.compile(
        r"\\" + hashes + r"(\()|\\" + hashes + r"." + "|" + quote + hashes + ("" if len(quote) == 3 else r"|\n"), re.S)
    while found := pattern.search(text, position):
        if not found[1]:
            if not found[0].startswith("\\"):
                return found.end()
            position = found.end()
            continue
        position, depth = found.end(), 1
        while depth and (inner := re.compile(r'[()]|(#*)("""|")').search(text, position)):
            position = end_of_string(text, inner.end(), inner[2], inner[1]) if inner[2] else inner.end()
            depth += {"(": 1, ")": -1}.get(inner[0], 0)
        if depth:
            break
    return len(text)


def line_of(text, offset):
    return text.count("\n", 0, offset) + 1


def check_layers(repository):
    """Compares the imports of modules with their dependencies in Package.swift and with the tiers."""
    used = {}
    height = {module: TIERS.index(tier) for module, tier in repository.tiers.items() if tier in TIERS}
    for path in repository.matching(r"Sources/.*\.swift"):
        parts = module_folder(path)
        if not parts or parts[1] not in TIERS:
            yield Finding(path, 1, "layers", f"sources belong in Sources/TIER/[FEATURE/]MODULE; the tiers are {', '.join(TIERS)}")
        elif repository.target_paths and "/".join(parts) not in repository.target_paths:
            yield Finding(path, 1, "layers", f"{'/'.join(parts)} is not a target of Package.swift: move the file to its module")
    for path, module, code in repository.sources():
        for found in IMPORT.finditer(code) if module in height else ():
            name, line = found[1].split(".")[0], line_of(code, found.start(1))
            if module in repository.pure and name not in repository.pure | PURE_IMPORTS and found[1] not in PURE_SCOPED_IMPORTS:
                yield Finding(path, line, "layers", f"{module} is pure and cannot import {found[1]}: pass values in")
            if name not in height:
                continue
            used.setdefault(module, set()).add(name)
            if height[name] > height[module]:
                yield Finding(path, line, "layers", f"{name} is in a higher tier than {module}: move the code or invert the dependency")
            elif repository.dependencies and name not in repository.dependencies.get(module, ()):
                yield Finding("Package.swift", 1, "layers", f"{module} imports {name}: add it to its dependencies")
    for module, names in repository.dependencies.items():
        for name in sorted(names & height.keys() if module in height else ()):
            if height[name] > height[module]:
                yield Finding("Package.swift", 1, "layers", f"{name} is in a higher tier than {module}: invert the dependency")
            if module in used and name not in used[module]:
                yield Finding("Package.swift", 1, "layers", f"{module} never imports {name}: remove the dependency")


def check_testable(repository):
    """A debug build makes every module testable, so only the release build of the tests would find a missing name."""
    listing = re.search(r"^let testable: Set = \[(.*?)\]", repository.files.get("Package.swift", ""), re.M | re.S)
    listed = set(re.findall(r"\w+", listing[1])) if listing else set()
    imported = set()
    for path in repository.matching(r"Tests/\w+/\w+Tests/.*\.swift"):
        for found in re.finditer(r"^@testable import (\w+)", repository.code[path], re.M):
            imported.add(found[1])
            if found[1] not in listed:
                yield Finding(path, line_of(repository.code[path], found.start()), "testable", f"add {found[1]} to `testable` in Package.swift")
    for name in listed - imported:
        yield Finding("Package.swift", 1, "testable", f"no test imports {name} with @testable: remove it from `testable`")


def check_assertions(repository):
    for path, _, code in repository.sources():
        for found in re.finditer(r"\b(assert|assertionFailure)\(|#if DEBUG", code) if path != INVARIANTS else ():
            advice = "the tests run a release build, which omits this: use `precondition` or `assertInvariant`"
            yield Finding(path, line_of(code, found.start()), "assertions", advice)


def check_clocks(repository):
    for path, module, code in repository.sources():
        for found in re.finditer(CLOCKS, code) if module in repository.pure else ():
            line = line_of(code, found.start())
            yield Finding(path, line, "clocks", f"{module} is pure and must not read a clock: take `now` as an argument")


def check_queries(repository):
    """Weir's own queries are typed values, so that no name can become syntax and the compiler checks what rows contain."""
    for path, module, code in repository.sources():
        text = re.sub(r"(?m)^\s*//.*", lambda comment: re.sub(r"[^\n]", " ", comment[0]), repository.files[path])
        searches = []
        if not path.startswith(QUERY_TEXT_OWNERS):
            advice = "build keys and filters with `SampleKey` and `SampleFilter`"
            searches.append((text, QUERY_TEXT, advice))
            imports = {found[1] for found in IMPORT.finditer(code)}
            if module == "FlowLanguage" or "FlowLanguage" in imports:
                searches.append((text, FILTER_OPERATOR, advice))
            if module != "FlowLanguage" and imports & {"FlowLanguage", "History"}:
                searches += [(code, *rule) for rule in UNTYPED_QUERIES]
        for searched, pattern, advice in searches:
            for found in re.finditer(pattern, searched):
                yield Finding(path, line_of(searched, found.start()), "queries", f"`{' '.join(found[0].split())}`: {advice}")


def check_top_level(repository):
    for name in sorted({path.split("/")[0] for path in repository.files}):
        if name not in TOP_LEVEL and not name.startswith("."):
            yield Finding(name, 1, "top level", f"only {', '.join(sorted(TOP_LEVEL))} and dot files belong here: move it")


def check_openings(repository):
    for path, _, _ in repository.sources():
        if not re.match(r"\s*(//|/\*)", repository.files[path]):
            yield Finding(path, 1, "opening", "begin with a comment that says what the file is for")


def check_names(repository):
    """`X+Y.swift` extends `X.swift`, so that readers of one file find the other."""
    names = {path.rsplit("/", 1)[-1] for path, _, _ in repository.sources()}
    for path, _, _ in repository.sources():
        extended, plus, _ = path.rsplit("/", 1)[-1].partition("+")
        if plus and extended not in STANDARD_TYPES and f"{extended}.swift" not in names:
            yield Finding(path, 1, "names", f"there is no {extended}.swift: name the file after the type that it holds")


def check_sizes(repository):
    for path in repository.code:
        lines = repository.files[path].count("\n")
        if lines > LINES_MAX and path not in LONG_FILES:
            yield Finding(path, LINES_MAX + 1, "size", f"{lines} lines: split the file by topic")


def check_words(repository):
    for path, text in repository.files.items():
        searches = [(text, *rule) for rule in FORBIDDEN]
        if path in repository.code:
            searches += [(repository.code[path], *rule) for rule in FORBIDDEN_IN_SWIFT]
        for searched, pattern, advice in searches:
            for found in re.finditer(pattern, searched):
                yield Finding(path, line_of(searched, found.start()), "words", f"`{found[0]}` {advice}")


def check_references(repository):
    """Checks the links in Markdown files, and the repository's files that they name in backticks or commands."""
    folders = {str(parent) for path in repository.files for parent in pathlib.PurePosixPath(path).parents}
    present = set(repository.files) | folders
    names = {path.rsplit("/", 1)[-1] for path in repository.files}
    for path in repository.matching(r".*\.md"):
        text = repository.files[path]
        for found in re.finditer(r"\]\((?!\w+:)([^)\s#]*)(?:#([^)\s]*))?", text):
            target = normal(pathlib.PurePosixPath(path).parent / found[1]) if found[1] else path
            if target not in present:
                yield Finding(path, line_of(text, found.start()), "links", f"{found[1]} does not exist: fix the link")
            elif found[2] and found[2] not in anchors(repository.files.get(target, "")):
                yield Finding(path, line_of(text, found.start()), "links", f"{target} has no heading #{found[2]}: fix the link")
        for found in re.finditer(r"(?<![\w/.:-])(?<!\]\()(?:Sources|Tests|deploy|cluster|k8s|\.ci)/[\w./+-]*\w/?(?![\w*<{$])", text):
            if found[0].rstrip("/") not in present:
                yield Finding(path, line_of(text, found.start()), "links", f"{found[0]} does not exist: fix the name")
        for found in re.finditer(r"`([\w+-]+\.swift)`", text):
            if found[1] not in names:
                yield Finding(path, line_of(text, found.start()), "links", f"no file is called {found[1]}: fix the name")


def check_code_names(repository):
    """Checks the names in backticks in the pages among the sources: `Module/File` must be a file or folder there, and `SomeType`
    or `SomeType.member` must occur in the code."""
    sources = [path.split("/", depth)[-1] for path in repository.files if path.startswith("Sources/") for depth in (1, 2, 3)]
    words = {path.rsplit("/", 1)[-1].partition(".")[0] for path in repository.files}
    pages = repository.matching(r"Sources/.*\.md")
    for code in repository.code.values() if pages else ():
        words.update(re.findall(r"\w+", code))
    for path in pages:
        text = repository.files[path]
        for found in re.finditer(r"`(?!Sources/|Tests/|[\w+]+\.swift)([A-Z]\w*(?:[/.+]\w+)*)`", text):
            if "/" in found[1]:
                is_there = any(re.match(re.escape(found[1]) + r"\b", source) for source in sources)
            else:
                is_there = found[1] in words or not re.search("[a-z][A-Z]", found[1]) or words.issuperset(re.split("[.+]", found[1]))
            if not is_there:
                yield Finding(path, line_of(text, found.start()), "links", f"{found[1]} is not in the sources: fix the name")


def anchors(text):
    """GitHub's anchors for the headings of a Markdown file: in lower case without punctuation, with hyphens for spaces, and with
    numbers for repeated headings."""
    names = []
    for heading in re.findall(r"^#+ +(.*?) *$", re.sub(r"^```.*?^```", "", text, flags=re.M | re.S), re.M):
        names.append(re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-"))
    return {name + (f"-{before}" if (before := names[:index].count(name)) else "") for index, name in enumerate(names)}


def normal(path):
    parts = []
    for part in path.parts:
        if part == ".." and parts:
            parts.pop()
        elif part != ".":
            parts.append(part)
    return "/".join(parts) or "."


def check_shell_blocks(repository):
    for path in repository.matching(r".*\.md"):
        text = repository.files[path]
        for found in re.finditer(r"^```(?:sh|bash|shell)\n(.*?)^```", text, re.M | re.S):
            answer = subprocess.run(["bash", "-n"], input=found[1], capture_output=True, text=True, check=False)
            if answer.returncode:
                problem = answer.stderr.strip().split("\n")[0]
                yield Finding(path, line_of(text, found.start()), "shell", f"shell syntax error: {problem}")


def check_test_imports(repository):
    """A test file can be renamed, split or deleted without breaking another file."""
    for path in repository.matching(r".*\.py"):
        text = repository.files[path]
        for found in PYTHON_IMPORT.finditer(text):
            if name := re.search(r"\btest_\w+", re.sub(r"#.*", "", found[0])):
                advice = f"{name[0]} is a test file or a test: move what is shared to a support module or to weirtest"
                yield Finding(path, line_of(text, found.start()), "test imports", advice)


RULES = [
    check_layers, check_clocks, check_top_level, check_openings, check_names, check_sizes, check_words, check_references,
    check_code_names, check_shell_blocks, check_testable, check_assertions, check_queries, check_test_imports,
]


def findings(repository):
    return sorted({finding for rule in RULES for finding in rule(repository)})


def load(top):
    """The files that are in git or could be added: files that git ignores are excluded."""
    listing = subprocess.run(
        ["git", "-C", top, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True, text=True, check=True)
    files = {}
    for path in filter(None, listing.stdout.split("\0")):
        try:
            files[path] = (top / path).read_text(encoding="utf-8")
        except UnicodeDecodeError:
            files[path] = ""
        except (FileNotFoundError, IsADirectoryError):
            continue
    targets = package_targets(top)
    return Repository(files, dependencies(targets), {target.get("path") for target in targets})


def package_targets(top):
    """The targets as the package manager reads them from Package.swift. It uses a separate build folder, because builds may be
    running."""
    with tempfile.TemporaryDirectory() as scratch:
        answer = subprocess.run(
            ["swift", "package", "--package-path", top, "--scratch-path", scratch, "dump-package"],
            capture_output=True, text=True, check=False)
    if answer.returncode:
        sys.exit(f"Package.swift:1: layers: the package manager cannot read it:\n{answer.stderr}")
    return json.loads(answer.stdout)["targets"]


def dependencies(targets):
    return {
        (target.get("path") or target["name"]).rsplit("/", 1)[-1]: {next(iter(entry.values()))[0] for entry in target["dependencies"]}
        for target in targets if target["type"] != "test"
    }


def bad_repositories():
    """Yields a rule, a line, and a repository in which the rule has exactly one finding, at that line."""
    head = "// What it is for.\n"

    modules = {f"Sources/{folder}/A.swift": head for folder in ["Support/Bytes", "Engine/Queries", "API/RestAPI"]}

    def source(path, text):
        return Repository({**modules, path: head + text})

    yield "layers", 2, source("Sources/Protocols/SFlow/A.swift", "import Foundation\n")
    yield "layers", 2, source("Sources/Protocols/SFlow/A.swift", "@preconcurrency internal import NIOCore\n")
    yield "layers", 2, source("Sources/Engine/Queries/A.swift", "import struct Foundation.Date\n")
    yield "layers", 2, source("Sources/Support/ExactStatistics/A.swift", "import func Glibc.time\n")
    yield "layers", 2, source("Sources/Services/Worker/A.swift", "package import RestAPI\n")
    yield "layers", 2, source("Sources/Protocols/Packets/A.swift", "import Queries\n")
    yield "layers", 1, Repository({"Sources/Novel/A.swift": head})
    yield "layers", 1, Repository({"Sources/Novel/Module/A.swift": head})
    yield "layers", 1, Repository({"Sources/Engine/Counting/A.swift": head})
    yield "layers", 1, Repository({"Sources/Engine/Alerts/A.swift": head}, target_paths={"Sources/Engine/Health/Alerts"})
    yield "layers", 2, source("Sources/Engine/Health/Alerts/A.swift", "import Foundation\n")
    yield "layers", 1, Repository({**modules, "Sources/Protocols/SFlow/A.swift": head + "import Bytes\n"}, {"SFlow": {"Other"}})
    yield "layers", 1, Repository({**modules, "Sources/Protocols/SFlow/A.swift": head}, {"Bytes": {"SFlow"}})
    unused = {**modules, "Sources/Services/Worker/A.swift": head + "import Bytes\n"}
    yield "layers", 1, Repository(unused, {"Worker": {"Bytes", "Queries"}})
    yield "clocks", 3, source("Sources/Engine/ShardEngine/A.swift", "/* Date( */\nlet now = ContinuousClock.now\n")
    yield "clocks", 2, source("Sources/Engine/ShardEngine/A.swift", "try await Task.sleep(for: pause)\n")
    yield "clocks", 2, source("Sources/Support/Bytes/A.swift", 'print("\\(f("x"))", Date())\n')
    yield "testable", 2, source("Tests/Support/XTests/A.swift", "@testable import Bytes\n")
    yield "testable", 1, Repository({"Package.swift": 'let testable: Set = [\n    "Bytes",\n]\n'})
    yield "assertions", 2, source("Sources/Support/Bytes/A.swift", "assert(isSorted)\n")
    for line in [
        'let key = "null:vlan:0"', 'let key = "null:[\\(other)]:-"', 'let filter = "direction=ingress&\\(other)"',
        'let filter = "ip\\(end)=\\(address)"', 'let filter = "(\\(one))&\\(other)"', 'let filter = all.joined(separator: "&")',
        'let filter = all.map { $0.text }.joined(separator: "|")', 'let filter = "\\(key)=\\(address)"',
        'let definition = FlowDefinition(\n    keys: keys, value: value)', "query.definition.keys = names",
        "let fields = flow.key.split(separator: comma)", "let agent = flow.components[0]",
    ]:
        yield "queries", 3, source("Sources/Services/Monitors/A.swift", f"import FlowLanguage\n{line}\n")
    yield "top level", 1, Repository({"Makefile": ""})
    yield "opening", 1, Repository({"Sources/weir/Program/A.swift": "import Bytes\n// Late.\n"})
    yield "names", 1, source("Sources/weir/Program/Gone+Wire.swift", "")
    yield "size", 401, Repository({"Tests/Support/XTests/A.swift": "//\n" * 401})
    yield "words", 2, Repository({"deploy/a.sh": "#!/bin/sh\ncd /wo" "rk/main\n"})
    yield "words", 2, source("Sources/weir/Program/A.swift", "// TO" "DO: later\n")
    yield "words", 2, source("Tests/Tools/run.py", "<" * 7 + " HEAD\n")
    yield "words", 2, source("Tests/Support/XTests/A.swift", 'let a = "//"; let b = try' '! f()\n')
    yield "words", 4, source("Tests/Support/XTests/A.swift", 'let a = #"""\n"\\(" "\n"""#; let b = c as' '! Int\n')
    yield "links", 3, Repository({"README.md": "# A\n\nSee [this](Sources/GONE.md).\n"})
    yield "links", 1, Repository({"Sources/ARCHITECTURE.md": "[up](../README.md#part)\n"})
    yield "links", 1, Repository({"README.md": "[down](#gone) [here](#a-b)\n\n# A, `b`\n```\n# Gone\n```\n"})
    yield "links", 2, Repository({"README.md": "# A\n[b](Tests/B.md#c-1)\n", "Tests/B.md": "# C\n"})
    yield "links", 1, Repository({"README.md": "Run `Tests/gone.sh` now.\n"})
    yield "links", 1, Repository({"README.md": "See `Gone.swift`.\n"})
    yield "links", 1, Repository({"Sources/A.md": "`SFlow/Gone` `SFlow/A` `SFlow`\n", "Sources/Protocols/SFlow/A.swift": head})
    yield "links", 1, Repository({"Sources/A.md": "`GoneType` `OneType.member` `ALL`\n", "Sources/Protocols/SFlow/A.swift": head + "OneType member"})
    yield "shell", 1, Repository({"README.md": "```sh\nfor x in 1 2; do echo $x\n```\n"})
    for line in [
        "from history.test_flows import totals", "from .test_flows import totals", "import os, history.test_flows",
        "from history import test_flows as flows", "from . import (\n    support,\n    test_flows,\n)", "    import test_flows",
    ]:
        yield "test imports", 2, Repository({"cluster/a.py": f"if True:\n{line}\n"})


GOOD = Repository(
    {
        "README.md": "[a](Sources/ARCHITECTURE.md#x-1) [b](https://example.org/x) `Sources/*/x` `A.swift` Sources/Protocols/SFlow.\n"
        "```sh\nbash Tests/run.sh | head -n 1\n```\n",
        "Tests/test_a.py": "import pytest  # See test_b.py.\nfrom weirtest.support import latest_flows\ndef test_a(): pass\n",
        "Tests/run.sh": "mktemp -t x.XX" "XXXX\ncd /home/network/work/\n",
        "Sources/ARCHITECTURE.md": "[up](../README.md) and Sources/weir.\n## X\n## X\n",
        "Sources/Protocols/SFlow/A.swift": "/// What.\npackage import Bytes\n// import Foundation, Date( and try" "!\n",
        "Sources/weir/Program/A+Wire.swift": "// What.\n",
        "Sources/weir/Program/Array+A.swift": "// What.\n",
        "Sources/weir/Program/B.swift": "/* What /* nested */ */\nimport SFlow\nimport Foundation\nlet a = ContinuousClock.now\n"
        'let b = "as' '! \\(c("try' '! )"))"\n',
        "Sources/weir/Program/C.swift": '// Not "null:vlan:0".\nimport FlowLanguage\nlet a = FlowDefinition(by: keys)\n'
        'let b = Parameter(example: "vlan=1"), c = "expected vlan=1", d = "sort:\\(name)"\n',
        ".gitignore": "",
    },
    {"SFlow": {"Bytes"}, "Program": {"SFlow", "Logging"}, "Bytes": set()})


def self_test():
    failures = [f"found in a good repository: {finding}" for finding in findings(GOOD)]
    cases = list(bad_repositories())
    for rule, line, repository in cases:
        found = [str(finding) for finding in findings(repository) if (finding.rule, finding.line) == (rule, line)]
        if len(found) != 1:
            failures.append(f"{rule}, line {line}: found {found or 'nothing'} in {repository.files}")
    print("\n".join(failures) or f"{len(cases) + 1} examples passed")
    return 1 if failures else 0


def main(arguments):
    if arguments == ["--self-test"]:
        return self_test()
    if arguments:
        print(__doc__)
        return 2
    repository = load(pathlib.Path(__file__).resolve().parents[2])
    found = findings(repository)
    print("\n".join(map(str, found)) or f"{len(repository.files)} files checked, no findings")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
