// The order in which the sources that have recorded a shard at the same time are tried.

internal import Bytes

enum ShardPreference {
    struct Candidate {
        /// An index into the surveys.
        let source: Int
        var recorded: RecordedInterval
        var shortfall = Shortfall.none

        func limited(to interval: Range<Int64>, shortfall: Shortfall) -> Candidate {
            Candidate(
                source: source, recorded: RecordedInterval(shard: recorded.shard, interval: interval),
                shortfall: shortfall)
        }
    }

    /// The source that lacks least comes first. Among equals the primary does, because a replica may lag. Otherwise the
    /// interval that began last does: a worker knows exactly from which datagram on it has a shard, but datagrams were
    /// still on their way when the previous one gave it up.
    static func candidates(in surveys: Surveys, shardCount: Int, needed: Set<Int>) -> [Candidate] {
        let all: [Candidate] = surveys.enumerated().flatMap { source, one in
            one.survey.ownershipIntervals.divided(from: one.survey.shardCount, into: shardCount).map {
                Candidate(source: source, recorded: $0)
            }
        }
        let originals = extendedToClusterStart(all.filter(\.recorded.isOriginal), surveys)
        let relevant = (originals + all.filter { !$0.recorded.isOriginal }).filter {
            needed.contains($0.recorded.shard)
        }
        let preferred = relevant.ordered { a, b in
            guard a.recorded.isPrimary == b.recorded.isPrimary else { return a.recorded.isPrimary }
            return a.recorded.interval.lowerBound > b.recorded.interval.lowerBound
        }
        let assessed: [Candidate] = Shortfalls.assess(preferred, surveys)
        let complete: [Candidate] =
            assessed.filter { $0.shortfall == .none } + assessed.filter { $0.shortfall == .suspected }
        let fullestFirst: [Candidate] = assessed.filter(\.shortfall.isKnown).ordered { $0.shortfall < $1.shortfall }
        let intactFirst = [complete, fullestFirst].flatMap { postponing(surveys.map(\.survey.lastResort), in: $0) }
        return postponing(surveys.map(\.survey.bypassed), in: intactFirst)
    }

    /// Moves some times of each source to the end, so that they are read there only if no other source has them.
    private static func postponing(_ times: [Intervals], in candidates: [Candidate]) -> [Candidate] {
        guard times.contains(where: { !$0.isEmpty }) else { return candidates }
        func parts(_ select: (Intervals, Intervals) -> Intervals) -> [Candidate] {
            candidates.flatMap { candidate in
                select(Intervals(candidate.recorded.interval), times[candidate.source]).ranges.map {
                    candidate.limited(to: $0, shortfall: candidate.shortfall)
                }
            }
        }
        return parts { $0.subtracting($1) } + parts { $0.intersection($1) }
    }

    /// An original interval is complete from the first datagram that any worker of its cluster received. The result is
    /// in order of the former starts, so that of two replicas the one that has the beginning comes first.
    private static func extendedToClusterStart(_ originals: [Candidate], _ surveys: Surveys) -> [Candidate] {
        var originals = originals.ordered { $0.recorded.interval.lowerBound < $1.recorded.interval.lowerBound }
        let hasArchives = surveys.contains { $0.source is ArchiveSource }
        // Present nodes are one cluster, whether or not they know its ID.
        var present = Intervals()
        var byInstallation: [Installation: Intervals] = [:]
        var installations: [Installation] = []
        for original in originals {
            let (source, recorded) = (original.source, original.recorded)
            let runs = hasArchives ? surveys[source].survey.runs : []
            let installation = runs.last { $0.times.overlaps(recorded.interval) }?.installation ?? .unidentifiedCluster
            installations.append(installation)
            byInstallation[installation, default: Intervals()].insert(recorded.interval)
            if !(surveys[source].source is ArchiveSource) { present.insert(recorded.interval) }
        }
        for (index, installation) in installations.enumerated() {
            let own = originals[index].recorded.interval
            var start = byInstallation[installation]?.range(containing: own.lowerBound)?.lowerBound ?? own.lowerBound
            if !(surveys[originals[index].source].source is ArchiveSource) {
                start = min(start, present.range(containing: own.lowerBound)?.lowerBound ?? start)
            }
            originals[index].recorded.interval = start..<own.upperBound
        }
        return originals
    }
}
