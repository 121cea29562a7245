// Gives workers the routes that this coordinator has from BGP neighbours, on streams beside those of the cluster.

internal import BGP
package import BGPSpeaker
internal import Bytes
internal import ClusterRPC
package import Transport

package struct RouteStreams: StreamAcceptor {
    /// nil when BGP is off: then there are no routes.
    private let speaker: Speaker?
    private let others: any StreamAcceptor

    /// Routes in one message.
    private static let changesMax = 2_000

    package init(_ speaker: Speaker?, beside others: any StreamAcceptor) {
        (self.speaker, self.others) = (speaker, others)
    }

    package func accepts(path: String) -> Bool { path == ClusterPath.routes || others.accepts(path: path) }

    package func serve(_ stream: MessageStream) async throws {
        guard stream.path == ClusterPath.routes else { return try await others.serve(stream) }
        stream.accept()
        while let question: RouteRequestMessage = try await stream.receive() {
            try await stream.send(RouteResponse.outline(await speaker?.outline))
            for (name, known) in question.neighbors.ordered(by: { $0.key < $1.key }) {
                switch await speaker?.news(of: name, since: known.position) {
                case .changes(let changes, let position)?:
                    for first in stride(from: 0, to: changes.count, by: RouteStreams.changesMax) {
                        let part = Array(changes[first..<min(first + RouteStreams.changesMax, changes.count)])
                        try await stream.send(RouteResponse.changes(name, part), compress: true)
                    }
                    try await stream.send(RouteResponse.known(name, position))
                case .table(let view, let position)?:
                    try await stream.send(RouteResponse.begin(name))
                    try await view.forEachPart(of: RouteStreams.changesMax) { changes in
                        try await stream.send(RouteResponse.changes(name, changes), compress: true)
                    }
                    try await stream.send(RouteResponse.known(name, position))
                case nil: break
                }
            }
            try await stream.send(RouteResponse.end)
        }
    }
}
