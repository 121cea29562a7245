// Moves of shards between workers, in the executors at both ends.
//
// From some map's epoch on, the new owner receives the shard's datagrams and stores them. When everything sent under older maps
// has been counted by the old owner, that one sends a snapshot and the numbers of the last batches in it; the new owner counts
// its stored datagrams from there on. Before it reports the shard as complete, both compute a hash of their states after the
// same later batches, and these must be equal.

internal import Bytes
internal import Datagrams
internal import History
package import Membership
internal import ShardEngine
internal import Wire

/// A snapshot of a shard.
package struct ShardState: Sendable {
    /// The last batch of each sender that the snapshot includes.
    let positions: BatchPositions
    package var pieces: [[UInt8]]
    let hash: UInt64
    /// The old owner's `ShardSnapshot.revision`.
    let revision: UInt64
}

/// The expected state of a shard at a later point, for comparison.
package struct ShardCheck: Sendable {
    /// The last batches with datagrams of the shard that both owners received.
    let positions: BatchPositions
    /// The times as of which flows were ended and expired values removed before hashing. Unit: nanoseconds since the Unix
    /// epoch.
    let advanced: Int64, swept: Int64
    let hash: UInt64
    /// The old owner's `ShardSnapshot.revision`.
    let revision: UInt64
}

package enum ShardVerdict: Sendable {
    /// Both states are equal; the shard is complete.
    case agrees
    /// Datagrams that the old owner has counted have not arrived here yet.
    case early
    /// A newer map has cancelled or restarted the move.
    case cancelled
    /// The states differ: the attempt has failed, and the shard is empty again.
    case differs(String)
}

extension ShardExecutor.Owned {
    var hasMoves: Bool { !coming.isEmpty || !leaving.isEmpty || !brought.isEmpty }

    /// Stores a datagram if its shard is on its way here, and records it if its shard is being copied to another worker.
    /// - Returns: whether the datagram must not be counted now.
    func hold(_ bytes: RawSpan, _ envelope: Envelope, of place: Int, _ origin: BatchOrigin?) -> Bool {
        guard let origin else { return false }
        if let last = brought[place]?[origin.sender] {
            if origin.number <= last { return true }
            brought[place]?[origin.sender] = nil
            if brought[place]?.isEmpty == true { brought[place] = nil }
        }
        leaving[place]?.note(origin)
        return coming[place]?.add(
            ComingShard.Datagram(
                origin: origin, udpSource: envelope.udpSource, arrival: envelope.arrival, weight: envelope.weight,
                bytes: bytes.withUnsafeBytes { Array($0) })) != nil
    }

    fileprivate func state(_ place: Int) -> ShardState {
        let pieces = ShardSnapshot(of: shards[place]).pieces
        return ShardState(
            positions: positions, pieces: pieces, hash: ShardSnapshot.hash(of: pieces), revision: ShardSnapshot.revision)
    }

    fileprivate func check(_ place: Int) -> ShardCheck {
        shards[place].settle(advanced: lastAdvance, swept: swept)
        return ShardCheck(
            positions: leaving[place]?.positions ?? BatchPositions(), advanced: lastAdvance, swept: swept,
            hash: shards[place].stateHash, revision: ShardSnapshot.revision)
    }

    fileprivate func count(_ datagrams: [ComingShard.Datagram], of place: Int) {
        for datagram in datagrams {
            shards[place].ingest(
                datagram.bytes.span.bytes, udpSource: datagram.udpSource, arrival: datagram.arrival, weight: datagram.weight)
        }
    }

    /// Ends the move of a shard, which continues with the state it has.
    /// - Parameter positions: the last batches that the old owner has counted, if known.
    fileprivate func finish(_ place: Int, upTo positions: BatchPositions? = nil) {
        guard let shard = coming.removeValue(forKey: place) else { return }
        let outstanding = shard.outstanding(of: positions ?? shard.restored ?? BatchPositions())
        brought[place] = outstanding.isEmpty ? nil : outstanding
        count(shard.datagrams, of: place)
        shards[place].advance(to: lastAdvance)
    }

    fileprivate func fail(_ place: Int) {
        guard coming[place] != nil else { return }
        coming[place]?.forget()
        shards[place].forgetAgents()
    }
}

extension ShardExecutor {
    /// The time at which an ingest node announces an instant: it allows two seconds for datagrams that are on their way.
    static func clockTime(announcing instant: Int64) -> Int64 { min(instant, historyTimeMax) + advanceDelay }

    private func places(_ wanted: ShardSet) -> [Int] {
        wanted.shards.filter { $0 % executorCount == index }.map { $0 / executorCount }
    }

    private func places(_ wanted: [Int: UInt64]) -> [(place: Int, since: UInt64)] {
        wanted.filter { $0.key % executorCount == index }.map { ($0.key / executorCount, $0.value) }
    }

    /// Starts storing the datagrams of these shards that are sent under maps of these epochs. Moves that had started before
    /// start again.
    /// - Parameter kept: shards that show their old state until the new one arrives.
    package func expect(_ wanted: [Int: UInt64], keeping kept: ShardSet) async {
        let places = places(wanted), keptPlaces = Set(self.places(kept))
        await work { owned in
            for (place, since) in places {
                if !keptPlaces.contains(place) { owned.shards[place].forgetAgents() }
                owned.brought[place] = nil
                owned.coming[place] = ComingShard(since: since)
            }
        }
    }

    /// Ends the moves of these shards, which continue with the state they have.
    package func stopExpecting(_ wanted: ShardSet) async {
        let places = places(wanted)
        await work { [self] owned in
            for place in places {
                // Without a verified snapshot, the history has the shard from the first datagram that is counted now.
                let first = owned.coming[place]?.datagrams.first?.arrival
                history?.beginOwnership([index + place * executorCount], first.map { .at($0) } ?? .next)
                owned.finish(place)
            }
            report(owned)
        }
    }

    /// Cancels the moves of these shards, and clears them.
    package func drop(_ wanted: ShardSet) async {
        let places = places(wanted)
        await work { owned in
            for place in places {
                owned.coming[place] = nil
                owned.shards[place].forgetAgents()
            }
        }
    }

    /// Clears shards that no longer belong to this worker, except those on their way back.
    package func forget(_ wanted: ShardSet) async {
        let places = places(wanted)
        await work { owned in
            for place in places where owned.coming[place] == nil { owned.shards[place].forgetAgents() }
        }
    }

    /// Sets the shards that are being copied to other workers, with the epochs since which those receive their datagrams.
    package func give(_ wanted: [Int: UInt64]) async {
        let places = places(wanted)
        await work { owned in
            owned.leaving = places.reduce(into: [:]) { leaving, next in
                let known = owned.leaving[next.place]
                leaving[next.place] = known?.since == next.since ? known : LeavingShard(since: next.since)
            }
        }
    }

    /// Reports the open flows of shards that no other worker takes over.
    func closeLogs(_ wanted: ShardSet) async {
        let places = places(wanted)
        await work { [self] owned in
            for place in places { owned.shards[place].closeLogs() }
            report(owned)
        }
    }

    // MARK: The old owner

    /// A snapshot of a shard.
    package func state(of shard: Int) async -> ShardState {
        let place = shard / executorCount
        return await work { $0.state(place) }
    }

    /// The current state of a shard that is being copied, for comparison.
    package func check(of shard: Int) async -> ShardCheck {
        let place = shard / executorCount
        return await work { [self] owned in
            defer { report(owned) }
            return owned.check(place)
        }
    }

    // MARK: The new owner

    /// Restores a snapshot. The shard is not complete until `compare` agrees.
    /// - Returns: the number of samples that the snapshot adds to the shard's statistics. If it cannot be used, the shard is
    ///   empty.
    package func restore(_ shard: Int, since: UInt64, _ state: ShardState) async -> Result<UInt64, ShardRefusal> {
        let place = shard / executorCount
        return await work { owned in
            guard var coming = owned.coming[place], coming.since == since else {
                return .failure(ShardRefusal("the shard is no longer expected"))
            }
            guard state.positions.reaches(coming.missing) else { return .failure(ShardRefusal("the snapshot is too old")) }
            owned.shards[place].forgetAgents()
            let before = owned.shards[place].counters.samples
            do throws(WireError) {
                var restoration = ShardRestoration(into: owned.shards[place])
                for piece in state.pieces { try restoration.take(piece) }
                // Another build may have written tagged fields that this one drops, or lack some that this one adds.
                let isComparable: Bool = state.revision == ShardSnapshot.revision
                guard restoration.isComplete, !isComparable || owned.shards[place].stateHash == state.hash else {
                    owned.fail(place)
                    return .failure(ShardRefusal("snapshot hash mismatch after restore"))
                }
            } catch {
                owned.fail(place)
                return .failure(ShardRefusal("invalid snapshot: \(error)"))
            }
            coming.restore(upTo: state.positions)
            coming.lastArrival = owned.shards[place].agents.values.map(\.lastArrival).max()
            owned.coming[place] = coming
            return .success(owned.shards[place].counters.samples &- before)
        }
    }

    /// Called when an attempt to fetch a shard has failed; the next one starts from the beginning.
    package func giveUp(_ shard: Int) async {
        let place = shard / executorCount
        await work { $0.fail(place) }
    }

    /// Counts the stored datagrams up to the old owner's position, and compares both states. If they are equal, counts the rest
    /// as well; the shard is then complete.
    /// - Parameter wasLost: whether the shard has ever lost its state.
    package func compare(_ shard: Int, with check: ShardCheck, wasLost: Bool = false) async -> ShardVerdict {
        let place = shard / executorCount
        return await work { [self] owned in
            guard owned.coming[place]?.restored != nil else {
                let hasOverflowed: Bool = owned.coming[place]?.missing.numbers.isEmpty == false
                return hasOverflowed ? .differs("more datagrams arrived during the transfer than can be buffered") : .cancelled
            }
            guard owned.coming[place]?.reaches(check.positions) == true else { return .early }
            owned.count(owned.coming[place]?.take(upTo: check.positions) ?? [], of: place)
            owned.shards[place].settle(advanced: check.advanced, swept: check.swept)
            defer { report(owned) }
            // Another build may count some samples differently, and its checks would then never match.
            let isComparable = check.revision == ShardSnapshot.revision
            guard !isComparable || owned.shards[place].stateHash == check.hash else {
                owned.fail(place)
                return .differs("state hash mismatch after applying the same datagrams")
            }
            // This worker has counted, and so recorded, every datagram that arrived after those in the snapshot.
            let lastArrival = owned.coming[place]?.lastArrival
            var recordedAfter = min(lastArrival ?? check.advanced, historyTimeMax)
            // Unless they were lost before the old owner got the shard, which may have been a moment ago.
            if wasLost, check.advanced > 0 {
                recordedAfter =
                    lastArrival == nil
                    ? ShardExecutor.clockTime(announcing: check.advanced) : min(max(recordedAfter, check.advanced), historyTimeMax)
            }
            history?.beginOwnership([shard], recordedAfter > 0 ? .at(recordedAfter + 1) : wasLost ? .next : .original)
            owned.finish(place, upTo: check.positions)
            return .agrees
        }
    }
}

/// The reason why a snapshot cannot be used.
package struct ShardRefusal: Error, Sendable {
    package let why: String

    init(_ why: String) { self.why = why }
}
