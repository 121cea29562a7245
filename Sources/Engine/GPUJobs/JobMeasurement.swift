// Measures a batch of jobs: first their steps, and then their traffic, whose charts are aligned with the steps.

internal import Bytes
internal import FabricHealth
internal import History

struct JobMeasurement {
    private let scan: RDMAScan
    private let interval: Range<Int64>
    private let roles: HopRoles
    private let jobOfNIC: [IPAddress: Assignment]
    private let hostOfNIC: [IPAddress: IPAddress]
    /// Those of the addresses outside jobs, such as storage, which every batch needs.
    private let otherFirstHops: [IPAddress: [SamplingPoint]]

    init(
        _ scan: RDMAScan, interval: Range<Int64>, _ roles: HopRoles, _ grouping: JobGrouping,
        hostOfNIC: [IPAddress: IPAddress]
    ) {
        self.scan = scan
        self.interval = interval
        self.roles = roles
        self.hostOfNIC = hostOfNIC
        jobOfNIC = grouping.jobOfNIC
        otherFirstHops = roles.firstHops.filter { grouping.jobOfNIC[$0.key] == nil }
    }

    /// nil for a job for which the workers return no data.
    func measure(_ batch: [JobGrouping.Job]) async throws -> [GPUJob?] {
        let indices = Dictionary(uniqueKeysWithValues: zip(batch.map(\.number), 0...))
        var assignments: [IPAddress: Assignment] = [:]
        var firstHops = otherFirstHops
        var lastHops: [IPAddress: TrafficPass.LastHop] = [:]
        for nic in batch.flatMap(\.nics) {
            assignments[nic] = jobOfNIC[nic]?.map { indices[$0] ?? Assignment.unassigned }
            firstHops[nic] = roles.firstHops[nic]
            lastHops[nic] = roles.lastHop(to: nic, scan)
        }
        let series = try await scan.series(of: assignments)
        var jobs = batch.enumerated().map { index, group in series[index].flatMap { job(group, $0) } }
        let pass = TrafficPass(
            jobs: assignments, layouts: jobs.map { $0?.traffic.layout ?? TrafficLayout() }, firstHops: firstHops,
            lastHops: lastHops, reported: Intervals(interval).subtracting(scan.gaps))
        for (index, sums) in try await scan.traffic(pass) where jobs.indices.contains(index) {
            jobs[index]?.traffic.fill(sums)
            jobs[index]?.ports = Set(
                sums.ports.lazy.filter { $0.ifIndex != 0 }.map { SwitchPort($0.agent, $0.ifIndex) })
            jobs[index]?.collisionSampling = HashCollisions.Sampling(
                samples: sums.lastMinuteSamples, nics: batch[index].nics.count, scan)
        }
        return jobs
    }

    private func job(_ group: JobGrouping.Job, _ series: JobSeries) -> GPUJob? {
        let sums = series.bins(scan.bins)
        guard let first = sums.firstIndex(where: { $0.samples > 0 }) else { return nil }
        var bins = first..<(sums.lastIndex { $0.samples > 0 } ?? first) + 1
        let window = scan.bins.interval
        let even = EvenCounts(sums)
        let bytes = sums[bins].map(\.bytes)
        var counts = sums[bins].map { Int($0.samples) }
        let hasTimestamps = 20 * series.stampedSamples >= 19 * counts.reduce(0, +)
        func stepTimes(droppingLast count: Int) -> StepTimes {
            StepTimes(
                BurstSeries(
                    bytes: bytes.dropLast(count), samples: counts.dropLast(count),
                    hasTimestamps: hasTimestamps))
        }
        var strayBins = Retransmissions.trailingBins(of: Array(even.data[bins]))
        var steps = stepTimes(droppingLast: strayBins)
        // The traffic of a job without a step, such as inference, follows the demand.
        if strayBins > 0, steps.measurements.isEmpty { (strayBins, steps) = (0, stepTimes(droppingLast: 0)) }
        bins.removeLast(strayBins)
        counts.removeLast(strayBins)
        let evenCounts = Array(even.data[bins])
        let exchangeBins = Retransmissions.exchangeBins(
            at: Double(max(1, evenCounts.reduce(0, +))) / Double(bins.count))
        let active = scan.bins.time(of: bins.lowerBound)..<scan.bins.time(of: bins.upperBound)
        let limit = silenceLimit(counts, steps)
        // It may have been between two bursts when the samples begin.
        let before = Intervals(from: window.lowerBound, to: active.lowerBound).subtracting(scan.gaps).duration
        let start =
            Double(before) / 1e9 < steps.measurements.first?.seconds ?? 1 ? window.lowerBound : active.lowerBound
        let lifetime = (start..<(window.upperBound - active.upperBound < limit ? window.upperBound : active.upperBound))
            .clamped(
                to: interval)
        let isSustained =
            Set(counts.indices.lazy.filter { counts[$0] > 0 }.map { $0 / (10 * binsPerSecond) }).count >= 16
        let busy = counts.indices.filter { counts[$0] > 0 }.map { bins.lowerBound + $0 } + [scan.bins.count]
        let pauses = zip(busy, busy.dropFirst()).filter { $1 > scan.bins.count - 40 * binsPerSecond }.map { $1 - $0 }
        return GPUJob(
            id: group.workload ?? "rdma-" + group.nics[0].description.lowercased(), isWorkload: group.workload != nil,
            nics: group.nics.map { GPUJob.NIC(address: $0, host: hostOfNIC[$0], ports: roles.attachments[$0] ?? []) },
            ports: [], active: active,
            lastExchange: lastExchange(evenCounts).map { scan.bins.time(of: bins.lowerBound + $0) } ?? .min,
            exchangeLength: steps.measurements.isEmpty ? limit : min(limit, Int64(exchangeBins) * binLength),
            silenceLimit: limit, isSustained: isSustained, recentPause: Int64(pauses.max() ?? 0) * binLength,
            steps: steps, lastCheckpoint: lastCheckpoint(even.external, training: bins),
            traffic: JobTraffic(scan, interval: interval, lifetime: lifetime, step: steps.seconds))
    }

    /// The bin of the tenth sample from the end.
    private func lastExchange(_ counts: [Int]) -> Int? {
        var sum = 0
        return counts.lastIndex {
            sum += $0
            return sum >= Retransmissions.exchangeSamples
        }
    }

    /// - Parameter counts: the samples in each bin.
    private func silenceLimit(_ counts: [Int], _ steps: StepTimes) -> Int64 {
        let occupied = counts.indices.filter { counts[$0] > 0 }
        let longestGap = zip(occupied, occupied.dropFirst()).map { $1 - $0 }.max() ?? 0
        // A job that has only just begun may have a step of any length.
        let pause =
            steps.measurements.last.map { Int(4 * $0.seconds * Double(binsPerSecond)) }
            ?? max(3 * longestGap, 60 * binsPerSecond)
        // A pause from which it has resumed before may be an evaluation, or a much longer step.
        let known = min(longestGap * 5 / 4, 75 * binsPerSecond)
        return Int64(max(20 * binsPerSecond, pause, known, 30 * counts.count / max(1, counts.reduce(0, +)))) * binLength
    }

    private func lastCheckpoint(_ external: [Int], training: Range<Int>) -> Int64? {
        let width = 5 * binsPerSecond
        var counts = [Double](repeating: 0, count: external.count / width + 1)
        for (bin, count) in external.enumerated() { counts[bin / width] += Double(count) }
        let usual = Array(counts[training.lowerBound / width...training.upperBound / width]).median ?? 0
        return counts.lastIndex { $0 >= 3 * usual + 6 }.map { scan.bins.time(of: ($0 + 1) * width) }
    }
}
