// Assigns shards to workers. Only the leading coordinator makes maps; all others use the newest one that they have received.

package import Wire

package struct ShardMap: Hashable, Sendable {
    /// A worker process. After a restart it is a different one, even with the same name, because it has lost its state.
    package struct Worker: Hashable, Sendable {
        package let name: String
        /// Random number chosen when the process starts.
        package let incarnation: UInt64
        /// Address of its cluster port, `host:port`.
        package let address: String

        package init(name: String, incarnation: UInt64, address: String) {
            self.name = name
            self.incarnation = incarnation
            self.address = address
        }
    }

    /// The owners of one shard, as indices into `workers`.
    package struct Owners: Hashable, Sendable {
        /// Answers queries and reports events; nil when no worker has the shard.
        package var primary: Int?
        /// Receives the same datagrams, has the same state as the primary, and may replace it.
        package var replica: Int?
        /// Receives the same datagrams and is copying the primary's state, to replace one of the two.
        package var incoming: Int?
        /// Epoch in which `incoming`, or the last worker in that role, was assigned: it receives everything sent under maps
        /// from that epoch on.
        package var incomingSince: UInt64 = 0
        /// Epoch in which the shard's state was lost; 0 if never.
        package var lostIn: UInt64 = 0

        package init() {}

        /// All workers that receive the shard's datagrams; nil where a role is not filled.
        package var places: [Int?] { [primary, replica, incoming] }
    }

    /// Incremented with each map, across all leaders.
    package private(set) var epoch: UInt64
    /// Copies of each shard that are wanted, 1 or 2.
    package internal(set) var replicas: Int
    package var workers: [Worker]
    package var owners: [Owners]
    /// Exceptions to the placement by hashing, to balance the load: names of workers by shard.
    package var overrides: [Int: String] = [:]

    /// - Parameter shardCount: at least 1.
    package init(epoch: UInt64 = 0, shardCount: Int, replicas: Int, workers: [Worker] = []) {
        self.epoch = epoch
        self.replicas = replicas
        self.workers = workers
        owners = Array(repeating: Owners(), count: shardCount)
    }

    package var shardCount: Int { owners.count }

    /// - Parameter known: an epoch that some member knows; the new one is higher.
    mutating func advanceEpoch(beyond known: UInt64) { epoch = max(epoch, known) + 1 }

    /// Each worker with the shards that it answers for; workers without any are left out.
    package var primaries: [(worker: Worker, shards: ShardSet)] { grouped(\.primary) }

    /// Whether any shard is being copied to a worker.
    package var hasHandovers: Bool { owners.contains { $0.incoming != nil } }

    /// Shards without an owner.
    package var orphans: ShardSet { ShardSet(owners.indices.filter { owners[$0].primary == nil }) }

    /// For the given shards, the replicas that can answer instead of the primaries.
    package func replicas(of shards: ShardSet) -> [(worker: Worker, shards: ShardSet)] {
        var wanted = self
        for shard in owners.indices where !shards.contains(shard) { wanted.owners[shard].replica = nil }
        return wanted.grouped(\.replica)
    }

    package func place(of worker: Worker) -> Int? { workers.firstIndex(of: worker) }

    /// Whom a shard's reports are expected from; nil when no worker has the shard.
    package func primary(of shard: Int) -> Worker? { owners[shard].primary.map { workers[$0] } }

    /// Whether the worker is the primary of any shard.
    package func hasPrimaries(_ worker: Worker) -> Bool {
        guard let place = place(of: worker) else { return false }
        return owners.contains { $0.primary == place }
    }

    /// Whether the worker is the primary or the replica of any shard.
    func hasCompleteShards(_ worker: Worker) -> Bool {
        guard let place = place(of: worker) else { return false }
        return owners.contains { $0.primary == place || $0.replica == place }
    }

    /// Whether the worker receives datagrams of any shard.
    package func hasShards(_ worker: Worker) -> Bool {
        guard let place = place(of: worker) else { return false }
        return owners.contains { $0.places.contains(place) }
    }

    /// The shards of a worker by role.
    package func shards(of worker: Worker) -> (primary: ShardSet, replica: ShardSet, incoming: ShardSet) {
        guard let place = place(of: worker) else { return (ShardSet(), ShardSet(), ShardSet()) }
        return (
            ShardSet(owners.indices.filter { owners[$0].primary == place }),
            ShardSet(owners.indices.filter { owners[$0].replica == place }),
            ShardSet(owners.indices.filter { owners[$0].incoming == place })
        )
    }

    /// Number of complete copies in the previous map that this map has made again.
    func countDemoted(from old: ShardMap) -> Int {
        owners.indices.count { shard in
            guard owners[shard].incomingSince == epoch, old.owners.indices.contains(shard),
                let worker = owners[shard].incoming.map({ workers[$0] })
            else { return false }
            return [old.owners[shard].primary, old.owners[shard].replica].contains { $0.map { old.workers[$0] == worker } ?? false }
        }
    }

    private func grouped(_ owner: KeyPath<Owners, Int?>) -> [(worker: Worker, shards: ShardSet)] {
        var sets = Array(repeating: ShardSet(), count: workers.count)
        for (shard, owners) in owners.enumerated() {
            if let place = owners[keyPath: owner] { sets[place].insert(shard) }
        }
        return workers.indices.filter { !sets[$0].isEmpty }.map { (workers[$0], sets[$0]) }
    }
}

extension ShardMap.Worker: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(name)
        writer.write(incarnation)
        writer.write(address)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(name: try reader.value(), incarnation: try reader.value(), address: try reader.value())
    }
}

extension ShardMap.Owners: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(primary)
        writer.write(replica)
        writer.write(incoming)
        writer.write(incomingSince)
        writer.write(lostIn)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        primary = try reader.value()
        replica = try reader.value()
        incoming = try reader.value()
        incomingSince = try reader.value()
        lostIn = try reader.value()
    }
}

extension ShardMap: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(epoch)
        writer.write(replicas)
        writer.write(workers)
        writer.write(owners)
        writer.write(overrides)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        epoch = try reader.value()
        replicas = try reader.value()
        workers = try reader.value()
        owners = try reader.value()
        overrides = try reader.value()
        let places = workers.indices
        let isSound = owners.allSatisfy { owners in
            owners.places.allSatisfy { $0.map(places.contains) ?? true }
        }
        guard isSound, overrides.keys.allSatisfy(owners.indices.contains), (1...2).contains(replicas),
            (1...ClusterLimits.shardsMax).contains(owners.count),
            workers.count <= ClusterLimits.workersMax, epoch < UInt64(Int64.max) / 2
        else { throw reader.fault(.badValue) }
    }
}
