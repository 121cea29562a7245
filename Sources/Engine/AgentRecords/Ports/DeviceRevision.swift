// Digests of the state of a device, which show what has changed.

internal import Bytes
package import Wire

/// FNV-1a over words. Unlike `Hasher`, it is the same in every process.
@usableFromInline package struct Digest {
    @usableFromInline package var value: UInt64 = 0xCBF2_9CE4_8422_2325

    package init() {}

    package var folded: UInt32 { UInt32(truncatingIfNeeded: value ^ value >> 32) }

    @inlinable package mutating func add(_ word: UInt64) { value = (value ^ value >> 32 ^ word) &* 0x100_0000_01B3 }
    @inlinable package mutating func add(time: Int64) { add(UInt64(bitPattern: time)) }
    @inlinable package mutating func add(flag: Bool) { add(flag ? 1 : 0) }

    package mutating func add(text: String?) {
        var text = text ?? ""
        text.withUTF8 { bytes in
            for index in 0..<bytes.count { add(UInt64(unsafe bytes[index])) }
        }
    }
}

/// Steady traffic changes no part of it.
package struct DeviceRevision: Equatable, Sendable {
    /// Of its name, the status of its ports, restarts of their counters, and what LLDP and LACP show.
    package var ports: UInt32
    /// Of the sampled frames at ports that face a host, and at the others.
    package let hosts: UInt32, links: UInt32

    package init(ports: UInt32, hosts: UInt32, links: UInt32) {
        self.ports = ports
        self.hosts = hosts
        self.links = links
    }

    package func differsInLinks(from other: DeviceRevision?) -> Bool { links != other?.links }

    package func differsOnlyInHosts(from other: DeviceRevision?) -> Bool {
        ports == other?.ports && links == other?.links
    }
}

extension DeviceRevision: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for part in [ports, hosts, links] { part.encode(into: &writer) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        ports = try UInt32(from: &reader)
        hosts = try UInt32(from: &reader)
        links = try UInt32(from: &reader)
    }
}

extension PortFrames {
    /// A tunnel endpoint may be a hypervisor or a switch.
    package var cannotBeOfLink: Bool { comeFromOneHost && !traits.contains(.tunneled) }

    /// Constant once further samples add nothing: they suffice for a link, or have shown several neighbors.
    package var revision: UInt64 {
        guard isPointToPoint else { return samples > 0 ? 1 : 0 }
        var digest = Digest()
        digest.add(pair.remote.bits)
        digest.add(pair.local.bits)
        digest.add(UInt64(traits.rawValue))
        // Most ports face hosts and are sampled rarely. Their first samples would be news for a long time.
        let progress = cannotBeOfLink ? 1 : UInt64(samples)
        digest.add(isSettled ? 0 : progress)
        return digest.value
    }
}
