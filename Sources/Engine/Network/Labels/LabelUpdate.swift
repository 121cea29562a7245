// The difference between two versions of the table, as the leader sends it to workers.

internal import Bytes
package import Wire

package struct LabelUpdate: Sendable {
    /// nil removes an entry.
    private var devices: [IPAddress: DeviceLabels?] = [:]
    private var hosts: [IPAddress: LabelTable.AccessPort?] = [:]
    private var hostVLANs: [IPAddress: NetworkSegment?] = [:]
    private var sharedAddresses: [IPAddress: [VLANHost]?] = [:]
    /// nil if they are unchanged.
    private var prefixes: PrefixLabels?
    private var segments: [NetworkSegment: LabelSet]?
    /// Whether the table is complete after it.
    package private(set) var isLast = false

    /// These keep a message to a few megabytes.
    private static let setsMax = 4_096, hostsMax = 65_536

    /// Never empty.
    package static func messages(from old: LabelTable, to new: LabelTable) -> [LabelUpdate] {
        var messages: [LabelUpdate] = []
        var next = LabelUpdate()
        var setCount = 0
        func endMessageIfFull() {
            let hostCount = next.hosts.count + next.hostVLANs.count + next.sharedAddresses.count
            guard setCount >= setsMax || hostCount >= hostsMax else { return }
            messages.append(next)
            next = LabelUpdate()
            setCount = 0
        }
        for agent in new.devices.changedKeys(since: old.devices) {
            next.devices.updateValue(new.devices[agent], forKey: agent)
            setCount += 1 + (new.devices[agent]?.portSets.count ?? 0)
            endMessageIfFull()
        }
        for address in new.hosts.changedAddresses(since: old.hosts) {
            next.hosts.updateValue(new.hosts[address], forKey: address)
            endMessageIfFull()
        }
        for address in new.hostVLANs.changedKeys(since: old.hostVLANs) {
            next.hostVLANs.updateValue(new.hostVLANs[address], forKey: address)
            endMessageIfFull()
        }
        for address in new.sharedAddresses.changedKeys(since: old.sharedAddresses) {
            next.sharedAddresses.updateValue(new.sharedAddresses[address], forKey: address)
            endMessageIfFull()
        }
        if new.segments != old.segments { next.segments = new.segments }
        if new.prefixes != old.prefixes { next.prefixes = new.prefixes }
        next.isLast = true
        return messages + [next]
    }

    package func apply(to table: inout LabelTable) {
        for (agent, device) in devices { table.devices[agent] = device }
        for (address, port) in hosts { table.hosts[address] = port }
        for (address, vlan) in hostVLANs { table.hostVLANs[address] = vlan }
        for (address, sharing) in sharedAddresses { table.sharedAddresses[address] = sharing }
        if let segments { table.segments = segments }
        if let prefixes { table.prefixes = prefixes }
    }
}

extension LabelUpdate: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(devices)
        writer.write(hosts)
        writer.write(hostVLANs)
        writer.write(sharedAddresses)
        writer.write(prefixes)
        writer.write(segments)
        writer.write(isLast)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        devices = try reader.value()
        hosts = try reader.value()
        hostVLANs = try reader.value()
        sharedAddresses = try reader.value()
        prefixes = try reader.value(PrefixLabels?.self)
        segments = try reader.value([NetworkSegment: LabelSet]?.self)
        isLast = try reader.value()
    }
}

extension LabelTable.AccessPort: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), ifIndex: try reader.value())
    }
}
