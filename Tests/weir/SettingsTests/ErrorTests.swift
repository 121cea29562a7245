/// Every error message, and the suggestions.
@testable import Settings
import Testing

@Suite struct ErrorTests {
    @Test(arguments: ["protect", "sflow.allow", "sflow.allow.agents", "snmp.allow", "anonymous.write", "auth.proxy", "pfc.reversed"])
    func hostBits(name: String) {
        let problem = #""203.0.113.135/21" has host bits set; write 203.0.113.135 for the address, or 203.0.112.0/21 for the network"#
        #expect(messages(["-D\(name)=10.0.0.0/8, 203.0.113.135/21"]) == ["\(name) from -D\(name): \(problem)"])
    }

    @Test(arguments: ["sflow.allow", "sflow.allow.agents", "snmp.allow"], ["", ",", "''", "'', ''", "# 10.0.0.0/8"])
    func anEmptyAllowList(name: String, value: String) {
        #expect(messages([], file: "\(name) = \(value)").map { $0.hasPrefix(name) } == [true])
    }

    @Test func badValuesNameEverything() {
        #expect(
            messages([], file: "# x\n\nsflow.port = 70000\n")
                == ["sflow.port: 70000 from weir.conf line 3: expected a port from 0 to 65535"])
        #expect(
            messages([], environment: ["WEIR_SFLOW_PORT": "x"])
                == ["sflow.port: x from environment variable WEIR_SFLOW_PORT: expected a port from 0 to 65535"])
        #expect(
            messages(["--sflow-port", "-5"])
                == ["sflow.port: -5 from --sflow-port: expected a port from 0 to 65535"])
        #expect(
            messages(["-Dsflow-port=6343 x"])
                == ["sflow.port: 6343 x from -Dsflow-port: expected a port from 0 to 65535"])
        #expect(
            messages([], environment: ["RTPROP": "-Dhttp.port=x"])
                == ["http.port: x from -Dhttp.port in environment variable RTPROP: expected a port from 0 to 65535"])
    }

    @Test(arguments: [
        ("sflow.sockets", "17", "an integer from 1 to 16"),
        ("sflow.rcvbuf", "1", "a size from 4K to 1G, such as 64K, 16MB or 1GiB"),
        ("sflow.rcvbuf", "9223372036854775807G", "a size from 4K to 1G, such as 64K, 16MB or 1GiB"),
        ("sflow.rcvpktsbuffer", "9223372036854775807", "an integer number of packets from 3 to 529458"),
        ("sflow.address", "a b", "an address, a host name or all"),
        ("http.log", "maybe", "yes or no"),
        ("replay.pace", "slow", "recorded or fast"),
        ("replay.end", "stop", "loop, hold or exit"),
        ("metrics.timeout.min", "nan", "a duration from 1 to 86400 seconds, such as 30 or 5m"),
        ("metrics.timeout.min", "0x10", "a duration from 1 to 86400 seconds, such as 30 or 5m"),
        ("target", "host", "HOST:PORT, such as 10.0.0.1:6343 or [2001:db8::1]:6343"),
        ("target", "host:0", "HOST:PORT, such as 10.0.0.1:6343 or [2001:db8::1]:6343"),
        ("target", "::1:6343", "HOST:PORT, such as 10.0.0.1:6343 or [2001:db8::1]:6343"),
        ("target", "[host]:1", "HOST:PORT, such as 10.0.0.1:6343 or [2001:db8::1]:6343"),
        ("dns.servers", "ns.example", "an address such as 192.0.2.53, 192.0.2.53:5353 or 2001:db8::53, or several separated by commas"),
        ("dns.servers", "192.0.2.256", "an address such as 192.0.2.53, 192.0.2.53:5353 or 2001:db8::53, or several separated by commas"),
        ("http.hostname", "127.0.0.1:8008", "an address, a host name or all"),
        ("cluster.address", "127.0.0.1:7343", "a host name or an address without a port, such as 10.0.0.1 or 2001:db8::1"),
        ("cluster.address", "c1.example:7343", "a host name or an address without a port, such as 10.0.0.1 or 2001:db8::1"),
        ("cluster.address", "[::1]:7343", "a host name or an address without a port, such as 10.0.0.1 or 2001:db8::1"),
        ("name", String(repeating: "n", count: 254), "a name of at most 253 bytes"),
        ("name", String(repeating: "ü", count: 127), "a name of at most 253 bytes"),
        ("seed", "99999999999999999999", "an integer of at least 0"),
        ("metrics.alias.x", "a b", "a metric name"),
        ("define", "a\u{0}b", "a file name, without control characters and at most 32768 bytes long"),
        ("http.cors", "a\nb", "a string, or no, without control characters and at most 32768 bytes long"),
    ])
    func expectations(name: String, value: String, expected: String) {
        let variable = SettingName.environmentVariable(name)
        #expect(
            messages([], environment: [variable: value])
                == ["\(name): \(printable(value)) from environment variable \(variable): expected \(expected)"])
    }

    @Test func unknownNamesComeWithSuggestions() {
        #expect(messages(["--sflow-prot", "1"]) == ["unknown option --sflow-prot; did you mean --sflow-port?"])
        #expect(messages(["-Dhttp.prot=1"]) == ["unknown property -Dhttp.prot; did you mean -Dhttp.port?"])
        #expect(
            messages([], environment: ["WEIR_SFLOW_PROT": "1"])
                == ["unknown environment variable WEIR_SFLOW_PROT; did you mean WEIR_SFLOW_PORT?"])
        #expect(
            messages([], file: "sflow.prot=1")
                == ["unknown setting sflow.prot from weir.conf line 1; did you mean sflow.port?"])
        #expect(messages(["--port=1"]) == ["unknown option --port; did you mean --sflow-port, --http-port or --snmp-port?"])
        #expect(messages(["--frobnicate"]) == ["unknown option --frobnicate"])
        #expect(messages(["--lefs=3"]) == ["unknown option --lefs"])
        #expect(messages(["-x"]) == ["unknown option -x"])
        #expect(messages(["--no-replay"]) == ["unknown option --no-replay; did you mean --replay?"])
        #expect(messages(["--" + String(repeating: "x", count: 100_000)])[0].utf8.count < 120)
    }

    /// Properties of applications are kept for them.
    @Test(arguments: ["plugins.mailFrom", "my-app.threshold", "org.example.x", "grafana.url"]) func foreignProperties(name: String) throws {
        let fromFile = try resolve([], file: Array("\(name) = x\nhttp.port = 9".utf8))
        #expect(fromFile.settings.httpPort == 9)
        #expect(fromFile.warnings.isEmpty && fromFile.settings.properties[name] == "x")
        #expect(try resolve(["-D\(name)="]).settings.properties[name] == "")
    }

    @Test(arguments: [
        "sflow.sokets", "slfow.port", "http.x", "htp.x", "metric.timeout.min", "clusters.x", "events.maxx", "frobnicate", "store.dir",
    ])
    func misspeltSettingsAreErrors(name: String) {
        #expect(messages([], file: "\(name) = 1").first?.hasPrefix("unknown setting \(name) from weir.conf line 1") == true)
    }

    @Test func argumentsThatDoNotFit() {
        #expect(messages(["--replay"]) == ["--replay: expected a value, as in --replay=FILE"])
        #expect(messages(["--replay", "--demo"]) == ["--replay: expected a value, as in --replay=FILE"])
        #expect(
            messages(["--metrics-alias-x"]) == ["--metrics-alias-x: expected a value, as in --metrics-alias-x=METRIC"])
        #expect(messages(["-D"]) == ["-D: expected -Dname=value"])
        #expect(messages(["-Ddemo"]) == ["-Ddemo: expected -Dname=value"])
        #expect(messages(["-D=x"]) == ["-D=x: expected -Dname=value"])
        #expect(messages(["--no-demo=yes"]) == ["--no-demo: takes no value"])
        #expect(messages(["serve", "now"]) == ["unexpected argument now"])
        #expect(messages(["--demo", "bench"]) == ["unexpected argument bench: the command must come first"])
        #expect(messages(["serv"]) == ["unknown command serv; did you mean serve?"])
        #expect(
            messages(["frobnicate"])
                == [
                    "unknown command frobnicate; expected serve, coordinator, worker, ingest, definitions, backup, restore, promote, "
                        + "app, user, token, simulate, bench, doctor, dns, help, version, "
                        + "completion, man or reference"
                ])
        #expect(messages(["help", "bnech"]) == ["unknown command bnech; did you mean bench?"])
        #expect(messages(["serve", "--leaves", "3"]) == ["--leaves: applies to weir simulate, not to weir serve"])
        #expect(
            messages(["simulate", "--target=h:1", "-Dreplay=x"])
                == ["-Dreplay: applies to weir serve, weir ingest or weir bench, not to weir simulate"])
        #expect(
            messages(["--workers-number=2"])
                == ["unknown option --workers-number; -Dworkers-number=… is accepted for compatibility but has no effect"])
        #expect(
            messages(["-Dmetrics.alias.=x"])
                == ["metrics.alias. from -Dmetrics.alias.: expected a metric name after metrics.alias."])
        #expect(
            messages(["bench", "dance", "--replay=x"])
                == ["job: dance from the command line: expected decode, aggregate, query, script, history or reach"])
    }

    @Test(arguments: ["HOME", "TAG", "IMAGE_TAG", "SHA256", "OPTS", "UID", "ROLE", "BUILD_DATE", "BIN", ""])
    func unrelatedVariablesOnlyWarn(name: String) throws {
        #expect(try resolve([], environment: ["WEIR_" + name: "x"]).warnings.count == 1)
    }

    @Test(arguments: [
        "USER_FILE", "USERSFILE", "USERS", "UESRS_FILE", "PASSWORD", "API_TOKEN", "TLS_CERTIFICATE", "READONLY",
        "READ_ONLY", "AUTHPROXY", "ALLOWED_AGENTS", "HTTP_ADDRESS", "SFLOW_WHITELIST", "DATADIR", "PORT",
        "PASWORD", "HTPASSWD", "USERNAME", "API_KEY", "TOKENS", "ALLOWLIST",
    ])
    func likelyMisspellingsAreErrors(name: String) {
        #expect(messages([], environment: ["WEIR_" + name: "x"]).count == 1)
    }

    @Test func placesThatDoNotFit() {
        #expect(messages([], file: "config = x") == ["config from weir.conf line 1: cannot be set in a file"])
        #expect(messages([], file: "dump = yes") == ["dump from weir.conf line 1: is only valid on the command line: --dump"])
        #expect(
            messages([], environment: ["WEIR_HELP": "yes"])
                == ["help from environment variable WEIR_HELP: is only valid on the command line: --help"])
        #expect(messages(["--config", "gone.conf"]) == ["gone.conf: cannot be read: No such file or directory"])
    }

    @Test func conflicts() {
        #expect(
            messages(["--metrics-timeout-min=601"]) == ["metrics.timeout.min must not be larger than metrics.timeout.max"])
        #expect(
            messages(["--demo", "--replay=x"])
                == ["demo and replay are mutually exclusive"])
        #expect(messages(["simulate"]) == ["weir simulate: expected --target HOST:PORT or --write FILE"])
        #expect(
            messages(["simulate", "--target=h:1", "--write=x"])
                == ["target and write are mutually exclusive"])
        #expect(
            messages(["bench"])
                == ["weir bench: expected a job: decode, aggregate, query, script, history or reach", "weir bench: expected --replay FILE"])
        #expect(
            messages(["worker", "--coordinator=h:1", "--cluster-tls-cert=x"])
                == ["cluster.tls.cert, cluster.tls.key and cluster.tls.ca must be set together"])
    }

    @Test func allErrorsAreCollectedOnePerLine() throws {
        let error = #expect(throws: SettingsErrors.self) {
            try resolve(
                ["--http-port=x", "--frob", "--config=f"], environment: ["WEIR_SHARDS": "-1", "RTGC": "x"],
                files: ["f": "no equals sign\n= 3\nsflow.port = y"])
        }
        let errors = try #require(error)
        #expect(
            errors.description == """
                f line 1: expected name = value, found: no equals sign
                f line 2: missing name before =: = 3
                sflow.port: y from f line 3: expected a port from 0 to 65535
                shards: -1 from environment variable WEIR_SHARDS: expected an integer from 0 to 4096
                unknown option --frob
                http.port: x from --http-port: expected a port from 0 to 65535
                """)
        let reasons: [SettingsProblem.Reason] = [
            .malformedLine, .malformedLine, .badValue, .badValue, .unknownSetting, .badValue,
        ]
        #expect(errors.problems.map(\.reason) == reasons)
        #expect(errors.warnings == ["environment variable RTGC of sFlow-RT's start script has no effect"])
    }
}
