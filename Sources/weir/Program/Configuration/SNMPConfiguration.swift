// SNMP polling, from the settings.

internal import Bytes
internal import DataFiles
internal import Definitions
internal import JSON
internal import Labels
internal import SNMP
internal import SNMPPolling
internal import Settings
internal import YAML

/// A missing library or unusable credentials do not stop the server; the poller reports them.
func snmpConfiguration(_ settings: Settings, isReplaying: @escaping @Sendable () -> Bool) -> SNMPPoller.Configuration {
    var configuration = SNMPPoller.Configuration(
        client: settings.snmpIfname ? Result { () throws(SNMPError) in try snmpClient(settings) } : nil,
        allowed: settings.snmpAllow,
        refresh: .seconds(settings.snmpRefresh), isReplaying: isReplaying)
    do throws(SNMPError) {
        if settings.snmpIfname { configuration.labeledClients = try labeledSNMPClients(settings) }
    } catch {
        configuration.client = .failure(error)
    }
    for entry in settings.snmpAddress { configuration.addresses[entry.agent] = entry.address }
    return configuration
}

func snmpClient(_ settings: Settings) throws(SNMPError) -> SNMPClient {
    let credentials: SNMPClient.Credentials =
        switch settings.snmpVersion {
        case .v1: .community(settings.snmpCommunity, version: 1)
        case .v2c: .community(settings.snmpCommunity, version: 2)
        case .v3:
            .user(
                settings.snmpUser ?? "", authProtocol: settings.snmpAuthProtocol,
                authPassword: settings.snmpAuthPassword ?? "",
                privProtocol: settings.snmpPrivProtocol, privPassword: settings.snmpPrivPassword ?? "")
        }
    return try SNMPClient(credentials, port: settings.snmpPort, timeoutSeconds: settings.snmpTimeout)
}

/// A client for each entry of the file `snmp.credentials`.
func labeledSNMPClients(_ settings: Settings) throws(SNMPError) -> [(selector: LabelSelector, client: SNMPClient)] {
    try readSNMPCredentials(settings) { selector, credentials in
        (selector, try SNMPClient(credentials, port: settings.snmpPort, timeoutSeconds: settings.snmpTimeout))
    }
}

/// Parses the file `snmp.credentials`, which needs no SNMP library. An error names the entry that caused it.
func readSNMPCredentials<Entry>(
    _ settings: Settings, makeEntry: (LabelSelector, SNMPClient.Credentials) throws -> Entry
) throws(SNMPError) -> [Entry] {
    guard let path = settings.snmpCredentials else { return [] }
    var context = "snmp.credentials"
    do {
        let file = try WatchedFile(
            path: path, sizeMax: 1 << 20, parse: { try YAMLReader.parse($0, isStrict: true) }, onReload: { _ in })
        guard case .array(let entries) = file.value else { throw SNMPError("expected a list") }
        return try entries.enumerated().map { index, entry in
            context = "snmp.credentials, entry \(index + 1)"
            let selector = try LabelSelector(filterOf: entry)
            guard !selector.isEmpty else { throw SNMPError("expected a filter such as {label.site: ams1}") }
            let credentials = try SNMPClient.Credentials(entry.object?.without("filter") ?? JSONObject())
            if case .community = credentials, let refusal = settings.snmpCommunityRefusal { throw SNMPError(refusal) }
            return try makeEntry(selector, credentials)
        }
    } catch {
        throw SNMPError("\(context): \(error)")
    }
}

extension SNMPClient.Credentials {
    private static let members = [
        "version", "community", "user", "authprotocol", "authpasswd", "privprotocol", "privpasswd",
    ]

    /// Errors repeat nothing of the entry, since any part may be a secret.
    fileprivate init(_ entry: JSONObject) throws(SNMPError) {
        var texts: [String: String] = [:]
        for member in entry.members {
            guard Self.members.contains(member.name) else {
                throw SNMPError("unknown member; valid members: filter, \(Self.members.joined(separator: ", "))")
            }
            switch member.value {
            case .string(let text): texts[member.name] = text
            case .number where member.name == "version": texts[member.name] = member.value.text(indent: 0)
            default: throw SNMPError("\(member.name): expected a string; put it in quotes")
            }
        }
        switch SNMPVersion(rawValue: texts["version"] ?? (texts["user"] == nil ? "2c" : "3")) {
        case nil: throw SNMPError("version: expected 1, 2c or 3")
        case .v1?: self = .community(texts["community"] ?? "", version: 1)
        case .v2c?: self = .community(texts["community"] ?? "", version: 2)
        case .v3?:
            self = .user(
                texts["user"] ?? "", authProtocol: texts["authprotocol"] ?? "sha",
                authPassword: texts["authpasswd"] ?? "", privProtocol: texts["privprotocol"] ?? "aes128",
                privPassword: texts["privpasswd"] ?? "")
        }
    }
}
