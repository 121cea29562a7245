// The bytes of queries between nodes, written by hand. Clusters are upgraded node by node, so that two versions must
// understand each other: a change of a line here requires a plan for that.

import Bytes
import Queries
import QueryScope
import ShardEngine
import Testing
import Wire

@Suite struct WireBytes {
    /// Each query with its bytes in hexadecimal: its number, then its fields.
    private static let questions: [(Question, String)] = [
        (.gathered(AgentQuery(agents: .all)), "02 00"),
        (.gathered(AgentQuery(agents: .topology)), "02 02"),
        (.gathered(DataSourceQuery(agents: .core)), "03 04"),
        (.gathered(MetricArrivalQuery()), "04"),
        // A text is encoded as its length and its bytes.
        (.gathered(FlowLocationQuery(agents: .all, flow: "src", keyText: "::1")), "06 00 03 73 72 63 03 3a 3a 31"),
        (.gathered(KeyArrivalQuery()), "07"),
        (.gathered(ShardStatisticsQuery()), "08"),
        (.gathered(PortQuery(agents: .edge)), "09 03"),
        // No address, no ifIndex, at most 10 hosts (signed numbers are doubled), no lowest MAC address.
        (.gathered(HostQuery(agents: .all, hostsMax: 10)), "0a 00 00 00 14 00"),
        // 10.0.0.1, ifIndex 7.
        (
            .gathered(HostQuery(agents: .all, address: .ip(IPAddress(v4: 0x0A00_0001)), ifIndex: 7, hostsMax: 10)),
            "0a 00 02 00 81 80 80 50 01 07 14 00"
        ),
        (.gathered(TriggeredQuery(agents: .all, thresholds: ["src"])), "0d 00 01 03 73 72 63"),
        (.gathered(PollingQuery(agents: .core)), "0e 04"),
    ]

    private func digits(_ bytes: [UInt8]) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: " ")
    }

    @Test(arguments: questions.indices) func questionsAreWrittenAsEver(index: Int) throws {
        let (question, written) = WireBytes.questions[index]
        #expect(digits(question.wireBytes) == written)
        #expect(digits(try Question(wireBytes: question.wireBytes).wireBytes) == written)
    }

    @Test func questionsWithRoundsKeepTheirNumbers() {
        #expect(Question.measure(MetricQuery(agents: .all, terms: [], filter: .none)).wireBytes.first == 0)
        #expect(Question.rows(RowQuery(agents: .all, columns: .all, filter: .none)).wireBytes.first == 1)
        #expect(Question.flows(ActiveFlowsQuery(agents: .all, flow: "src")).wireBytes.first == 5)
    }

    @Test func answersAreWrittenAsEver() {
        #expect(
            digits(MetricArrivalQuery().merge([Arrivals(byName: ["a": 5]), Arrivals(byName: ["a": 3])]).wireBytes)
                == "01 01 61 0a")
        let query = FlowLocationQuery(agents: .all, flow: "src", keyText: "")
        // The first answer means that no node has the definition, the second that no node has the flow.
        #expect(digits(query.merge([nil, nil]).wireBytes) == "00")
        #expect(digits(query.merge([nil, []]).wireBytes) == "01 00")
    }
}
