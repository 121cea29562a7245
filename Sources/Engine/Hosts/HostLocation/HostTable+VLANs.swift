// Recognizes the hosts of different tenants: they use one address at the same time, in different VLANs.

internal import Bytes

extension HostAttachment {
    /// Whether the host itself has sent the packets, and is cabled to the port.
    package var isOfAttachedSender: Bool { isDirect && observation.key.evidence == .initialTTL }

    /// Whether the two have other MAC addresses and other VLANs. A bridge between VLANs changes only the VLAN.
    package func isInOtherVLAN(than other: HostAttachment) -> Bool {
        let (own, theirs) = (observation.key, other.observation.key)
        guard own.vlan != nil, theirs.vlan != nil else { return false }
        return own.vlan != theirs.vlan && own.mac != theirs.mac
    }

    fileprivate func isSimultaneous(with other: HostAttachment) -> Bool {
        observation.resumed < other.observation.last && other.observation.resumed < observation.last
    }
}

extension HostTable {
    /// Bounds the comparisons for one address.
    private static let sharingAttachmentsMax = 256

    /// One attachment for each host; empty unless the address is shared. The NICs of one agent are one host.
    /// - Parameter attachments: those of one IP address.
    package func hostsInSeveralVLANs(among attachments: [HostAttachment]) -> [HostAttachment] {
        let senders = attachments.filter(\.isOfAttachedSender).prefix(Self.sharingAttachmentsMax)
        func areOneServer(_ one: HostAttachment, _ other: HostAttachment) -> Bool {
            guard let owner = agents.owners[one.observation.key.mac] else { return false }
            return owner == agents.owners[other.observation.key.mac]
        }
        let sharing = senders.filter { one in
            senders.contains { one.isInOtherVLAN(than: $0) && one.isSimultaneous(with: $0) && !areOneServer(one, $0) }
        }
        // The order must not depend on the latest sample, or the table of labels would keep changing.
        func rank(_ one: HostAttachment) -> (MACAddress, IPAddress, UInt32, UInt16) {
            (one.observation.key.mac, one.port.agent, one.port.ifIndex, one.observation.key.vlan ?? 0)
        }
        var listed: Set<MACAddress> = []
        return sharing.ordered { rank($0) < rank($1) }.filter { listed.insert($0.observation.key.mac).inserted }
    }
}
