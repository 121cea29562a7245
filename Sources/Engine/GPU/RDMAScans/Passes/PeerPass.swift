// Sums the data between pairs of addresses, from which the coordinator recognizes storage.

package import Bytes
package import Wire

extension RDMAScan {
    /// - Parameter levels: 1 in 2^level peers of an address is listed, and none without a level. Addresses with the
    ///   same level and peers get the same list.
    package func peers(levels: [IPAddress: Int], firstHops: [IPAddress: [SamplingPoint]]) async throws
        -> [IPAddress: Peers]
    {
        try await run(PeerPass(levels: levels, firstHops: firstHops))
    }
}

struct PeerPass: RDMAPass {
    let levels: [IPAddress: Int]
    let firstHops: [IPAddress: [SamplingPoint]]

    static let number: UInt8 = 32

    func run(on window: SampleWindow, _ scope: PassScope) -> [IPAddress: Peers] {
        let levels = window.numbered(levels, default: .max)
        let ranks = window.addresses.values.map(\.stableHash.leadingZeroBitCount)
        var found = [Peers](repeating: Peers(), count: levels.count)
        func add(_ exchange: Peers.Exchange, of address: Int, with peer: Int) {
            found[address].largestBytes = max(found[address].largestBytes, exchange.bytes)
            found[address].total.merge(exchange)
            guard ranks[peer] >= levels[address] else { return }
            found[address].listed[window.addresses[peer], default: Peers.Exchange()].merge(exchange)
        }
        for (one, firstHops) in zip(window.switches, FirstHops.all(firstHops, in: window)) {
            one.forEachRun(by: \.pair) { pair, run in
                var exchange = Peers.Exchange()
                var hasData = false
                var latest = (source: -1, point: UInt16(0), isFirstHop: false)
                for index in run where one.samples[index].isData {
                    let sample = one.samples[index]
                    hasData = true
                    if sample.key.source != latest.source || sample.point != latest.point {
                        latest = (sample.key.source, sample.point, firstHops.contains(sample))
                    }
                    if latest.isFirstHop { exchange.add(one.bytes(of: sample), isSent: latest.source == pair.source) }
                }
                guard hasData else { return }
                add(exchange, of: pair.source, with: pair.destination)
                add(exchange.reversed, of: pair.destination, with: pair.source)
            }
        }
        return window.byAddress(found) { $0.largestBytes > 0 || !$0.listed.isEmpty }
    }
}

extension PeerPass {
    func encode(into writer: inout WireWriter) {
        writer.write(levels)
        writer.write(firstHops)
    }

    init(from reader: inout WireReader) throws(WireError) { (levels, firstHops) = try (reader.value(), reader.value()) }
}

package struct Peers: PassResult {
    /// At the first hop. It is empty if only later hops have sampled the pair.
    package struct Exchange: PassResult {
        package private(set) var sent = 0.0, received = 0.0, samples = 0

        package init() {}

        package var bytes: Double { sent + received }

        fileprivate var reversed: Exchange {
            var reversed = self
            (reversed.sent, reversed.received) = (received, sent)
            return reversed
        }

        fileprivate mutating func add(_ bytes: Double, isSent: Bool) {
            if isSent { sent += bytes } else { received += bytes }
            samples += 1
        }

        package mutating func merge(_ other: Exchange) {
            sent += other.sent
            received += other.received
            samples += other.samples
        }

        package func encode(into writer: inout WireWriter) {
            writer.write(number: sent)
            writer.write(number: received)
            writer.write(quantities: samples)
        }

        package init(from reader: inout WireReader) throws(WireError) {
            (sent, received, samples) = try (reader.finiteNumber(), reader.finiteNumber(), reader.quantity())
        }
    }

    package fileprivate(set) var listed: [IPAddress: Exchange] = [:]
    /// The most that one switch has counted for any peer, listed or not.
    package fileprivate(set) var largestBytes = 0.0
    /// The exchange with all peers, listed or not.
    package fileprivate(set) var total = Exchange()

    package init() {}

    package mutating func merge(_ other: Peers) {
        listed.merge(other.listed)
        total.merge(other.total)
        largestBytes = max(largestBytes, other.largestBytes)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(listed)
        writer.write(number: largestBytes)
        writer.write(total)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (listed, largestBytes) = try (reader.value(), reader.finiteNumber())
        total = try reader.value()
    }
}
