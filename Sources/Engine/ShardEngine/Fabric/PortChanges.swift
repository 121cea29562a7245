// While links are being discovered, a few ports of nearly every switch have new frames at each poll. The leader sends
// a digest of each port as it knows it, and gets only those that differ, so shards need no log of changes.

package import Bytes
package import Wire

/// The ports of an agent as the leader has them.
package struct PortDigests: Hashable, Sendable {
    fileprivate struct Port: Hashable {
        let ifIndex: UInt32, digest: UInt32
    }

    /// ``DeviceRevision/ports``.
    fileprivate let revision: UInt32
    /// Whether frames are wanted even if more has changed. The rest is then read later.
    fileprivate let ignoresOtherChanges: Bool
    /// In ascending order.
    fileprivate var ports: [Port] = []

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
    fileprivate struct Port {
        let ifIndex: UInt32
        let frames: PortFrames
        let isOutput: Bool
        /// Whether frames suggest a link also depends on the rates at its ends.
        let counters: PortPoll
    }

    package let agent: IPAddress
    /// What the leader has once it has applied them. It differs from the agent's if other changes were ignored.
    package let revision: DeviceRevision
    fileprivate var ports: [Port] = []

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

extension AgentView {
    /// nil if all its ports have to be read.
    package func changes(since known: PortDigests) -> PortChanges? {
        var revision = revision
        guard revision.ports == known.revision || known.ignoresOtherChanges else { return nil }
        revision.ports = known.revision
        var changes = PortChanges(agent: agent.address, revision: revision)
        var next = 0
        for source in agent.sortedSources {
            guard let ifIndex = ifIndex(ofSource: source) else { continue }
            let frames = source < agent.fabric.frames.count ? agent.fabric.frames[source] : PortFrames()
            let isOutput = agent.inspectionSchedule.outputs.contains(ifIndex)
            let isKnown = next < known.ports.count && known.ports[next].ifIndex == ifIndex
            let knownDigest = isKnown ? known.ports[next].digest : nil
            if isKnown { next += 1 }
            guard isKnown || known.ignoresOtherChanges else { return nil }
            guard frames.digest(isOutput: isOutput) != knownDigest else { continue }
            let counters = source < agent.fabric.counters.count ? agent.fabric.counters[source].last : .unknown
            changes.ports.append(.init(ifIndex: ifIndex, frames: frames, isOutput: isOutput, counters: counters))
        }
        return next == known.ports.count ? changes : nil
    }
}

extension PortFrames {
    fileprivate func digest(isOutput: Bool) -> UInt32 {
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
