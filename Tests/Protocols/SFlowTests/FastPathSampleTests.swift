// Datagrams read ahead: whoever takes them learns what decoding would have told.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import Testing

@Suite struct FastPathSampleTests {
    /// Two samples, compact or expanded, with a packet and two other records.
    private func datagram(isExpanded: Bool) -> [UInt8] {
        WireBuilder.build { w in
            w.head(agent: "192.0.2.1", subAgent: 0, sequence: 1, uptime: 1000, samples: 2)
            for number: UInt32 in 1...2 {
                w.framed(Tag(0, isExpanded ? 3 : 1)) { s in
                    if isExpanded {
                        s.u32(number, 0, 7, 100, 200, 1, 0, 7, 0, 0, 3)
                    } else {
                        s.u32(number, 7, 100, 200, 1, 7, 9, 3)
                    }
                    s.framed(Tag(0, 1)) { r in
                        r.u32(1, 64, 4)
                        r.opaque([UInt8](repeating: 5, count: 58))
                    }
                    s.framed(Tag(0, 1001)) { $0.u32(1, 0, 2, 0) }
                    s.framed(Tag(0, 1042)) { $0.text("reason") }
                }
            }
        }
    }

    /// Reads a datagram ahead and records what the decoder would have told.
    /// - Returns: how many samples were plain.
    private func compare(_ bytes: [UInt8]) -> Int {
        let datagram = bytes.span.bytes
        var recorder = Recorder()
        var ahead = SamplesAhead(count: 64)
        var plainCount = 0
        guard let header = try? DatagramHeader(datagram, udpSource: testSource),
            let samples = ahead.read(datagram, header)
        else {
            return 0
        }
        _ = recorder.beginDatagram(header)
        for index in samples {
            let sample = ahead[index]
            guard sample.kind == .plainFlow else {
                decodeSample(datagram, at: Int(sample.offset), into: &recorder)
                continue
            }
            plainCount += 1
            record(ahead.flow(index), datagram, into: &recorder)
            let again = FastPathSample(datagram, at: Int(sample.offset))
            #expect(
                again?.flowSample == ahead.flow(index).flowSample && again?.packetRange == ahead.flow(index).packetRange
            )
        }
        let expected = try? SFlowTests.record(bytes)
        #expect(recorder.events == expected?.events ?? [])
        return plainCount
    }

    private func record(_ sample: FastPathSample, _ datagram: RawSpan, into recorder: inout Recorder) {
        #expect(sample.direction == sample.flowSample.direction)
        #expect(sample.omitsDataSource == sample.flowSample.omitsDataSource)
        _ = recorder.beginFlowSample(sample.flowSample)
        var layouts = FlowLayoutSet()
        sample.forEachRecord(in: datagram) { layout, place in
            recorder.flowRecord(layout, at: place, in: datagram)
            layouts.insert(layout.index)
            guard layout == .sampledHeader, let header = try? SampledHeader.read(datagram.extracting(place)) else {
                return
            }
            #expect(header.protocolNumber == 1 && header.frameLength == sample.frameLength && !header.isClamped)
            #expect(place.lowerBound + header.headerRange.lowerBound == sample.packetRange.lowerBound)
            #expect(header.headerRange.count == sample.packetRange.count)
        }
        #expect(layouts.low == sample.layouts.low && layouts.high == sample.layouts.high)
        recorder.endFlowSample(in: datagram)
    }

    @Test func usualSamplesAreReadWhole() {
        #expect(compare(datagram(isExpanded: false)) == 2)
        #expect(compare(datagram(isExpanded: true)) == 2)
    }

    @Test func severalDatagramsUntilThereIsNoRoom() throws {
        let bytes = datagram(isExpanded: false)
        let datagram = bytes.span.bytes
        let header = try DatagramHeader(datagram, udpSource: testSource)
        var ahead = SamplesAhead(count: 5)
        #expect(ahead.read(datagram, header) == 0..<2)
        #expect(ahead.read(datagram, header) == 2..<4)
        #expect(ahead.read(datagram, header) == nil)
        ahead.removeAll()
        #expect(ahead.read(datagram, header) == 0..<2)
    }

    @Test func mutatedDatagrams() {
        let seed = UInt64.random(in: 0...UInt64.max)
        var random = SeededGenerator(seed: seed)
        var plainCount = 0
        for bytes in [datagram(isExpanded: false), datagram(isExpanded: true), Vector.v1] {
            for _ in 0..<6_000 { plainCount += compare(HostileTests.mutate(bytes, &random)) }
            for place in 0..<bytes.count / 4 {
                for word in HostileTests.interesting { plainCount += compare(bytes.with(word, at: 4 * place)) }
            }
        }
        #expect(plainCount > 5_000, "seed \(seed)")
    }

    @Test(arguments: Shared.simulated(and: Captures.names))
    func captured(_ name: String) throws {
        for bytes in try Captures.datagrams(name) { _ = compare(bytes) }
    }
}
