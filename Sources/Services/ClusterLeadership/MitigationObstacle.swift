// Why attacks may not be mitigated automatically. sFlow has no authentication, so without an allow list anyone who
// reaches its port could forge an attack, and have routers discard the traffic of any protected address.

internal import Bytes
internal import Clocks
package import Membership

package enum MitigationObstacle: Equatable, Sendable, CustomStringConvertible {
    case openServer
    case openIngestNodes([String])
    /// They have not reported their allow lists to the leader. Empty if it knows of no ingest node.
    case unknownIngestNodes([String])

    private static let namedNodesMax = 3

    /// nil if there is none.
    /// - Parameters:
    ///   - cluster: nil in a single server.
    ///   - admission: that of a single server.
    package init?(cluster: ClusterView?, admission: @autoclosure () -> Admission) {
        if let cluster {
            self.init(cluster)
        } else if admission().isOpen {
            self = .openServer
        } else {
            return nil
        }
    }

    fileprivate init?(_ cluster: ClusterView) {
        let ingestNodes: [ClusterSnapshot.Member] = cluster.snapshot?.members.filter { $0.join.role == .ingest } ?? []
        let open: [String] = ingestNodes.filter { $0.admission?.isOpen == true }.map(\.join.name)
        guard open.isEmpty else {
            self = .openIngestNodes(open)
            return
        }
        // A fast replay can be ahead of the reports, and must give the same results at any pace.
        guard !cluster.clock.isCapture else { return nil }
        let reported = Set<String>(ingestNodes.filter { $0.admission != nil }.map(\.join.name))
        let joined: [String] = ingestNodes.filter { $0.state == .up }.map(\.join.name)
        let unknown: Set<String> = (cluster.snapshot?.ingestNodesAtWorkers ?? []).union(joined).subtracting(reported)
        guard reported.isEmpty || !unknown.isEmpty else { return nil }
        self = .unknownIngestNodes(unknown.ordered())
    }

    /// Whether it lasts until an operator changes the settings.
    package var needsOperator: Bool { if case .unknownIngestNodes = self { false } else { true } }

    package var description: String {
        let remedy = "set sflow.allow to your devices' addresses, or sflow.allow.agents behind NAT"
        return switch self {
        case .openServer: "sFlow is accepted from any address, so anyone could forge an attack; \(remedy)"
        case .openIngestNodes(let names):
            "sFlow is accepted from any address by \(Self.listed(names)), so anyone could forge an attack; "
                + "on every ingest node, \(remedy)"
        case .unknownIngestNodes([]): "no ingest node has reported its sFlow allow list"
        case .unknownIngestNodes(let names): "the sFlow allow list of \(Self.listed(names)) is unknown"
        }
    }

    private static func listed(_ names: [String]) -> String {
        let others: Int = names.count - namedNodesMax
        return names.prefix(namedNodesMax).joined(separator: ", ") + (others > 0 ? " and \(others) more" : "")
    }
}

extension ClusterView {
    /// Why automatic mitigation may not be enabled; nil if it may. Definitions can precede the first ingest node.
    package var mitigationRefusal: String? {
        guard let obstacle = MitigationObstacle(self), obstacle.needsOperator else { return nil }
        return obstacle.description
    }
}
