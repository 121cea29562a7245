// The scan that compares the samples of ports with their counters. It reads the history, so it costs ingest nothing.

internal import AgentCoverage
package import AgentRecords
internal import Bytes
package import History
internal import QueryScope
internal import SFlow
internal import Wire

extension HistoryCoordinator {
    /// Each of its three windows has a complete poll at polling intervals of up to 80 seconds. Unit: nanoseconds.
    private static let comparedLength = 360 * second

    /// Compares the last minutes of some agents. The cost is bounded: more datagrams are downsampled.
    /// - Throws: ``HistoryError``, or `HostUnavailable`.
    package func samplingVerdicts(of batch: SamplingRotation.Batch, at now: Int64) async throws -> (
        verdicts: [SamplingVerdict], cost: Double
    ) {
        let end = max(0, min(now, historyTimeMax - 1)) + 1
        let request = SurveyRequest(
            agents: .listed(addresses: batch.agents, names: []),
            interval: max(0, end - HistoryCoordinator.comparedLength)..<end,
            reading: .datagrams)
        var verdicts: [SamplingVerdict] = []
        let plan = try await plan(request, isExact: false, costMax: batch.costMax)
        _ = try await plan.scan {
            SamplingRequest(selection: $0)
        } merge: {
            verdicts += $0
        }
        return (verdicts, plan.plannedCost)
    }
}

struct SamplingRequest: HistoryRequest {
    let selection: Selection

    static let number: UInt8 = 7

    func respond(_ context: ScanContext) -> Scanned<[SamplingVerdict]> {
        var collector = SampleCollector()
        guard let bounds = selection.bounds else { return Scanned(report: ScanReport(), result: []) }
        // Samples and polls are compared as they were sent.
        var selection = selection
        selection.identities = IdentityHistory()
        var polls = selection
        polls.level = 0

        let scope = PortScope(agents: context.addresses(selection.agents), metrics: PortComparison.metrics)
        let unreadable = context.scanPorts(polls, in: bounds, scope) { polls in
            for (index, port) in polls.ports.enumerated() where polls.tier == 0 {
                let point = polls.point(index)
                // The samples of a poll's entire interval must be here. They may be on another history source, or may
                // never have been recorded.
                let recorded = selection.times[selection.shard(of: port.agent)].range(
                    containing: point.interval.lowerBound)
                guard port.ifIndex == point.ifIndex, point.interval.upperBound <= recorded?.upperBound ?? .min else {
                    continue
                }
                collector.add(point, of: port, within: bounds)
            }
        }
        let scan = DatagramScan(selection, context, for: .datagrams)
        let consumer = HistorySnapshot.SampleConsumer(needs: RowNeeds(headers: false, records: FlowLayoutSet())) {
            table, datagrams, part in
            for datagram in datagrams {
                if let selected = scan.select(datagram.entry, of: part) {
                    collector.add(datagram, table, weight: selected.weight)
                }
            }
        }
        let report = scan.run(samples: consumer) { collector.add($0.entry, $1, weight: $0.weight) }
        return Scanned(
            report: report, result: unreadable.isEmpty && report.unreadable.isEmpty ? collector.verdicts : [])
    }
}

extension SamplingRequest {
    func encode(into writer: inout WireWriter) { writer.write(selection) }

    init(from reader: inout WireReader) throws(WireError) { self.init(selection: try reader.value()) }
}

/// The datagrams of a sub-agent. A restart looks like a heavy loss.
private struct SubAgentSequence {
    var lowest = UInt32.max, highest: UInt32 = 0
    var received = 0.0

    /// The number of datagrams that were sent for each one that was recorded.
    var lossFactor: Double { max(1, (Double(highest - lowest) + 1) / max(received, 1)) }

    mutating func add(_ sequenceNumber: UInt32, weight: Int) {
        lowest = min(lowest, sequenceNumber)
        highest = max(highest, sequenceNumber)
        received += Double(weight)
    }
}

private struct SampleCollector: FlowSampleVisitor {
    private struct Agent {
        var ifIndexes = Numbering<UInt64>(), ports: [PortComparison] = []
        var subAgents = Numbering<UInt64>(), sequences: [SubAgentSequence] = []
    }

    /// The agents that have polls.
    private var addresses = Numbering<IPAddress>(), agents: [Agent] = []
    private var portCount = 0
    // Of the current datagram.
    private var agent = 0, arrival: Int64 = 0, weight = 1, number = 0
    private var inferred = InferredSamples()
    // Of the current sample.
    private var sample: FlowSample?
    private var frameLength: UInt32 = 0

    /// A batch of ``SamplingRotation`` fits, even if its last agent has the most ports that one can have.
    private static let portsMax = 32_768
    private static let subAgentsPerAgentMax = 256

    init() {}

    var verdicts: [SamplingVerdict] {
        zip(addresses.values, agents).flatMap { address, agent in
            let lossFactor = agent.sequences.map(\.lossFactor).max() ?? 1
            return zip(agent.ifIndexes.values, agent.ports).compactMap { ifIndex, comparison in
                comparison.verdict(for: PortID(agent: address, ifIndex: UInt32(ifIndex)), lossFactor: lossFactor)
            }
        }
    }

    mutating func add(_ poll: PortPoint, of port: PortID, within bounds: Range<Int64>) {
        let countMax = portCount < Self.portsMax ? Int.max : 0
        guard let agent = addresses.number(port.agent, countMax: countMax) else { return }
        if agent == agents.count { agents.append(Agent()) }
        guard let index = agents[agent].ifIndexes.number(UInt64(port.ifIndex), countMax: countMax) else { return }
        if index == agents[agent].ports.count {
            agents[agent].ports.append(PortComparison())
            portCount += 1
        }
        agents[agent].ports[index].add(poll, within: bounds)
    }

    mutating func add(_ entry: Entry, _ payload: RawSpan, weight: Int) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        guard begin(entry, subAgent: header.subAgent, sequenceNumber: header.sequenceNumber, weight: weight) else {
            return
        }
        inferred.read(payload)
        decodeSamples(bytes, header, into: &self)
    }

    mutating func add(_ datagram: CompactEntry, _ table: SampleTable, weight: Int) {
        guard
            begin(datagram.entry, subAgent: datagram.subAgent, sequenceNumber: datagram.sequenceNumber, weight: weight)
        else { return }
        for index in datagram.items {
            let row = table[index]
            if row.isRead(dropped: false) { add(row.flowSample, frameLength: row.frameLength) }
        }
    }

    /// - Returns: whether the agent has any polls.
    private mutating func begin(_ entry: Entry, subAgent: UInt32, sequenceNumber: UInt32, weight: Int) -> Bool {
        guard let known = addresses.find(entry.agent) else { return false }
        agent = known
        arrival = entry.arrival
        self.weight = weight
        number += 1
        if let index = agents[agent].subAgents.number(UInt64(subAgent), countMax: Self.subAgentsPerAgentMax) {
            if index == agents[agent].sequences.count { agents[agent].sequences.append(SubAgentSequence()) }
            agents[agent].sequences[index].add(sequenceNumber, weight: weight)
        }
        return true
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        self.sample = inferred.completed(sample)
        frameLength = 0
        return !sample.isACLTriggered
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        guard layout == .sampledHeader, frameLength == 0 else { return }
        frameLength = (try? SampledHeader.read(datagram.extracting(body)))?.frameLength ?? 0
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        if let sample = sample.take() { add(sample, frameLength: frameLength) }
    }

    private mutating func add(_ sample: FlowSample, frameLength: UInt32) {
        // Samples without a header are events, such as the state of a TCP connection.
        guard frameLength > 0, !sample.isACLTriggered, let ifIndex = sample.port else { return }
        guard let index = agents[agent].ifIndexes.find(UInt64(ifIndex)) else { return }
        agents[agent].ports[index].add(
            sample, frameLength: frameLength, at: arrival, weight: weight, datagram: number)
    }
}

extension RequestTypes {
    package static let sampling: [any HistoryRequest.Type] = [SamplingRequest.self]
}
