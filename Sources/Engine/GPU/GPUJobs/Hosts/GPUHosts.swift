// The part of the directory of hosts that GPU jobs need, and the last hour of GPU counters, which the history does not
// store.

internal import AgentRecords
package import Bytes
package import FabricHealth
package import HostLocation
package import RDMAScans

package struct GPUReading: Sendable {
    package let time: Int64
    /// The mean of the host's GPUs since the previous poll. Unit: percent.
    package let utilization: Double
    package let watts: Double?, processes: Double?

    package init(time: Int64, utilization: Double, watts: Double?, processes: Double?) {
        (self.time, self.utilization, self.watts, self.processes) = (time, utilization, watts, processes)
    }
}

package struct GPUHosts: Sendable {
    struct Host: Sendable {
        var name = ""
        /// The oldest first; empty for a host without GPUs.
        var readings: [GPUReading] = []
    }

    /// What the GPUs of a job have done since its traffic stopped.
    enum Activity { case busy, idle, released, pending }

    private(set) var byAgent: [IPAddress: Host] = [:]
    private(set) var agents = HostAgents()
    /// The switch port of each NIC that has had only one since `cabledSince`.
    private var ports: [IPAddress: SwitchPort] = [:]
    private var cabledSince = Int64.max

    private static let retention = 3_600 * second, readingsMax = 360

    package init() {}

    package func updated(
        from table: HostTable, _ survey: FabricSurvey, for scan: RDMAScan, readings: [IPAddress: GPUReading]
    ) -> GPUHosts {
        let now = scan.bins.interval.upperBound
        var new = GPUHosts()
        new.agents = table.agents
        for (address, agent) in table.agents.byAddress where agent.isServer && !agent.macs.isEmpty {
            var host = byAgent[address] ?? Host()
            host.name = agent.name ?? address.description
            if let reading = readings[address], reading.time != host.readings.last?.time {
                host.readings.removeAll { $0.time >= reading.time || now - $0.time > GPUHosts.retention }
                host.readings = host.readings.suffix(GPUHosts.readingsMax - 1) + [reading]
            }
            new.byAgent[address] = host
        }
        new.cabledSince = scan.bins.interval.lowerBound
        for nic in scan.addresses.keys {
            let observations = table.observations.matching(.address(nic), in: scan.bins.interval)
            let attachments = survey.locator(of: .address(nic)).nearest(observations).filter(\.isDirect)
            let ports = Set(attachments.map { SwitchPort($0.port.agent, $0.observation.key.input) })
            if ports.count == 1 { new.ports[nic] = ports.first }
        }
        return new
    }

    func server(with mac: MACAddress) -> IPAddress? { agents.owner(of: mac).flatMap { $0.isServer ? $0.address : nil } }

    func hasGPUs(_ agent: IPAddress) -> Bool { byAgent[agent]?.readings.isEmpty == false }

    /// nil unless the directory has had exactly one port for the NIC since then.
    func port(ofNIC nic: IPAddress, since time: Int64) -> SwitchPort? { time >= cabledSince ? ports[nic] : nil }

    func haveProcesses(_ agents: [IPAddress], at time: Int64) -> Bool {
        agents.contains { byAgent[$0]?.reading(at: time)?.processes ?? 0 > 0 }
    }

    /// That of most hosts; nil if none has GPU counters.
    func activity(of agents: [IPAddress], in silence: Range<Int64>) -> Activity? {
        let all = agents.compactMap { byAgent[$0]?.activity(in: silence) }
        let known = all.filter { $0 != .pending }
        guard !all.isEmpty else { return nil }
        guard 2 * known.count >= all.count else { return .pending }
        // The others wait for a rank that has crashed.
        if 2 * known.count(where: { $0 == .busy }) >= all.count { return .busy }
        if known.contains(.busy), known.count < all.count { return .pending }
        return 2 * known.count { $0 == .released } > known.count ? .released : .idle
    }

    /// Whether at least a quarter of the hosts still compute.
    /// A GPU that waits for others is fully utilized too, but draws little power.
    func areComputing(_ agents: [IPAddress], in silence: Range<Int64>) -> Bool {
        4 * agents.count { byAgent[$0]?.isComputing(in: silence) == true } >= max(1, agents.count)
    }
}

extension GPUHosts.Host {
    /// Relative to the highest power in the last minutes of training.
    private static let computingPowerShare = 0.7

    fileprivate func isComputing(in silence: Range<Int64>) -> Bool {
        let before = readings.filter { (silence.lowerBound - 300 * second...silence.lowerBound).contains($0.time) }
        guard let training = before.compactMap(\.watts).max(), training > 0 else { return false }
        guard let watts = reading(at: silence.upperBound)?.watts else { return false }
        return watts >= Self.computingPowerShare * training
    }

    /// nil if it is outdated.
    func reading(at time: Int64) -> GPUReading? { readings.last { $0.time <= time && time - $0.time < 150 * second } }

    fileprivate func activity(in silence: Range<Int64>) -> GPUHosts.Activity? {
        guard !readings.isEmpty else { return nil }
        // Some agents cannot see the processes of containers.
        let countsProcesses = readings.contains { $0.processes ?? 0 > 0 }
        if countsProcesses, readings.contains(where: { silence.contains($0.time) && $0.processes == 0 }) {
            return .released
        }
        guard let last = reading(at: silence.upperBound) else { return .pending }
        let start = readings.last { $0.time < last.time }?.time ?? last.time - 30 * second
        // The part of the polling interval before the silence may have had any load.
        let share = min(1, Double(last.time - silence.lowerBound) / Double(last.time - start))
        let load = last.utilization / 100
        guard share >= 0.5 else { return .pending }
        return load - (1 - share) >= share / 2 ? .busy : load < share / 2 ? .idle : .pending
    }
}
