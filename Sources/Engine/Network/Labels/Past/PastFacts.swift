// The dated facts that one query joins with the history. The leader sends them with the query. Whatever they omit has
// not changed, and comes from the worker's current tables.

package import Bytes
package import Wire

package struct PastFacts: Sendable {
    /// By the name of the label.
    package var labels: [String: DatedLabel] = [:]
    package var accessPorts: [IPAddress: Dated<LabelTable.AccessPort?>] = [:]
    /// The table of `hostaddress:`.
    package var primaryAddresses: [IPAddress: Dated<IPAddress?>] = [:]
    /// The hosts that have shared an address at any time of the query, where they differ from the current ones.
    package var sharedAddresses: [IPAddress: [VLANHost]] = [:]
    /// The names of the configured links, by agent and ifIndex. The ifIndex 0 has the name of the node.
    package var links: [IPAddress: [UInt32: Dated<String?>]] = [:]

    package init() {}

    package var isEmpty: Bool {
        labels.isEmpty && accessPorts.isEmpty && primaryAddresses.isEmpty && sharedAddresses.isEmpty && links.isEmpty
    }

    /// Adds all that `label:` and `vlanhost:` read.
    package func hashLabels(into hasher: inout Hasher) {
        hasher.combine(labels)
        hasher.combine(accessPorts)
        hasher.combine(sharedAddresses)
    }

    /// The times at which `label:` or `hostaddress:` can change, in ascending order.
    package var keyChangeTimes: [Int64] {
        var times = Set(labels.values.flatMap(\.changeTimes))
        for host in accessPorts.values { times.formUnion(host.changes.map(\.time)) }
        for host in primaryAddresses.values { times.formUnion(host.changes.map(\.time)) }
        return times.sorted()
    }
}

/// The values of one label.
package struct DatedLabel: Hashable, Sendable {
    /// Devices that are not listed did not have the label.
    package let devices: [IPAddress: PortTimelines<String?>]
    /// By length and address; nil if no prefix has changed.
    private let prefixes: [Int: [IPAddress: Dated<String?>]]?
    /// nil if no VLAN or VNI has changed.
    fileprivate let segments: [NetworkSegment: Dated<String?>]?

    package init(
        devices: [IPAddress: PortTimelines<String?>], prefixes: [AddressPrefix: Dated<String?>]?,
        segments: [NetworkSegment: Dated<String?>]? = nil
    ) {
        self.devices = devices
        self.segments = segments
        self.prefixes = prefixes?.reduce(into: [:]) { $0[$1.key.length, default: [:]][$1.key.address] = $1.value }
    }

    /// The value of the longest prefix that has one; nil if the current prefixes apply.
    package func value(ofPrefixWith address: IPAddress) -> Dated<String?>? {
        prefixes?.ordered { $0.key > $1.key }.reduce(Dated(nil)) { longer, table in
            let own = AddressPrefix(address, length: table.key).flatMap { table.value[$0.address] }
            return own.map(longer.inheriting) ?? longer
        }
    }

    var datedPrefixes: [AddressPrefix] {
        (prefixes ?? [:]).flatMap { length, table in table.keys.compactMap { AddressPrefix($0, length: length) } }
    }

    package func value(ofPort port: LabelTable.AccessPort?) -> Dated<String?> {
        guard let port, let device = devices[port.agent] else { return Dated(nil) }
        return device[port.ifIndex]
    }

    fileprivate var changeTimes: [Int64] {
        let ofPrefixes = (prefixes ?? [:]).values.flatMap(\.values).flatMap(\.changes).map(\.time)
        let ofSegments = (segments ?? [:]).values.flatMap(\.changes).map(\.time)
        return devices.values.flatMap(\.changeTimes) + ofPrefixes + ofSegments
    }
}

extension PastFacts {
    /// The dated form of `LabelTable.label(_:ofAddress:)`; nil if the label is not among these facts.
    package func label(_ name: String, ofAddress address: IPAddress, current: LabelTable) -> Dated<String?>? {
        guard let label = labels[name] else { return nil }
        if let sharing = sharedAddresses[address] ?? current.sharedAddresses[address],
            current.isAmbiguous(name, among: sharing)
        {
            return label.devices[address]?.device ?? Dated(nil)
        }
        let ofPort = accessPorts[address]?.flatMap(label.value) ?? label.value(ofPort: current.hosts[address])
        var own = label.devices[address]?.device.inheriting(ofPort) ?? ofPort
        if let vlan = current.hostVLANs[address] { own = own.inheriting(self.label(name, of: vlan, current: current)) }
        if own.isConstant, own.first != nil { return own }
        return own.inheriting(label.value(ofPrefixWith: address) ?? Dated(current.prefixes.label(name, of: address)))
    }

    package func label(_ name: String, of segment: NetworkSegment, current: LabelTable) -> Dated<String?> {
        guard let dated = labels[name]?.segments else { return Dated(current.segments[segment]?[name]) }
        return dated[segment] ?? Dated(nil)
    }
}

extension PastFacts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(labels)
        writer.write(accessPorts)
        writer.write(primaryAddresses)
        writer.write(links)
        writer.write(sharedAddresses)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        labels = try reader.value()
        accessPorts = try reader.value()
        primaryAddresses = try reader.value()
        links = try reader.value()
        sharedAddresses = try reader.value()
    }
}

extension DatedLabel: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(devices)
        writer.write(prefixes)
        writer.write(segments)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        devices = try reader.value()
        prefixes = try reader.value([Int: [IPAddress: Dated<String?>]]?.self)
        segments = try reader.value([NetworkSegment: Dated<String?>]?.self)
    }
}
