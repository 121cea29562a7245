// Recognizes datagrams that Weir forwarded and that came back. They may return to any ingest node, under any address,
// or through another installation, so no receiver can tell them by their source. But they all reach the agent's shard,
// which also has the originals.

internal import Bytes
internal import SFlow

/// The sub-agent ID of a tenant's datagrams: 16 bits of marker, 4 of hop count, and 12 that identify the original
/// sub-agent.
package enum TenantSubAgent {
    private static let marker: UInt32 = 0x5745

    package static func id(hops: UInt32, origin: UInt32) -> UInt32 { marker << 16 | hops << 12 | origin & 0xFFF }

    /// The number of tenant definitions that the samples have passed; 0 for a device's own datagrams.
    package static func hops(of id: UInt32) -> UInt32 { id >> 16 == marker ? id >> 12 & 0xF : 0 }
}

extension Agent {
    /// Longer than the usual polling intervals. Unit: nanoseconds.
    private static let originalSilenceMax: Int64 = 120_000_000_000
    private static let uptimeToleranceMilliseconds: UInt32 = 3_600_000
    /// A device sends sFlow within this time after a reboot.
    private static let bootMilliseconds: UInt32 = 600_000

    /// Whether this is a tenant's datagram while the same device also reports over fewer hops, so that its samples are
    /// counted already. Tenants' datagrams retain the uptime, which tells the device from one in another network that
    /// has the same address.
    @inline(__always)
    func isTenantCopy(_ header: DatagramHeader, arrival: Int64) -> Bool {
        let hops = TenantSubAgent.hops(of: header.subAgent)
        let uptime = header.uptimeMilliseconds
        guard hops > 0 else { return false }
        return subAgents.contains { original in
            let lead = Int32(bitPattern: uptime &- original.sequence.uptimeMilliseconds)
            // After a reboot, a copy may arrive before the first original with the new uptime.
            let isSameDevice =
                lead.magnitude <= Agent.uptimeToleranceMilliseconds || (1...Agent.bootMilliseconds).contains(uptime)
            return TenantSubAgent.hops(of: original.number) < hops && isSameDevice
                && arrival - original.lastArrival <= Agent.originalSilenceMax
        }
    }

    /// Whether another sub-agent with this number had the same datagram. Then the two are one device, whose
    /// forwarded copy overtook a restart or was long delayed, and they are merged; otherwise both would be counted from
    /// then on.
    /// - Parameter known: the index of the sub-agent with this UDP source, if there is one.
    func mergeIfCopy(_ stamp: DatagramStamp, of number: UInt32, known: Int?) -> Bool {
        let original = subAgents.indices.first {
            $0 != known && subAgents[$0].number == number
                && subAgents[$0].sequence.contents[Int(stamp.number % 16)] == stamp.contents
        }
        guard let original else { return false }
        if let known {
            subAgents[original].run = max(subAgents[original].run, subAgents[known].run)
            subAgents.remove(at: known)
        }
        return true
    }
}
