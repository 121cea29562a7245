// A worker or ingest node of `Simulation`, and the data path between them. A worker's copy of a shard has no contents:
// it only records whether it has received everything.

import Membership

struct SimulatedMember {
    enum Copy: Equatable {
        case absent
        case incoming(since: UInt64, isFilled: Bool)
        case complete
        /// An ingest node has followed a map that gives the shard to others.
        case stale
    }

    /// One end of the link between an ingest node and a worker.
    struct Peer {
        let name: String
        var lastDelivery: Int64

        func state(now: Int64) -> LinkState { now - lastDelivery < 2 * Simulation.second ? .current : .cut }
    }

    let name: String
    let role: MemberRole
    let location: Location
    var incarnation: UInt64 = 0
    var isRunning = false, isDraining = false
    /// The stream to the leader; nil if there is none.
    var stream: UInt64?
    var nextAttempt: Int64 = 0, nextBeat: Int64 = 0
    private(set) var map: ShardMap?
    var settledEpoch: UInt64 = 0
    var copies = [Copy](repeating: .absent, count: Simulation.shardCount)
    /// By incarnation.
    var peers: [UInt64: Peer] = [:]

    init(name: String, role: MemberRole, location: Location) {
        (self.name, self.role, self.location) = (name, role, location)
    }

    var epoch: UInt64 { map?.epoch ?? 0 }

    func place(in map: ShardMap) -> Int? { map.workers.firstIndex { $0.incarnation == incarnation } }

    var join: Join {
        var join = Join(role: role, name: name, incarnation: incarnation, port: 1, epoch: epoch, version: "")
        (join.location, join.map) = (location, map)
        return join
    }

    func heartbeat(now: Int64) -> Heartbeat {
        var heartbeat = Heartbeat()
        (heartbeat.epoch, heartbeat.isDraining) = (epoch, isDraining)
        if role == .ingest {
            heartbeat.settledEpoch = settledEpoch
            heartbeat.workerLinks = peers.mapValues { $0.state(now: now) }
        } else {
            heartbeat.filled = ShardSet(
                copies.indices.filter { if case .incoming(_, true) = copies[$0] { true } else { false } })
            heartbeat.ingestLinks = peers.mapValues { IngestLink(name: $0.name, state: $0.state(now: now)) }
        }
        return heartbeat
    }

    func connectedIngestNodes(now: Int64) -> ConnectedIngestNodes {
        role == .worker ? peers.filter { $0.value.state(now: now) == .current }.mapValues(\.name) : [:]
    }

    mutating func adopt(_ map: ShardMap, now: Int64) {
        (self.map, nextBeat) = (map, now)
        guard role == .worker else {
            let links = map.workers.map {
                ($0.incarnation, peers[$0.incarnation] ?? Peer(name: $0.name, lastDelivery: .min / 2))
            }
            peers = Dictionary(uniqueKeysWithValues: links)
            return
        }
        let place: Int = place(in: map) ?? -1
        for (shard, owners) in map.owners.enumerated() {
            if owners.primary == place || owners.replica == place {
                copies[shard] = .complete
            } else if owners.incoming != place {
                copies[shard] = .absent
            } else if copies[shard] != .incoming(since: owners.incomingSince, isFilled: true) {
                copies[shard] = .incoming(since: owners.incomingSince, isFilled: false)
            }
        }
    }
}

extension Simulation {
    func process(of worker: ShardMap.Worker) -> Int? {
        workers.first { nodes[$0].incarnation == worker.incarnation && nodes[$0].isRunning }
    }

    /// The ingest nodes that send datagrams.
    var senders: [Int] { ingests.filter { nodes[$0].isRunning && nodes[$0].map != nil } }

    /// Datagrams for a worker that is cut off wait in a queue, so its copies only lag.
    mutating func forwardDatagrams(from ingest: Int) {
        guard let map = nodes[ingest].map else { return }
        var deliveries = 0
        for worker in workers where nodes[worker].isRunning {
            let place: Int? = nodes[worker].place(in: map)
            if place != nil, connects(ingest, worker) {
                deliveries += 1
                nodes[ingest].peers[nodes[worker].incarnation]?.lastDelivery = now
                noteDelivery(from: ingest, to: worker)
            }
            guard map.epoch > nodes[worker].epoch else { continue }
            for shard in map.owners.indices where nodes[worker].copies[shard] == .complete {
                if !map.owners[shard].places.contains(place ?? -1) { nodes[worker].copies[shard] = .stale }
            }
        }
        if deliveries == map.workers.count { nodes[ingest].settledEpoch = map.epoch }
    }

    private mutating func noteDelivery(from ingest: Int, to worker: Int) {
        let (name, incarnation) = (nodes[ingest].name, nodes[ingest].incarnation)
        if nodes[worker].peers[incarnation] == nil {
            nodes[worker].peers = nodes[worker].peers.filter { $0.value.name != name }
        }
        nodes[worker].peers[incarnation] = SimulatedMember.Peer(name: name, lastDelivery: now)
    }

    mutating func fetchShards(for worker: Int) {
        guard let map = nodes[worker].map else { return }
        for shard in map.owners.indices {
            guard case .incoming(let since, false) = nodes[worker].copies[shard], since <= nodes[worker].settledEpoch,
                let source = map.primary(of: shard).flatMap(process), nodes[source].epoch >= since,
                connects(worker, source),
                nodes[source].copies[shard] == .complete, senders.allSatisfy({ connects($0, worker) }), chance(2)
            else { continue }
            nodes[worker].copies[shard] = .incoming(since: since, isFilled: true)
        }
    }
}
