// Tells trunks from edge ports where no link is known, by the port roles that the counting rules have.

internal import AgentRecords
internal import Bytes
internal import CountingAnalysis
internal import CountingScans
internal import FabricHealth
internal import Monitors
internal import QueryScope
internal import SFlow

extension TrafficReader {
    /// What a port leads to rarely changes, so the roles of the last minutes also serve for the past. Empty if they
    /// are not available.
    func portSides(at agents: Set<IPAddress>) async -> [SwitchPort: PortSide] {
        guard let roles = try? await roles() else { return [:] }
        var sides: [SwitchPort: PortSide] = [:]
        for point in roles.points where point.id.source.isInterface && agents.contains(point.id.agent) {
            let port = SwitchPort(point.id.agent, point.id.source.index)
            if point.id.isIngress {
                sides[port] = point.role == .edge ? .edge : point.hasTransit ? .transit : .unknown
            } else if point.role == .edge, sides[port] == nil {
                // An egress sample that does not count may have been counted on ingress, wherever the port leads.
                sides[port] = .edge
            }
        }
        return sides
    }
}
