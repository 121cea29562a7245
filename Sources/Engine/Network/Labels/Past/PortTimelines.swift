// A dated value for each port of a device. Ports with equal timelines share one, so the work of a query depends on the
// number of changes, not on the number of ports.

package import Wire

package struct PortTimelines<Value: Hashable & Sendable>: Hashable, Sendable {
    /// The timeline of the device itself, and of all ports that are in no group.
    package let device: Dated<Value>
    /// No port is in two groups.
    package private(set) var groups: [Dated<Value>: PortSet] = [:]

    package init(device: Dated<Value>, ports: [UInt32: Dated<Value>] = [:]) {
        self.device = device
        var members: [Dated<Value>: [UInt32]] = [:]
        for (ifIndex, timeline) in ports where timeline != device { members[timeline, default: []].append(ifIndex) }
        groups = members.mapValues { PortSet($0) }
    }

    package subscript(ifIndex: UInt32) -> Dated<Value> { groups.first { $0.value.contains(ifIndex) }?.key ?? device }

    package var changeTimes: [Int64] { ([device] + groups.keys).flatMap(\.changes).map(\.time) }

    /// The groups, and one more with all other ports.
    package var partition: [(timeline: Dated<Value>, ports: PortSet)] {
        groups.map { ($0.key, $0.value) } + [(device, groups.values.reduce(.all) { $0.subtracting($1) })]
    }

    /// - Parameter ports: they must be in no group yet.
    private mutating func add(_ ports: PortSet, with timeline: Dated<Value>) {
        guard timeline != device, !ports.isEmpty else { return }
        groups[timeline, default: PortSet()].formUnion(ports)
    }

    package func mapTimelines<Result>(_ transform: (Dated<Value>) -> Dated<Result>) -> PortTimelines<Result> {
        groups.reduce(into: PortTimelines<Result>(device: transform(device))) {
            $0.add($1.value, with: transform($1.key))
        }
    }

    package func clamped(to interval: Range<Int64>) -> PortTimelines { mapTimelines { $0.clamped(to: interval) } }

    package func combined<Other, Result>(with other: PortTimelines<Other>, _ combine: (Value, Other) -> Result)
        -> PortTimelines<Result>
    {
        guard !other.groups.isEmpty else { return mapTimelines { $0.combined(with: other.device, combine) } }
        var result = PortTimelines<Result>(device: device.combined(with: other.device, combine))
        let others = other.partition
        for own in partition {
            for other in others {
                let common = own.ports.intersection(other.ports)
                if !common.isEmpty { result.add(common, with: own.timeline.combined(with: other.timeline, combine)) }
            }
        }
        return result
    }

    /// When each port has each of the values.
    package var byValue: [Value: PortTimelines<Bool>] {
        let inherited = Set(device.values)
        var result: [Value: PortTimelines<Bool>] = [:]
        for value in inherited { result[value] = mapTimelines { $0.map { $0 == value } } }
        for (timeline, ports) in groups {
            for value in Set(timeline.values).subtracting(inherited) {
                result[value, default: .never].add(ports, with: timeline.map { $0 == value })
            }
        }
        return result
    }
}

extension PortTimelines<Bool> {
    package static let never = PortTimelines(device: Dated(false))

    package init(always ports: PortSet) {
        self.init(device: Dated(ports.contains(0)))
        add(device.first ? PortSet.all.subtracting(ports) : ports, with: Dated(!device.first))
    }

    package func intersection(_ other: PortTimelines) -> PortTimelines { combined(with: other) { $0 && $1 } }

    /// The ports for which the value is true at any time.
    package var ports: PortSet {
        partition.filter(\.timeline.isEverTrue).reduce(into: PortSet()) { $0.formUnion($1.ports) }
    }
}

extension PortTimelines: WireCodable where Value: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(device)
        writer.write(unsigned: UInt64(groups.count))
        for (timeline, ports) in groups {
            writer.write(ports)
            writer.write(timeline)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        device = try reader.value()
        for _ in 0..<(try reader.count(minimumBytes: 3)) { add(try reader.value(), with: try reader.value()) }
    }
}
