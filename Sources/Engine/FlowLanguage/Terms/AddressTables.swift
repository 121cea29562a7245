// Finds the ranges of addresses that the readers of a term cannot distinguish. Prefix trees and databases are searched
// as they are, for one address at a time, so their size costs nothing. Hash tables have no order, so their keys are
// first listed in a prefix tree.

package import Bytes
package import Labels
package import Workloads

/// The tables of one scan. They must be those of its ``TermInterpreter``.
package final class AddressTables {
    private let flow: CompiledFlow
    private let workloads: WorkloadTable, labels: LabelTable, past: PastFacts?
    private var listings: [AddressReader: AddressTable] = [:]

    /// A listing takes up to 64 bytes for each prefix. With more, each address is a range of its own.
    private static let listedCountMax = 1 << 18

    package init(_ flow: CompiledFlow, workloads: WorkloadTable, labels: LabelTable, past: PastFacts?) {
        self.flow = flow
        self.workloads = workloads
        self.labels = labels
        self.past = past
    }

    /// About how many prefixes ``finder(for:)`` has to list.
    package func listedCount(for readers: Set<AddressReader>) -> Int { readers.reduce(0) { $0 + listedCount($1) } }

    /// nil if each address is a range of its own.
    package func finder(for readers: Set<AddressReader>) -> RangeFinder? {
        var all: [RangeFinder.Search] = []
        var hasOnlyMasks = true
        for reader in readers {
            guard let own = searches(for: reader) else { return nil }
            all += own
            if case .mask = reader { continue }
            hasOnlyMasks = false
        }
        return RangeFinder(searches: all, hasEqualLengths: hasOnlyMasks)
    }

    private func searches(for reader: AddressReader) -> [RangeFinder.Search]? {
        let database = flow.environment.addresses as? any RangedAddressDatabase
        switch reader {
        case .entire: return nil
        case .mask(let length): return [{ UniformRange(length: min(length, UniformRange($0).length)) }]
        case .countries: return database.map { [$0.countryRange] }
        case .autonomousSystems: return database.map { [$0.autonomousSystemRange] }
        case .group(let index): return flow.groups[index].map { [$0.range] } ?? []
        case .map, .index, .labels, .workloads, .switchEndpoints:
            guard let listed = listing(for: reader) else { return nil }
            let tables: [AddressTable?] = [listed.isEmpty ? nil : listed, valueIndex(of: reader)?.prefixes]
            return tables.compactMap { $0?.range }
        }
    }

    private func valueIndex(of reader: AddressReader) -> ValueIndex? {
        switch reader {
        case .map(let index): flow.maps[index]?.index
        case .index(let index): flow.program.indexes[index]
        default: nil
        }
    }

    // MARK: Listings

    /// Each prefix has a label of its own, so addresses with the same record are in the same prefixes.
    private func listing(for reader: AddressReader) -> AddressTable? {
        if let known = listings[reader] { return known }
        guard listedCount(reader) <= Self.listedCountMax else { return nil }
        let prefixes: [AddressPrefix] = listedPrefixes(reader)
        guard prefixes.count <= Self.listedCountMax else { return nil }
        var table = AddressTable()
        for (number, prefix) in prefixes.enumerated() {
            table.insert((prefix.address, UInt8(prefix.length)), label: Int32(number))
        }
        listings[reader] = table
        return table
    }

    private func listedCount(_ reader: AddressReader) -> Int {
        switch reader {
        case .labels: labels.labeledPrefixCount(past: past)
        case .workloads: workloads.count
        case .switchEndpoints: flow.program.traits.switchEndpoints.count
        default: valueIndex(of: reader)?.addresses.count ?? 0
        }
    }

    private func listedPrefixes(_ reader: AddressReader) -> [AddressPrefix] {
        switch reader {
        case .labels: labels.labeledPrefixes(past: past)
        case .workloads: workloads.all.flatMap(Self.claimedPrefixes)
        case .switchEndpoints: flow.program.traits.switchEndpoints.keys.compactMap(Self.single)
        default: valueIndex(of: reader)?.addresses.compactMap(Self.single) ?? []
        }
    }

    private static func claimedPrefixes(of workload: Workload) -> [AddressPrefix] {
        workload.source == .adapter ? workload.addresses.compactMap { single($0.address) } : workload.addresses
    }

    private static func single(_ address: IPAddress) -> AddressPrefix? {
        AddressPrefix(address, length: UniformRange(address).length)
    }
}

/// Intersects the ranges of all tables that read an address.
package struct RangeFinder {
    fileprivate typealias Search = (IPAddress) -> UniformRange

    fileprivate let searches: [Search]
    /// Whether the length of a range depends only on the address family.
    package let hasEqualLengths: Bool

    package func range(around address: IPAddress) -> UniformRange {
        guard searches.count != 1 else { return searches[0](address) }
        return UniformRange(length: searches.reduce(0) { max($0, $1(address).length) })
    }
}

extension PackedKey {
    /// nil if the component is no IP address.
    package static func ipAddress(_ component: RawSpan) -> IPAddress? { (try? Value(field: component))?.address }
}
