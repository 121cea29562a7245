// Passwords in settings appear neither in a dump nor in a message.

import Testing

@testable import Settings

@Suite struct SecretTests {
    private static let urls = [
        "http://user:hunter2@host:9090", "https://hunter2@host/a", "http://user:hunter2/x@host",
        "http://user:hunter2#x@host",
        "http://user:hunter2 x@host", "ftp://user:hunter2@host", "http://user:hunter2\u{600}@host",
        "etcd:http://a:1,http://u:hunter2@b:1",
    ]

    private func output(_ arguments: [String], file: String = "") -> String {
        do {
            let resolution = try resolve(arguments + ["--config=f"], files: ["f": file])
            return SettingsTable.weir.dump(resolution.settings) + resolution.warnings.joined()
        } catch {
            return error.description + error.warnings.joined()
        }
    }

    @Test(arguments: urls) func noSettingShowsTheCredentialsOfAURL(url: String) {
        for setting in SettingsTable.weir.settings {
            #expect(
                !output(setting.sampleArguments + ["-D\(setting.name)=\(url)"]).contains("hunter2"), "\(setting.name)")
        }
    }

    @Test func withoutAScheme() {
        #expect(!output(["--history-prometheus", "user:hunter2@host:9090"]).contains("hunter2"))
    }

    @Test(arguments: [
        "snmp.authpasswd = hunter2\u{1}", "snmp.community: hunter2", "snmp.privpasswd hunter2",
        "notify https://host/hunter2",
        "history.prometheus http://user:hunter2@host", "= https://host/hunter2", "notify: https://host/hunter2?a=b",
    ])
    func malformedLines(line: String) { #expect(!output([], file: line).contains("hunter2")) }

    @Test func strayArguments() {
        #expect(messages(["--notify", "udp://a", "https://host/hunter2"]) == ["unexpected argument https://host/…"])
    }

    @Test func credentialsAreKeptOnlyWhereTheyAreSent() throws {
        let url = "https://user:hunter2@host"
        let settings = try resolve(["--history-prometheus", url, "--http-external-url", url]).settings
        #expect(settings.historyPrometheus == url && settings.httpExternalURL == "https://host")
        #expect(
            messages(["doctor", "--server", url]) == [
                "server: the URL must not contain credentials; use --token-file FILE"
            ])
        #expect(messages(["--history-prometheus", "http://user:hunter2/x@host"]).count == 1)
    }
}
