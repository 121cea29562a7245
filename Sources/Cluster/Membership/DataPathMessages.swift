// What members and the leader report to each other about the links on which ingest nodes send datagrams to workers.

package import Wire

package enum LinkState: UInt8, Sendable, WireCodable, CaseIterable {
    case current = 1
    /// Connected, but the worker is seconds behind.
    case slow = 2
    case cut = 3
}

/// The link from an ingest node to a given worker.
package struct IngestLink: Hashable, Sendable {
    /// The name of the ingest node.
    package let name: String
    package var state: LinkState

    package init(name: String, state: LinkState) {
        self.name = name
        self.state = state
    }
}

/// The leader's view of the data path, for one worker.
package struct DataPathOrder: Hashable, Sendable {
    /// The running ingest nodes whose datagrams the worker must receive, by incarnation. The states are those that they
    /// report.
    package var ingestNodes: [UInt64: IngestLink] = [:]
    /// Shards whose events the worker reports as their replica, because their primary lags or is gone, and the map
    /// cannot change.
    package var reportedShards = ShardSet()

    package init() {}
}

extension IngestLink: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(name)
        writer.write(state)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(name: try reader.value(), state: try reader.value())
        guard name.utf8.count <= ClusterLimits.nameBytesMax else { throw reader.fault(.badValue) }
    }
}

extension DataPathOrder: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ingestNodes)
        writer.write(reportedShards)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        ingestNodes = try reader.value()
        reportedShards = try reader.value()
        guard ingestNodes.count <= ClusterLimits.membersMax else { throw reader.fault(.badValue) }
    }
}
