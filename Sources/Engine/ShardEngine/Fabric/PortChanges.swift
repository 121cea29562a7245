// While links are being discovered, a few ports of nearly every switch have new frames at each poll. The leader sends
// a digest of each port as it knows it, and gets only those that differ, so shards need no log of changes.

package import Bytes
package import Wire

/// The ports of an agent as the leader has them.
package struct PortDigests: Hashable, Sendable {
    /// ``DeviceRevision/ports``.
    fileprivate let revision: UInt32
    fileprivate let digests: [UInt32]

    package init(of device: DeviceState, revision: DeviceRevision) {
        self.revision = revision.ports
        digests = device.ports.indices.map {
            device.ports[$0].frames.digest(at: device.ports[$0].ifIndex, isOutput: device.ports[$0].isOutput)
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
    package let revision: DeviceRevision
    fileprivate var ports: [Port] = []

    package var count: Int { ports.count }

    /// - Parameter device: that of the digests.
    package func apply(to device: inout DeviceState) {
        device.revision = revision
        var index = 0
        for port in ports {
            while index < device.ports.count, device.ports[index].ifIndex != port.ifIndex { index += 1 }
            guard index < device.ports.count else { return }
            device.ports[index].frames = port.frames
            device.ports[index].isOutput = port.isOutput
            let hasExpired = device.ports[index].counters.status == .unknown
            if !hasExpired { device.ports[index].counters = port.counters }
        }
    }
}

extension AgentView {
    /// nil if more has changed than the frames at its ports.
    package func changes(since known: PortDigests) -> PortChanges? {
        var changes = PortChanges(agent: agent.address, revision: revision)
        guard changes.revision.ports == known.revision else { return nil }
        var index = 0
        for source in agent.sortedSources {
            guard let ifIndex = ifIndex(ofSource: source) else { continue }
            guard index < known.digests.count else { return nil }
            defer { index += 1 }
            let frames = source < agent.fabric.frames.count ? agent.fabric.frames[source] : PortFrames()
            let isOutput = agent.inspectionSchedule.outputs.contains(ifIndex)
            guard frames.digest(at: ifIndex, isOutput: isOutput) != known.digests[index] else { continue }
            let counters = source < agent.fabric.counters.count ? agent.fabric.counters[source].last : PortPoll()
            changes.ports.append(.init(ifIndex: ifIndex, frames: frames, isOutput: isOutput, counters: counters))
        }
        return index == known.digests.count ? changes : nil
    }
}

extension PortFrames {
    fileprivate func digest(at ifIndex: UInt32, isOutput: Bool) -> UInt32 {
        var digest = Digest()
        digest.add(UInt64(ifIndex))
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
        writer.write(unsigned: UInt64(digests.count))
        for digest in digests { writer.write(unsigned: UInt64(digest)) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        revision = try reader.value()
        var digests = [UInt32](repeating: 0, count: try reader.count())
        for index in digests.indices { digests[index] = UInt32(truncatingIfNeeded: try reader.unsigned()) }
        self.digests = digests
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
