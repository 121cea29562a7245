// Where the packets of a source enter the network, among the points that have sampled them. The directory of hosts
// decides if it can. It has no single port for a host behind a tunnel, with several NICs, or in the past.

package import AgentRecords
internal import Bytes

package struct EntryPoints {
    package struct Point {
        let input: SwitchPort
        let distance: Int
        let isIngress: Bool
        let sourceCount: Int

        /// - Parameter distance: grows with each router that the packets have passed.
        package init(input: SwitchPort, distance: Int, isIngress: Bool, sourceCount: Int) {
            self.input = input
            self.distance = distance
            self.isIngress = isIngress
            self.sourceCount = sourceCount
        }
    }

    package enum Entry {
        /// The packets enter at the port that the directory has.
        case known(SwitchPort, points: Set<Int>)
        case edge(points: Set<Int>)
        /// The source's own switch does not sample.
        case transit(points: Set<Int>)
        case unknown
    }

    /// Bridges leave the TTL as it is, but their links are known. Ingress samples are preferred.
    private typealias Rank = (distance: Int, links: Int, egress: Int)

    private let points: [Point]
    private let ranks: [Rank]
    private let edgeRank: Rank

    /// A source with so many samples, none of them from the edge, is behind a switch that does not sample.
    private static let conclusiveSamples = 20

    /// - Parameter isTransit: whether a port has a link to another switch.
    package init(_ points: [Point], isTransit: (SwitchPort) -> Bool) {
        self.points = points
        ranks = points.map { ($0.distance, isTransit($0.input) ? 1 : 0, $0.isIngress ? 0 : 1) }
        edgeRank = ranks.min(by: <) ?? (0, 0, 0)
    }

    /// - Parameter sampled: indices of the points that have sampled the source.
    package func entry(ofSourceAt sampled: Set<Int>, samples: Int, knownPort: SwitchPort?) -> Entry {
        if let knownPort {
            let entering = sampled.filter { ranks[$0] == (0, 0, 0) && points[$0].input == knownPort }
            // These packets may take another port than the host's other traffic.
            if !entering.isEmpty || sampled.isEmpty { return .known(knownPort, points: entering) }
        }
        guard let rank: Rank = sampled.map({ ranks[$0] }).min(by: <) else { return .unknown }
        guard rank == edgeRank || samples >= Self.conclusiveSamples else { return .unknown }
        let nearest = sampled.filter { ranks[$0] == rank }
        guard rank.distance == edgeRank.distance, rank.links == edgeRank.links else { return .transit(points: nearest) }
        // A trunk without a known link carries more sources than a host's port.
        let fewest = nearest.map { points[$0].sourceCount }.min() ?? 0
        return .edge(points: nearest.filter { points[$0].sourceCount < 2 * fewest })
    }
}
