// The ports whose counters bound the traffic that enters the network without being sampled.

package import Bytes
internal import ShardEngine

/// The times at which switches, or some of their ports, had no sampling.
package struct SamplingAbsence: Equatable, Sendable {
    fileprivate var switches: [IPAddress: UnsampledSwitches.Period] = [:]
    fileprivate var ports: [IPAddress: [UInt32: Range<Int64>]] = [:]

    package var isEmpty: Bool { switches.isEmpty && ports.isEmpty }
    package var hasPorts: Bool { !ports.isEmpty }

    func concerns(_ agent: IPAddress) -> Bool { switches[agent] != nil || ports[agent] != nil }
}

extension StoredInventory {
    /// The ports that have had no sampling, and their LAGs, which samples may name instead.
    package var unsampledIfIndexes: [IPAddress: Set<UInt32>] {
        var found: [IPAddress: Set<UInt32>] = [:]
        for index in switches.indices where !switches.values[index].unsampledPorts.isEmpty {
            let (agent, record) = switches[index]
            let ports = record.unsampledPorts.keys
            found[agent] = Set(ports).union(ports.compactMap { record.lagOfMember[$0] })
        }
        return found
    }

    /// The absence of sampling at the selected switches that lacked it at any of these times.
    package func samplingAbsence(overlapping times: Range<Int64>, isSelected: (IPAddress) -> Bool) -> SamplingAbsence {
        var absence = SamplingAbsence()
        // Records are expensive to copy.
        for index in switches.indices {
            let ports = switches.values[index].unsampledPorts
            let wasIdle = switches.values[index].unsampledPeak == 0
            let unsampled = wasIdle ? 0..<0 : switches.values[index].unsampled ?? 0..<0
            let agent = switches.keys[index]
            guard !ports.isEmpty || !unsampled.isEmpty, isSelected(agent) else { continue }
            let record = switches.values[index]
            let reported = 0..<(record.isSilent ? record.lastSeen + SubAgentCoverage.estimatedSilenceMax : .max)
            func relevant(_ interval: Range<Int64>) -> Range<Int64>? {
                interval.clamped(to: reported).overlaps(times) ? interval.clamped(to: reported) : nil
            }
            let hasEnded = unsampled.upperBound < .max
            let rateMax = hasEnded ? record.unsampledPeak ?? .infinity : .infinity
            absence.switches[agent] = relevant(unsampled).map {
                UnsampledSwitches.Period(interval: $0, hasEnded: hasEnded, rateMax: rateMax)
            }
            // The same dictionary takes no memory, and is compared at once.
            let relevantPorts =
                ports.values.allSatisfy { relevant($0) == $0 } ? ports : ports.compactMapValues(relevant)
            if !relevantPorts.isEmpty { absence.ports[agent] = relevantPorts }
        }
        return absence
    }
}

package struct UnsampledTraffic: Sendable {
    /// Ports of switches that sample others, whose counters are read together.
    package struct PortGroup: Sendable {
        package fileprivate(set) var ifIndexes: [IPAddress: [UInt32]] = [:]
        /// The interval from the first to the last time at which any of the ports had no sampling.
        package fileprivate(set) var interval: Range<Int64>
        /// False for switches that sample only on egress, where packets are missed as they leave.
        package let isInput: Bool
    }

    /// Those that still send no samples, and those that have begun to. Each group's counters are read together.
    package let switches: UnsampledSwitches, lateSwitches: UnsampledSwitches
    private var ports: [(port: SwitchPort, interval: Range<Int64>, isInput: Bool)] = []
    /// The busiest of those ports.
    package private(set) var example: NetworkLocation?

    /// Each takes a query.
    private static let groupsMax = 8
    /// Times are compared in so many parts of a query's interval, or in fewer if that gives too many groups.
    private static let resolutions = [64.0, 16, 4, 1]

    package init(
        _ absence: SamplingAbsence, in graph: NetworkGraph, uplinks: UplinkEvidence, isSelected: (IPAddress) -> Bool
    ) {
        let all = UnsampledSwitches(absence.switches, in: graph, isSelected: isSelected)
        switches = all.filter { !$0.hasEnded }
        lateSwitches = all.filter(\.hasEnded)
        var busiest: (end: Endpoint, rate: Float)?
        for (agent, intervals) in absence.ports.ordered(by: { $0.key < $1.key }) {
            guard let device = graph.inventory.indexOfAgent[agent] else { continue }
            let partial = PartlySampledSwitch(device, in: graph, uplinks: uplinks)
            for end in partial.entries(among: intervals.keys.ordered(), isSelected: isSelected) {
                ports.append((SwitchPort(agent, end.ifIndex), intervals[end.ifIndex] ?? 0..<0, partial.samplesIngress))
                let rate = Float.maximum(0, graph.inventory.counters(end)?.inputRate ?? 0)
                if rate > busiest?.rate ?? -1 { busiest = (end, rate) }
            }
        }
        example = busiest.map { graph.inventory.location($0.end) }
    }

    /// The ports of a group have lacked sampling at about the same of these times.
    package func portGroups(during times: Range<Int64>) -> [PortGroup] {
        var groups: [SIMD3<Int>: PortGroup] = [:]
        for parts in Self.resolutions {
            func part(_ time: Int64) -> Int { Int(Double(time - times.lowerBound) / Double(times.count) * parts) }
            groups = [:]
            for (port, entire, isInput) in ports where entire.overlaps(times) {
                let own = entire.clamped(to: times)
                let key = SIMD3(part(own.lowerBound), part(own.upperBound), isInput ? 1 : 0)
                groups[key, default: PortGroup(interval: own, isInput: isInput)].add(port, during: own)
            }
            if groups.count <= Self.groupsMax { break }
        }
        return groups.ordered { ($0.key.x, $0.key.y, $0.key.z) < ($1.key.x, $1.key.y, $1.key.z) }.map(\.value)
    }
}

extension UnsampledTraffic.PortGroup {
    fileprivate mutating func add(_ port: SwitchPort, during times: Range<Int64>) {
        interval = min(interval.lowerBound, times.lowerBound)..<max(interval.upperBound, times.upperBound)
        ifIndexes[port.agent, default: []].append(port.ifIndex)
    }
}
