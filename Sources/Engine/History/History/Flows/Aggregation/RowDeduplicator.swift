// Deduplicates a query whose keys can change along a path, such as a VLAN. A packet counts once in the row of each
// value that it has, so a hit needs the counting rules of its row and not those of the whole query.
//
// A row is one combination of values of those keys. A default, such as the `none` of `null:vlan:none`, stands for a
// missing value; see `DefaultRowCorrection`.

internal import PacketCounting
internal import Vectors

final class RowDeduplicator {
    /// The rules that apply to the hits of a row.
    private enum RowKind {
        /// Some key of the row has its default.
        case hasDefault
        case sharedRules
        /// The payload is an index into ``PartitionedHits/withOwnRules``. A reference would be retained for each hit.
        case ownRules(index: Int)
    }

    private struct RowHits {
        let deduplicator: Deduplicator
        var hits = Vector()
    }

    /// The hits of a batch by the kind of their row, each list in the order of the batch.
    private struct PartitionedHits {
        var withDefault = Vector()
        var withSharedRules = Vector()
        var withOwnRules: [RowHits] = []
        /// The hits of both `withSharedRules` and `withOwnRules`.
        var withValues = Vector()
    }

    private let rules: RowRules
    /// Counts a packet where it enters, by the rules of the whole query.
    private let atEntry: Deduplicator
    /// Counts a packet at the first port where it has values. The rows without rules of their own share it.
    private let atFirstValue: Deduplicator
    /// Each counts a packet at the first port where it has the values of one row.
    private let byRow: [RowKey: Deduplicator]
    private let defaultRowCorrection: DefaultRowCorrection?

    /// Fails if the schedule has no rules for rows, or if they refer to a key that the query does not have.
    init?(_ schedule: CountingSchedule, keyCount: Int, isFiltered: Bool) {
        guard let rules = schedule.rows else { return nil }
        guard rules.positions.allSatisfy((0..<keyCount).contains) else { return nil }
        self.rules = rules

        // The more specific rules may cover only some periods. The more general ones apply in the others.
        let sharedSchedule: CountingSchedule = schedule.overridden(by: rules.anyValue)
        atEntry = Deduplicator(schedule, isFiltered: isFiltered)
        atFirstValue = Deduplicator(sharedSchedule, isFiltered: isFiltered)
        byRow = rules.byRow.mapValues { Deduplicator(sharedSchedule.overridden(by: $0), isFiltered: isFiltered) }
        defaultRowCorrection = DefaultRowCorrection(rules, atEntry: atEntry, atFirstValue: atFirstValue)
    }

    /// Whether any rules distinguish the subnets of a network.
    var readsSubnets: Bool {
        atEntry.readsSubnets || atFirstValue.readsSubnets || byRow.values.contains(where: \.readsSubnets)
    }

    /// Applies the rules of their rows to some hits. Also adds to the table's margins, if it has any.
    /// - Parameters:
    ///   - hits: nil for all.
    ///   - add: receives the terms that count, and the batch that has their keys.
    func count(_ hits: Vector?, of batch: HitBatch, in table: CellTable, add: (CellTerms, HitBatch) -> Void) {
        func count(_ hits: Vector, by deduplicator: Deduplicator) {
            guard !hits.isEmpty else { return }
            for terms in deduplicator.terms(hits, of: batch, in: table) { add(terms, batch) }
        }

        let rowKeys = RowKeys(of: batch.keys, at: rules.positions, table.codes)
        let partitioned: PartitionedHits = partition(hits ?? Vector(indicesBelow: batch.count), by: rowKeys)
        count(partitioned.withDefault, by: atEntry)
        if !rules.countsOnlyDefaults {
            count(partitioned.withSharedRules, by: atFirstValue)
            for row in partitioned.withOwnRules { count(row.hits, by: row.deduplicator) }
        }
        defaultRowCorrection?.apply(to: partitioned.withValues, of: batch, in: table, add: add)
    }

    private func partition(_ hits: Vector, by rowKeys: RowKeys) -> PartitionedHits {
        var partitioned = PartitionedHits()
        // Hashes a key for each row, and not for each hit.
        let kinds: [RowKind] = rowKeys.distinct.map { key in
            if key.hasAny(of: rules.defaults) { return .hasDefault }
            guard let deduplicator = byRow[key] else { return .sharedRules }
            partitioned.withOwnRules.append(RowHits(deduplicator: deduplicator))
            return .ownRules(index: partitioned.withOwnRules.count - 1)
        }
        for hit in hits {
            switch kinds[Int(rowKeys.indexOfHit[Int(hit)])] {
            case .hasDefault:
                partitioned.withDefault.append(hit)
            case .sharedRules:
                partitioned.withSharedRules.append(hit)
                partitioned.withValues.append(hit)
            case .ownRules(let index):
                partitioned.withOwnRules[index].hits.append(hit)
                partitioned.withValues.append(hit)
            }
        }
        return partitioned
    }
}
