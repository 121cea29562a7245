// The payload of a datagram's entry.
//
//     0   UDP source address, 16 bytes
//     16  1 if that is an IPv6 address (32 bits), number of inferred samples (32 bits)
//     24  for each inferred sample, five words: class and index of its data source, sequence number, sampling rate,
//         and flags: 1 for egress, 2 if all flow samples are listed
//         the datagram

internal import AgentRecords
internal import Bytes
package import SFlow

package enum RecordedDatagram {
    private static let fixedBytes = 24, inferredBytes = 20
    private static let egressFlag: UInt32 = 1, allListedFlag: UInt32 = 2

    static func prefixBytes(inferredCount: Int) -> Int { fixedBytes + inferredCount * inferredBytes }

    @inline(__always)
    static func writePrefix(udpSource: IPAddress, _ inferred: [InferredSample], to output: inout BlockOutput) {
        output.put(udpSource.high)
        output.put(udpSource.low)
        output.put((udpSource.isIPv6 ? 1 << 32 : 0) | UInt64(inferred.count))
        for sample in inferred {
            output.put(sample.dataSource.classNumber)
            output.put(sample.dataSource.index)
            output.put(sample.sequenceNumber)
            output.put(sample.samplingRate)
            output.put((sample.isEgress ? egressFlag : 0) | (sample.isOneOfAll ? allListedFlag : 0))
        }
    }

    /// The position of the datagram in the payload; empty if the payload is malformed.
    package static func datagram(in payload: RawSpan) -> Range<Int> {
        let start = (try? payload.uint32(at: 20)).map { prefixBytes(inferredCount: Int($0)) } ?? .max
        return min(start, payload.byteCount)..<payload.byteCount
    }

    static func udpSource(in payload: RawSpan) -> IPAddress? {
        try? payload.uint32(at: 16) == 1 ? payload.ipv6(at: 0) : payload.ipv4(at: 12)
    }

    /// The inferred samples, in the order of the datagram.
    /// - Returns: whether they are all its flow samples.
    static func readInferred(in payload: RawSpan, into samples: inout [FlowSample]) -> Bool {
        var areAll: Bool = false
        if !samples.isEmpty { samples.removeAll(keepingCapacity: true) }
        for offset in stride(
            from: fixedBytes, through: datagram(in: payload).lowerBound - inferredBytes, by: inferredBytes)
        {
            func word(_ index: Int) -> UInt32 { (try? payload.uint32(at: offset + 4 * index)) ?? 0 }
            var sample = FlowSample(
                sequenceNumber: word(2), dataSource: DataSource(classNumber: word(0), index: word(1)),
                samplingRate: word(3),
                samplePool: 0, drops: 0, input: .unknown, output: .unknown, isACLTriggered: false)
            sample.isInferredEgress = word(4) & egressFlag != 0
            areAll = word(4) & allListedFlag != 0
            samples.append(sample)
        }
        return areAll
    }
}

/// Completes the flow samples of a recorded datagram with what the shard inferred about them.
package struct InferredSamples {
    private var samples: [FlowSample] = []
    private var next = 0
    private var areAll: Bool = false

    package init() {}

    package var isEmpty: Bool { samples.isEmpty }

    package mutating func read(_ payload: RawSpan) {
        areAll = RecordedDatagram.readInferred(in: payload, into: &samples)
        next = 0
    }

    /// Must be called for each flow sample, in order.
    package mutating func completed(_ sample: FlowSample) -> FlowSample {
        guard next < samples.count, samples[next].dataSource == sample.dataSource,
            samples[next].sequenceNumber == sample.sequenceNumber,
            areAll || sample.samplingRate == 0 || sample.omitsDataSource
        else { return sample }
        var sample = sample
        sample.samplingRate = samples[next].samplingRate
        sample.isInferredEgress = samples[next].isInferredEgress
        next += 1
        return sample
    }
}

extension FlowSample {
    /// The data source under which its flows are counted.
    package var portOrDataSource: DataSource { port.map { DataSource(classNumber: 0, index: $0) } ?? dataSource }
}
