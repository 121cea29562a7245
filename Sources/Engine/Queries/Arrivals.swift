// The last occurrence of metrics and flow keys, for the lists that users choose from (`/metrics`, `/flowkeys`).

package import ShardEngine
package import Wire

/// The last occurrence of metrics or flow keys, by name.
package struct Arrivals: WireCodable, Hashable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let byName: [String: Int64]

    package init(byName: [String: Int64]) { self.byName = byName }

    package func encode(into writer: inout WireWriter) { writer.write(byName) }

    package init(from reader: inout WireReader) throws(WireError) {
        byName = try reader.value()
        guard byName.values.allSatisfy({ $0 >= 0 }) else { throw reader.fault(.badValue) }
    }
}

extension Arrivals {
    /// The latest arrival of each name.
    fileprivate init(latest arrivals: [Arrivals]) {
        self.init(byName: arrivals.reduce(into: [:]) { $0.merge($1.byName, uniquingKeysWith: max) })
    }
}

/// When was each metric last updated at any data source?
package struct MetricArrivalQuery: GatheredQuery {
    package init() {}

    package static let number: UInt8 = 4

    package func answer(of shards: [Shard], at instant: Instant) -> Arrivals {
        var newest: [String: Int64] = [:]
        shards.forEachView(at: instant) { $0.newestArrivals(into: &newest) }
        return Arrivals(byName: newest)
    }

    package func merge(_ answers: [Arrivals]) -> Arrivals { Arrivals(latest: answers) }

    package func encode(into writer: inout WireWriter) {}
    package init(from reader: inout WireReader) {}
}

/// When did each flow key last occur? Independent of the query's instant.
package struct KeyArrivalQuery: GatheredQuery {
    package init() {}

    package static let number: UInt8 = 7
    package var sliceSize: SliceSize { .undivided }

    package func answer(of shards: [Shard], at instant: Instant) -> Arrivals {
        merge(shards.map { Arrivals(byName: $0.arrivalsOfKeys) })
    }

    package func merge(_ answers: [Arrivals]) -> Arrivals { Arrivals(latest: answers) }

    package func encode(into writer: inout WireWriter) {}
    package init(from reader: inout WireReader) {}
}
