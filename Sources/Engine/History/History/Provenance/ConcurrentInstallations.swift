// Decides what to read where installations have used one bucket at the same time, such as a cluster and its
// replacement. Each time is read from the one that had traffic. If several had, they may have the same datagrams, so
// only one is read, the querying one if possible, and the time is reported as a gap.

internal import Bytes

struct ConcurrentInstallations {
    /// What all sources of one installation have recorded, and how it is read.
    private struct Recording {
        var run: RecordedRun
        /// Whether a present source belongs to it, and not only archives.
        var isLocal = false
        var withheld = Intervals(), bypassed = Intervals(), contested = Intervals()

        mutating func yield(to other: Recording) {
            let onlyOtherActive = run.times.subtracting(run.active).intersection(other.run.active)
            guard run.installation.isDistinct(from: other.run.installation) else {
                // The other one may be the rest of the same cluster, which has other shards.
                return bypassed.formUnion(onlyOtherActive)
            }
            let bothActive = run.active.intersection(other.run.active)
            withheld.formUnion(onlyOtherActive)
            contested.formUnion(bothActive)
            guard other.isLocal, !isLocal else { return }
            // An idle installation must not fill the local one's missing shards with zeros.
            withheld.formUnion(run.times.subtracting(run.active).intersection(other.run.times))
            withheld.formUnion(bothActive)
        }
    }

    private var recordings: [Installation: Recording] = [:]

    private static let reason =
        "another installation that uses the same bucket URL also received datagrams; only one of them is counted"

    static func resolve(_ surveys: Surveys, in interval: Range<Int64>) -> Surveys {
        let surveys = identifyingSingleShardWorkers(surveys)
        let installations = ConcurrentInstallations(surveys)
        return surveys.compactMap { source, survey in
            var survey = survey
            installations.apply(to: &survey)
            guard source is ArchiveSource else { return (source, survey) }
            let recorded = Intervals(union: survey.runs.flatMap(\.times.ranges)).clamped(to: interval)
            let used = recorded.subtracting(survey.withheld)
            survey.outages = survey.outages.intersection(used)
            return used.isEmpty && !recorded.isEmpty ? nil : (source, survey)
        }
    }

    private init(_ surveys: Surveys) {
        for (source, survey) in surveys {
            for run in survey.runs {
                var recording = recordings[run.installation] ?? Recording(run: run)
                recording.run.times.formUnion(run.times)
                recording.run.active.formUnion(run.active)
                if !(source is ArchiveSource) { recording.isLocal = true }
                recordings[run.installation] = recording
            }
        }
        let spans = recordings.values.compactMap { one in one.run.times.bounds.map { (bounds: $0, recording: one) } }
            .ordered { $0.bounds.lowerBound < $1.bounds.lowerBound }
        for (index, earlier) in spans.enumerated() {
            for later in spans[(index + 1)...].prefix(while: { $0.bounds.overlaps(earlier.bounds) }) {
                recordings[earlier.recording.run.installation]?.yield(to: later.recording)
                recordings[later.recording.run.installation]?.yield(to: earlier.recording)
            }
        }
    }

    private func apply(to survey: inout Survey) {
        var contested = Intervals()
        for installation in Set(survey.runs.map(\.installation)) {
            guard let recording = recordings[installation] else { continue }
            contested.formUnion(recording.contested)
            guard !recording.withheld.isEmpty || !recording.bypassed.isEmpty else { continue }
            // A directory can move to another installation while its former one continues.
            let elsewhere = survey.runs.filter { $0.installation != installation }.flatMap(\.times.ranges)
            survey.withheld.formUnion(recording.withheld.subtracting(Intervals(union: elsewhere)))
            survey.bypassed.formUnion(recording.bypassed.subtracting(Intervals(union: elsewhere)))
        }
        guard !contested.isEmpty else { return }
        survey.contested.formUnion(contested)
        survey.gapCauses.append(GapCause(times: contested, reason: Self.reason))
    }

    /// Before 0.5, the directories of a cluster with one shard looked like those of servers.
    private static func identifyingSingleShardWorkers(_ surveys: Surveys) -> Surveys {
        guard surveys.contains(where: { $0.source.nodeName != nil && $0.survey.shardCount == 1 }) else {
            return surveys
        }
        return surveys.map { source, survey in
            var survey = survey
            for index in survey.runs.indices where survey.runs[index].installation.isServer {
                survey.runs[index].installation = .unidentifiedCluster
            }
            return (source, survey)
        }
    }
}

extension SummaryNeeds {
    /// Prefers samples for the periods in which traffic moved to another installation. A summary would spread each
    /// one's traffic over its idle times too, which are not read.
    /// - Returns: whether the sources have offered such summaries.
    mutating func avoidSplitPeriods(in surveys: Surveys) -> Bool {
        var isAnyOffered = false
        for (_, survey) in surveys {
            let unread = survey.withheld.union(survey.bypassed)
            guard !unread.isEmpty else { continue }
            let read = Intervals(union: survey.runs.flatMap(\.active.ranges)).subtracting(unread)
            for tier in SummaryTier.allCases {
                let split = tier.periods(overlapping: read).intersection(tier.periods(overlapping: unread))
                damaged[tier].formUnion(split)
                if !split.intersection(survey.summaries[tier]).isEmpty { isAnyOffered = true }
            }
        }
        return isAnyOffered
    }
}
