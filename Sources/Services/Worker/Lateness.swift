// Measures how far datagrams' arrival times lag behind those of earlier datagrams: from an ingest node whose clock is
// slow, or in merged captures. The expiry waits for this long, because late datagrams may still belong to what would
// have expired.

internal import ShardEngine

struct Lateness {
    /// Latest arrival time so far. All times here are in nanoseconds.
    private(set) var newest: Int64 = 0
    /// Largest lag since `begin`, and in the period of the same length before it.
    private var latest: Int64 = 0, before: Int64 = 0
    private var begin: Int64 = 0

    /// Smallest allowance: it covers the usual differences between clocks, and the delay of queries and datagrams on
    /// their way.
    private static let usual: Int64 = 60_000_000_000

    /// The lag behind the newest datagram to expect of later ones.
    var allowance: Int64 { min(max(Lateness.usual, 2 * max(latest, before)), Shard.latenessMax) }

    /// - Parameters:
    ///   - oldest: arrival time of the first datagram in a batch.
    ///   - newest: arrival time of the last datagram in the batch.
    mutating func note(oldest: Int64, newest: Int64) {
        if self.newest - newest > Shard.latenessMax {
            // The clock has been set back.
            (self.newest, begin) = (newest, newest)
        }
        self.newest = max(self.newest, newest)
        if self.newest - begin > Shard.latenessMax {
            before = latest
            latest = 0
            begin = self.newest
        }
        if oldest < self.newest { latest = max(latest, min(self.newest - max(0, oldest), Shard.latenessMax)) }
    }
}
