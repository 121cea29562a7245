// What is needed to interpret the entries. With a history directory it is persisted together with them.

internal import Bytes
package import Wire

package struct HistoryMetadata: Sendable {
    var ownership = RecordedIntervals()
    var provenance = Provenance()
    var receipts = Receipts()
    var timeline = Timeline()
    private var originalPins: [IPAddress: Intervals] = [:], compactPins: [IPAddress: Intervals] = [:]
    private var originalPinLevels: [IPAddress: PinLevels] = [:], compactPinLevels: [IPAddress: PinLevels] = [:]
    /// Earlier times are certainly beyond the retention period, and may have been deleted.
    package internal(set) var expiredUntil: Int64 = 0
    /// For each layer of port counters, the time up to which it has been computed from the one before.
    var rolledUntil = Layer.portSteps.map { $0 == 0 ? historyTimeMax : 0 }
    var summaries = SummaryProgress()
    /// The time up to which the usage layer has been computed.
    var usageUntil: Int64 = 0
    /// The arrival up to which the gaps before checkpoints have been filled.
    var gapsFilledUntil: Int64 = 0

    package init() {}

    /// The times whose datagrams have been copied to the pinned layer.
    subscript(pins form: DatagramForm) -> [IPAddress: Intervals] {
        get { form == .original ? originalPins : compactPins }
        set { if form == .original { originalPins = newValue } else { compactPins = newValue } }
    }

    /// Only for agents with times that had been downsampled before they were copied. Formats 1 and 2 do not have these.
    subscript(pinLevels form: DatagramForm) -> [IPAddress: PinLevels] {
        get { form == .original ? originalPinLevels : compactPinLevels }
        set { if form == .original { originalPinLevels = newValue } else { compactPinLevels = newValue } }
    }

    /// The time up to which a layer is complete, if datagrams have been recorded up to `until`.
    package func end(of layer: Int, until: Int64) -> Int64 {
        if let tier = SummaryTier(layer: layer) { return min(until, summaries.end(of: tier)) }
        if layer == Layer.usage { return min(until, usageUntil) }
        return Layer.ports.contains(layer) ? min(until, rolledUntil[layer - Layer.ports.lowerBound]) : until
    }
}

extension HistoryMetadata {
    package func encode(into writer: inout WireWriter) {
        ownership.encode(into: &writer)
        writer.write(originalPins)
        writer.write(rolledUntil)
        writer.write(compactPins)
        writer.write(timeline)
        writer.write(expiredUntil)
        writer.write(originalPinLevels)
        writer.write(compactPinLevels)
        writer.write(summaries)
        writer.write(usageUntil)
        writer.write(provenance)
        writer.write(gapsFilledUntil)
        writer.write(receipts)
    }

    /// - Parameter format: the version of the history directory.
    package init(from reader: inout WireReader, format: Int) throws(WireError) {
        ownership = try RecordedIntervals(from: &reader, format: format)
        originalPins = try reader.value()
        rolledUntil = try reader.value()
        if format > 1 {
            compactPins = try reader.value()
            timeline = try reader.value()
            expiredUntil = try reader.value()
        }
        if format > 2 { (originalPinLevels, compactPinLevels) = (try reader.value(), try reader.value()) }
        if format > 3 {
            summaries = try reader.value()
            usageUntil = try reader.value()
        }
        if format > 4 {
            provenance = try reader.value()
            gapsFilledUntil = try reader.value()
        }
        if format > 5 {
            receipts = try reader.value()
        } else if let end = ownership.endedTimes.bounds?.upperBound {
            receipts.unknownUntil = min(max(0, min(end, historyTimeMax) - timeline.last.offset), historyTimeMax)
        }
        guard rolledUntil.count == Layer.ports.count,
            (rolledUntil + [expiredUntil, usageUntil, gapsFilledUntil]).allSatisfy((0...historyTimeMax).contains)
        else {
            throw reader.fault(.badValue)
        }
    }
}
