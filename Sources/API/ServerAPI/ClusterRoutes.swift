// The route /cluster/json, for coordinators and for a single process, which is its own only member and has all shards.

internal import APISupport
package import ClusterLeadership
package import HTTPRouter
internal import Ingest
internal import JSON
internal import Membership
internal import Queries
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine
internal import Synchronization
internal import TrafficQueries
package import Transport

package enum ClusterRoutes {
    package static func federated(_ view: ClusterView, indent: Int) -> Route {
        Route(
            .get, "/cluster/json", needs: .read, group: "Server", summary: "Get cluster members, shards and transfers",
            details:
                """
                Weir extension. `epoch` is the version of the shard map. `shardMap` has one row per shard with its primary and its \
                replica, if assigned. `handovers` are shard transfers from a primary to another worker, which takes over once it has \
                received all of them. `lostShards` have lost their state at some point, most recently in `lossEpoch`; `warmingShards` \
                lost it recently. `shortShards` have a replica that missed datagrams because an ingest node shed load for \
                only one worker; after five seconds without load shedding that replica is rebuilt from the other one and counted in \
                `copiesMended`. A member's `state` is `up`, `late` (missed heartbeats), `draining` or `gone`. `frozen` means that too \
                many workers failed at once and shard ownership is on hold. For an ingest node, `load.thinned` counts datagrams skipped \
                by downsampling for a lagging worker (the remaining ones are weighted to compensate) and `load.dropped` counts datagrams \
                lost. `lagMs` is the age of the oldest queued datagram: at an ingest node until the workers have processed it, at a \
                worker since it arrived there. `watermarkMs` is the time up to which everything that an ingest node received has been \
                processed. `faultyLinks` lead from a running ingest node to a worker or the leader, and are `cut` or `slow`. Results \
                may lack the datagrams of `missingIngestNodes`. `coordinators` are `up`, `gone`, or `unknown` until the leader knows. \
                `store` is the cluster store as the leader sees it, and `refusedNodes` are the nodes of other clusters or protocols that \
                it has refused. `unreplicatedShards` lack their replica. `colocatedShards` have it on the `machine` of their \
                primary, and count as unreplicated too, unless all nodes run on that machine. Without a leader the status is 503, and \
                the member `cluster` beside `error` has what this coordinator knows, with the cause in `noLeader`.
                """,
            answer: .json(schema: ClusterStatus.schema)
        ) { _ in
            return .json(indent: indent, ClusterStatus(view).write)
        }
    }

    /// The status 503 of a route that needs the leader. That of `/cluster/json` also has what this coordinator knows.
    package static func leaderless(_ view: ClusterView, route: String, _ absence: LeaderAbsence) -> HTTPResponse {
        let problem = HTTPProblem(503, absence.errorMessage, code: .noLeader)
        guard route == "/cluster/json" else { return problem.response }
        let known = ClusterOverview(view: view).json(without: absence)
        return problem.response { json in json.member("cluster") { $0.value(known) } }
    }

    /// - Parameters:
    ///   - shards: number of shards of the process.
    ///   - definitionsVersion: version of the active definitions.
    package static func single(
        _ statistics: ServerStatistics, shards: Int, indent: Int, definitionsVersion: @escaping @Sendable () async -> UInt64
    ) -> Route {
        let rates = Rates()
        return Route(
            .get, "/cluster/json", needs: .read, group: "Server", summary: "Get cluster members, shards and transfers",
            details:
                """
                Weir extension. A single process (`role` is `serve`) is the only member. `shardMap` has one row per shard with its \
                primary and its replica. `load` is averaged over at least the last second.
                """,
            answer: .json(schema: ClusterStatus.schema)
        ) { request in
            let books = try await statistics.traffic.queries(for: request).gather(ShardStatisticsQuery(), at: statistics.traffic.now)
            let ingest = statistics.ingest()
            let counters = books.counters
            let samples = counters.flowSamples + counters.counterSamples + counters.notifications + counters.namedSamples
            let rate = rates.update(datagrams: ingest.datagramsReceived, samples: samples)
            var member = ClusterStatus.Member(name: "serve", role: "serve", version: statistics.version)
            member.primaryShards = shards
            member.load = ClusterStatus.Load(
                datagramsPerSecond: rate.datagrams, samplesPerSecond: rate.samples, agents: books.agentCount,
                queued: ingest.datagramsReceived >= counters.datagrams ? ingest.datagramsReceived - counters.datagrams : 0,
                dropped: ingest.droppedByKernel, datagrams: ingest.datagramsReceived)
            let status = ClusterStatus(
                role: "serve", name: "serve", leader: "serve", definitionsVersion: await definitionsVersion(),
                members: [member], shardMap: Array(repeating: ["serve"], count: shards))
            return .json(indent: indent, status.write)
        }
    }
}

/// Computes rates from counters over the time between two requests, at least a second.
private final class Rates: Sendable {
    private struct State {
        var time = ContinuousClock.now
        var datagrams: UInt64 = 0, samples: UInt64 = 0
        var rate = (datagrams: 0.0, samples: 0.0)
    }
    private let state = Mutex(State())

    func update(datagrams: UInt64, samples: UInt64) -> (datagrams: Double, samples: Double) {
        state.withLock { state in
            let now = ContinuousClock.now
            let seconds = (now - state.time) / .seconds(1)
            guard seconds >= 1 else { return state.rate }
            state.rate = (
                Double(datagrams - min(datagrams, state.datagrams)) / seconds,
                Double(samples - min(samples, state.samples)) / seconds
            )
            (state.time, state.datagrams, state.samples) = (now, datagrams, samples)
            return state.rate
        }
    }
}
