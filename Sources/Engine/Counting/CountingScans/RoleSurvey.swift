// The counting rules, summarized as one role for each port and direction. The live tables can follow nothing finer.

internal import AgentRecords
internal import Bytes
package import CountingAnalysis
package import History
internal import PacketCounting
package import QueryScope
internal import SFlow
package import Wire

package struct RoleSurvey: Sendable {
    package struct Point: Sendable {
        package let id: ObservationPoint
        package let role: PortRole
        /// Estimated from the samples.
        package let packets: Double
        /// Whether a configured link ends at the port.
        package let hasLink: Bool
        /// Whether it receives from other switches, even if they may not have sampled all of its packets.
        package let hasTransit: Bool
    }

    /// The observation points with samples, in no particular order.
    package let points: [Point]
    /// Whether the roles count nearly all packets as the rules do, and the samples lack nearly none.
    package let isSufficient: Bool
    /// Not part of the encoding.
    package internal(set) var gap: HistoryGap?

    /// Most transit ports are first for a little traffic, such as their neighbor's routing protocols.
    fileprivate static let negligibleShare = 0.02
    /// At a quiet port, these few samples are a larger share.
    fileprivate static let negligibleSamples = (count: 16.0, shareMax: 0.1)

    init(_ evidence: CountingEvidence, _ rules: CountingRules, lostShare: Double) {
        let sampled = zip(evidence.points, rules.verdicts(at: evidence))
        points = zip(sampled, rules.transitPackets(at: evidence)).map { sampled, transit in
            let (point, verdicts) = sampled
            let role = verdicts.role(at: point)
            return Point(
                id: point.id, role: role, packets: verdicts.packets, hasLink: point.peer != nil,
                hasTransit: role == .transit || 2 * transit > verdicts.packets)
        }
        var edge = 0.0
        var unknown = 0.0
        for (point, verdicts) in sampled {
            let role = verdicts.role(at: point)
            if role == .edge { edge += verdicts.packets }
            // The ports without a sample have about as much traffic as those with one (Good-Turing).
            if role == .unknown || verdicts.packets <= Double(point.scale) { unknown += verdicts.packets }
        }
        isSufficient = unknown <= Self.negligibleShare * edge && lostShare <= Self.negligibleShare
    }

    /// Adds its roles to others.
    package func update(_ roles: inout PortRoles) {
        for point in points where point.role != .unknown {
            let direction: WritableKeyPath<PortRoles.Directions, PortRole> = point.id.isIngress ? \.ingress : \.egress
            var port = roles.byAgent[point.id.agent]?[.numbered(point.id.source)] ?? PortRoles.Directions(.unknown)
            port[keyPath: direction] = point.role
            roles.byAgent[point.id.agent, default: [:]][.numbered(point.id.source)] = port
        }
    }
}

extension RoleSurvey: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(points)
        writer.write(isSufficient)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        points = try reader.value()
        isSufficient = try reader.value()
    }
}

extension RoleSurvey.Point: WireCodable {
    /// An index is decoded faster than a name.
    private static let roles = PortRole.allCases

    package func encode(into writer: inout WireWriter) {
        writer.write(id)
        writer.write(quantities: Self.roles.firstIndex(of: role) ?? 0)
        writer.write(number: packets)
        writer.write(hasLink)
        writer.write(hasTransit)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        id = try reader.value()
        let index = try reader.quantity()
        guard index < Self.roles.count else { throw reader.fault(.badValue) }
        role = Self.roles[index]
        packets = try reader.finiteNumber()
        hasLink = try reader.value()
        hasTransit = try reader.value()
    }
}

extension VerdictMix {
    fileprivate func role(at point: CountingEvidence.Point) -> PortRole {
        let (count, shareMax) = RoleSurvey.negligibleSamples
        let negligible = max(RoleSurvey.negligibleShare * packets, min(count * Double(point.scale), shareMax * packets))
        if packets - low <= negligible { return .edge }
        return high <= negligible ? .transit : .unknown
    }
}
