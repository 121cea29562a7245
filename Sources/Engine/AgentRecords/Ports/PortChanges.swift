// While links are being discovered, a few ports of nearly every switch have new frames at each poll. The leader sends
// a digest of each port as it knows it, and gets only those that differ, so shards need no log of changes.

package import Bytes
package import Wire

/// The ports of an agent as the leader has them.
package struct PortDigests: Hashable, Sendable {
    package struct Port: Hashable {
        package let ifIndex: UInt32, digest: UInt32
    }

    /// ``DeviceRevision/ports``.
    package let revision: UInt32
    /// Whether frames are wanted even if more has changed. The rest is then read later.
    package let ignoresOtherChanges: Bool
    /// In ascending order.
    package var ports: [Port] = []

    package init(of device: DeviceState, revision: DeviceRevision, ignoresOtherChanges: Bool) {
        self.revision = revision.ports
        self.ignoresOtherChanges = ignoresOtherChanges
        ports = device.ports.indices.map { index in
            let digest = device.ports[index].frames.digest(isOutput: device.ports[index].isOutput)
            return Port(ifIndex: device.ports[index].ifIndex, digest: digest)
        }
    }
}

package struct PortChanges: Sendable {
    package struct Port {
        package let ifIndex: UInt32
        package let frames: PortFrames
        package let isOutput: Bool
        /// Whether frames suggest a link also depends on the rates at its ends.
        package let counters: PortPoll

        package init(ifIndex: UInt32, frames: PortFrames, isOutput: Bool, counters: PortPoll) {
            self.ifIndex = ifIndex
            self.frames = frames
            self.isOutput = isOutput
            self.counters = counters
        }
    }

    package let agent: IPAddress
    /// What the leader has once it has applied them. It differs from the agent's if other changes were ignored.
    package let revision: DeviceRevision
    package var ports: [Port] = []

    package init(agent: IPAddress, revision: DeviceRevision, ports: [Port] = []) {
        self.agent = agent
        self.revision = revision
        self.ports = ports
    }

    package var count: Int { ports.count }

    /// - Parameter device: that of the digests.
    package func apply(to device: inout DeviceState) {
        device.revision = revision
        var index = 0
        for port in ports {
            while index < device.ports.count, device.ports[index].ifIndex < port.ifIndex { index += 1 }
            if index == device.ports.count || device.ports[index].ifIndex != port.ifIndex {
                device.ports.insert(PortState(ifIndex: port.ifIndex), at: index)
            }
            device.ports[index].frames = port.frames
            device.ports[index].isOutput = port.isOutput
            // Before the first polling interval has passed, a port without a status has only not been polled yet.
            let hasExpired = device.ports[index].counters.status == .unknown && device.pollingInterval > 0
            if !hasExpired { device.ports[index].counters = port.counters }
        }
    }
}

extension PortFrames {
    package func digest(isOutput: Bool) -> UInt32 {
        var digest = Digest()
        digest.add(revision)
        digest.add(flag: isOutput)
        digest.add(flag: comeFromOneHost)
        return digest.folded
    }
}

// MARK: Messages

extension PortDigests: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(revision)
        writer.write(ignoresOtherChanges)
        writer.write(unsigned: UInt64(ports.count))
        for port in ports { writer.write(word: UInt64(port.ifIndex) << 32 | UInt64(port.digest)) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        revision = try reader.value()
        ignoresOtherChanges = try reader.value()
        let count = try reader.count(minimumBytes: 8)
        ports.reserveCapacity(count)
        for _ in 0..<count {
            let word = try reader.word()
            ports.append(Port(ifIndex: UInt32(word >> 32), digest: UInt32(truncatingIfNeeded: word)))
        }
    }
}

extension PortChanges: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(revision)
        writer.write(unsigned: UInt64(ports.count))
        for port in ports {
            port.ifIndex.encode(into: &writer)
            port.frames.encode(into: &writer)
            port.isOutput.encode(into: &writer)
            port.counters.encode(into: &writer)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        agent = try reader.value()
        revision = try reader.value()
        for _ in 0..<(try reader.count(minimumBytes: 4)) {
            ports.append(
                Port(
                    ifIndex: try UInt32(from: &reader), frames: try PortFrames(from: &reader),
                    isOutput: try Bool(from: &reader), counters: try PortPoll(from: &reader)))
        }
    }
}
