// The RDMA samples of the last minutes, in 32 bytes each, so that the history is read only once.

internal import Bytes
package import History
internal import Packets

/// Unit: nanoseconds, as of all times in this module that are not bins.
let second: Int64 = 1_000_000_000
/// The resolution of the analysis.
let binLength = second / Int64(binsPerSecond)

/// Numbers distinct values in order of appearance.
struct Numbering<Value: Hashable & Sendable>: Sendable {
    private(set) var values: [Value] = []
    private var numbers: [Value: Int32] = [:]

    subscript(number: Int32) -> Value { values[Int(number)] }

    mutating func number(_ value: Value) -> Int32 {
        if let known = numbers[value] { return known }
        numbers[value] = Int32(values.count)
        values.append(value)
        return Int32(values.count - 1)
    }
}

package struct SampleWindow: Sendable {
    /// Where a packet was sampled.
    struct Point: Hashable, Sendable {
        let agent: IPAddress
        let input: UInt32
        let distance: UInt16
        let isIngress: Bool
    }

    struct Sample: Sendable {
        /// Wraps around.
        let bin: UInt32
        var source: Int32, destination: Int32, point: Int32
        let output: UInt32
        let packets: Float
        let frameBytes: UInt16
        /// Enough of it to distinguish the connections between two NICs.
        let queuePair: UInt16
        let kind: RDMAPacket.Kind
        let isMarked: Bool, hasTimestamp: Bool

        var bytes: Double { Double(packets) * Double(frameBytes) }

        func bin(after origin: Int64) -> Int { Int(Int32(truncatingIfNeeded: Int64(bin) &- origin / binLength)) }
    }

    /// The times of arrival.
    package private(set) var interval: Range<Int64>
    /// Later samples are read again, because some may still have been queued.
    package private(set) var finalUntil: Int64
    package private(set) var gaps = Intervals()
    /// Until when each downsampling was used.
    private var downsampling: [Int: Int64] = [:]
    private(set) var samples: [Sample] = []
    private(set) var addresses = Numbering<IPAddress>(), points = Numbering<Point>()
    /// By address: its MAC address in the frames nearest to it, and their distance.
    private(set) var macs: [(mac: MACAddress, distance: UInt16)] = []
    private var finalCount = 0, tableSizeInUse = 0

    private static let addressesMax = 1 << 20, pointsMax = 1 << 21
    private static let queueDelayMax = 5 * second

    package init(from start: Int64) { (interval, finalUntil) = (start..<start, start) }

    package var count: Int { samples.count }

    /// The coarsest downsampling since a time.
    func oneIn(since time: Int64) -> Int { downsampling.filter { $0.value > time }.keys.max() ?? 1 }

    /// An outage is recognized only some time after its start.
    package mutating func note(outages: [Range<Int64>]) {
        for outage in outages { gaps.insert(outage.clamped(to: interval)) }
    }

    /// - Parameter new: those from ``finalUntil`` to `end`.
    package mutating func append(_ new: RDMASamples, until end: Int64) {
        let read = finalUntil..<end
        samples.removeLast(samples.count - finalCount)
        gaps = gaps.subtracting(Intervals(read))
        for gap in new.gaps { gaps.insert(gap.interval) }
        downsampling[new.oneIn] = end
        (interval, finalUntil) = (interval.lowerBound..<end, max(finalUntil, end - SampleWindow.queueDelayMax))
        for sample in new.samples {
            guard macs.count < SampleWindow.addressesMax, points.values.count < SampleWindow.pointsMax else {
                return gaps.insert(read)
            }
            append(sample)
            if sample.arrival < finalUntil { finalCount = samples.count }
        }
    }

    private mutating func append(_ sample: RDMASample) {
        let packet = sample.packet
        let source = addresses.number(packet.source)
        let destination = addresses.number(packet.destination)
        let point = Point(
            agent: sample.agent, input: sample.input, distance: packet.distance, isIngress: sample.isIngress)
        while macs.count < addresses.values.count { macs.append((MACAddress(0), .max)) }
        // The last hop to an address ranks after the first hop from it, and before all routed ones.
        let (nic, distance) =
            sample.hasDestinationMAC ? (destination, 255 - packet.distance >> 8) : (source, packet.distance)
        if distance <= macs[Int(nic)].distance { macs[Int(nic)] = (sample.mac, distance) }
        samples.append(
            Sample(
                bin: UInt32(truncatingIfNeeded: min(sample.timestamp ?? .max, sample.arrival) / binLength),
                source: source,
                destination: destination, point: points.number(point), output: sample.output,
                packets: Float(sample.scale),
                frameBytes: UInt16(clamping: sample.frameBytes),
                queuePair: UInt16(truncatingIfNeeded: packet.queuePair &+ packet.queuePair >> 16 &* 40_503),
                kind: packet.kind,
                isMarked: packet.isMarked, hasTimestamp: sample.timestamp != nil))
    }

    /// Also removes later ones if there are too many.
    package mutating func removeSamples(before time: Int64, countMax: Int) {
        var start = max(time, interval.lowerBound)
        if samples.count > countMax {
            start += max(0, Int64(samples[samples.count - countMax].bin(after: start))) * binLength
        }
        start = min(start, finalUntil)
        let count = samples[..<finalCount].firstIndex { $0.bin(after: start) >= 0 } ?? finalCount
        samples.removeFirst(count)
        finalCount -= count
        interval = start..<interval.upperBound
        gaps = gaps.clamped(to: interval)
        if macs.count + points.values.count > min(2 * tableSizeInUse + 1_000, SampleWindow.addressesMax - 1) {
            renumber()
        }
    }

    /// Removes the addresses and points without samples.
    private mutating func renumber() {
        let (oldAddresses, oldPoints, oldMACs) = (addresses, points, macs)
        var usedAddresses = Numbering<Int32>()
        var usedPoints = Numbering<Int32>()
        for index in samples.indices {
            samples[index].source = usedAddresses.number(samples[index].source)
            samples[index].destination = usedAddresses.number(samples[index].destination)
            samples[index].point = usedPoints.number(samples[index].point)
        }
        (addresses, points, macs) = (Numbering(), Numbering(), usedAddresses.values.map { oldMACs[Int($0)] })
        for old in usedAddresses.values { _ = addresses.number(oldAddresses[old]) }
        for old in usedPoints.values { _ = points.number(oldPoints[old]) }
        tableSizeInUse = macs.count + points.values.count
    }
}
