// Finds uplinks that large flows share during their bursts while a parallel one is free. Counters average such bursts
// away.

internal import Bytes
internal import FabricHealth
internal import Packets

struct HashCollisions {
    /// What one port has sent lately.
    private struct Output {
        /// Indices in the window.
        var samples: [Int] = []
        /// By the input port.
        var senders: [UInt32: (bytes: Double, samples: Int)] = [:]
    }

    private let analysis: JobAnalysis
    private let report: FabricReport
    private var outputs: [SwitchPort: Output] = [:]
    private var inputBytes: [SwitchPort: Double] = [:]
    /// The ports of each leaf that samples show to lead to other switches.
    private var uplinks: [IPAddress: Set<SwitchPort>] = [:]
    private let leaves: Set<IPAddress>

    private static let period = 60 * second
    private static let bins = Int(period / binLength), samplesMin = 10
    /// The number of samples is random, and a colliding flow may have only a part of those of its NIC.
    private static let reliableSamples = 3 * samplesMin

    /// Whether the average NIC of a job has enough samples for this check only without downsampling.
    /// - Parameter indices: of the job's samples.
    static func mayBeHidden(of job: GPUJob, samples indices: [Int], in analysis: JobAnalysis) -> Bool {
        let set = analysis.set
        let oneIn = set.oneIn * set.window.oneIn(since: set.end - period)
        guard oneIn > 1 else { return false }
        let first = set.binCount - bins
        let count = indices.count { index in
            let sample = set.window.samples[index]
            let isRecentData = sample.kind == .data && sample.bin(after: set.origin) >= first
            return isRecentData && analysis.roles.isFirst[Int(set.flowOfSample[index])]
        }
        return count < reliableSamples * job.nicCount && count >= samplesMin * job.nicCount / oneIn
    }

    init(_ analysis: JobAnalysis, _ report: FabricReport) {
        (self.analysis, self.report) = (analysis, report)
        let set = analysis.set
        let attachments = analysis.roles.attachments
        let first = set.binCount - HashCollisions.bins
        let leavesOfNIC = attachments.map { Set($0.map(\.agent)) }
        leaves = Set(leavesOfNIC.joined())
        let samplesIngress = Set(set.window.points.values.filter(\.isIngress).map(\.agent))
        let recent = partition(set.window.samples.indices, inGroups: set.flows.count) {
            set.window.samples[$0].bin(after: set.origin) >= first ? Int(set.flowOfSample[$0]) : -1
        }
        let candidates = Self.agentsWithLargeSenders(set, recent)
        for (flow, samples) in zip(set.flows, recent) where candidates.contains(set.point(of: flow).agent) {
            let input = set.input(of: flow)
            let output = set.output(of: flow)
            func isRemote(_ nic: Int) -> Bool { !leavesOfNIC[nic].isEmpty && !leavesOfNIC[nic].contains(input.agent) }
            if isRemote(flow.source) != isRemote(flow.destination) {
                uplinks[input.agent, default: []].insert(isRemote(flow.source) ? input : output)
            }
            guard flow.key.isData, !samples.isEmpty,
                set.point(of: flow).isIngress == samplesIngress.contains(input.agent)
            else { continue }
            let bytes = samples.reduce(0) { $0 + set.window.samples[$1].bytes }
            inputBytes[input, default: 0] += bytes
            outputs[output, default: Output()].samples += samples
            // A checkpoint is limited by the storage.
            guard !analysis.grouping.isExternal[Int(set.flowOfSample[samples[0]])] else { continue }
            outputs[output]?.senders[input.ifIndex, default: (0, 0)].bytes += bytes
            outputs[output]?.senders[input.ifIndex]?.samples += samples.count
        }
    }

    /// Only they can have a collision, and they are few unless flows are large.
    private static func agentsWithLargeSenders(_ set: FlowSet, _ recent: [[Int]]) -> Set<IPAddress> {
        struct Sender: Hashable { let input: SwitchPort, output: UInt32 }
        var counts: [Sender: Int] = [:]
        for (flow, samples) in zip(set.flows, recent) where flow.key.isData && !samples.isEmpty {
            counts[Sender(input: set.input(of: flow), output: set.output(of: flow).ifIndex), default: 0] +=
                samples.count
        }
        return Set(counts.compactMap { $0.value >= samplesMin ? $0.key.input.agent : nil })
    }

    /// - Parameter starts: of the problems that are known.
    func problems(starts: [String: Int64]) -> [FabricProblem] {
        outputs.filter { $0.value.senders.count > 1 }.ordered { $0.key < $1.key }.compactMap {
            check($0.key, $0.value, starts)
        }
    }

    private func check(_ port: SwitchPort, _ output: Output, _ starts: [String: Int64]) -> FabricProblem? {
        let set = analysis.set
        let survey = report.survey
        // What each input would send here during a burst. Sprayed traffic has no large share at any output.
        var demands: [UInt32: Double] = [:]
        for (ifIndex, sender) in output.senders where sender.samples >= HashCollisions.samplesMin {
            let input = SwitchPort(port.agent, ifIndex)
            let share = sender.bytes / (inputBytes[input] ?? .infinity)
            if share >= 0.4, let speed = survey.load(of: input)?.speed { demands[ifIndex] = share * speed }
        }
        let demand = demands.values.ordered().reduce(0, +)
        guard demands.count > 1, let speed = survey.load(of: port)?.speed, demand >= 1.4 * speed else { return nil }
        let large = output.samples.filter { demands[set.window.points[set.window.samples[$0].point].input] != nil }
        let hasTimestamps = large.allSatisfy { set.window.samples[$0].hasTimestamp }
        let width = hasTimestamps ? 4 : binsPerSecond
        let slots = group(large, width: width)
        let shared = slots.filter { Set($0.value.map { set.window.samples[$0].point }).count > 1 }
        let sharedBytes = bytes(shared.values.joined())
        // An agent that flushes once per second makes steady traffic look like bursts, but gives it no step.
        let isBursty =
            hasTimestamps
            || large.contains { analysis.periodic.contains(analysis.grouping.jobOfFlow[Int(set.flowOfSample[$0])]) }
        guard shared.count >= 3, 2 * sharedBytes >= bytes(large),
            burstRate(large, width: isBursty ? 1 : binsPerSecond) >= 0.4 * speed,
            let free = parallelPorts(of: port).first(where: { other in
                let simultaneous = group(outputs[other]?.samples ?? [], width: width).filter { shared[$0.key] != nil }
                    .values.joined()
                guard let load = survey.load(of: other), !(load.output > load.speed / 2) else { return false }
                return 4 * Double(demands.count) * bytes(simultaneous) < sharedBytes
            })
        else { return nil }
        let location = report.location(agent: port.agent, ifIndex: port.ifIndex)
        let link = survey.link(at: port)
        let flows = Set(
            large.map { set.window.samples[$0] }.map {
                "\(set.window.addresses[$0.source]) to \(set.window.addresses[$0.destination])"
            })
        var problem = FabricProblem(
            .hashCollision, .warning, at: location, start: set.time(of: (shared.keys.min() ?? 0) * width),
            "\(flows.count) large flows share \(location) during their bursts while "
                + "\(report.location(agent: free.agent, ifIndex: free.ifIndex).port ?? "") is free: "
                + "\(flows.ordered().prefix(3).joined(separator: ", "))",
            evidence: [
                "flows": Double(flows.count), "demandPercent": (100 * demand / speed).rounded(),
                "samples": Double(large.count),
            ])
        problem.start = starts[problem.id] ?? problem.start
        (problem.link, problem.peer) = (
            link?.name, link?.peer.map { report.location(agent: $0.agent, ifIndex: $0.ifIndex) }
        )
        problem.findSubjects()
        return problem
    }

    private func group(_ samples: [Int], width: Int) -> [Int: [Int]] {
        Dictionary(grouping: samples) { analysis.set.window.samples[$0].bin(after: analysis.set.origin) / width }
    }

    private func bytes(_ samples: some Sequence<Int>) -> Double {
        samples.reduce(0) { $0 + analysis.set.window.samples[$1].bytes }
    }

    /// The mean rate of the other samples in a sample's slot, which has no bias even if most slots are empty. Unit:
    /// bits per second.
    private func burstRate(_ samples: [Int], width: Int) -> Double {
        let others = group(samples, width: width).values.reduce(0) { $0 + bytes($1) * Double($1.count - 1) }
        return 8 * others / Double(samples.count) * Double(analysis.set.oneIn * binsPerSecond) / Double(width)
    }

    /// The other uplinks if it is one, or else the other links to the same switch.
    private func parallelPorts(of port: SwitchPort) -> [SwitchPort] {
        let survey = report.survey
        let links = survey.linkedPorts(of: port.agent)
        func peer(_ port: SwitchPort) -> IPAddress? { survey.link(at: port)?.peer?.agent }
        var all = Set(links.filter { peer($0) != nil && peer($0) == peer(port) })
        if leaves.contains(port.agent) {
            all.formUnion(links.filter { peer($0).map { !leaves.contains($0) } == true })
            all.formUnion(uplinks[port.agent] ?? [])
        }
        // Samples name either a LAG or its members.
        let isLAG = survey.members(of: port) != [port]
        let ports = isLAG ? all : Set(all.flatMap(survey.members))
        return ports.contains(port)
            ? ports.filter { $0 != port && (survey.members(of: $0) != [$0]) == isLAG }.ordered() : []
    }
}
