// The contents of /cluster/json: members, owners of shards, and moves. The same format for a coordinator and for a single
// process, so that pages and scripts need not distinguish them.

internal import APISupport
internal import HTTPRouter
internal import JSON

package struct ClusterStatus: Sendable {
    package struct Load: Sendable {
        /// Rates over the last second or longer.
        package var datagramsPerSecond = 0.0, samplesPerSecond = 0.0
        package var agents = 0
        /// Numbers of datagrams; `datagrams` is the total since the start.
        package var queued: UInt64 = 0, dropped: UInt64 = 0, thinned: UInt64 = 0, datagrams: UInt64 = 0
        /// Malformed messages from other nodes.
        package var refusedMessages: UInt64 = 0
        /// Queries that were refused because they used an older shard map.
        package var olderQuestions: UInt64 = 0
        /// Reports of events and flow records that were dropped because nobody took them in time.
        package var lostReports: UInt64 = 0
    }

    package struct Member: Sendable {
        package var name: String
        /// `serve`, `coordinator`, `worker` or `ingest`.
        package var role: String
        /// Empty when the member has no cluster port.
        package var address = ""
        package var version: String
        /// nil in a single process, and for a zone that is not set.
        package var machine: String?, zone: String?
        /// How far the time of its datagrams is ahead of the leader's; nil when they agree.
        package var aheadMilliseconds: Int?
        /// `up`, `late`, `draining` or `gone`.
        package var state = "up"
        package var lastSeenMilliseconds = 0
        package var primaryShards = 0, replicaShards = 0, incomingShards = 0
        package var load = Load()
        /// Age of the oldest waiting datagram; nil when unknown.
        package var lagMilliseconds: Int?
        /// Workers have processed everything that arrived at this ingest node before this time. Milliseconds since the Unix
        /// epoch, by the clock of the datagrams.
        package var watermarkMilliseconds: Int64?
        package var epoch = 0
        package var definitionsVersion: UInt64 = 0
        /// The latest error; nil when there is none.
        package var error: String?
    }

    /// Shards that move from their primary to another worker.
    package struct Handover: Sendable {
        package var from: String, to: String
        package var shards: Int
        /// Epoch of the map in which the first of them started to move.
        package var sinceEpoch: UInt64
    }

    /// A link from a running ingest node to a worker or the leader.
    struct FaultyLink: Sendable {
        let from: String, to: String
        let isCut: Bool
    }

    /// Role of the answering process, `serve` or `coordinator`.
    package var role: String
    package var name: String
    package var leader: String
    package var epoch = 0
    package var replicas = 1
    /// Number of shards that no answer includes: they have no owner, or their owner is gone.
    package var missingShards = 0
    package var warmingShards = 0
    /// See `ClusterView.unreplicatedShardCount`.
    package var unreplicatedShards = 0
    /// Number of shards whose primary and replica are on one machine.
    package var colocatedShards = 0
    /// Number of shards that have ever lost their state.
    package var lostShards = 0
    /// Epoch of the newest map by which shards lost their state; 0 when none did.
    package var lossEpoch: UInt64 = 0
    package var isFrozen = false
    /// While frozen: names of the workers that are missing, and the time until the others take over.
    package var awaitedWorkers: [String] = [], awaitedSeconds: Int?
    /// Number of shards with an incomplete copy, because datagrams were left out for a slow worker; and number of copies that
    /// were made again for that reason.
    package var shortShards = 0, copiesMended = 0
    package var definitionsVersion: UInt64
    package var members: [Member]
    package var handovers: [Handover] = []
    /// For each shard the names of its primary and its replicas.
    package var shardMap: [[String]]
    /// nil for a single process.
    var overview: ClusterOverview?
    var faultyLinks: [FaultyLink] = []
    /// The ingest nodes whose datagrams results may lack.
    var missingIngestNodes: [String] = []

    func write(_ json: inout JSONWriter) {
        json.object { json in
            json.member("role", role)
            json.member("name", name)
            json.member("leader", leader)
            json.member("epoch", epoch)
            json.member("shards", shardMap.count)
            json.member("replicas", replicas)
            json.member("missingShards", missingShards)
            json.member("warmingShards", warmingShards)
            json.member("unreplicatedShards", unreplicatedShards)
            json.member("colocatedShards", colocatedShards)
            json.member("lostShards", lostShards)
            json.member("lossEpoch", lossEpoch)
            json.member("shortShards", shortShards)
            json.member("copiesMended", copiesMended)
            json.member("frozen", isFrozen)
            json.member("awaitedWorkers") { $0.array { json in for name in awaitedWorkers { json.element { $0.string(name) } } } }
            if let awaitedSeconds { json.member("awaitedSeconds", awaitedSeconds) }
            json.member("definitionsVersion", definitionsVersion)
            for (name, value) in overview?.members ?? [] { json.member(name) { $0.value(value) } }
            json.member("members") { $0.array { json in for member in members { json.element(member.write) } } }
            json.member("handovers") { $0.array { json in for handover in handovers { json.element(handover.write) } } }
            json.member("faultyLinks") { $0.array { json in for link in faultyLinks { json.element(link.write) } } }
            json.member("missingIngestNodes") { $0.array { json in for name in missingIngestNodes { json.element { $0.string(name) } } } }
            json.member("shardMap") { json in
                json.array { json in
                    for owners in shardMap {
                        json.element { $0.array { json in for owner in owners { json.element { $0.string(owner) } } } }
                    }
                }
            }
        }
    }

    static let schema = """
        {"type":"object","required":["role","name","shards","missingShards","members","handovers","shardMap"],"properties":{\
        "role":{"type":"string"},"name":{"type":"string"},"leader":{"type":"string"},"epoch":{"type":"integer"},\
        "shards":{"type":"integer"},"replicas":{"type":"integer"},"missingShards":{"type":"integer"},\
        "warmingShards":{"type":"integer"},"lostShards":{"type":"integer"},"lossEpoch":{"type":"integer"},"shortShards":{"type":"integer"},"copiesMended":{"type":"integer"},"frozen":{"type":"boolean"},\
        "awaitedWorkers":{"type":"array","items":{"type":"string"}},"awaitedSeconds":{"type":"integer"},"definitionsVersion":{"type":"integer"},\
        "unreplicatedShards":{"type":"integer"},"colocatedShards":{"type":"integer"},\(ClusterOverview.schemaProperties),\
        "members":{"type":"array","items":{"type":"object","required":["name","role","state"]}},\
        "handovers":{"type":"array","items":{"type":"object","required":["from","to","shards"]}},\
        "faultyLinks":{"type":"array","items":{"type":"object","required":["from","to","state"]}},\
        "missingIngestNodes":{"type":"array","items":{"type":"string"}},\
        "shardMap":{"type":"array","items":{"type":"array","items":{"type":"string"}}}}}
        """
}

extension ClusterStatus.Member {
    func write(_ json: inout JSONWriter) {
        json.object { json in
            json.member("name", name)
            json.member("role", role)
            json.member("address", address)
            json.member("version", version)
            if let machine { json.member("machine", machine) }
            if let zone { json.member("zone", zone) }
            if let aheadMilliseconds { json.member("aheadMs", aheadMilliseconds) }
            json.member("state", state)
            json.member("lastSeenMs", lastSeenMilliseconds)
            json.member("primaryShards", primaryShards)
            json.member("replicaShards", replicaShards)
            json.member("incomingShards", incomingShards)
            json.member("load") { json in
                json.object { json in
                    json.member("datagramsPerSecond", load.datagramsPerSecond)
                    json.member("samplesPerSecond", load.samplesPerSecond)
                    json.member("agents", load.agents)
                    json.member("queued", load.queued)
                    json.member("dropped", load.dropped)
                    json.member("thinned", load.thinned)
                    json.member("datagrams", load.datagrams)
                    json.member("refusedMessages", load.refusedMessages)
                    json.member("olderQuestions", load.olderQuestions)
                    json.member("lostReports", load.lostReports)
                }
            }
            if let lagMilliseconds { json.member("lagMs", lagMilliseconds) }
            if let watermarkMilliseconds { json.member("watermarkMs", watermarkMilliseconds) }
            json.member("epoch", epoch)
            json.member("definitionsVersion", definitionsVersion)
            if let error { json.member("error", error) }
        }
    }
}

extension ClusterStatus.FaultyLink {
    fileprivate func write(_ json: inout JSONWriter) {
        json.object { json in
            json.member("from", from)
            json.member("to", to)
            json.member("state", isCut ? "cut" : "slow")
        }
    }
}

extension ClusterStatus.Handover {
    fileprivate func write(_ json: inout JSONWriter) {
        json.object { json in
            json.member("from", from)
            json.member("to", to)
            json.member("shards", shards)
            json.member("sinceEpoch", Int(clamping: sinceEpoch))
        }
    }
}
