// Finds the links that count as input discards only what is flooded to them, as when the spanning tree blocks them.
// If such a link should carry traffic, `DiscardingPorts` reports it.

internal import AgentRecords
internal import Bytes

struct StandbyPorts: Sendable {
    /// When each was last seen on standby.
    private var ports: [SwitchPort: Int64] = [:]

    /// Counters show the discards for so many polls after a port has become active.
    private static let lingeringPolls: Int64 = 4
    /// Signs count the floods of at least one poll, or of this time. Unit: seconds.
    private static let signSeconds: Double = 20
    /// No counter shows unknown unicasts, which are rarely more than this share of a link's speed.
    private static let floodedLoadMax: Float = 0.05

    func contains(_ port: SwitchPort) -> Bool { ports[port] != nil }

    mutating func update(in report: FabricReport, floods: SuspectSwitches) {
        for port in report.inputDiscards.keys {
            if Self.isOnStandby(port, in: report, floodLevel: floods.level(of: port.agent)) {
                ports[port] = report.time
            }
        }
        ports = ports.filter {
            abs(report.time - $1) <= Self.lingeringPolls * report.liveness.pollingInterval($0.agent)
        }
    }

    private static func isOnStandby(_ port: SwitchPort, in report: FabricReport, floodLevel: UInt32) -> Bool {
        guard let discards = report.totalDiscards(at: port), let poll = report.state(of: port)?.counters else {
            return false
        }
        guard poll.isUnusedForOutput else { return false }
        let polling: Int64 = report.liveness.pollingInterval(port.agent)
        // Without a known link no black hole is reported, so the port must never have been seen in use.
        let wasNeverUsed: Bool = discards.start - poll.statusSince <= lingeringPolls * polling
        guard report.switchBeyond(port) != nil || wasNeverUsed else { return false }
        let isFlooded: Bool = Double(floodLevel) >= discards.value * min(signSeconds, Double(polling) / 1e9) / 2
        return isFlooded || discards.value < Flood.rateMin || poll.inputRate < floodedLoadMax * poll.speed
    }
}
