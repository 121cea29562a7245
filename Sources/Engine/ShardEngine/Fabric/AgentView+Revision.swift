// How a shard reports that an agent's ports have changed. The revision is a digest of the state, not a counter, so it
// costs ingest nothing and is the same after the shard has moved.

package import AgentRecords
internal import Bytes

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
