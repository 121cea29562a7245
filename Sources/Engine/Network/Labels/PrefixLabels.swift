// The labels of address prefixes. A prefix inherits from those that contain it.

package import Bytes
package import Wire

package struct PrefixLabels: Equatable, Sendable {
    private struct Entry: Equatable {
        let prefix: AddressPrefix
        let labels: LabelSet
        /// The index of the longest prefix that contains it.
        let parent: Int?

        func contains(_ address: IPAddress) -> Bool { AddressPrefix(address, length: prefix.length) == prefix }
    }

    /// Ordered by address, and then by length.
    private var entries: [Entry] = []

    package init(_ prefixes: [AddressPrefix: LabelSet] = [:]) {
        let ordered = prefixes.ordered { ($0.key.address, $0.key.length) < ($1.key.address, $1.key.length) }
        for (prefix, labels) in ordered {
            entries.append(Entry(prefix: prefix, labels: labels, parent: longestMatch(prefix.address)))
        }
    }

    var count: Int { entries.count }
    package var all: [(prefix: AddressPrefix, labels: LabelSet)] { entries.map { ($0.prefix, $0.labels) } }

    func label(_ name: String, of address: IPAddress) -> String? {
        var match = longestMatch(address)
        while let index = match {
            if let value = entries[index].labels[name] { return value }
            match = entries[index].parent
        }
        return nil
    }

    func labels(of address: IPAddress) -> LabelSet {
        guard let longest = longestMatch(address) else { return [:] }
        return sequence(first: longest) { entries[$0].parent }.reduce([:]) { $0.inheriting(entries[$1].labels) }
    }

    /// Each prefix of an address contains the last entry that does not begin after the address.
    private func longestMatch(_ address: IPAddress) -> Int? {
        let end = entries.lowerBound { $0.prefix.address > address }
        var candidate = end > 0 ? end - 1 : nil
        while let index = candidate, !entries[index].contains(address) { candidate = entries[index].parent }
        return candidate
    }
}

extension PrefixLabels: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(entries.count))
        for entry in entries {
            writer.write(entry.prefix.address)
            writer.write(entry.prefix.length)
            writer.write(entry.labels)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var prefixes: [AddressPrefix: LabelSet] = [:]
        for _ in 0..<(try reader.count(minimumBytes: 4)) {
            let address: IPAddress = try reader.value()
            guard let prefix = AddressPrefix(address, length: try reader.value()) else { throw reader.fault(.badValue) }
            prefixes[prefix] = try reader.value(LabelSet.self)
        }
        self.init(prefixes)
    }
}
