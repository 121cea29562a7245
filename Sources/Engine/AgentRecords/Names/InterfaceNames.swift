// The names of an agent's interfaces, in less than half the memory of a dictionary.

internal import Bytes
package import Wire

package struct InterfaceNames: Equatable, Sendable {
    /// In ascending order.
    private var ifIndexes: [UInt32] = []
    private var names: [String] = []

    var count: Int { names.count }

    /// An estimate of the memory. A string of up to 15 bytes needs no allocation.
    var byteCount: Int { names.reduce(0) { $0 + 20 + ($1.utf8.count > 15 ? 48 + $1.utf8.count : 0) } }

    init() {}

    /// - Parameter entries: ordered by ifIndex, each at most once.
    package init(ordered entries: [(key: UInt32, value: String)]) {
        (ifIndexes, names) = (entries.map(\.key), entries.map(\.value))
    }

    /// Binary search.
    package subscript(ifIndex: UInt32) -> String? {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if ifIndexes[middle] < ifIndex { low = middle + 1 } else { high = middle }
        }
        return low < count && ifIndexes[low] == ifIndex ? names[low] : nil
    }

    /// Adds the interfaces that only `earlier` has, unless their names have moved to other ifIndexes.
    mutating func complete(from earlier: InterfaceNames) {
        var missing = earlier.entries.filter { self[$0.key] == nil }
        guard !missing.isEmpty else { return }
        let (before, now) = (earlier.ifIndexByName, ifIndexByName)
        missing.removeAll { before[$0.value] != nil && now[$0.value] != nil }
        self = InterfaceNames(ordered: (entries + missing).ordered { $0.key < $1.key })
    }

    /// Without the names that several interfaces share, which identify none of them.
    package var ifIndexByName: [String: UInt32] {
        [String: UInt32?](zip(names, ifIndexes.map(Optional.some))) { _, _ in nil }.compactMapValues { $0 }
    }

    package var entries: [(key: UInt32, value: String)] { names.indices.map { (ifIndexes[$0], names[$0]) } }
}

extension InterfaceNames: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(Dictionary(uniqueKeysWithValues: zip(ifIndexes, names)))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(ordered: try reader.value([UInt32: String].self).ordered { $0.key < $1.key })
    }
}
