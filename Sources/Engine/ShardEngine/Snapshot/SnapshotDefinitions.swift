// Checks that both shards have the same definitions and the same catalogue, which a snapshot relies on. Snapshots contain only
// digests of them, and a shard whose digests differ refuses the snapshot.

internal import Bytes
internal import FlowLanguage
internal import MetricCatalogue
internal import Wire

/// A shard's definitions in an order that is the same in every process: by name.
struct SnapshotDefinitions {
    /// Indices of flow definitions and thresholds in the shard's lists, sorted by name.
    let flows: [Int], thresholds: [Int]
    /// Digest of the catalogue, followed by those of the definitions in that order.
    let digests: [UInt64]
    /// For each threshold of the shard its position in that order.
    let orderOfThreshold: [Int]

    init(_ shard: Shard) {
        let digestsOfFlows = shard.flows.map(\.snapshotDigest), digestsOfThresholds = shard.thresholds.map(\.snapshotDigest)
        flows = shard.flows.indices.ordered {
            (shard.flows[$0].name, digestsOfFlows[$0]) < (shard.flows[$1].name, digestsOfFlows[$1])
        }
        thresholds = shard.thresholds.indices.ordered {
            (shard.thresholds[$0].name, digestsOfThresholds[$0]) < (shard.thresholds[$1].name, digestsOfThresholds[$1])
        }
        digests =
            [Catalogue.snapshotDigest, UInt64(flows.count)] + flows.map { digestsOfFlows[$0] }
            + thresholds.map { digestsOfThresholds[$0] }
        var order = Array(repeating: 0, count: thresholds.count)
        for (index, place) in thresholds.enumerated() { order[place] = index }
        orderOfThreshold = order
    }
}

extension ActiveFlow {
    /// Digest of the name and of everything that the user has defined.
    fileprivate var snapshotDigest: UInt64 {
        let definition = compiled.definition
        var writer = WireWriter()
        for list in [[name], definition.keys, [definition.value], definition.values, definition.ipfixCollectors] {
            writer.write(list)
        }
        writer.write(definition.filter)
        writer.write(definition.n)
        writer.write(definition.t)
        writer.write(text: definition.fs)
        for flag in [definition.dropped, definition.log, definition.flowStart] { writer.write(flag) }
        writer.write(definition.activeTimeout)
        writer.write(definition.aggMode)
        return SnapshotDigest(writer.bytes).value
    }
}

extension ActiveThreshold {
    fileprivate var snapshotDigest: UInt64 {
        var writer = WireWriter()
        writer.write(text: name)
        // The metric's own name, since aliases are a setting of the node.
        writer.write(counter)
        writer.write(level)
        writer.write(filter)
        writer.write(byFlow)
        writer.write(timeout)
        return SnapshotDigest(writer.bytes).value
    }
}

extension Catalogue {
    /// Aliases, in which alone catalogues differ, are not a part of it.
    fileprivate static let snapshotDigest = standard.structures.snapshotDigest
}

extension [CompiledStructure] {
    /// Digest of the columns of all structures.
    var snapshotDigest: UInt64 {
        var writer = WireWriter()
        for structure in self {
            for count in [structure.numberCount, structure.counterWordCount, structure.textCount] { writer.write(count) }
            for column in structure.columns {
                writer.write(text: column.prefix)
                writer.write(column.suffix)
            }
        }
        return SnapshotDigest(writer.bytes).value
    }
}
