// From where a query reads the history: from this process, from workers, or through them from archives.

/// A process that records history.
package protocol HistoryNode: Sendable {
    /// nil for this process.
    var nodeName: String? { get }
    /// Whether it has left the cluster, and is about to stop.
    var isDeparting: Bool { get }

    /// - Throws: ``HistoryError``, or `HostUnavailable`.
    func respond<Request: HistoryRequest>(to request: Request, as queryClass: QueryClass) async throws
        -> Request.Response
}

extension HistoryNode {
    package var nodeName: String? { nil }
    package var isDeparting: Bool { false }
}

/// A process that records no history.
package struct DisabledHistory: HistoryNode {
    package init() {}

    package func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws
        -> Request.Response
    {
        throw HistoryError.disabled
    }
}

/// A node or an archive, as one query reads it.
package protocol HistorySource: Sendable {
    /// nil for this process, and for an archive.
    var nodeName: String? { get }
    var isDeparting: Bool { get }

    /// - Throws: ``HistoryError``, or `HostUnavailable`.
    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response
}

extension HistorySource {
    package var nodeName: String? { nil }
    package var isDeparting: Bool { false }
}

struct NodeSource: HistorySource {
    let node: any HistoryNode
    let queryClass: QueryClass

    var nodeName: String? { node.nodeName }
    var isDeparting: Bool { node.isDeparting }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        try await node.respond(to: request, as: queryClass)
    }
}
