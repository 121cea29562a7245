// Tests whether the TTLs and packet counts of a source fit one entry into the network. Short flows are rarely sampled
// twice, so only this distinguishes a port that is downstream from a second entry with a lower TTL, such as another
// ISP.

internal import Bytes

/// The samples of one source at one point.
struct SourceObservation {
    let point: Int
    /// The highest and the lowest ``FlowObservation/position``.
    private(set) var position: UInt32 = 0
    private var lowest = UInt32.max
    /// The smallest of its MAC address hashes.
    private var mac = UInt32.max
    private(set) var count = 0

    init(point: Int) { self.point = point }

    mutating func add(_ observation: FlowObservation, count: Int) {
        position = max(position, observation.position)
        lowest = min(lowest, observation.position)
        mac = min(mac, observation.mac)
        self.count += count
    }

    private var ttls: ClosedRange<UInt32> { lowest / FlowObservation.hop...position / FlowObservation.hop }

    /// The points that are at most one router after other points, which have enough packets to account for theirs.
    /// - Parameter atPoints: all of one source.
    static func pointsOnPath(_ atPoints: [SourceObservation], _ points: [RoleEvidence.Point]) -> [Int] {
        let atPoints = atPoints.ordered {
            ($1.position, $0.mac, points[$0.point].id) < ($0.position, $1.mac, points[$1.point].id)
        }
        guard !converge(atPoints, points) else { return [] }
        var found: [Int] = []
        var rest = atPoints[...]
        var upstream: (ttl: UInt32, packets: Double, scale: Double)?
        while let head = rest.first {
            let level = rest.prefix { $0.position == head.position }
            rest = rest.dropFirst(level.count)
            // Points with the same MAC address may have the same packets, so their sum is an upper bound and their
            // maximum a lower one.
            var most = 0.0
            var scale = 1.0
            var byMAC: [UInt32: Double] = [:]
            for atPoint in level {
                let own = Double(points[atPoint.point].scale)
                let packets = Double(atPoint.count) * own
                most += packets
                scale = max(scale, own)
                byMAC[atPoint.mac] = max(byMAC[atPoint.mac] ?? 0, packets)
            }
            let least = byMAC.values.ordered().reduce(0, +)
            // The tolerance is three standard deviations of the difference.
            if let upstream, upstream.ttl <= head.ttls.upperBound + 1,
                least - upstream.packets <= 3 * ((least + upstream.packets) / 2 * (scale + upstream.scale)).squareRoot()
            {
                found += level.map(\.point)
            }
            upstream = (head.ttls.upperBound, most, scale)
        }
        return found
    }

    /// Whether the source arrives at some agent with a wider range of TTLs than it has at its first point.
    private static func converge(_ atPoints: [SourceObservation], _ points: [RoleEvidence.Point]) -> Bool {
        var byAgent: [IPAddress: ClosedRange<UInt32>] = [:]
        for atPoint in atPoints where points[atPoint.point].id.isIngress {
            let agent = points[atPoint.point].id.agent
            let ttls = atPoint.ttls
            let known = byAgent[agent] ?? ttls
            byAgent[agent] = min(known.lowerBound, ttls.lowerBound)...max(known.upperBound, ttls.upperBound)
        }
        return byAgent.values.contains { $0.count > atPoints[0].ttls.count }
    }
}
