// Settings for polling names by SNMP. All but the last six are properties of sFlow-RT.

package import Bytes

package enum SNMPVersion: String, CaseIterable, Sendable {
    case v1 = "1"
    case v2c = "2c"
    case v3 = "3"
}

package struct SNMPAddress: Equatable, Sendable {
    package let agent: IPAddress, address: IPAddress
}

extension SettingKind where Value == SNMPAddress {
    fileprivate static var snmpAddress: SettingKind {
        SettingKind(
            expected: "an agent address and its SNMP address, such as 10.0.0.1=192.168.0.1",
            placeholder: "AGENT=ADDRESS",
            parse: { text in
                let parts = text.split(separator: "=", omittingEmptySubsequences: false).map {
                    IPAddress(trimmed(String($0)))?.unmapped
                }
                guard parts.count == 2, let agent = parts[0], let address = parts[1] else { return nil }
                return SNMPAddress(agent: agent, address: address)
            }, format: { "\($0.agent)=\($0.address)" })
    }
}

/// Read like the members of `SettingKeys`: `settings.snmpIfname`.
package final class SNMPKeys: Sendable {
    package static let shared = SNMPKeys()

    package let snmpIfname = SettingKey<Bool>(
        "snmp.ifname", .boolean, default: false, for: [.serve, .coordinator],
        help: "Poll agents by SNMP for their system name, port names, port descriptions and LLDP neighbors")
    package let snmpVersion = SettingKey<SNMPVersion>(
        "snmp.version", .choice, default: .v2c, for: [.serve, .coordinator], help: "SNMP version")
    package let snmpCommunity = SettingKey<String>(
        "snmp.community", .text, default: "public", for: [.serve, .coordinator], isSecret: { $0 != "public" },
        help: "Community for versions 1 and 2c")
    package let snmpUser = SettingKey<String?>(
        "snmp.user", .optional(.text), default: nil, for: [.serve, .coordinator], help: "SNMPv3 user name")
    package let snmpAuthProtocol = SettingKey<String>(
        "snmp.authprotocol", .text, default: "sha", for: [.serve, .coordinator],
        help: "SNMPv3 authentication protocol: md5, sha, sha224, sha256, sha384 or sha512")
    package let snmpAuthPassword = SettingKey<String?>(
        "snmp.authpasswd", .optional(.text), default: nil, for: [.serve, .coordinator], isSecret: { _ in true },
        help: "SNMPv3 authentication password; enables authentication")
    package let snmpPrivProtocol = SettingKey<String>(
        "snmp.privprotocol", .text, default: "aes128", for: [.serve, .coordinator],
        help: "SNMPv3 privacy protocol: des, aes128, aes192 or aes256, or aes192c or aes256c for Cisco's variants")
    package let snmpPrivPassword = SettingKey<String?>(
        "snmp.privpasswd", .optional(.text), default: nil, for: [.serve, .coordinator], isSecret: { _ in true },
        help: "SNMPv3 privacy password; enables encryption")
    package let snmpCredentials = SettingKey<String?>(
        "snmp.credentials", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "YAML or JSON file with other credentials for the agents that have certain labels")
    package let snmpPort = SettingKey<Int>(
        "snmp.port", .integer(1...65_535), default: 161, for: [.serve, .coordinator],
        help: "UDP port of the agents' SNMP service")
    package let snmpAddress = SettingKey<[SNMPAddress]>(
        "snmp.address", .list(of: .snmpAddress), default: [], for: [.serve, .coordinator],
        help: "Poll these agents at another address than their sFlow agent address")
    package let snmpAllow = SettingKey<[AddressPrefix]>(
        "snmp.allow", .list(of: .addressPrefix), default: [], for: [.serve, .coordinator],
        help:
            """
            Poll only these addresses; required for versions 1 and 2c. Version 3 defaults to private ranges and \
            loopback, and a replay or the demo to loopback
            """
    )
    /// Unit: seconds.
    package let snmpTimeout = SettingKey<Double>(
        "snmp.timeout", .seconds(0.1...30), default: 2, for: [.serve, .coordinator],
        help: "Time to wait for a response; requests are sent twice")
    /// Unit: seconds.
    package let snmpRefresh = SettingKey<Double>(
        "snmp.refresh", .seconds(1...604_800), default: 900, for: [.serve, .coordinator],
        help: "Interval at which every agent is polled again")

    var group: SettingGroup {
        SettingGroup(
            "SNMP", snmpIfname, snmpVersion, snmpCommunity, snmpUser, snmpAuthProtocol, snmpAuthPassword,
            snmpPrivProtocol,
            snmpPrivPassword, snmpCredentials,
            snmpPort, snmpAddress, snmpAllow, snmpTimeout, snmpRefresh)
    }
}

extension Settings {
    /// Why no community may be sent; nil if it may. It is clear text, and any sender of sFlow becomes an agent.
    package var snmpCommunityRefusal: String? {
        let pollsOnlyLoopback: Bool = command == .serve && (self.replay != nil || self.demo != .no)
        guard self.snmpIfname, self.snmpAllow.isEmpty, !pollsOnlyLoopback else { return nil }
        return "SNMP versions 1 and 2c would reveal the community to anyone who sends sFlow; "
            + "set snmp.allow to your devices' addresses, or use version 3"
    }

    var snmpConflicts: [String] {
        // An export in a coordinator's pod inherits the pod's variables, but not its arguments.
        let polls: Bool = command == .serve || command == .coordinator && !self.exportDefinitions
        guard polls, self.snmpVersion != .v3, let refusal = snmpCommunityRefusal else { return [] }
        return [refusal]
    }
}
