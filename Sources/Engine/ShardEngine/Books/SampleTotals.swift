// An agent's sample statistics, summed over its data sources.

internal import Bytes

/// Statistics of one kind of samples.
package struct SampleTotals: Sendable, BitwiseCopyable {
    package internal(set) var dataSources = 0
    package internal(set) var samples: UInt64 = 0, lost: UInt64 = 0, duplicates: UInt64 = 0, outOfOrder: UInt64 = 0
    package internal(set) var drops: UInt64 = 0
}

extension Agent {
    package var sampleTotals: (flow: SampleTotals, counter: SampleTotals, notification: SampleTotals) {
        var totals = InlineArray<3, SampleTotals>(repeating: SampleTotals())
        // For each data source, the kinds that it has been counted for: sub-agents may share one.
        var counted = Slab<UInt8>(repeating: 0, count: sources.count)
        for index in instanceTable.series.indices {
            let series = instanceTable.series[index]
            let losses = instanceTable.losses(of: index)
            let source = Int(series.source)
            let kind = Int(series.key.kind.rawValue)
            totals[kind].dataSources += counted[source] & 1 << kind == 0 ? 1 : 0
            counted[source] |= 1 << kind
            totals[kind].samples &+= series.samples
            totals[kind].lost &+= losses.lost
            totals[kind].duplicates &+= losses.duplicates
            totals[kind].outOfOrder &+= losses.outOfOrder
            totals[kind].drops &+= losses.drops
        }
        return (
            totals[Int(SampleKind.flow.rawValue)], totals[Int(SampleKind.counter.rawValue)],
            totals[Int(SampleKind.notification.rawValue)]
        )
    }
}
