// Collects a shard's samples for DDoS detection between two polls. The polls carry all configuration, so a shard that
// has just moved, or a replica that takes over, needs nothing else, and shards that nobody polls do no work.

package import Bytes
package import Packets

package struct SamplePoll: Hashable, Sendable {
    package let protected: AddressRanges
    /// One more than that of the previous poll.
    package let serial: UInt64
    /// Time of the previous poll. Unit: nanoseconds since the Unix epoch.
    package let previous: Int64

    package init(protected: AddressRanges, serial: UInt64, previous: Int64) {
        self.protected = protected
        self.serial = serial
        self.previous = previous
    }
}

package final class SampleTap {
    private var protected: AddressRanges
    private var batch = SampleBatch()
    private var serial: UInt64
    /// Unit: nanoseconds since the Unix epoch.
    private var lastPoll: Int64 = 0

    private static let countMax = 2048
    private static let leaseNanoseconds: Int64 = 30_000_000_000

    package init(_ poll: SamplePoll) { (protected, serial) = (poll.protected, poll.serial) }

    /// See ``SampleBatch``.
    package var threshold: Double { batch.threshold }

    /// A tunnel's endpoint need not be protected for the packets inside to matter.
    package func wants(_ packet: FloodPacket, payload: TunnelPayload?) -> Bool {
        if let payload, wants(payload.packet) { return true }
        return wants(packet)
    }

    private func wants(_ packet: FloodPacket) -> Bool {
        protected.contains(packet.destination) || !packet.kind.isBulk && protected.contains(packet.source)
    }

    package func add(_ sample: FloodSample) { batch.add(sample, countMax: SampleTap.countMax) }

    /// Removes and returns what was collected.
    package func take(_ poll: SamplePoll, at now: Int64) -> SampleBatch {
        // Polls that this shard has missed were answered by its replica: those samples must not count twice.
        if poll.serial &- serial > 1 { batch.remove(before: poll.previous) }
        protected = poll.protected
        serial = poll.serial
        lastPoll = max(0, now)
        defer { batch = SampleBatch(capacity: batch.retained.count * 5 / 4) }
        return batch
    }

    package func isAbandoned(at now: Int64) -> Bool { now - lastPoll > SampleTap.leaseNanoseconds }
}

/// A set of addresses with a lookup in logarithmic time.
package struct AddressRanges: Hashable, Sendable {
    /// Sorted and disjoint.
    let prefixes: [AddressPrefix]

    package init(_ all: [AddressPrefix]) {
        var prefixes: [AddressPrefix] = []
        for prefix in all.ordered(by: { $0.address != $1.address ? $0.address < $1.address : $0.length < $1.length }) {
            if prefixes.last?.contains(prefix) != true { prefixes.append(prefix) }
        }
        self.prefixes = prefixes
    }

    package func contains(_ address: IPAddress) -> Bool {
        var low = 0
        var high = prefixes.count
        while low < high {
            let middle = (low + high) / 2
            if address < prefixes[middle].address { high = middle } else { low = middle + 1 }
        }
        return low > 0 && prefixes[low - 1].contains(address: address)
    }
}

extension AddressPrefix {
    package func contains(address other: IPAddress) -> Bool {
        guard other.isIPv6 == address.isIPv6 else { return false }
        let high = (other.high ^ address.high).leadingZeroBitCount
        let low = (other.low ^ address.low).leadingZeroBitCount
        return (other.isIPv6 ? (high < 64 ? high : 64 + low) : low - 32) >= length
    }

    package func contains(_ other: AddressPrefix) -> Bool { other.length >= length && contains(address: other.address) }

    package func overlaps(_ other: AddressPrefix) -> Bool { contains(other) || other.contains(self) }

    package var isHost: Bool { length == (address.isIPv6 ? 128 : 32) }
}
