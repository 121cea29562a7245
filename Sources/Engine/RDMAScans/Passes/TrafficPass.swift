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
            var ports = [PortSums](repeating: PortSums(), count: layouts.count)
            flows.forEach(at: one) { flow in
                let job = flow.source >= 0 ? flow.source : flow.destination
                guard sums.indices.contains(job) else { return }
                let (point, destination) = (one.points[flow.first.point], flow.first.key.destination)
                let isLast =
                    lastHops[destination].includes(point) && point.isIngress != egressDestinations.contains(destination)
                let hop = (isFirst: firstHops.contains(flow.first), isLast: isLast)
                let bytes = sums[job].add(flow, at: one, as: hop, scope.bins, isReported: isReported)
                if flow.source == flow.destination { ports[job].add(flow.first, of: one, bytes: bytes) }
            }
            for job in ports.indices where !ports[job].isEmpty { sums[job].ports += ports[job].list(of: one) }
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

/// The ports that one job uses at one switch.
private struct PortSums {
    private var usesPoint: [Bool] = []
    /// Bytes by output; nil without samples.
    private var ingress: [Double?] = [], egress: [Double?] = []

    var isEmpty: Bool { usesPoint.isEmpty }

    mutating func add(_ sample: SwitchSamples.Sample, of one: SwitchSamples, bytes: Double) {
        if isEmpty {
            usesPoint = Array(repeating: false, count: one.points.count)
            ingress = Array(repeating: nil, count: one.outputs.count)
            egress = ingress
        }
        usesPoint[Int(sample.point)] = true
        let output = Int(sample.output)
        if one.points[sample.point].isIngress {
            ingress[output] = (ingress[output] ?? 0) + bytes
        } else {
            egress[output] = (egress[output] ?? 0) + bytes
        }
    }

    func list(of one: SwitchSamples) -> [TrafficSums.Port] {
        func byPort(_ sums: [Double?]) -> [UInt32: Double] {
            var ports: [UInt32: Double] = [:]
            for case (let output, let bytes?) in zip(one.outputs.values, sums) {
                ports[output.ifIndex, default: 0] += bytes
            }
            return ports
        }
        // A switch that samples both directions sees each packet twice.
        let sent = byPort(ingress).merging(byPort(egress)) { $1 }
        let inputs = zip(one.points.values, usesPoint).compactMap { $1 ? $0.input : nil }
        return Set(inputs).union(sent.keys).map { TrafficSums.Port(agent: one.agent, ifIndex: $0, sentBytes: sent[$0]) }
    }
}
