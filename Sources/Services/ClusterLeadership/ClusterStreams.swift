// The streams that a coordinator serves on its cluster port. Only the leader admits members; the others refer to it.

internal import ClusterRPC
internal import Membership
package import Transport

package struct ClusterStreams: StreamAcceptor {
    private let node: @Sendable () -> CoordinatorNode?
    /// Answers a forwarded public request on this coordinator, without forwarding it again. The stream's header fields name the caller.
    private let respond: @Sendable (HTTPRequest, MessageStream) async -> HTTPResponse
    /// Sends the workloads to a worker.
    package var replicateWorkloads: @Sendable (MessageStream) async throws -> Void = { _ in }
    package var replicateLabels: @Sendable (MessageStream) async throws -> Void = { _ in }

    package init(
        node: @escaping @Sendable () -> CoordinatorNode?, respond: @escaping @Sendable (HTTPRequest, MessageStream) async -> HTTPResponse
    ) {
        self.node = node
        self.respond = respond
    }

    package func accepts(path: String) -> Bool {
        [
            ClusterPath.member, ClusterPath.forward, ClusterPath.events, ClusterPath.time, ClusterPath.workloads, ClusterPath.labels,
            ClusterPath.admission, LossReport.path, FollowerWarnings.path, OtherLeaderNotice.path, StandbyUpdate.path,
            IsolationCheck.path,
        ].contains(
            path)
    }

    package func serve(_ stream: MessageStream) async throws {
        guard let node = node() else { throw StreamRefusal(status: 503, message: "this coordinator is still starting") }
        if stream.path == OtherLeaderNotice.path { return await node.noteOtherLeader(at: OtherLeaderNotice.receive(stream)) }
        if stream.path == ClusterPath.member { await node.noteJoinRequest(of: try stream.peer) }
        let needsLease = [ClusterPath.events, LossReport.path].contains(stream.path)
        guard let leader = needsLease ? await node.leader : await node.monitoringLeader else {
            if await node.storelessStandby != nil { stream.addResponseHeaders([ProbeResult.storeLossField: "true"]) }
            throw referral(to: await node.confirmedLeader, on: stream)
        }
        if stream.path == StandbyUpdate.path { return try await node.serveStandby(on: stream, as: leader) }
        if stream.path == IsolationCheck.path {
            stream.accept()
            return await node.noteReferral(to: leader)
        }
        if stream.path == ClusterPath.admission {
            if let reason = await leader.identity.admit(try stream.peer) { throw StreamRefusal(status: 403, message: reason) }
            return stream.accept()
        }
        if stream.path == ClusterPath.time { return LeaderTime.tell(stream) }
        if stream.path == ClusterPath.workloads { return try await replicateWorkloads(stream) }
        if stream.path == ClusterPath.labels { return try await replicateLabels(stream) }
        if stream.path == LossReport.path { return try await LossReport.receive(stream, into: leader.sequencer) }
        if stream.path == FollowerWarnings.path { return try await node.view.followerWarnings.receive(stream) }
        if stream.path == ClusterPath.events {
            return await node.roster.withFollower(try stream.peer.incarnation) { await leader.sequencer.serve(stream) }
        }
        guard stream.path == ClusterPath.forward else {
            let member = try stream.peer
            defer { Task { await node.noteDeparture(of: member) } }
            return try await leader.serve(stream)
        }
        guard let forwarded: ForwardedRequest = try await stream.receive() else { return }
        guard node.mandate.mayWrite || LeaderForwarding.isMonitoring(forwarded.request.path, method: forwarded.request.method) else {
            throw referral(to: nil, on: stream)
        }
        let response = try await stream.sendingKeepalives { await respond(forwarded.request, stream) }
        if stream.headers[ForwardedDownload.field] != nil { return try await ForwardedDownload.send(response, on: stream) }
        let message = try await stream.sendingKeepalives {
            try await ForwardedResponse(response, definitionsVersion: node.definitionsVersion)
        }
        try await stream.send(message, compress: true)
    }

    private func referral(to leader: PeerTarget?, on stream: MessageStream) -> StreamRefusal {
        guard let leader else { return StreamRefusal(status: 503, message: "no coordinator is currently the leader") }
        if let incarnation = leader.incarnation { stream.addResponseHeaders([ClusterPath.leaderField: "\(incarnation)"]) }
        return StreamRefusal(status: ClusterPath.notLeadingStatus, message: "\(ClusterPath.leaderPrefix)\(leader.address)")
    }
}
