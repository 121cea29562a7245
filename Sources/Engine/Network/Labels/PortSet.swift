// Some ports of a device, as ranges of ifIndexes. Similar ports are numbered in sequence, so a set is usually tiny.

package import Wire

/// The ifIndex 0 stands for the data sources that are not ports.
package struct PortSet: Hashable, Sendable {
    private var members = RangeSet<Int>()

    private static let end = 1 << 32
    package static let all = PortSet(members: RangeSet(0..<end))

    private init(members: RangeSet<Int>) { self.members = members }

    package init(_ ifIndexes: [UInt32] = []) { members = RangeSet(ifIndexes.map { Int($0)..<Int($0) + 1 }) }

    package var isEmpty: Bool { members.isEmpty }

    package func contains(_ ifIndex: UInt32) -> Bool { members.contains(Int(ifIndex)) }

    package func intersection(_ other: PortSet) -> PortSet { PortSet(members: members.intersection(other.members)) }

    package func subtracting(_ other: PortSet) -> PortSet { PortSet(members: members.subtracting(other.members)) }

    package mutating func formUnion(_ other: PortSet) { members.formUnion(other.members) }

    package var count: Int { members.ranges.reduce(0) { $0 + $1.count } }

    mutating func set(_ ports: ClosedRange<UInt32>, isMember: Bool) {
        let range = Int(ports.lowerBound)..<Int(ports.upperBound) + 1
        if isMember { members.insert(contentsOf: range) } else { members.remove(contentsOf: range) }
    }
}

extension PortSet: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(members.ranges.count))
        for range in members.ranges {
            writer.write(range.lowerBound)
            writer.write(range.upperBound)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var previous = 0
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let start: Int = try reader.value()
            let end: Int = try reader.value()
            guard previous <= start, start < end, end <= Self.end else { throw reader.fault(.badValue) }
            members.insert(contentsOf: start..<end)
            previous = end
        }
    }
}
