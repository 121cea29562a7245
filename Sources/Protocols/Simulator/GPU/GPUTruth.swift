// The ground truth of the simulated GPU fabric, to verify a collector's results. Times are seconds since the start.

package import Bytes

package struct GPUJobTruth: Hashable, Sendable {
    package let name: String
    package let pattern: GPUJobPlan.Pattern
    package let seconds: Range<Int>
    package let hosts: [String]
    package let addresses: [IPAddress]
    /// While it is healthy; nil if it has no period.
    package let stepSeconds: Double?
    /// Means over `seconds` of the traffic between its NICs, and between those and the storage. Each packet counts
    /// once.
    package let bitsPerSecond: Double, storageBitsPerSecond: Double
    /// Share of the packets between its NICs that arrive marked.
    package let ecnPercent: Double
}

/// One occurrence of a fault.
package struct GPUFaultTruth: Hashable, Sendable {
    package let kind: GPUFault.Kind
    package let seconds: Range<Int>
    /// The first job that it affects; nil if the hosts are idle.
    package let job: String?
    /// That job's step with this fault alone; nil if it stalls.
    package let stepSeconds: Double?
    /// Nil for faults between switches.
    package let host: String?
    /// The switch ports that show it, beginning with its origin; empty if the network is not the cause.
    package let ports: [PortTruth]
}

extension GPUSimulator {
    /// The jobs that have begun until now.
    package func jobTruth() -> [GPUJobTruth] {
        jobs.filter { $0.seconds.lowerBound < second }.map { job in
            let hosts = job.hosts.map { fabric.hosts[$0] }
            let duration =
                min(Double(job.seconds.upperBound), Double(tick) * GPUSimulator.tickSeconds)
                - Double(job.seconds.lowerBound)
            return GPUJobTruth(
                name: job.name, pattern: job.plan.pattern, seconds: job.seconds.clamped(to: 0..<second),
                hosts: hosts.map { fabric.nodes[$0.node].name }, addresses: hosts.flatMap(\.nics).map(\.address),
                stepSeconds: job.stepSeconds(at: SimulatedJob.Speed()),
                bitsPerSecond: 8 * Double(job.traffic.octets) / duration,
                storageBitsPerSecond: 8 * Double(job.storageTraffic.octets) / duration,
                ecnPercent: 100 * job.markedPackets / Double(max(1, job.traffic.frames)))
        }
    }

    /// The occurrences of faults that have begun until now.
    package func faultTruth() -> [GPUFaultTruth] {
        faults.flatMap { placed in
            placed.fault.schedule.occurrences(before: second).map { seconds in
                let job = jobs.first { $0.partition == placed.partition && $0.seconds.overlaps(seconds) }
                return GPUFaultTruth(
                    kind: placed.fault.kind, seconds: seconds, job: job?.name,
                    stepSeconds: job?.stepSeconds(at: placed.speed),
                    host: placed.nics.first.map { truth(ofPort: $0).node }, ports: placed.ports.map(truth))
            }
        }
    }

    private func truth(ofPort port: Int) -> PortTruth {
        PortTruth(fabric.ports[port], of: fabric.nodes[fabric.ports[port].node])
    }
}
