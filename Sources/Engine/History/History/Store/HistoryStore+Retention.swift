// Applies the retention period. A clock that is ahead looks exactly like a long downtime, so the clock alone only hides
// data, which can be undone. Data is deleted once Weir has also been running for the period since it was recorded.

internal import Synchronization

extension HistoryStore {
    /// Hides what is older than a time of the clock, and evicts the part of it that is certainly old enough.
    /// - Parameter age: how much recorded time must follow data before it is evicted. Unit: nanoseconds.
    /// - Returns: the time of the clock before which data may be deleted.
    @discardableResult
    package func expire(before cutoff: Int64, followedBy age: Int64) -> Int64 {
        let seen = seen
        return state.withLock { state in
            let timeline = state.metadata.timeline
            let certain = state.storedTime(followedBy: age, seen: seen)
            let until = max(state.metadata.expiredUntil, min(timeline.storedTime(before: cutoff), certain))
            state.hiddenUntil = cutoff
            state.metadata.expiredUntil = until
            state.metadata.ownership.expire(before: until)
            state.metadata.provenance.expire(before: until, timeline)
            if until > 0, let retained = timeline.clockTimes(Intervals(from: until, to: historyTimeMax)).bounds {
                state.metadata.receipts.expire(before: retained.lowerBound)
            }
            for layer in 0..<Layer.count {
                let expiry = state.metadata.expiry(of: layer, at: until)
                while let oldest = state.layers[layer].oldest, oldest.end <= expiry { state.evict(from: layer) }
            }
            guard age > 0 else { return cutoff }
            return min(cutoff, max(0, until - timeline.span(at: until).offset))
        }
    }

    /// Ends the protection of usage that is older than a period of recorded time.
    func protectUsage(for period: Int64) {
        let seen = seen
        state.withLock { $0.usageProtection.since = $0.storedTime(followedBy: period, seen: seen) }
    }
}

extension HistoryStore.State {
    /// The stored time after which so much has been recorded, without downtimes and steps; 0 if there is none.
    fileprivate func storedTime(followedBy age: Int64, seen: Range<Int64>?) -> Int64 {
        guard age > 0 else { return max(floor, seen?.upperBound ?? 0) }
        var recorded = recordedBeforeRestart
        if let seen {
            for span in metadata.timeline.spans { recorded.insert(seen.clamped(to: span.stored)) }
        }
        var remaining = age
        for range in recorded.ranges.reversed() {
            if range.count >= remaining { return range.upperBound - remaining }
            remaining -= Int64(range.count)
        }
        return 0
    }
}
