// Exports during which the history changes, and the types of their columns.

import Bytes
import DatagramBuilding
import FlowLanguage
import QueryScope
import SFlow
import Testing

@testable import History

@Suite struct SampleExportTests {
    private let history = RecordedHistory(bytesMax: 4 << 20)
    private let olderHalf = start..<start + 500 * second
    private static let quietAgent = IPAddress(v4: 2)

    private var coordinator: HistoryCoordinator { RecordedHistory.coordinator([history]) }

    private func record(count: Int64) {
        let source = DataSource(classNumber: 0, index: 1)
        for index in 0..<count {
            let number = UInt32(index + 1)
            let sample = Framed.packet(number, source, from: 1, to: 2)
            let agent = index.isMultiple(of: 1_000) ? Self.quietAgent : IPAddress(v4: 1)
            let datagram = Datagram(agent: agent, sequence: number, uptime: number, [sample])
            history.ingest(datagram.bytes, at: start + index * 1000 * second / count)
        }
    }

    /// It reads the original datagrams, which are downsampled first.
    private func export(of agents: AgentSelector = .all, afterTotal: () -> Void = {}) async throws -> (
        export: SampleExport, oneIn: Int
    ) {
        let definition = FlowDefinition(keys: ["null:ipid:-"], value: "bytes")
        var query = HistoryFlowsQuery(definition, agents: agents, interval: olderHalf)
        query.mode = .sum
        let baseline = try await coordinator.downsamplingBaseline(for: query)
        let total = try await coordinator.flows(query.totalOfSamples)
        afterTotal()
        let columns = ["time", "agent", "key", "bytes", "frames"]
        let export = try await coordinator.samples(of: query, total: total, since: baseline, as: .csv, columns: columns)
        return (export, total.oneIn)
    }

    @Test func downsampledIntervalExpires() async throws {
        record(count: 40_000)
        let quiet = try await export(of: .listed(addresses: [Self.quietAgent], names: [])).export
        var quietRows = 0
        while let page = try await quiet.next() { quietRows += page.count { $0 == UInt8(ascii: "\n") } }
        #expect(quietRows > 0, "pages without a datagram of the agent are no failure")

        let (export, oneIn) = try await export()
        try #require(oneIn > 1)
        #expect(try await export.next() != nil)
        history.store.expire(before: start + 999 * second, followedBy: 0)
        await #expect(throws: QueryError.self) { while try await export.next() != nil {} }
    }

    @Test func expiryBeforeTheFirstRowNamesTheRetention() async {
        record(count: 1_000)
        let error = await #expect(throws: QueryError.self) {
            try await export { history.store.expire(before: start + 100 * second, followedBy: 0) }
        }
        #expect(error?.message.contains("history.retention") == true)
    }

    @Test func downsampledIntervalExpiresDuringACapture() async throws {
        record(count: 40_000)
        let complete = try await coordinator.datagrams(of: .all, in: olderHalf)
        while try await complete.next() != nil {}
        try #require(await complete.oneIn > 1)
        #expect(await complete.gaps.isEmpty)

        let interrupted = try await coordinator.datagrams(of: .all, in: olderHalf)
        #expect(try await interrupted.next() != nil)
        history.store.expire(before: start + 999 * second, followedBy: 0)
        while try await interrupted.next() != nil {}
        #expect(await interrupted.gaps.last?.interval.upperBound == olderHalf.upperBound)
    }

    @Test func namesAreText() throws {
        let numbers = ["vlan", "null:vlan:-", "asn:ipsource", "null:[\(serviceExpression())]:-"]
        let texts = ["label:agent:rack", "null:[label:agent:rack]:-", "null:vlan:none", "or:vlan:[map:vlan:names]"]
        let definition = FlowDefinition(keys: numbers + texts, value: "bytes")
        let flow = try CompiledFlow(definition, environment: FlowEnvironment(seed: 0))
        #expect(flow.keysAreText == numbers.map { _ in false } + texts.map { _ in true })
        for format in [TableFormat.csv, .json] {
            #expect(format.cell(key: .number(12), isText: true) == Array(#""12""#.utf8))
            #expect(format.cell(key: .number(12), isText: false) == Array("12".utf8))
        }
    }
}
