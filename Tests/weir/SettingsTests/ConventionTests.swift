/// Units, aliases, and the commands that print documents.
@testable import Settings
import Testing

@Suite struct ConventionTests {
    static let mebibytes: [(String, Int)] = [
        ("2G", 2048), ("2GB", 2048), ("2gb", 2048), ("2Gi", 2048), ("2 GiB", 2048), ("1.5GB", 1536), ("512MB", 512),
        ("65536kB", 64),
        ("1T", 1_048_576), ("67108864B", 64), ("67108864", 64),
    ]

    @Test(arguments: mebibytes)
    func sizes(text: String, mebibytes: Int) throws {
        #expect(try resolve(["--memory-max", text]).settings.memoryMax == mebibytes << 20)
    }

    @Test(arguments: [
        "GB", "2GBs", "2G1M", "1.2.3G", ".G", "-2GB", "1e3M", "2Gbit", "67108864.5", "1MB", "99999999999999999999TB",
        "２G",
    ])
    func invalidSizes(text: String) {
        #expect(
            messages(["--memory-max=\(text)"]) == [
                "memory.max: \(text) from --memory-max: expected a size from 32M to 65536G, such as 64K, 16MB or 1GiB"
            ])
    }

    @Test(arguments: [
        ("5m", 300.0), ("5min", 300), ("90s", 90), ("1h", 3600), ("1m30s", 90), ("1.5m", 90), ("100ms", 0.1),
        ("2.5", 2.5),
    ])
    func durations(text: String, seconds: Double) throws {
        #expect(try resolve(["--apps-seconds-max", text]).settings.appsSecondsMax == seconds)
    }

    @Test(arguments: [
        "m", "5M", "1m30", "5 minutes", "-5m", "2h", "99ms", "1d", "5m-1s", String(repeating: "1s", count: 33),
    ])
    func invalidDurations(text: String) {
        #expect(
            messages(["--apps-seconds-max=\(text)"]).first?.hasSuffix("from 0.1 to 3600 seconds, such as 30 or 5m")
                == true)
    }

    @Test func wholeSeconds() throws {
        let settings = try resolve(["dns", "collector.example", "--ttl", "1d", "--polling", "1m"]).settings
        #expect(settings.ttl == 86_400 && settings.polling == 60)
        #expect(messages(["dns", "collector.example", "--polling", "1500ms"]).count == 1)
    }

    /// Older versions must be able to read a dump.
    @Test func dumpsUseTheCanonicalSpelling() throws {
        let dump = SettingsTable.weir.dump(
            try resolve(["--log-level=WARN", "--memory-max=2GB", "--metrics-timeout-max=5m"]).settings)
        for line in ["log.level = warning", "memory.max = 2G", "metrics.timeout.max = 300"] {
            #expect(dump.contains("\n\(line)\n"))
        }
    }

    /// Ignoring one of these would silently end the notifications of an upgraded server.
    @Test(arguments: ["protect.tell", "protect.template", "protect.ca", "cluster.identity.optional"])
    func removedNamesAreErrors(name: String) {
        let option = "--" + name.replacing(".", with: "-")
        let variable = "WEIR_" + name.uppercased().replacing(".", with: "_")
        let sources: [(arguments: [String], environment: [String: String])] = [
            (["\(option)=x"], [:]), (["-D\(name)=x"], [:]), (["--config=f"], [:]), ([], [variable: "x"]),
        ]
        for (arguments, environment) in sources {
            let error = #expect(throws: SettingsErrors.self) {
                try resolve(["coordinator"] + arguments, environment: environment, files: ["f": "\(name) = x"])
            }
            #expect(error?.problems.map(\.reason) == [.unknownSetting], "\(arguments) \(environment)")
        }
    }

    /// Applications could use this prefix before the setting had it.
    @Test func applicationsKeepTheirNotifyProperties() throws {
        #expect(try resolve(["-Dnotify.recipient=noc"]).settings.properties["notify.recipient"] == "noc")
        #expect(messages(["-Dnotify.templat=x"]).first?.hasSuffix("did you mean -Dnotify.template?") == true)
    }

    @Test func documents() throws {
        #expect(try resolve(["completion", "zsh"]).action == .completion(.zsh))
        #expect(try resolve(["man"]).action == .manualPage)
        #expect(try resolve(["reference", "flow-keys"]).action == .reference(.flowKeys))
        #expect(try resolve(["completion", "--help"]).action == .help(nil))
        #expect(try resolve(["help", "completion"]).action == .help(nil))
        #expect(messages(["completion"]) == ["weir completion: expected bash, zsh or fish"])
        #expect(messages(["completion", "bash", "zsh"]) == ["weir completion: expected bash, zsh or fish"])
        #expect(messages(["man", "serve"]) == ["weir man: expected no arguments"])
    }

    @Test(arguments: Shell.allCases)
    func completionOffersEveryOption(shell: Shell) {
        let words = Set(SettingsTable.weir.completion(for: shell).split { !$0.isLetter && $0 != "-" })
        for setting in SettingsTable.weir.settings {
            #expect(words.contains(setting.option.dropFirst(shell == .fish ? 2 : 0)))
        }
    }
}
