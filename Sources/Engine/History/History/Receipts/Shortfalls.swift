// Finds what each history source (a holder) lacks, by comparing the receipts of all. A holder lacks the times at which
// any holder knows that an ingest process had datagrams, and for which it has no receipt from that process. A process
// that a holder has awaited, and that none has heard, is presumed to have had datagrams.

internal import Bytes

/// What a holder lacks of a shard at some time. The least is preferred.
enum Shortfall: Hashable, Comparable {
    case none
    /// Another replica may have more, but no loss is known.
    case suspected
    /// With an estimate of the missing datagrams per second.
    case known(rate: Double)

    var isKnown: Bool { self > .suspected }
}

struct Shortfalls {
    private typealias Candidate = ShardPreference.Candidate

    /// Times at which a holder lacks the same datagrams.
    private struct Loss {
        let interval: Range<Int64>
        let rate: Double
    }

    /// What all holders know of an ingest process.
    private struct Source {
        var traffic = Intervals()
        var awaited = Intervals(), heard = Intervals()
        var expectedUntil: Int64 = historyTimeMax
        var rate = 0.0
        var installations: Set<Installation> = []

        mutating func add(_ receipt: Receipt, withheld: Intervals) {
            traffic.formUnion(receipt.traffic.subtracting(withheld))
            awaited.formUnion(receipt.awaited.subtracting(withheld))
            heard.formUnion(receipt.delivered)
            expectedUntil = min(expectedUntil, receipt.expectedUntil)
            rate = max(rate, receipt.datagrams)
        }

        /// Installations can share a bucket, but an ingest process sends only to the workers of its own.
        func traffic(for runs: [RecordedRun]) -> Intervals {
            let traffic: Intervals = traffic.union(awaited.subtracting(heard).clamped(to: 0..<expectedUntil))
            let foreign: [RecordedRun] = runs.filter { run in
                !installations.contains(run.installation) && installations.contains(where: run.installation.isDistinct)
            }
            guard !foreign.isEmpty else { return traffic }
            guard foreign.count < runs.count else { return Intervals() }
            return foreign.reduce(traffic) { $0.subtracting($1.times) }
        }
    }

    /// A source of the history.
    private struct Holder {
        /// In order of time, and disjoint.
        var losses: [Loss] = []
        var lacking = Intervals(), suspected = Intervals()
        /// The times before the start of a process at which no other holder is known to lack anything.
        var inherited = Intervals()
        var discarded: [Int: [Int: Intervals]] = [:]
    }

    private var holders: [Holder]

    static let reason = "datagrams for the workers were dropped, downsampled or not delivered, and no replica has them"

    /// Each worker gets a message every second, so newer datagrams may just be on their way.
    private static let inFlightMax: Int64 = 3 * second
    /// The sockets of an ingest node are read independently, so older datagrams can follow a message.
    private static let disorderMax: Int64 = 2 * second
    /// Downsampled datagrams give unbiased totals, so they are much better than none.
    private static let downsampledShare = 0.1

    /// - Returns: the candidates divided where their shortfall changes, in the same order.
    static func assess(_ candidates: [ShardPreference.Candidate], _ surveys: Surveys) -> [ShardPreference.Candidate] {
        var shortfalls = Shortfalls(surveys)
        let isAnyShort: Bool = shortfalls.holders.contains {
            !$0.lacking.isEmpty || !$0.suspected.isEmpty || !$0.discarded.isEmpty
        }
        guard isAnyShort else { return candidates }
        shortfalls.findInheritedTimes(among: candidates, surveys)
        return candidates.flatMap(shortfalls.divide)
    }

    private init(_ surveys: Surveys) {
        var sources: [UInt64: Source] = [:]
        // Present nodes are one cluster, whether or not they know its ID.
        let hasArchives: Bool = surveys.contains { $0.source is ArchiveSource }
        var active = Intervals()
        let hasSilences: Bool = surveys.contains { !$0.survey.silences.isEmpty }
        for (_, survey) in surveys {
            for (source, receipt) in survey.receipts.bySource {
                var known = sources[source] ?? Source()
                known.add(receipt, withheld: survey.withheld)
                let times: [Range<Int64>] = hasArchives ? receipt.possibleTraffic.ranges : []
                for run in survey.runs where times.contains(where: run.times.overlaps) {
                    known.installations.insert(run.installation)
                }
                sources[source] = known
            }
            for run in survey.runs where hasSilences { active.formUnion(run.active) }
        }
        // Sums of rates must not depend on the order of a dictionary.
        let ordered = sources.filter { !$1.traffic.isEmpty || !$1.awaited.isEmpty }.ordered { $0.key < $1.key }
        holders = surveys.map { _, survey in
            var holder = Holder(suspected: survey.silences.intersection(active), discarded: survey.receipts.discarded)
            var losses: [Loss] = []
            for (source, known) in ordered {
                let receipt: Receipt = survey.receipts.bySource[source] ?? Receipt()
                let lacking: Intervals = Self.lacking(of: known.traffic(for: survey.runs), receipt, in: survey)
                let dropped: Intervals = lacking.subtracting(receipt.delivered)
                losses += dropped.ranges.map { Loss(interval: $0, rate: known.rate) }
                losses += lacking.subtracting(dropped).ranges.map {
                    Loss(interval: $0, rate: known.rate * Self.downsampledShare)
                }
                let before = Intervals(union: dropped.ranges.map { $0.lowerBound - Self.disorderMax..<$0.lowerBound })
                holder.suspected.formUnion(before.intersection(known.traffic).intersection(receipt.delivered))
                holder.lacking.formUnion(lacking)
            }
            holder.losses = Self.sum(losses)
            return holder
        }
    }

    private static func lacking(of traffic: Intervals, _ receipt: Receipt, in survey: Survey) -> Intervals {
        let lacking: Intervals = traffic.subtracting(receipt.complete).clamped(
            to: survey.receipts.unknownUntil..<Int64.max)
        let deliveredUntil: Int64 = receipt.delivered.bounds?.upperBound ?? 0
        guard let undelivered = lacking.clamped(to: deliveredUntil..<Int64.max).bounds,
            undelivered.lowerBound > survey.requestedAt - inFlightMax
        else { return lacking }
        return lacking.clamped(to: 0..<deliveredUntil)
    }

    private static func sum(_ losses: [Loss]) -> [Loss] {
        let bounds: [Int64] = Set(losses.flatMap { [$0.interval.lowerBound, $0.interval.upperBound] }).ordered()
        var rates = [Double?](repeating: nil, count: bounds.count)
        for loss in losses {
            var index: Int = bounds.partitionPoint { $0 >= loss.interval.lowerBound }
            while bounds[index] < loss.interval.upperBound {
                rates[index] = (rates[index] ?? 0) + loss.rate
                index += 1
            }
        }
        return rates.indices.compactMap { index in
            rates[index].map { Loss(interval: bounds[index]..<bounds[index + 1], rate: $0) }
        }
    }

    /// The snapshot of a shard proves that no datagrams have arrived only if its previous owner would have had them.
    private mutating func findInheritedTimes(among candidates: [Candidate], _ surveys: Surveys) {
        var owned = Array(repeating: Intervals(), count: holders.count)
        for candidate in candidates { owned[candidate.source].insert(candidate.recorded.interval) }
        var lackedByAny = Intervals()
        for index in holders.indices {
            let lacking: Intervals = holders[index].lacking.subtracting(surveys[index].survey.receipts.beforeStarts)
            lackedByAny.formUnion(lacking.intersection(owned[index]))
        }
        for index in holders.indices {
            holders[index].inherited = surveys[index].survey.receipts.beforeStarts.subtracting(lackedByAny)
        }
    }

    private func divide(_ candidate: Candidate) -> [Candidate] {
        let holder: Holder = holders[candidate.source]
        let interval: Range<Int64> = candidate.recorded.interval
        var left = Intervals(interval)
        var parts: [Candidate] = []
        func take(_ times: Intervals, as shortfall: Shortfall) {
            for range in times.intersection(left).ranges {
                parts.append(candidate.limited(to: range, shortfall: shortfall))
                left.remove(range)
            }
        }
        let inherited: Intervals = candidate.recorded.isOriginal ? Intervals() : holder.inherited
        let first: Int = holder.losses.partitionPoint { $0.interval.upperBound > interval.lowerBound }
        for loss in holder.losses[first...].prefix(while: { $0.interval.overlaps(interval) }) {
            take(Intervals(loss.interval).subtracting(inherited), as: .known(rate: loss.rate))
        }
        for (shardCount, byShard) in holder.discarded {
            take(byShard[candidate.recorded.shard % shardCount] ?? Intervals(), as: .known(rate: .infinity))
        }
        take(holder.suspected.clamped(to: interval), as: .suspected)
        return parts + left.ranges.map { candidate.limited(to: $0, shortfall: .none) }
    }
}

extension Array {
    /// The index of the first element for which a condition holds that also holds for all later ones.
    fileprivate func partitionPoint(where isBeyond: (Element) -> Bool) -> Int {
        var range: Range<Int> = indices
        while !range.isEmpty {
            let middle: Int = (range.lowerBound + range.upperBound) / 2
            range = isBeyond(self[middle]) ? range.lowerBound..<middle : middle + 1..<range.upperBound
        }
        return range.lowerBound
    }
}
