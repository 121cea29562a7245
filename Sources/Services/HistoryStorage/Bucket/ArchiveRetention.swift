// How long the data of an archive is retained once its process is gone. Each archive records its owner's period, so a
// mistaken setting of another process deletes nothing. Periods and times are in nanoseconds.

internal import History

struct ArchiveRetention: Sendable {
    /// `history.retention` of this process.
    let own: Int64?
    /// `history.bucket.retention`, which replaces the periods of all owners.
    let override: Int64?
    let now: @Sendable () -> Int64

    /// The age at which this process deletes data of an archive; nil if it does not. With a shorter period than the
    /// owner's it deletes nothing, because the installation may have raised its period since.
    /// - Parameter manifest: nil if it cannot be read.
    func period(of manifest: ArchiveManifest?) -> Int64? {
        if let override { return override }
        guard let own, let recorded = manifest?.retention, own >= recorded else { return nil }
        return own
    }

    /// The time of the clock before which queries of this process see nothing of any archive.
    var hiddenUntil: Int64 { [own, override].compactMap(\.self).min().map { max(0, now() - $0) } ?? 0 }

    /// The segments whose objects may be absent because of their age, and not because they were lost.
    func expiringSegments(of manifest: ArchiveManifest) -> Set<Int> {
        // Until all processes have a raised setting, some still delete by the owner's.
        let cutoff = max(hiddenUntil, manifest.retention.map { now() - $0 } ?? 0)
        guard cutoff > 0 else { return [] }
        let stored = manifest.index.metadata.storedTime(before: cutoff)
        return Set(manifest.index.segments.joined().filter { $0.extent.interval.lowerBound < stored }.map(\.number))
    }
}
