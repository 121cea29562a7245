// Keeps the tables of a worker's agents current: asks a coordinator that speaks with the BGP neighbours, and gives the
// tables to the executors.

internal import BGP
internal import Bytes
package import ClusterRPC
package import Logging
internal import Membership
internal import Transport

package actor RouteFollower {
    private struct Copy {
        var table = RouteTable()
        var position: RoutePosition?
        var view: RouteView?
        /// Whether all of it is on its way, in place of what is here.
        var isAnew = false
    }

    private let node: WorkerNode
    private let coordinators: [PeerAddress]
    private let peers: PeerDialer
    private let logger: Logger
    private var outline = AgentRoutes.Outline()
    private var copies: [String: Copy] = [:]
    private var isChanged = false

    /// Between two questions, and before all coordinators are tried again.
    private static let pause = Duration.seconds(1), longPause = Duration.seconds(5)

    package init(_ node: WorkerNode, coordinators: [PeerAddress], peers: PeerDialer, logger: Logger) {
        self.node = node
        self.coordinators = coordinators
        self.peers = peers
        self.logger = logger
    }

    /// Follows while routes are wanted, until the task is cancelled.
    /// - Parameter wanted: whether they are, whenever that may have changed.
    package func run(while wanted: AsyncStream<Bool>) async {
        var following: Task<Void, Never>?
        for await isWanted in wanted where isWanted != (following != nil) {
            if isWanted {
                following = Task { await follow() }
            } else {
                following?.cancel()
                await following?.value
                following = nil
                await forget()
            }
        }
        following?.cancel()
        await following?.value
    }

    /// For each message of a response. Collecting the routes of a neighbour may take seconds.
    private static let deadline = Duration.seconds(30)

    /// Asks one coordinator as long as it speaks with BGP neighbours, and then the next one.
    private func follow() async {
        let clients = coordinators.map { peers.client(to: PeerTarget($0)) }
        while !Task.isCancelled {
            for client in clients where !Task.isCancelled {
                do throws(PeerError) {
                    let stream = try await client.open(ClusterPath.routes)
                    while try await ask(on: stream), !Task.isCancelled {
                        try? await Task.sleep(for: RouteFollower.pause)
                    }
                } catch {
                    logger.debug("Failed to fetch BGP routes", metadata: ["error": "\(error)"])
                }
            }
            try? await Task.sleep(for: RouteFollower.longPause)
        }
        for client in clients { await client.close() }
    }

    private func forget() async {
        outline = AgentRoutes.Outline()
        copies = [:]
        isChanged = true
        if let running = node.running { await deliver(to: running) }
    }

    /// - Returns: whether the coordinator speaks with neighbours.
    private func ask(on stream: MessageStream) async throws(PeerError) -> Bool {
        guard let running = node.running else { return true }
        let wanted = neededNeighbors(running)
        if copies.keys.contains(where: { !wanted.contains($0) }) { isChanged = true }
        copies = copies.filter { wanted.contains($0.key) }
        var known: [String: RouteRequestMessage.Known] = [:]
        for name in wanted { known[name] = .init(copies[name]?.position) }
        try await stream.send(RouteRequestMessage(known))
        while let answer: RouteResponse = try await stream.receive(within: RouteFollower.deadline) {
            switch answer {
            case .outline(nil): return false
            case .end:
                await deliver(to: running)
                return true
            default: take(answer)
            }
        }
        return false
    }

    /// Those whose routes this worker's agents need.
    private func neededNeighbors(_ running: RunningShards) -> Set<String> {
        let shards = running.fed
        let count = UInt64(running.pool.shardCount)
        return outline.sources.reduce(into: []) { names, source in
            guard
                source.agents.isEmpty || source.agents.contains(where: { shards.contains(Int($0.stableHash % count)) })
            else { return }
            names.formUnion([source.neighbor, source.neighbor6])
        }
    }

    private func take(_ answer: RouteResponse) {
        switch answer {
        case .outline(let new):
            if new != outline { isChanged = true }
            outline = new ?? outline
        case .begin(let name):
            copies[name, default: Copy()].isAnew = true
            copies[name]?.table.markStale()
        case .changes(let name, let changes):
            for change in changes { copies[name, default: Copy()].table.apply(change) }
        case .known(let name, let position):
            copies[name, default: Copy()].position = position
            guard copies[name]?.isAnew == true else { return }
            copies[name]?.isAnew = false
            for isIPv6 in [false, true] { _ = copies[name]?.table.removeStale(isIPv6: isIPv6) }
        case .end: break
        }
    }

    private func deliver(to running: RunningShards) async {
        for name in copies.keys where copies[name]?.table.isChanged == true {
            let view = copies[name]?.table.makeView()
            copies[name]?.view = view
            isChanged = true
        }
        guard isChanged else { return }
        isChanged = false
        await running.pool.setRoutes(
            outline.sources.isEmpty ? nil : AgentRoutes(outline, views: copies.compactMapValues(\.view)))
    }
}
