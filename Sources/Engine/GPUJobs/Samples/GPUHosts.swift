// The servers that run an agent, with their NICs and the last hour of their GPU counters, which the history does not
// store.

package import Bytes
package import FabricHealth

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
        var macs: [MACAddress] = []
        var seen: Int64 = 0
        /// The oldest first; empty for a host without GPUs.
        var readings: [GPUReading] = []
    }

    /// What the GPUs of a job have done since its traffic stopped.
    enum Activity { case busy, idle, released, pending }

    private(set) var byAgent: [IPAddress: Host] = [:]

    private static let retention = 3_600 * second, readingsMax = 360, hostsMax = 50_000

    package init() {}

    /// A host that has crashed is retained, or its job would fall apart.
    package mutating func update(_ survey: FabricSurvey, readings: [IPAddress: GPUReading], at now: Int64) {
        byAgent = byAgent.filter { abs(now - $0.value.seen) < GPUHosts.retention }
        for (agent, name, macs) in survey.servers where byAgent.count < GPUHosts.hostsMax || byAgent[agent] != nil {
            var host = byAgent.removeValue(forKey: agent) ?? Host()
            if !macs.isEmpty { (host.name, host.macs, host.seen) = (name, macs, now) }
            if let reading = readings[agent], reading.time != host.readings.last?.time {
                host.readings.removeAll { $0.time >= reading.time || now - $0.time > GPUHosts.retention }
                host.readings = host.readings.suffix(GPUHosts.readingsMax - 1) + [reading]
            }
            if !host.macs.isEmpty { byAgent[agent] = host }
        }
    }

    /// A NIC that was moved belongs to the host that has reported it last.
    var agentOfMAC: [MACAddress: IPAddress] {
        byAgent.ordered { ($0.value.seen, $0.key) < ($1.value.seen, $1.key) }.reduce(into: [:]) { result, host in
            for mac in host.value.macs { result[mac] = host.key }
        }
    }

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
}

extension GPUHosts.Host {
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
