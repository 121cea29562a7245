// Creates the detector's tracks, connects hosts to their prefixes, and bounds their memory.

internal import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    /// Beyond this number, the series with the least traffic relative to their thresholds are dropped.
    static let seriesMax = 50_000
    /// How long a series lasts without samples; the second applies to evidence from rare samples. Unit: seconds.
    private static let lifetime = (usual: Double(History.seconds), withEvidence: 300.0)

    /// Creates the track if necessary; nil if its target is not protected.
    /// - Parameter hash: that of the key, if it is known.
    func track(_ key: AttackKey, hash: Int? = nil) -> Track? {
        let hash = hash ?? key.hashValue
        if let track = tracks.find(hash, where: { $0.key == key }) { return track.object }
        guard let group = index.match(key.target)?.group else { return nil }
        let track = Track(key, group: group, thresholds: thresholds(of: key, in: policy.groups[group]))
        tracks.insert(track, hash: hash)
        return track
    }

    /// Connects a host's track to those of its /24, /20 and /16 (IPv6: /48, /44 and /40), as far as the protected
    /// prefix extends, to that of the whole protected prefix, and to that of its group. Traffic never counts for a
    /// prefix whose mitigation would not affect it: that of another group, or one around an exception.
    func link(_ host: Track) -> [Track] {
        let target = host.key.target
        let kind = host.key.kind
        let group = policy.groups[host.group]
        var keys: [AttackKey] = []
        if !host.thresholds.isEmpty, let protected = index.match(target)?.prefix, !protected.isHost {
            let lengths =
                [0, 4, 8].map { target.blockLength - $0 }.filter { $0 > protected.length } + [protected.length]
            keys = lengths.compactMap { AddressPrefix(target.address, length: $0) }.map { AttackKey($0, kind) }
        }
        if group.groupThresholds[kind.name] != nil, let first = firstPrefix(of: host.group) {
            keys.append(AttackKey(first, kind, .group))
        }
        let enclosing = keys.filter { !policy.isException(target, within: $0) }.compactMap { track($0) }
        (host.enclosing, host.total) = (enclosing, track(AttackKey(target, .total)))
        return enclosing
    }

    private func firstPrefix(of group: Int) -> AddressPrefix? {
        policy.groups[group].prefixes.first { index.match($0)?.group == group }
    }

    func applyPolicy() {
        index = GroupIndex(policy)
        protected = AddressRanges(policy.groups.flatMap(\.prefixes))
        uncounted = AddressRanges(policy.partners + policy.excludedSources)
        tunnelTable.apply(policy, protected: protected, uncounted: uncounted)
        cachedPlan = nil
        tracks.removeAll { track in
            (track.enclosing, track.total) = (nil, nil)
            // An attack whose track is gone ends with the next poll.
            guard let group = index.match(track.key.target)?.group else { return true }
            (track.group, track.thresholds) = (group, thresholds(of: track.key, in: policy.groups[group]))
            guard track.isAttacked else { return false }
            track.attack?.group = policy.groups[group].name
            track.attack?.thresholds = track.thresholds
            return false
        }
    }

    /// Called once per second.
    func cleanUp() {
        recurrences = recurrences.filter { !hasPassed(Detector.recurrenceWindow, since: $0.value.ended, at: now) }
        // Visiting many series takes as long as counting their samples, so it is done less often while they are within
        // the limit.
        let size = max(seriesCount, tracks.count)
        guard size < 1_000 || size > Detector.seriesMax || abs(now - lastCleanup) >= Detector.lifetime.usual / 2 else {
            return
        }
        (cleanups, lastCleanup) = (cleanups + 1, now)
        let cutoff = removeIdleSeries()
        func isNeeded(_ track: Track) -> Bool { track.isAttacked || !track.series.isEmpty }
        seriesCount = 0
        if cutoff == nil { spareSeries = SpareSeries() }
        for track in tracks {
            if let cutoff { evictSeries(of: track, upTo: cutoff) }
            seriesCount += track.series.count
            guard isNeeded(track), let enclosing = track.enclosing else { continue }
            track.total?.referenced = cleanups
            for wider in enclosing { wider.referenced = cleanups }
        }
        tracks.removeAll { $0.referenced != cleanups && !isNeeded($0) }
    }

    private func evictSeries(of track: Track, upTo size: Double) {
        track.series.prefetchFirstObjects()
        track.removeSeries { series in
            guard series.size <= size else { return false }
            spareSeries.add(series)
            return true
        }
    }

    /// - Returns: if too many series remain, the size up to which they must be dropped.
    private func removeIdleSeries() -> Double? {
        let isOverLimit: Bool = seriesCount > Detector.seriesMax
        var sizes: [Double] = []
        if isOverLimit { sizes.reserveCapacity(seriesCount) }
        for track in tracks {
            track.series.prefetchFirstObjects()
            track.removeSeries { series in
                let idle = now - series.lastSample
                let lifetime = Detector.lifetime
                return idle > lifetime.usual
                    && (idle > lifetime.withEvidence || !series.excess.isAlive(track.thresholds, at: now))
            }
            guard isOverLimit else { continue }
            for series in track.series {
                series.size = track.size(of: series)
                sizes.append(series.size)
            }
        }
        return sizes.count > Detector.seriesMax ? sizes.sorted(by: >)[Detector.seriesMax / 2] : nil
    }
}
