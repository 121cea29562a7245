// SNMP polling, from the settings.

internal import Bytes
internal import SNMP
internal import SNMPPolling
internal import Settings

/// A missing library or unusable credentials do not stop the server; the poller reports them.
func snmpConfiguration(_ settings: Settings, isReplaying: @escaping @Sendable () -> Bool) -> SNMPPoller.Configuration {
    var configuration = SNMPPoller.Configuration(
        client: settings.snmpIfname ? Result { () throws(SNMPError) in try snmpClient(settings) } : nil,
        allowed: settings.snmpAllow,
        refresh: .seconds(settings.snmpRefresh), isReplaying: isReplaying)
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
