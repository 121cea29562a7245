// The traffic of a port between two polls that are not consecutive: the difference of its counters. It counts towards
// volumes, but not towards percentiles, because its course is unknown.

internal import Bytes
internal import History
internal import Wire

struct CounterGap: Sendable {
    let ifIndex: UInt32
    let interval: Range<Int64>
    /// Unit: bytes per second.
    let input: Float, output: Float

    /// A little more than a billing period.
    static let lengthMax = 32 * 24 * PortHour.length
    /// Shorter ones are rounding, as when a shard has moved with its counters.
    static let lengthMin = second / 10
    /// Rates follow the agent's clock, and their intervals Weir's, so the counters of an idle gap can seem to fall by
    /// this share.
    private static let tolerance = 1e-4

    /// nil unless the counters have continued, or have begun at zero with a reboot.
    init?(from last: CounterValue, to resumption: Resumption) {
        let next = resumption.counters
        let hasRestarted = resumption.bootTime > last.time
        var start = last.time
        var growth = next.octets - last.octets
        // Counters outlast a restart of the agent. After a replacement of the switch, they are unrelated.
        let areRelated = !hasRestarted || growth.sum() <= last.octets.sum()
        if !areRelated || any(growth .< -Self.tolerance * last.octets) {
            guard hasRestarted else { return nil }
            start = resumption.bootTime
            growth = next.octets
        }
        // Under another name, the port may be another one, or may have changed its customer at any time of the gap.
        guard resumption.renamed < start + second else { return nil }
        guard (Self.lengthMin...Self.lengthMax).contains(next.time - start) else { return nil }
        ifIndex = resumption.port.ifIndex
        interval = start..<next.time
        let rates = pointwiseMax(growth, .zero) * 1e9 / Double(interval.count)
        guard rates.max() <= resumption.rateMax else { return nil }
        (input, output) = (Float(rates.x), Float(rates.y))
    }

    /// The times of the gap for which polls count instead, because their source has returned. Its first poll reaches
    /// back to the previous one, with which the gap begins.
    func polledTimes(returned: Intervals, undividedHours: Intervals?) -> Intervals {
        guard let undividedHours, let start = returned.clamped(to: interval).bounds?.lowerBound else { return returned }
        guard start - interval.lowerBound <= HistorySnapshot.pollingMax else { return returned }
        return returned.union(undividedHours.clamped(to: interval.lowerBound..<start))
    }

    /// An hour that lies entirely within the gap.
    var hour: PortHour { PortHour(ifIndex: ifIndex, steadyInput: input, steadyOutput: output) }
}

/// The payload of an entry, which has the time at which the gaps were found.
struct AgentGaps: Sendable {
    let gaps: [CounterGap]
    /// The times of the gaps that no reachable source had recorded. If one returns with them, its polls count instead.
    let unrecorded: Intervals
}

/// The first poll with rates after one without.
struct Resumption: Sendable {
    let port: PortID
    let counters: CounterValue
    let bootTime: Int64
    /// Unit: bytes per second.
    let rateMax: Double
    /// When its ifIndex or its agent last had another name.
    var renamed: Int64 = 0
    var hostName: String?
    var name = FullPortName()
}

// MARK: Encoding

extension CounterGap: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(ifIndex)
        writer.write(interval: interval)
        writer.write(input.bitPattern)
        writer.write(output.bitPattern)
    }

    init(from reader: inout WireReader) throws(WireError) {
        ifIndex = try reader.value()
        interval = try reader.interval()
        input = Float(bitPattern: try reader.value())
        output = Float(bitPattern: try reader.value())
        let hasRates = PortHour.Rates.isPlausible(input) && PortHour.Rates.isPlausible(output)
        guard hasRates, interval.count <= Self.lengthMax else { throw reader.fault(.badValue) }
    }
}

extension AgentGaps: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(gaps)
        writer.write(unrecorded)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(gaps: try reader.value(), unrecorded: try reader.value())
    }
}

extension Resumption: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(port)
        writer.write(counters)
        writer.write(bootTime)
        writer.write(rateMax)
        writer.write(renamed)
        writer.write(hostName)
        writer.write(name)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            port: try reader.value(), counters: try reader.value(), bootTime: try reader.value(),
            rateMax: try reader.number(), renamed: try reader.value(), hostName: try reader.value(String?.self))
        name = try reader.value()
    }
}
