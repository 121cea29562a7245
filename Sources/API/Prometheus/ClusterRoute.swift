// Metrics of a cluster for Prometheus: the completeness of its answers, and the state of each member. A separate path, because
// a single process has no such metrics.

package import ClusterLeadership
internal import ClusterStore
package import HTTPRouter
internal import Membership
internal import Queries
internal import ServerAPI
internal import Transport

package enum ClusterRoute {
    package static func route(_ view: ClusterView) -> Route {
        Route(
            .get, "/prometheus/cluster/txt", needs: .read, group: "Prometheus", summary: "Scrape cluster health and membership",
            details:
                """
                The contents of `/cluster/json` as `sflow_cluster_…`, with the labels `name` and `role` for members, and this \
                coordinator's streams to and from other nodes as `sflow_cluster_stream…` (each node exposes its own at the same path on \
                its cluster port). `sflow_cluster_shards_missing` or `sflow_cluster_shards_warming` is above 0 while results are \
                partial: inhibit alerts on sums during that time.
                """,
            answer: .text(example: "sflow_cluster_shards_missing 0")
        ) { _ in
            var text = ClusterText()
            if let map = view.map { text.add(map, of: view) }
            // An acting leader accepts no changes, which the alert on a missing leader must report.
            if let status = view.snapshot, !view.mandate.isActing { text.add(status) }
            if let store = view.storeStatus, !view.mandate.isActing { text.add(store) }
            return .text(text.text + coordinatorText(view) + StreamRoute.text(view.counters.snapshot))
        }
    }
}

private struct ClusterText {
    private(set) var text = ""

    private typealias Member = ClusterSnapshot.Member

    mutating func add(_ map: ShardMap, of view: ClusterView) {
        add("epoch", "Version of the shard map.", Int64(clamping: map.epoch))
        add("shards", "Number of shards across which agents are distributed.", map.shardCount)
        add("replicas", "Configured number of replicas of each shard.", map.replicas)
        add("shards_missing", "Shards without a worker; results exclude their agents.", view.missingShardCount)
        add("shards_warming", "Shards that lost their state recently; results may lack their agents.", view.hosts.warmingCount)
        add("shards_lost", "Shards that lost their state because all their replicas failed.", map.owners.count { $0.lostIn > 0 })
        add("shards_overridden", "Shards moved from their hash placement to balance the load.", map.overrides.count)
        add("shards_moving", "Shards being transferred to another worker.", map.owners.count { $0.incoming != nil })
        add(
            "shards_unreplicated", "Shards without a complete replica on another machine, if the cluster has several.",
            view.unreplicatedShardCount)
    }

    mutating func add(_ status: ClusterSnapshot) {
        add("frozen", "1 while the shard map is frozen because too many workers failed at once.", status.isFrozen ? 1 : 0)
        add("shards_colocated", "Shards whose primary and replica are on one machine.", status.colocation.shardCount)
        add("shards_short", "Shards with a replica that missed datagrams because of load shedding.", status.shortShards)
        add("copies_mended_total", "Replicas rebuilt because they had missed datagrams.", status.copiesMended, "counter")
        add("definitions_version", "Version of the active definitions.", Int64(clamping: status.definitionsVersion))
        family("leader_info", "The current leader, in the name label.", "gauge")
        text += "sflow_cluster_leader_info{\(PrometheusText.labels([("name", status.leader)]))} 1\n"
        addMembers(status)
    }

    mutating func add(_ store: StoreStatus) {
        add("definitions_bytes", "Size of the flows, thresholds, groups, maps and topology as JSON.", store.definitionBytes)
        add("definitions_limit_bytes", "Limit for the size of these definitions.", StoreStatus.definitionBytesMax)
        add("store_maintenance_failing", "1 while garbage collection or compaction of the store fails.", store.isMaintenanceFailing ? 1 : 0)
        guard let usage = store.usage else { return }
        add("store_capacity_bytes", "Quota of etcd, or size of the store's file system.", usage.capacityBytes)
        add("store_free_bytes", "Free space in the store.", usage.freeBytes)
        add("store_reserved_bytes", "Free space below which new definitions are rejected, except for mitigations.", usage.reservedBytes)
    }

    private mutating func addMembers(_ status: ClusterSnapshot) {
        let members = status.members
        add("member_up", "1 while the member sends heartbeats and is operational.", of: members) { $0.state == .up ? 1 : 0 }
        add("member_silence_seconds", "Time since the last heartbeat.", of: members) { Double($0.silenceMilliseconds) / 1000 }
        add("member_datagrams_total", "Datagrams received by an ingest node or processed by a worker.", "counter", of: members) {
            Double($0.heartbeat.load.datagrams)
        }
        add("member_dropped_total", "Datagrams that could not be processed or forwarded.", "counter", of: members) {
            Double($0.heartbeat.load.dropped)
        }
        add(
            "member_thinned_total",
            "Datagrams skipped by downsampling for a lagging worker; the remaining ones are weighted to compensate.", "counter",
            of: members
        ) {
            Double($0.heartbeat.load.thinned)
        }
        add("member_queued", "Datagrams in the queue.", of: members) { Double($0.heartbeat.load.queued) }
        add("member_lag_seconds", "Age of the oldest queued datagram.", of: members) {
            Double($0.heartbeat.lagMilliseconds) / 1000
        }
        add(
            "member_clock_ahead_seconds", "Offset of an ingest node's clock from the leader's, if more than one second.",
            of: members.filter { $0.join.role == .ingest }
        ) {
            Double($0.aheadMilliseconds ?? 0) / 1000
        }
        let workers = members.filter { $0.join.role == .worker }
        add(
            "member_reports_lost_total", "Event and flow record reports dropped because no leader accepted them in time.", "counter",
            of: workers
        ) {
            Double($0.heartbeat.load.lostReports)
        }
        add("member_agents", "Agents tracked by a worker.", of: workers) { Double($0.heartbeat.load.agents) }
        let shares = Dictionary(
            status.map.workers.map { ($0.name, status.map.shards(of: $0)) }, uniquingKeysWith: { first, _ in first })
        add("member_primary_shards", "Shards for which a worker is the primary.", of: workers) {
            Double(shares[$0.join.name]?.primary.count ?? 0)
        }
        add("member_replica_shards", "Shards for which a worker is the replica.", of: workers) {
            Double(shares[$0.join.name]?.replica.count ?? 0)
        }
    }

    private mutating func add(_ name: String, _ help: String, _ value: some BinaryInteger, _ type: String = "gauge") {
        family(name, help, type)
        text += "sflow_cluster_\(name) \(value)\n"
    }

    private mutating func add(
        _ name: String, _ help: String, _ type: String = "gauge", of members: [Member], _ value: (Member) -> Double
    ) {
        guard !members.isEmpty else { return }
        family(name, help, type)
        for member in members {
            let labels = PrometheusText.labels([("name", member.join.name), ("role", member.join.role.name)])
            text += "sflow_cluster_\(name){\(labels)} \(value(member))\n"
        }
    }

    private mutating func family(_ name: String, _ help: String, _ type: String) {
        text += PrometheusText.family("sflow_cluster_\(name)", help: help, type: type)
    }
}
