// Who has recorded a time. The workers of one cluster are replicas of each other. Different installations that use one
// bucket are not: each may have received other datagrams, or the same.

package import Wire

/// An uninterrupted run of a server or a cluster. An ID is never restored from storage, so an installation that was
/// started from the backup of another one has its own.
package enum Installation: Hashable, Sendable {
    case server(UInt64)
    case cluster(UInt64)
    /// A worker that has not received its cluster's ID yet. What releases before 0.5 have stored has no ID either.
    case unidentifiedCluster

    package var clusterID: UInt64? { if case .cluster(let id) = self { id } else { nil } }

    var isServer: Bool { if case .server = self { true } else { false } }

    /// Whether the two are certainly not the same, as opposed to workers of one cluster with and without its ID.
    package func isDistinct(from other: Installation) -> Bool {
        switch (self, other) {
        case (.cluster, .unidentifiedCluster), (.unidentifiedCluster, .cluster): false
        default: self != other
        }
    }
}

/// What one source has recorded as a part of one installation. Times are the clock's.
package struct RecordedRun: Sendable {
    package internal(set) var installation: Installation
    package internal(set) var times = Intervals()
    /// The part of `times` at which the source was receiving datagrams.
    package internal(set) var active = Intervals()
}

extension Installation: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(isServer)
        if case .server(let id) = self { writer.write(id) } else { writer.write(clusterID) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        if try reader.value(Bool.self) {
            self = .server(try reader.value())
        } else {
            self = try reader.value(UInt64?.self).map(Installation.cluster) ?? .unidentifiedCluster
        }
    }
}

extension RecordedRun: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(installation)
        writer.write(times)
        writer.write(active)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(installation: try reader.value(), times: try reader.value(), active: try reader.value())
        guard times.union(active).bounds?.upperBound ?? 0 <= historyTimeMax else { throw reader.fault(.badValue) }
    }
}
