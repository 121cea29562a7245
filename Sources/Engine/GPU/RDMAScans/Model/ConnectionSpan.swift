// When one switch has sampled the data of a connection.

package import Bytes
package import Wire

package struct ConnectionSpan: Sendable {
    package let agent: IPAddress, destination: IPAddress
    /// 0 for a sprayed connection.
    package let queuePair: UInt16
    package let samples: Int
    package fileprivate(set) var bins: ClosedRange<Int>

    /// Identifies it among those of its source. Switches that list only the lowest IDs list the same connections.
    package var id: UInt64 { IPAddress(v6High: destination.stableHash, low: UInt64(queuePair)).stableHash }
}

extension ConnectionSpan: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(destination)
        writer.write(quantities: Int(queuePair), samples, bins.lowerBound, bins.count - 1)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (agent, destination) = try (reader.value(), reader.value())
        (queuePair, samples) = try (reader.integer(), reader.quantity())
        let first = try reader.quantity()
        bins = try first...first + reader.quantity()
        guard bins.upperBound < TimeBins.countMax else { throw reader.fault(.badValue) }
    }
}

extension SwitchSamples {
    /// nil without data.
    /// - Parameter run: the samples of one connection.
    func span(of run: Range<Int>, in window: SampleWindow, _ bins: TimeBins) -> ConnectionSpan? {
        var (count, first, last) = (0, Int.max, 0)
        for index in run where samples[index].isData {
            guard let bin = bins.bin(absolute: samples[index].bin) else { continue }
            count += 1
            first = min(first, bin)
            last = max(last, bin)
        }
        guard count > 0 else { return nil }
        let key = samples[run.lowerBound].key
        return ConnectionSpan(
            agent: agent, destination: window.addresses[key.destination], queuePair: key.queuePair, samples: count,
            bins: first...last)
    }
}

extension [ConnectionSpan] {
    /// Retains those with the lowest IDs, in order. A known connection gets the times of both spans.
    mutating func insert(_ span: ConnectionSpan, countMax: Int) {
        let id = span.id
        let index = lastIndex { $0.id <= id }.map { $0 + 1 } ?? 0
        if index > 0, self[index - 1].id == id {
            let known = self[index - 1].bins
            let first = Swift.min(known.lowerBound, span.bins.lowerBound)
            self[index - 1].bins = first...Swift.max(known.upperBound, span.bins.upperBound)
            return
        }
        guard index < countMax else { return }
        if count == countMax { removeLast() }
        insert(span, at: index)
    }
}
