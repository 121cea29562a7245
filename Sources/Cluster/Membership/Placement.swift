// The preferred workers of each shard, by rendezvous hashing (Thaler and Ravishankar, "Using name-based mappings to increase
// hit rates", IEEE/ACM Transactions on Networking 6(1), 1998). Each worker has a score for each shard, and the one with the highest
// becomes the primary. The replica has the highest score among the workers that are farthest from the primary: in another zone,
// or else on another machine. When a worker disappears, only its shards move.

package struct Placement: Sendable {
    private struct Worker: Equatable {
        let name: String
        let location: Location
        /// The score depends on names only, so a worker that returns gets its shards back.
        let hash: UInt64

        func score(for shard: Int) -> UInt64 { Placement.mix(hash ^ Placement.mix(UInt64(shard))) }
    }

    private var workers: [Worker] = []
    private var copies = 0
    /// For each shard the names of its preferred workers, the primary's first.
    private var wanted: [[String]] = []

    package init() {}

    /// Recomputes the placement if the workers have changed.
    /// - Parameter copies: 1 or 2.
    package mutating func arrange(_ names: [String], at locations: [String: Location] = [:], shardCount: Int, copies: Int) {
        let workers = names.map { Worker(name: $0, location: locations[$0] ?? Location(), hash: Placement.hash($0)) }
        guard workers != self.workers || wanted.count != shardCount else { return }
        (self.workers, self.copies) = (workers, copies)
        let primaries: [Int?] = (0..<shardCount).map { shard in
            workers.indices.max { workers[$0].score(for: shard) < workers[$1].score(for: shard) }
        }
        // Comparing locations for each shard would take workers times shards string comparisons.
        let partners: [[Int]] = workers.indices.map(farthest)
        wanted = primaries.enumerated().map { shard, primary in
            primary.map { owners(of: shard, primary: $0, partners: partners[$0]) } ?? []
        }
    }

    /// The workers that should have a shard, the primary first; at most as many as copies are wanted.
    /// - Parameter override: the primary, if it is not the one that hashing selects.
    package func names(for shard: Int, override: String? = nil) -> [String] {
        guard let override, let primary = workers.firstIndex(where: { $0.name == override }) else { return wanted[shard] }
        return owners(of: shard, primary: primary, partners: farthest(from: primary))
    }

    /// The workers that may have the replicas of a primary.
    private func farthest(from primary: Int) -> [Int] {
        guard copies > 1 else { return [] }
        let distances: [Int] = workers.map(\.location).map(workers[primary].location.distance)
        let greatest: Int? = distances.max()
        return workers.indices.filter { $0 != primary && distances[$0] == greatest }
    }

    private func owners(of shard: Int, primary: Int, partners: [Int]) -> [String] {
        let replica: Int? = partners.max { workers[$0].score(for: shard) < workers[$1].score(for: shard) }
        return [primary, replica].compactMap { $0.map { workers[$0].name } }
    }

    /// FNV-1a, 64 bits (RFC 9923): the same on every machine and in every version.
    private static func hash(_ name: String) -> UInt64 {
        name.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01b3 }
    }

    /// The splitmix64 finaliser: FNV alone leaves the high bits, which decide, too much alike for names like worker-1, worker-2.
    private static func mix(_ value: UInt64) -> UInt64 {
        var z = value &+ 0x9E37_79B9_7F4A_7C15
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }
}
