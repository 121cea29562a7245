// Finds the links of a cluster on which ingest nodes fail to deliver their datagrams.

internal import JSON

struct DataPathJudgement: Sendable {
    private struct Link {
        let source: String, destination: String
        let isCut: Bool
    }

    private static let linksMax = 10

    private let links: [Link]
    private let missingNodes: [String]

    /// - Parameter cluster: the body of `/cluster/json`.
    init(_ cluster: JSONValue?) {
        links = (cluster?["faultyLinks"]?.list ?? []).map { link in
            Link(
                source: harmless(link["from"]?.text ?? "?"), destination: harmless(link["to"]?.text ?? "?"),
                isCut: link["state"]?.text == "cut")
        }
        missingNodes = (cluster?["missingIngestNodes"]?.list ?? []).compactMap(\.text).map { harmless($0) }
    }

    var hasFaultyLinks: Bool { !links.isEmpty }
    /// Any agent may then seem to be silent, or to lose samples.
    var lacksDatagrams: Bool { !missingNodes.isEmpty }

    /// Whether a cut link explains this node's symptoms, so that the node itself is not to blame.
    func explains(_ name: String) -> Bool { links.contains { $0.isCut && $0.source == name } }

    func findings() -> [Finding] {
        let unexplained = missingNodes.filter { name in !links.contains { $0.source == name } }
        return links.prefix(Self.linksMax).map(finding) + unexplained.map(finding)
    }

    private func finding(_ link: Link) -> Finding {
        let effect = missingNodes.contains(link.source) ? " Results lack datagrams of that node." : ""
        guard link.isCut else {
            return .fault(
                "The link from ingest node \(link.source) to \(link.destination) is backlogged.\(effect)",
                advice: "Check the load of \(link.destination), and the bandwidth and packet loss between the two.")
        }
        return .fault(
            "The link from ingest node \(link.source) to \(link.destination) is cut.\(effect)",
            advice:
                "Both nodes are running: check routes, firewalls and network policies for the cluster port of \(link.destination)."
        )
    }

    private func finding(missingNode name: String) -> Finding {
        .fault(
            "Ingest node \(name) is down or cut off from the cluster: results lack the datagrams that are sent to it.",
            advice:
                "Restart or replace it. If it is running, check the network between its machine and the other nodes.")
    }
}
