// Sums the traffic of each job at its first and last hops, and lists the ports on its paths.

package import Bytes
package import History
package import Wire

extension RDMAScan {
    package func traffic(_ pass: TrafficPass) async throws -> [Int: TrafficSums] { try await run(pass) }
}

package struct TrafficPass: RDMAPass {
    /// Where data arrives at a NIC: at its switches, or else at a distance.
    package struct LastHop: Sendable {
        let agents: [IPAddress], distance: Int

        package init(agents: [IPAddress], distance: Int) { (self.agents, self.distance) = (agents, distance) }

        fileprivate func includes(_ point: SamplingPoint) -> Bool {
            agents.isEmpty ? point.distance == distance : agents.contains(point.agent)
        }
    }

    /// Indices in `layouts`.
    private let jobs: [IPAddress: Assignment]
    private let layouts: [TrafficLayout]
    private let firstHops: [IPAddress: [SamplingPoint]], lastHops: [IPAddress: LastHop]
    /// Samples of other times only add ports.
    private let reported: Intervals

    static let number: UInt8 = 36

    package init(
        jobs: [IPAddress: Assignment], layouts: [TrafficLayout], firstHops: [IPAddress: [SamplingPoint]],
        lastHops: [IPAddress: LastHop], reported: Intervals
    ) {
        self.jobs = jobs
        self.layouts = layouts
        self.firstHops = firstHops
        self.lastHops = lastHops
        self.reported = reported
    }

    func run(on window: SampleWindow, _ scope: PassScope) -> [Int: TrafficSums] {
        let flows = AssignedFlows(jobs, in: window, scope.bins)
        let lastHops = window.numbered(lastHops, default: LastHop(agents: [], distance: -1))
        let isReported = scope.bins.mask(of: reported)
        var sums = layouts.map(TrafficSums.init)
        for (one, firstHops) in zip(window.switches, FirstHops.all(firstHops, in: window)) {
            let egressDestinations = one.egressDestinations(lastHops)
            var ports = PortSums()
            flows.forEach(at: one) { flow in
                let job = flow.source >= 0 ? flow.source : flow.destination
                guard sums.indices.contains(job) else { return }
                let (point, destination) = (one.points[flow.first.point], flow.first.key.destination)
                let isLast =
                    lastHops[destination].includes(point) && point.isIngress != egressDestinations.contains(destination)
                let hop = (isFirst: firstHops.contains(flow.first), isLast: isLast)
                let bytes = sums[job].add(flow, at: one, as: hop, scope.bins, isReported: isReported)
                if flow.source == flow.destination {
                    ports.add(bytes, of: job, from: point, to: one.outputs[flow.first.output].ifIndex)
                }
            }
            ports.append(of: one.agent, to: &sums)
        }
        return Dictionary(uniqueKeysWithValues: zip(0..., sums))
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(jobs)
        writer.write(layouts)
        writer.write(firstHops)
        writer.write(lastHops)
        writer.write(reported)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            jobs: reader.value(), layouts: reader.value(), firstHops: reader.value(), lastHops: reader.value(),
            reported: reader.value())
        guard layouts.count <= SeriesPass.jobsMax else { throw reader.fault(.badValue) }
    }
}

extension TrafficPass.LastHop: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(distance)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(agents: reader.value(), distance: reader.value())
    }
}

extension SwitchSamples {
    /// The destinations with egress samples. These count instead of the ingress samples, because they show this
    /// switch's own ECN marks.
    fileprivate func egressDestinations(_ lastHops: [TrafficPass.LastHop]) -> Set<Int> {
        guard points.values.contains(where: { !$0.isIngress }) else { return [] }
        var found: Set<Int> = []
        for sample in samples where sample.isData && !points[sample.point].isIngress {
            if lastHops[sample.key.destination].includes(points[sample.point]) { found.insert(sample.key.destination) }
        }
        return found
    }
}

/// The ports that the jobs use at one switch.
private struct PortSums {
    /// The job above the ifIndex.
    private var keys = Numbering<UInt64>()
    /// The bytes that each port has sent, by the direction of their samples; nil without samples.
    private var sent: [(ingress: Double?, egress: Double?)] = []

    mutating func add(_ bytes: Double, of job: Int, from point: SamplingPoint, to output: UInt32) {
        _ = number(of: point.input, job: job)
        let port = number(of: output, job: job)
        if point.isIngress {
            sent[port].ingress = (sent[port].ingress ?? 0) + bytes
        } else {
            sent[port].egress = (sent[port].egress ?? 0) + bytes
        }
    }

    func append(of agent: IPAddress, to jobs: inout [TrafficSums]) {
        for (key, bytes) in zip(keys.values, sent) {
            // A switch that samples both directions sees each packet twice.
            let port = TrafficSums.Port(
                agent: agent, ifIndex: UInt32(truncatingIfNeeded: key), sentBytes: bytes.egress ?? bytes.ingress)
            jobs[Int(key >> 32)].ports.append(port)
        }
    }

    private mutating func number(of ifIndex: UInt32, job: Int) -> Int {
        let number = keys.number(UInt64(job) << 32 | UInt64(ifIndex))
        if number == sent.count { sent.append((nil, nil)) }
        return number
    }
}
