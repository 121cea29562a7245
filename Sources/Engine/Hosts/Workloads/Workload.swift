// One assignment: a name with its addresses, hosts and labels during an interval.

package import Bytes
package import Wire

package final class Workload: Sendable {
    package enum Source: String, Sendable, WireCodable {
        case api, kubernetes
        /// Not a user's workload: `name` is a host, and the address was learned to be that of one of its adapters.
        case adapter
    }

    private struct Label: Equatable {
        let name: String, value: String
    }

    package let name: String
    package let source: Source
    /// Distinguishes simultaneous assignments of one name, such as the pods of a Deployment.
    package let instance: String
    /// The end is excluded, and nil until it is known. Unit: nanoseconds since the Unix epoch, in whole milliseconds.
    package let start: Int64, end: Int64?
    /// Whether Weir has set the end. It is then only an upper bound: an address may have been given up earlier.
    package let isEndInferred: Bool
    /// Whether it has no end yet, and lasts until one is reported even if later assignments take its hosts.
    package let isShared: Bool
    package let addresses: [AddressPrefix]
    package let hosts: [String]
    /// For a few labels, an array is smaller and faster than a dictionary.
    private let sortedLabels: [Label]
    /// For an adapter: where the owners of its host are found.
    let hostKeys: [ClaimKey]

    /// The resolution of `start` and `end`.
    package static let millisecond: Int64 = 1_000_000

    package init(
        name: String, source: Source = .api, instance: String = "", start: Int64, end: Int64? = nil,
        addresses: [AddressPrefix] = [],
        hosts: [String] = [], labels: [String: String] = [:], isEndInferred: Bool = false, isShared: Bool = false
    ) {
        self.name = name
        self.source = source
        self.instance = instance
        self.start = start - start % Workload.millisecond
        self.end = end.map { $0 - $0 % Workload.millisecond }
        self.addresses = addresses
        self.hosts = hosts
        self.isEndInferred = isEndInferred && end != nil
        self.isShared = isShared && end == nil
        sortedLabels = labels.map { Label(name: $0.key, value: $0.value) }.ordered { $0.name < $1.name }
        hostKeys = source == .adapter ? ClaimKey.matching(host: name) : []
    }

    package var id: String { "\(start / Workload.millisecond) \(instance) \(name)" }
    package var labels: [String: String] { sortedLabels.reduce(into: [:]) { $0[$1.name] = $1.value } }

    package func label(_ name: String) -> String? { sortedLabels.first { $0.name == name }?.value }
    package func hasLabel(where matches: (_ value: String) -> Bool) -> Bool {
        sortedLabels.contains { matches($0.value) }
    }
    package func overlaps(_ interval: Range<Int64>) -> Bool {
        start < interval.upperBound && end ?? .max > interval.lowerBound
    }

    /// A copy that ends at a time, but lasts at least a millisecond. A shared one retains the periods in which it has
    /// resumed.
    package func ending(at time: Int64) -> Workload {
        Workload(
            name: name, source: source, instance: instance, start: start, end: max(time, start + Workload.millisecond),
            addresses: addresses, hosts: hosts, labels: labels, isEndInferred: !isShared)
    }

    /// A copy without an end.
    package var reopened: Workload {
        Workload(
            name: name, source: source, instance: instance, start: start, addresses: addresses, hosts: hosts,
            labels: labels)
    }

    /// Records and messages have one flag for both: whether there is an end decides which one it means.
    package var isSharedOrEndInferred: Bool { isShared || isEndInferred }

    /// An estimate of its memory, including its entries in a table.
    package var byteCount: Int {
        let ofLabels = sortedLabels.reduce(0) { $0 + 48 + $1.name.utf8.count + $1.value.utf8.count }
        let ofHosts = hosts.reduce(0) { $0 + 144 + $1.utf8.count }
        return 700 + 2 * (name.utf8.count + instance.utf8.count) + 96 * addresses.count + ofHosts + ofLabels
    }

    /// Whether it owns its addresses and hosts again when a later assignment has ended. Others may have lost them for
    /// good, with an end that was never reported.
    var canResume: Bool { end == nil ? isShared : !isEndInferred }

    /// Its addresses and hosts.
    var claimedKeys: Set<ClaimKey> {
        Set(
            addresses.map { source == .adapter ? ClaimKey(adapter: $0.address) : ClaimKey($0) }
                + hosts.flatMap(ClaimKey.claiming))
    }
}

extension Workload: Equatable {
    package static func == (a: Workload, b: Workload) -> Bool {
        if a === b { return true }
        return (a.name, a.source, a.instance, a.start) == (b.name, b.source, b.instance, b.start) && a.end == b.end
            && a.addresses == b.addresses && a.hosts == b.hosts && a.sortedLabels == b.sortedLabels
            && a.isEndInferred == b.isEndInferred && a.isShared == b.isShared
    }
}

extension Workload: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(addresses.count))
        for prefix in addresses {
            writer.write(prefix.address)
            writer.write(byte: UInt8(prefix.length))
        }
        writer.write(name)
        writer.write(source)
        writer.write(instance)
        writer.write(start)
        writer.write(end)
        writer.write(hosts)
        writer.write(labels)
        writer.write(isSharedOrEndInferred)
    }

    package convenience init(from reader: inout WireReader) throws(WireError) {
        var addresses: [AddressPrefix] = []
        for _ in 0..<(try reader.count()) {
            guard let prefix = AddressPrefix(try reader.value(), length: Int(try reader.byte())) else {
                throw reader.fault(.badValue)
            }
            addresses.append(prefix)
        }
        let name: String = try reader.value()
        let source: Source = try reader.value()
        let instance: String = try reader.value()
        let start: Int64 = try reader.value()
        let end = try reader.value(Int64?.self)
        let hosts: [String] = try reader.value()
        let labels: [String: String] = try reader.value()
        let isSharedOrEndInferred: Bool = try reader.value()
        self.init(
            name: name, source: source, instance: instance, start: start, end: end, addresses: addresses, hosts: hosts,
            labels: labels, isEndInferred: isSharedOrEndInferred, isShared: isSharedOrEndInferred)
    }
}
