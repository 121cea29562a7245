// What the frames of a port show about its neighbor.

package import Bytes

package struct NetworkAdapter: Hashable, Sendable {
    package let ifIndex: UInt32
    package let mac: MACAddress

    package init(ifIndex: UInt32, mac: MACAddress) {
        self.ifIndex = ifIndex
        self.mac = mac
    }
}

/// The MAC addresses of the unicast frames that were sampled at a port.
@usableFromInline package struct PortFrames: Sendable, BitwiseCopyable {
    /// The addresses at the two ends: source and destination of a received frame.
    package struct Pair: Hashable, Sendable, BitwiseCopyable {
        /// The upper 32 bits of each address, and the lower 16 bits of both: 12 bytes instead of 16.
        private let remoteHigh: UInt32, localHigh: UInt32, low: UInt32

        package init(remote: MACAddress, local: MACAddress) {
            (remoteHigh, localHigh) = (
                UInt32(truncatingIfNeeded: remote.bits >> 16), UInt32(truncatingIfNeeded: local.bits >> 16)
            )
            low = UInt32(truncatingIfNeeded: remote.bits << 16 | local.bits & 0xFFFF)
        }

        package var remote: MACAddress { MACAddress(UInt64(remoteHigh) << 16 | UInt64(low >> 16)) }
        package var local: MACAddress { MACAddress(UInt64(localHigh) << 16 | UInt64(low & 0xFFFF)) }
        package var mirrored: Pair { Pair(remote: local, local: remote) }
        static let none = Pair(remote: MACAddress(0), local: MACAddress(0))
    }

    @usableFromInline package struct Traits: OptionSet, Sendable, BitwiseCopyable {
        @usableFromInline package let rawValue: UInt8
        @inlinable package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// A received packet had passed a router: its TTL was not one that hosts start with.
        @inlinable package static var decrementedTTL: Traits { Traits(rawValue: 1) }
        /// The agent reported a next hop, so it routed the packet itself.
        @inlinable package static var routed: Traits { Traits(rawValue: 2) }
        /// A packet left in the VLAN in which it arrived.
        @inlinable package static var sameVLAN: Traits { Traits(rawValue: 4) }
        /// A received packet came straight from a tunnel endpoint.
        @inlinable package static var tunneled: Traits { Traits(rawValue: 8) }
        /// A packet was RoCEv2 or Ultra Ethernet.
        @inlinable package static var rdma: Traits { Traits(rawValue: 64) }
        /// Like `decrementedTTL`, for a sent packet. A router's host ports have it too.
        @inlinable package static var sentDecrementedTTL: Traits { Traits(rawValue: 128) }
    }

    package internal(set) var pair = Pair.none, previous = Pair.none
    /// The last sample, and the last change of `pair`; 0 for never. Unit: nanoseconds since the Unix epoch.
    package internal(set) var seen: Int64 = 0, changed: Int64 = 0
    /// Number of samples since `pair` changed.
    package internal(set) var samples: UInt32 = 0
    package internal(set) var traits: Traits = []
    /// Whether the last change followed another within `memory`: a sign of several neighbors rather than of a moved
    /// cable.
    var isAlternating = false
    /// Rises with each received packet that has an initial TTL, and falls with any other.
    package var initialTTLScore: UInt8 = 0

    package init() {}

    static let initialTTLScoreMax: UInt8 = 7

    /// Unit: nanoseconds.
    private static let memory: Int64 = 3_600_000_000_000, confirmation: Int64 = 60_000_000_000

    package mutating func note(_ new: Pair, _ newTraits: Traits, at arrival: Int64) {
        if new != pair {
            isAlternating = changed > 0 && arrival - changed < PortFrames.memory
            if samples > 0 { changed = arrival }
            previous = pair
            pair = new
            samples = 0
            traits = []
            initialTTLScore = 0
        }
        if samples < .max { samples += 1 }
        traits.formUnion(newTraits)
        seen = arrival
    }

    /// Whether more samples would add little: they suffice for a link, or have shown a second neighbor.
    package var isSettled: Bool { samples >= 4 || changed > 0 }

    /// Called after `note` for a received IP packet.
    package mutating func noteTTL(isInitial: Bool) {
        if isInitial, initialTTLScore < PortFrames.initialTTLScoreMax { initialTTLScore += 1 }
        if !isInitial, initialTTLScore > 0 { initialTTLScore -= 1 }
    }

    /// Whether the packets that it receives have passed a router. A few that did long ago do not count.
    package var receivesRoutedPackets: Bool { traits.contains(.decrementedTTL) && initialTTLScore < 4 }

    /// Whether the port has one neighbor, as far as the samples show.
    package var isPointToPoint: Bool {
        guard changed > 0 else { return samples > 0 }
        return samples >= 4 && seen - changed >= (isAlternating ? PortFrames.memory : PortFrames.confirmation)
    }
}

/// What a neighbor advertises with LLDP (IEEE 802.1AB).
package struct LLDPNeighbor: Hashable, Sendable {
    package var chassisMAC: MACAddress?
    package var systemName: String?
    package var managementAddress: IPAddress?
    /// The port ID, as a name or as a MAC address.
    package var portName: String?, portMAC: MACAddress?
    package var portDescription: String?
    /// Unit: nanoseconds since the Unix epoch.
    package var seen: Int64

    package init(seen: Int64) { self.seen = seen }
}

/// The two ends of a LAG member as an LACPDU names them (IEEE 802.1AX): system ID in the upper 48 bits, port number
/// below.
package struct LACPNeighbor: Hashable, Sendable {
    package let remote: UInt64, local: UInt64
    /// Unit: nanoseconds since the Unix epoch.
    package let seen: Int64

    package init(remote: UInt64, local: UInt64, seen: Int64) {
        self.remote = remote
        self.local = local
        self.seen = seen
    }
}
