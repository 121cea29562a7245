// Passes each sample that matches a definition to a reader, with its key and the identity of its packet.

package import AgentRecords
package import Bytes
package import FlowLanguage
package import PacketCounting
package import QueryScope
package import SFlow
internal import Vectors
package import Wire

/// What a ``MatchingScan`` looks for.
package struct SampleMatch: Sendable {
    fileprivate let scan: FlowScan

    /// - Parameter source: nil for all data sources.
    package init(_ definition: FlowDefinition, source: SourceName?) {
        scan = FlowScan(definition: definition, grouping: .source, isEdge: false, isCore: false, source: source)
    }

    package func survey(of agents: AgentSelector, in interval: Range<Int64>) throws -> SurveyRequest {
        let compiled: CompiledFlow = try scan.compiled(in: FlowEnvironment(seed: 0))
        var survey = SurveyRequest(
            agents: agents, interval: interval, reading: .datagrams, needsNames: compiled.asksNames,
            summaries: SummaryInputs(compiled) == nil ? nil : SummaryNeeds(purpose: .evidence),
            needsPayload: FlowInputs(compiled).readsPayload, facts: FactNeeds(links: compiled.asksNames))
        survey.facts.add(scan)
        return survey
    }
}

extension SampleMatch: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(scan) }

    package init(from reader: inout WireReader) throws(WireError) {
        let received: FlowScan = try reader.value()
        self.init(received.definition, source: received.source)
    }
}

package struct MatchingSample {
    package let agent: IPAddress
    package let arrival: Int64
    /// The number of datagrams that its own represents.
    package let weight: Int
    /// False if the previous one was in the same datagram.
    package let beginsDatagram: Bool
    package let source: DataSource
    package let isIngress: Bool
    /// 0 if unknown.
    package let input: UInt32, output: UInt32
    package let samplingRate: UInt32
    package let packet: PacketIdentity
    package let key: RowKey
}

package final class MatchingScan {
    private let flow: CountedFlow
    private let context: ScanContext
    private let collector: HitCollector
    private var evaluator: DatagramEvaluator<HitCollector>

    /// - Parameter consume: gets the agent's current address.
    package init(
        _ match: SampleMatch, _ selection: Selection, _ context: ScanContext,
        consume: @escaping (MatchingSample) -> Void
    ) throws {
        let compiled: CompiledFlow = try match.scan.compiled(for: context)
        let counter = FlowCounter(match.scan, compiled, selection, countMax: context.cellCountMax, series: nil)
        let codes: ValueCodes = counter.codes
        counter.observer = { hits, batch in batch.forEachSample(hits, codes, consume) }
        self.context = context
        flow = CountedFlow(scan: match.scan, compiled: compiled, counter: counter)
        collector = HitCollector(counter)
        evaluator = DatagramEvaluator(compiled, context, facts: selection.facts, consumer: collector)
    }

    /// - Parameter part: a part of the selection without summaries.
    package func run(_ part: Selection) -> ScanReport { [flow].count(part, context) }

    /// For a sample that is not recorded as such. It may wait for ``flush()``.
    package func add(sample: RawSpan, of agent: ScannedAgent, at arrival: Int64, weight: Int, isInferredEgress: Bool) {
        let entry = Entry(arrival: arrival, agent: agent.address)
        evaluator.begin(ScannedDatagram(entry: entry, agent: agent, weight: weight))
        evaluator.add(sample: sample, isInferredEgress: isInferredEgress, label: 0)
    }

    package func flush() {
        evaluator.flush()
        collector.flush()
    }
}

extension HitBatch {
    /// - Parameter hits: nil for all.
    fileprivate func forEachSample(_ hits: Vector?, _ codes: ValueCodes, _ body: (MatchingSample) -> Void) {
        let rowKeys = RowKeys(of: keys, at: Array(keys.columns.indices), codes)
        var previous: Int?
        for hit in (hits ?? Vector(indicesBelow: count)).lazy.map(Int.init) {
            let source: SampleSource = sources[hit]
            guard !source.isCustomFlow else { continue }
            let datagram = Int(datagramOfHit[hit])
            body(
                MatchingSample(
                    agent: datagrams.agents[code: datagrams.agentIndices[datagram]].currentAddress,
                    arrival: datagrams.arrivals[datagram], weight: Int(datagrams.weights[datagram]),
                    beginsDatagram: exchange(&previous, with: datagram) != datagram, source: source.dataSource,
                    isIngress: source.isIngress, input: source.input, output: source.output,
                    samplingRate: scales[hit], packet: packets.identity(hit), key: rowKeys[hit: hit]))
        }
    }
}
