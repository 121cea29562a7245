// What restricts access to a node's cluster port, and the route that reports it.

internal import HTTPRouter
internal import JSON
internal import Settings
internal import Transport

enum ClusterPortProtection: String {
    case tls, secret, loopback

    init(_ settings: Settings) {
        if peerTLS(settings) != nil {
            self = .tls
        } else {
            self = settings.clusterSecretFile == nil ? .loopback : .secret
        }
    }

    /// A single server has no cluster port, and so no such route.
    static func routes(_ settings: Settings) -> [Route] {
        guard settings.command == .coordinator else { return [] }
        let protection = ClusterPortProtection(settings)
        let route = Route(
            .get, "/cluster/security/json", needs: .read, group: "Security",
            summary: "Get the protection of this coordinator's cluster port",
            details: "`clusterPort` is `tls` (certificates), `secret` or `loopback`.",
            answer: .json(schema: #"{"type":"object","properties":{"clusterPort":{"type":"string"}}}"#)
        ) { _ in
            .json(indent: settings.httpJsonIndent) { json in
                json.object { json in json.member("clusterPort") { $0.string(protection.rawValue) } }
            }
        }
        return [route]
    }
}
