// Address groups: labels for address prefixes.

package import Bytes

/// One group. Immutable and shared by all definitions: an object, so that a sample does not count references to each of its arrays.
package final class AddressGroups: Sendable {
    /// An entry that is neither an address nor a prefix. The whole group is refused.
    package struct InvalidPrefix: Error, Hashable, Sendable {
        package let label: String
        package let text: String
    }

    private let table: AddressTable
    let labels: [[UInt8]]
    /// Number of prefixes in the group.
    package let count: Int

    /// - Parameter members: labels with their prefixes (`10.0.0.0/8`) and single addresses. Host bits are ignored. A prefix may
    ///   have several labels.
    package init(_ members: [(label: String, prefixes: [String])]) throws(InvalidPrefix) {
        var table = AddressTable()
        for (place, (label, prefixes)) in members.enumerated() {
            for text in prefixes {
                guard let prefix = AddressTable.prefix(text) else { throw InvalidPrefix(label: label, text: text) }
                table.insert(prefix, label: Int32(truncatingIfNeeded: place))
            }
        }
        self.table = table
        labels = members.map { Array($0.label.utf8.prefix(FlowLimits.valueTextBytes)) }
        count = members.reduce(0) { $0 + $1.prefixes.count }
    }

    /// The label of the longest prefix that contains the address; if it has several, the first.
    package func label(of address: IPAddress) -> String? {
        var choice = LabelChoice()
        return place(of: address, &choice).map { String(decoding: labels[$0], as: UTF8.self) }
    }

    func range(around address: IPAddress) -> UniformRange { table.range(around: address) }

    func place(of address: IPAddress, _ choice: inout LabelChoice) -> Int? {
        table.lists.label(of: table.labels(of: address), &choice).map { Int($0) }
    }
}
