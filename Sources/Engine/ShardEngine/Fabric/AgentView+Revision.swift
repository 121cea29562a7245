// How a shard reports that an agent's ports have changed. The revision is a digest of the state, not a counter, so it
// costs ingest nothing and is the same after the shard has moved.

internal import Bytes
package import Wire

/// FNV-1a over words. Unlike `Hasher`, it is the same in every process.
struct Digest {
    private(set) var value: UInt64 = 0xCBF2_9CE4_8422_2325

    var folded: UInt32 { UInt32(truncatingIfNeeded: value ^ value >> 32) }

    mutating func add(_ word: UInt64) { value = (value ^ value >> 32 ^ word) &* 0x100_0000_01B3 }
    mutating func add(time: Int64) { add(UInt64(bitPattern: time)) }
    mutating func add(flag: Bool) { add(flag ? 1 : 0) }

    mutating func add(text: String?) {
        var text = text ?? ""
        text.withUTF8 { bytes in
            for index in 0..<bytes.count { add(UInt64(unsafe bytes[index])) }
        }
    }
}

/// Steady traffic changes no part of it.
package struct DeviceRevision: Equatable, Sendable {
    /// Of its name, the status of its ports, restarts of their counters, and what LLDP and LACP show.
    package internal(set) var ports: UInt32
    /// Of the sampled frames at ports that face a host, and at the others.
    fileprivate let hosts: UInt32, links: UInt32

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

extension AgentView {
    var revision: DeviceRevision {
        var digest = Digest()
        digest.add(time: agent.firstArrival)
        digest.add(UInt64(agent.fabric.forwarding.rawValue))
        digest.add(flag: agent.fabric.pollingInterval > 0)
        digest.add(text: hostName)
        for source in agent.fabric.counters.indices {
            digest.add(time: agent.fabric.counters[source].last.statusSince)
            digest.add(time: agent.fabric.counters[source].series.start)
        }
        var hosts = Digest()
        var links = Digest()
        for (source, frames) in agent.fabric.frames.enumerated() where frames.samples > 0 {
            let word = frames.revision &+ UInt64(source) << 32
            if frames.cannotBeOfLink { hosts.add(word) } else { links.add(word) }
        }
        for adapter in agent.fabric.adapters { digest.add(adapter.mac.bits) }
        digest.add(neighborsRevision)
        return DeviceRevision(ports: digest.folded, hosts: hosts.folded, links: links.folded)
    }

    /// A sum, because dictionaries have no order.
    private var neighborsRevision: UInt64 {
        var sum: UInt64 = 0
        for (source, neighbor) in agent.fabric.lldp {
            var digest = Digest()
            digest.add(UInt64(source))
            digest.add(neighbor.chassisMAC?.bits ?? 0)
            digest.add(neighbor.portMAC?.bits ?? 0)
            digest.add(text: neighbor.systemName)
            digest.add(text: neighbor.portName)
            sum &+= digest.value
        }
        for (source, neighbor) in agent.fabric.lacp {
            var digest = Digest()
            digest.add(UInt64(source))
            digest.add(neighbor.remote)
            sum &+= digest.value
        }
        return sum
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
