// Recognizes a router whose agent captures packets at each interface, as hsflowd's `pcap` module and pmacct do. Its
// samples look like a server's: none has both an input and an output port. But only a router sends to or receives for
// an address that lies beyond another of its ports. A TTL does not show that, because a server also forwards the
// packets of its containers.

internal import Bytes

struct TransitEvidence {
    typealias Station = (ip: IPAddress, mac: MACAddress)

    private struct Entry: Equatable {
        let address: UInt64
        /// The source MAC address for a source, and the destination MAC address for a destination.
        let mac: MACAddress
        let port: Int
        /// Whether the address is the source of a received packet, or the destination of a sent one.
        let isBeyondPort: Bool
    }

    /// The latest distinct ones.
    private var entries: [Entry] = []
    private var matchCount = 0
    /// The latest sources of packets that it sent with an initial TTL. A server may reach one of its ports from
    /// another.
    private var ownAddresses: [UInt64] = []

    private static let entriesMax = 64, ownAddressesMax = 16
    /// A single packet may have a forged source.
    private static let matchesMin = 4

    /// - Parameter isOriginated: whether the device sent the packet with an initial TTL.
    /// - Returns: whether the samples so far show transit traffic.
    mutating func note(source: Station, destination: Station, port: Int, isIngress: Bool, isOriginated: Bool) -> Bool {
        if isOriginated {
            let address = source.ip.stableHash
            if !ownAddresses.contains(address) {
                ownAddresses = ownAddresses.suffix(TransitEvidence.ownAddressesMax - 1) + [address]
            }
            return false
        }
        let new = [
            Entry(address: source.ip.stableHash, mac: source.mac, port: port, isBeyondPort: isIngress),
            Entry(address: destination.ip.stableHash, mac: destination.mac, port: port, isBeyondPort: !isIngress),
        ].filter { !ownAddresses.contains($0.address) }
        let opposite = entries.filter { old in
            new.contains { $0.address == old.address && $0.isBeyondPort != old.isBeyondPort }
        }
        // An address on both sides of one port: the agent may report sent packets as received.
        if opposite.contains(where: { $0.port == port }) {
            matchCount = 0
        } else if opposite.contains(where: { old in !new.contains { $0.address == old.address && $0.mac == old.mac } })
        {
            // A router rewrites MAC addresses. A server's bond or VLAN interface with reversed directions repeats those
            // of its port.
            matchCount += 1
        }
        entries = (entries.filter { !new.contains($0) } + new).suffix(TransitEvidence.entriesMax)
        return matchCount >= TransitEvidence.matchesMin
    }
}
