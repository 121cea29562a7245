// Lists the addresses, with what the coordinator needs to keep the results of later passes small.

package import Bytes
internal import Packets
package import Wire

struct AddressPass: RDMAPass {
    static let number: UInt8 = 30

    func run(on window: SampleWindow, _ scope: PassScope) -> AddressCensus {
        var all = window.macs.map { AddressSummary(nearestMAC: $0) }
        var local = [AddressSummary](repeating: AddressSummary(), count: all.count)
        for one in window.switches {
            var seen: [Int] = []
            one.forEachRun(by: \.pair) { pair, run in
                if local[pair.source].samples == 0 { seen.append(pair.source) }
                if local[pair.destination].samples == 0 { seen.append(pair.destination) }
                var hasData = false
                for index in run {
                    let sample = one.samples[index]
                    let distance = Int(one.points[sample.point].distance)
                    local[sample.key.source].noteSent(at: distance, sources: one.sourceCounts[Int(sample.point)])
                    local[sample.key.destination].noteReceived(at: sample.isData ? distance : 0)
                    hasData = hasData || sample.isData
                }
                guard hasData else { return }
                local[pair.source].peerCount += 1
                local[pair.destination].peerCount += 1
            }
            for address in seen {
                all[address].merge(local[address])
                local[address] = AddressSummary()
            }
        }
        var census = AddressCensus()
        census.addresses = window.byAddress(all) { $0.samples > 0 }
        census.coverage = window.coverage
        census.largestWindow = window.count
        return census
    }
}

extension AddressPass {
    func encode(into writer: inout WireWriter) {}
    init(from reader: inout WireReader) throws(WireError) {}
}

/// The MAC address of a NIC in the latest of the frames that are nearest to it.
struct NearestMAC: Sendable {
    var bits: UInt64 = 0, distance = UInt16.max, arrival: Int64 = 0

    mutating func merge(_ other: NearestMAC) {
        if (other.distance, arrival, bits) < (distance, other.arrival, other.bits) { self = other }
    }
}

extension NearestMAC {
    init(_ sample: RDMASample) {
        // The last hop to an address ranks after the first hop from it, and before all routed ones.
        let distance = sample.hasDestinationMAC ? 255 - sample.packet.distance >> 8 : sample.packet.distance
        self.init(bits: sample.mac.bits, distance: distance, arrival: sample.arrival)
    }
}

package struct AddressSummary: PassResult {
    private var nearestMAC = NearestMAC()
    package private(set) var sentSamples = 0
    private var receivedSamples = 0
    /// The least distance of its packets. Among the points there: the fewest sources, and the number of switches.
    private(set) var nearest = (distance: Int(UInt16.max) + 1, sources: 0, switches: 0)
    /// The greatest distance of data on the way to it.
    package private(set) var farthest = 0
    /// At the switch that has sampled the most of them, which is normally its own.
    package fileprivate(set) var peerCount = 0

    package init() {}
    fileprivate init(nearestMAC: NearestMAC) { self.nearestMAC = nearestMAC }

    package var mac: MACAddress { MACAddress(nearestMAC.bits) }
    fileprivate var samples: Int { sentSamples + receivedSamples }

    /// For the samples of one switch.
    fileprivate mutating func noteSent(at distance: Int, sources: Int) {
        sentSamples += 1
        if (distance, sources) < (nearest.distance, nearest.sources) { nearest = (distance, sources, 1) }
    }

    fileprivate mutating func noteReceived(at distance: Int) {
        receivedSamples += 1
        farthest = max(farthest, distance)
    }

    package mutating func merge(_ other: AddressSummary) {
        nearestMAC.merge(other.nearestMAC)
        sentSamples += other.sentSamples
        receivedSamples += other.receivedSamples
        farthest = max(farthest, other.farthest)
        peerCount = max(peerCount, other.peerCount)
        if other.nearest.distance == nearest.distance {
            nearest.sources = min(nearest.sources, other.nearest.sources)
            nearest.switches += other.nearest.switches
        } else if other.nearest.distance < nearest.distance {
            nearest = other.nearest
        }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(word: nearestMAC.bits << 16 | UInt64(nearestMAC.distance))
        writer.write(signed: nearestMAC.arrival)
        writer.write(quantities: sentSamples, receivedSamples, farthest, peerCount)
        writer.write(quantities: nearest.distance, nearest.sources, nearest.switches)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let word = try reader.word()
        nearestMAC = try NearestMAC(
            bits: word >> 16, distance: UInt16(truncatingIfNeeded: word), arrival: reader.signed())
        (sentSamples, receivedSamples) = try (reader.quantity(), reader.quantity())
        (farthest, peerCount) = try (reader.quantity(), reader.quantity())
        nearest = try (reader.quantity(), reader.quantity(), reader.quantity())
    }
}

struct AddressCensus: PassResult {
    var addresses: [IPAddress: AddressSummary] = [:]
    var coverage = WindowCoverage()
    var largestWindow = 0
    private(set) var isTruncated = false

    /// A flood with forged sources has an address for nearly each sample.
    static let straySamplesMax = 2
    private static let straysMax = 1 << 17

    init() {}

    mutating func merge(_ other: AddressCensus) {
        addresses.merge(other.addresses)
        coverage.merge(other.coverage)
        largestWindow = max(largestWindow, other.largestWindow)
        var samplesMin = 1
        while addresses.count > ConnectionKey.addressesMax {
            samplesMin *= 2
            removeAddresses(below: samplesMin)
        }
    }

    mutating func removeStrayAddresses() {
        let strays = addresses.values.count { $0.samples <= Self.straySamplesMax }
        if strays > Self.straysMax { removeAddresses(below: Self.straySamplesMax + 1) }
    }

    private mutating func removeAddresses(below samples: Int) {
        addresses = addresses.filter { $0.value.samples >= samples }
        isTruncated = true
    }

    func encode(into writer: inout WireWriter) {
        writer.write(addresses)
        writer.write(coverage)
        writer.write(quantities: largestWindow)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (addresses, coverage, largestWindow) = try (reader.value(), reader.value(), reader.quantity())
    }
}
