// A protection never ends because a value is empty or an allow list is missing.

import Testing

@testable import Settings

@Suite struct ProtectiveSettingsTests {
    @Test(arguments: Setting.protectiveNames.sorted())
    func anEmptyValueIsAnError(name: String) throws {
        let setting = try #require(SettingsTable.weir.settings.first { $0.name == name })
        let base: [String] = setting.sampleArguments
        var results: [[String]] = [
            messages(base + ["\(SettingName.option(name))="]),
            messages(base + ["-D\(name)="]),
            messages(base, environment: [SettingName.environmentVariable(name): " "]),
            messages(base, environment: ["RTPROP": "-D\(name)="]),
        ]
        if setting.shape != .flag { results.append(messages(base + [SettingName.option(name), ""])) }
        if setting.scope == .everywhere {
            results += [messages(base, file: "\(name) ="), messages(base, file: "\(name) = \"\"")]
        }
        for result in results { #expect(result.count == 1 && result[0].contains("is empty"), "\(result)") }
    }

    @Test func allAllowListsAndFilesOfCredentialsAreIncluded() {
        let words: Set<Substring> = ["allow", "tls", "secret", "token", "credentials", "ca", "cert", "key"]
        for setting in SettingsTable.weir.settings where !words.isDisjoint(with: setting.name.split(separator: ".")) {
            #expect(setting.rejectsEmptyValue || setting.shape == .flag, "\(setting.name)")
        }
    }

    @Test func aListOfEmptyPartsIsAnError() { #expect(messages(["--sflow-allow", " , "]).count == 1) }

    @Test func otherCommandsIgnoreAnEmptyValue() throws {
        #expect(try resolve(["doctor"], environment: ["WEIR_SFLOW_ALLOW": ""]).action == .run)
    }

    @Test(arguments: ["serve", "coordinator"], ["1", "2c"])
    func aCommunityNeedsAnAllowList(command: String, version: String) throws {
        let polling: [String] = [command, "--snmp-ifname", "--snmp-version", version]
        #expect(messages(polling).first?.contains("set snmp.allow") == true)
        #expect(try resolve(polling + ["--snmp-allow", "192.0.2.0/24"]).action == .run)
    }

    @Test(arguments: ["--snmp-version=3", "--demo", "--replay=a.pcap"])
    func pollingThatRevealsNoCommunityNeedsNone(option: String) throws {
        #expect(try resolve(["--snmp-ifname", option]).action == .run)
    }
}
