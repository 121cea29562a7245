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

    func contains(_ port: SwitchPort) -> Bool { ports[port] != nil }

    mutating func update(in report: FabricReport, floods: SuspectSwitches) {
        for port in report.inputDiscards.keys {
            guard let discards = report.totalDiscards(at: port), report.switchBeyond(port) != nil else { continue }
            guard report.state(of: port)?.counters.isUnusedForOutput == true else { continue }
            let seconds: Double = min(Self.signSeconds, Double(report.liveness.pollingInterval(port.agent)) / 1e9)
            let isFlooded: Bool = Double(floods.level(of: port.agent)) >= discards.value * seconds / 2
            if discards.value < Flood.rateMin || isFlooded { ports[port] = report.time }
        }
        ports = ports.filter { abs(report.time - $1) <= Self.lingeringPolls * report.liveness.pollingInterval($0.agent) }
    }
}
