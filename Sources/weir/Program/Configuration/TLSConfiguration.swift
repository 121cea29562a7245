// The settings for TLS on the HTTP port and between nodes, and the addresses that a node may use without it.

internal import ClusterRPC
internal import HTTPRouter
internal import Logging
internal import Settings
internal import Transport

/// The operator's certificate for the HTTP port; nil for none.
func publicTLS(_ settings: Settings) -> PeerTLS? {
    guard let certificate = settings.httpTLSCert, let key = settings.httpTLSKey else { return nil }
    return PeerTLS(certificatePath: certificate, keyPath: key, trustRootsPath: nil)
}

/// The certificates for TLS between nodes; nil for none.
func peerTLS(_ settings: Settings) -> PeerTLS? {
    guard let certificate = settings.clusterTLSCert, let key = settings.clusterTLSKey, let roots = settings.clusterTLSCA
    else { return nil }
    return PeerTLS(certificatePath: certificate, keyPath: key, trustRootsPath: roots)
}

func clusterSecret(_ settings: Settings, logger: Logger) throws -> ClusterSecret? {
    try settings.clusterSecretFile.map { try ClusterSecret(path: $0, logger: logger) }
}

/// The address on which the cluster port listens; nil for all.
func clusterListenAddress(_ settings: Settings) -> String? {
    let fallback: String = ClusterPortProtection(settings) == .loopback ? "127.0.0.1" : "all"
    let host: String = settings.clusterHostname ?? fallback
    return host.lowercased() == "all" ? nil : host
}

/// The host name or address at which other nodes reach a coordinator.
func advertisedClusterAddress(_ settings: Settings) -> String {
    if let given = settings.clusterAddress { return given }
    guard let bound = clusterListenAddress(settings), PageGuard.isLoopback(bound) else { return machineName() }
    return bound
}

/// Throws if a node with neither a secret nor certificates is told to use an address beyond loopback.
func checkClusterAddresses(_ settings: Settings) throws(CommandError) {
    guard ClusterPortProtection(settings) == .loopback else { return }
    var hosts: [(setting: String, host: String)] = [("cluster.hostname", clusterListenAddress(settings) ?? "all")]
    if let advertised = settings.clusterAddress { hosts.append(("cluster.address", advertised)) }
    hosts += settings.coordinator.map { ("coordinator", $0.host) }
    guard let (setting, host) = hosts.first(where: { !PageGuard.isLoopback($0.host) }) else { return }
    throw CommandError(
        "\(setting): \(host) is not a loopback address, so the cluster needs a secret. Create one with "
            + "`(umask 077; openssl rand -hex 32 > FILE)`, and give every node a copy with --cluster-secret-file FILE")
}
