// The row of a default is for the packets that have a value at no port. No single sample shows that, so the row gets
// the packets that enter without a value, less those that get one later:
//
//     get a value later = have a value at some port - enter with a value
//
// Only samples with a value are needed for the right side, so each of them adds its part of it to the default's row.

internal import FlowLanguage
internal import PacketCounting
internal import Vectors

struct DefaultRowCorrection {
    private let atEntry: Deduplicator
    private let atFirstValue: Deduplicator
    /// The position in the flow key of the component that is assumed to get its value later.
    private let keyPosition: Int
    private let packedDefault: [UInt8]

    /// Fails if there is nothing to correct, because no packet gets a value later or no key has a default.
    init?(_ rules: RowRules, atEntry: Deduplicator, atFirstValue: Deduplicator) {
        guard !rules.anyValue.isEmpty else { return nil }
        // Of several keys with a default, the last one is assumed to get its value later, as a destination does.
        guard let component = rules.defaults.components.lastIndex(where: { !$0.isEmpty }) else { return nil }
        self.atEntry = atEntry
        self.atFirstValue = atFirstValue
        keyPosition = rules.positions[component]
        packedDefault = rules.defaults.components[component]
    }

    /// - Parameters:
    ///   - hits: the hits that have a value for each key.
    ///   - add: receives the corrections, and a batch in which their keys have the default.
    func apply(to hits: Vector, of batch: HitBatch, in table: CellTable, add: (CellTerms, HitBatch) -> Void) {
        // A sample can be subtracted from a sum, but not from a maximum or from a count of distinct values.
        guard table.tallies.function == .rate else { return }
        guard !hits.isEmpty else { return }

        let shares: [Double] = correctionShares(of: hits, in: batch)
        let positions = Vector(indicesBelow: shares.count) { shares[$0] != 0 }
        guard !positions.isEmpty else { return }

        let correctingHits: Vector = hits.gathered(positions)
        let values: [Double] = batch.values.selected(correctingHits).doubles
        let corrections: [Double] = zip(values, positions).map { value, position in value * shares[Int(position)] }
        for (hit, correction) in zip(correctingHits, corrections) {
            let samplingRate = Double(batch.scales[code: hit])
            let weight = Int(batch.datagrams.weights[code: batch.datagramOfHit[code: hit]])
            table.summary.margins?.add(counted: correction * samplingRate, times: weight)
        }
        add(CellTerms(hits: correctingHits, values: .numbers(corrections)), withDefaultKey(batch, table.codes))
    }

    /// The share of each hit's value that is added to the default's row. It is -1 where a packet gets its first value
    /// after it has entered, and 0 where both sets of rules agree.
    private func correctionShares(of hits: Vector, in batch: HitBatch) -> [Double] {
        var shares: [Double] = atEntry.shares(hits, of: batch)
        let sharesAtFirstValue: [Double] = atFirstValue.shares(hits, of: batch)
        for index in shares.indices { shares[index] -= sharesAtFirstValue[index] }
        return shares
    }

    private func withDefaultKey(_ batch: HitBatch, _ codes: ValueCodes) -> HitBatch {
        // Any bytes are valid values.
        let code: UInt32 = codes.code(of: unsafe packedDefault.span.bytes)
        var changed: HitBatch = batch
        changed.keys.columns[keyPosition] = Vector(repeating: code, count: batch.keys.rowCount)
        return changed
    }
}
