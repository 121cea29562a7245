// Computes the next map: the owners of each shard after workers that are gone have been removed, arrived copies have been
// accepted, and new copies have been started where they are needed.

internal import Bytes

struct MapPlan {
    /// Everything that the next map depends on.
    struct Inputs: Hashable {
        var map: ShardMap
        /// The newest epoch that any member has reported; higher than the map's if the store has lost maps.
        var epochKnown: UInt64
        /// The map's overrides, or new ones.
        var overrides: [Int: String]
        /// False while workers may still join a new leader. The placement is provisional until then.
        var areLocationsKnown = true
        /// Workers that can own shards; the following arrays have the same order.
        var present: [ShardMap.Worker] = []
        var isDraining: [Bool] = []
        /// For each worker, shards that have arrived there, with the epoch of the map by which they were coming.
        var filled: [Filled] = []
        /// Shards whose copies differ, and for each worker the shards whose data it received incompletely.
        var uneven = ShardSet(), lacking: [ShardSet] = []
        /// For each worker, the shards for which the other owner is the better primary, whatever the placement prefers.
        var unfit: [ShardSet] = []

        struct Filled: Hashable {
            var epoch: UInt64 = 0
            var shards = ShardSet()
        }
    }

    private let inputs: Inputs
    private var old: ShardMap { inputs.map }
    private var map: ShardMap
    /// For each shard the indices of the workers that should have it, the primary's first. Empty when no worker can have any.
    private let wanted: [[Int]]
    /// New indices of the old map's workers; nil for those that are gone.
    private let places: [Int?]

    init(_ inputs: Inputs, wanted placement: Placement) {
        self.inputs = inputs
        map = inputs.map
        map.workers = inputs.present
        let placeOfName = Dictionary(inputs.present.enumerated().map { ($1.name, $0) }, uniquingKeysWith: { first, _ in first })
        map.overrides = inputs.overrides.filter { name in placeOfName[name.value].map { !inputs.isDraining[$0] } ?? false }
        wanted = map.owners.indices.map { [overrides = map.overrides] shard in
            placement.names(for: shard, override: overrides[shard]).compactMap { placeOfName[$0] }
        }
        let placeOfWorker = Dictionary(inputs.present.enumerated().map { ($1, $0) }, uniquingKeysWith: { first, _ in first })
        places = inputs.map.workers.map { placeOfWorker[$0] }
    }

    private var epoch: UInt64 { max(old.epoch, inputs.epochKnown) + 1 }

    /// The next map; nil when nothing should change.
    mutating func next() -> ShardMap? {
        for shard in map.owners.indices { map.owners[shard] = owners(of: shard) }
        mend()
        bringIn()
        guard map != old || inputs.epochKnown > old.epoch else { return nil }
        map.advanceEpoch(beyond: inputs.epochKnown)
        return map
    }

    /// The owners of a shard among the workers that have its state.
    private func owners(of shard: Int) -> ShardMap.Owners {
        var owners = old.owners[shard]
        owners.primary = owners.primary.flatMap { places[$0] }
        owners.replica = owners.replica.flatMap { places[$0] }
        owners.incoming = owners.incoming.flatMap { places[$0] }
        var holders = [owners.primary, owners.replica].compactMap(\.self)
        if let incoming = owners.incoming {
            if isFilled(shard, incoming, since: owners.incomingSince) {
                holders.append(incoming)
                owners.incoming = nil
            } else if inputs.areLocationsKnown, !wanted[shard].contains(incoming) {
                owners.incoming = nil
            }
        }
        if holders.isEmpty { holders = beginAnew(shard, &owners) }
        // Keep the order of complete copies unless the placement prefers another.
        holders = holders.enumerated()
            .ordered { (rank($0.element, shard), $0.offset) < (rank($1.element, shard), $1.offset) }
            .map(\.element)
        owners.primary = holders.first
        owners.replica = old.replicas > 1 ? holders.dropFirst().first : nil
        if let primary = owners.primary, let replica = owners.replica, inputs.unfit[primary].contains(shard) {
            (owners.primary, owners.replica) = (replica, primary)
        }
        if let replica = owners.replica, inputs.isDraining[replica], wanted[shard].allSatisfy(holders.contains) { owners.replica = nil }
        return owners
    }

    /// Preferred workers first, draining ones last.
    private func rank(_ place: Int, _ shard: Int) -> Int {
        wanted[shard].firstIndex(of: place) ?? (inputs.isDraining[place] ? old.replicas + 1 : old.replicas)
    }

    private func isFilled(_ shard: Int, _ place: Int, since: UInt64) -> Bool {
        inputs.filled[place].epoch >= since && inputs.filled[place].shards.contains(shard)
    }

    /// Chooses new owners when no worker has the complete state of a shard.
    private func beginAnew(_ shard: Int, _ owners: inout ShardMap.Owners) -> [Int] {
        // If members know a newer epoch, datagrams have been counted under a map that was lost.
        let isFirst = old.workers.isEmpty && inputs.epochKnown <= old.epoch
        if !isFirst { owners.lostIn = epoch }
        // A worker that was receiving a copy has at least the datagrams since then.
        if let incoming = owners.incoming {
            owners.incoming = nil
            return [incoming]
        }
        // Before any datagram was counted, all workers are equally suitable.
        return wanted[shard].isEmpty ? [0] : Array(wanted[shard].prefix(isFirst ? old.replicas : 1))
    }

    private var room: Int { Membership.movesMaximum - map.owners.count { $0.incoming != nil } }

    /// If two copies of a shard differ, the complete one, or else the current primary's, becomes the primary, and the other is
    /// copied again from it. A third worker to which the shard was moving starts again afterwards.
    private mutating func mend() {
        var room = room
        for shard in inputs.uneven.shards where map.owners.indices.contains(shard) {
            guard let primary = map.owners[shard].primary, let replica = map.owners[shard].replica else { continue }
            if map.owners[shard].incoming == nil { room -= 1 }
            guard room >= 0 else { return }
            let isReplicaWhole = inputs.lacking[primary].contains(shard) && !inputs.lacking[replica].contains(shard)
            let short = isReplicaWhole ? primary : replica
            map.owners[shard].primary = isReplicaWhole ? replica : primary
            map.owners[shard].replica = nil
            map.owners[shard].incoming = wanted[shard].contains(short) ? short : nil
            if wanted[shard].contains(short) { map.owners[shard].incomingSince = epoch }
        }
    }

    /// Why a shard needs a new copy, from the most to the least urgent reason.
    private enum Urgency: Comparable {
        /// A draining worker exits at its deadline, whether or not its shards have moved.
        case lastCopyIsDraining
        case copyIsDraining
        case lacksReplica
        case misplaced
    }

    private func urgency(of owners: ShardMap.Owners) -> Urgency {
        let areDraining: [Bool] = [owners.primary, owners.replica].compactMap(\.self).map { inputs.isDraining[$0] }
        if !areDraining.contains(false) { return .lastCopyIsDraining }
        if areDraining.contains(true) { return .copyIsDraining }
        return areDraining.count < old.replicas ? .lacksReplica : .misplaced
    }

    /// Starts new copies, the most urgent first.
    private mutating func bringIn() {
        var room = room
        guard room > 0 else { return }
        let missing = map.owners.indices.compactMap { shard -> (urgency: Urgency, shard: Int, place: Int)? in
            let owners = map.owners[shard]
            guard owners.incoming == nil,
                let place = wanted[shard].first(where: { $0 != owners.primary && $0 != owners.replica })
            else { return nil }
            let urgency = urgency(of: owners)
            return urgency == .misplaced && !inputs.areLocationsKnown ? nil : (urgency, shard, place)
        }
        for next in missing.ordered(by: { ($0.urgency, $0.shard) < ($1.urgency, $1.shard) }) where room > 0 {
            map.owners[next.shard].incoming = next.place
            map.owners[next.shard].incomingSince = epoch
            room -= 1
        }
    }
}
