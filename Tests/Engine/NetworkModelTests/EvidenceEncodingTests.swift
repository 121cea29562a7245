// The evidence for counting rules in messages between nodes.

import Bytes
import SFlow
import Testing
import Wire

@testable import CountingAnalysis
@testable import PacketCounting

struct EvidenceEncodingTests {
    @Test func everyFieldOfAnObservationIsEncoded() throws {
        var evidence = CountingEvidence()
        var observation = FlowObservation()
        for number: UInt32 in 1...2 {
            let id = ObservationPoint(
                agent: IPAddress(v4: number), source: DataSource(classNumber: 0, index: 1), isIngress: true)
            observation.point = evidence.index(of: id, scale: 100, CountingEvidence.Point(id))
        }
        let fields: [WritableKeyPath<FlowObservation, UInt32>] = [
            \.input, \.output, \.slot, \.packet.source, \.packet.destination, \.packet.sender, \.packet.sourceNetwork,
            \.packet.destinationNetwork, \.packet.sourceSubnet, \.packet.flow, \.packet.sourceMAC,
            \.packet.destinationMAC,
        ]
        for (index, field) in fields.enumerated() { observation[keyPath: field] = UInt32.max - UInt32(index) }
        observation.packet.position = PathPosition(rawValue: 7)
        observation.packet.isTruncated = true
        evidence.add(observation, samples: 3, packets: 1 << 40)
        // The shortest encoding.
        evidence.add(FlowObservation(), samples: 0, packets: 0)

        let decoded = try CountingEvidence(wireBytes: evidence.encoded(.tagged), .tagged)
        #expect(decoded.observations.map(\.observation) == [observation, FlowObservation()])
        #expect(decoded.observations.map(\.amount.samples) == [3, 0])
        #expect(decoded.observations.map(\.amount.packets) == [1 << 40, 0])
    }
}
