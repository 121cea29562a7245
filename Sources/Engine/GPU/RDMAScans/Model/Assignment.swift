// The workload, group or job to which a NIC belongs over time, as a number.

package import Wire

package struct Assignment: Sendable {
    private let initial: Int
    /// In order of time.
    private var changes: [(bin: Int, value: Int)] = []

    package static let unassigned = -1

    package init(_ value: Int = Assignment.unassigned) { initial = value }

    package subscript(bin: Int) -> Int {
        var value = initial
        for change in changes where change.bin <= bin { value = change.value }
        return value
    }

    /// - Parameter bin: not before the previous change.
    package mutating func assign(_ value: Int, from bin: Int) {
        if value != changes.last?.value ?? initial { changes.append((bin, value)) }
    }

    package func map(_ transform: (Int) -> Int) -> Assignment {
        changes.reduce(into: Assignment(transform(initial))) { $0.assign(transform($1.value), from: $1.bin) }
    }

    /// Has the other's values while it is unassigned.
    package func falling(backOn other: Assignment) -> Assignment {
        func value(_ bin: Int) -> Int { self[bin] == Self.unassigned ? other[bin] : self[bin] }
        let bins = (changes + other.changes).map(\.bin).sorted()
        return bins.reduce(into: Assignment(value(0))) { $0.assign(value($1), from: $1) }
    }

    package var isEmpty: Bool { initial == Self.unassigned && changes.isEmpty }

    /// nil if it changes.
    var constant: Int? { changes.isEmpty ? initial : nil }

    func isBelow(_ count: Int) -> Bool { initial < count && changes.allSatisfy { $0.value < count } }
}

extension Assignment: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(quantities: initial + 1, changes.count)
        for change in changes { writer.write(quantities: change.bin, change.value + 1) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        initial = try reader.quantity() - 1
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            try changes.append((reader.quantity(), reader.quantity() - 1))
        }
    }
}
