// Measures a batch of jobs: first their steps, and then their traffic, whose charts are aligned with the steps.
//
// A training job alternates between computing and exchanging data, so its traffic comes in bursts. Their period is the
// job's step. Workers sum each job's samples in short time bins, and that series shows when the job was active, its
// step, and how long it may pause before it counts as silent. Times are in nanoseconds unless they are bins.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import RDMAScans

struct JobMeasurement {
    private let scan: RDMAScan
    private let interval: Range<Int64>
    private let roles: HopRoles
    private let jobOfNIC: [IPAddress: Assignment]
    private let hostOfNIC: [IPAddress: IPAddress]
    /// The first hops of the addresses outside jobs, such as storage, which every batch needs.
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

    /// Measures some jobs in two passes over the samples.
    /// - Returns: the jobs in the order of the batch; nil for one for which the workers return no data.
    func measure(_ batch: [JobGrouping.Job]) async throws -> [GPUJob?] {
        // A pass numbers its jobs from 0.
        let indexInBatch = Dictionary(uniqueKeysWithValues: zip(batch.map(\.number), 0...))
        var assignments: [IPAddress: Assignment] = [:]
        var firstHops = otherFirstHops
        var lastHops: [IPAddress: TrafficPass.LastHop] = [:]
        for nic in batch.flatMap(\.nics) {
            assignments[nic] = jobOfNIC[nic]?.map { indexInBatch[$0] ?? Assignment.unassigned }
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
                sums.ports.filter { $0.ifIndex != 0 }.map { SwitchPort($0.agent, $0.ifIndex) })
            jobs[index]?.collisionSampling = HashCollisions.Sampling(
                samples: sums.lastMinuteSamples, nics: batch[index].nics.count, scan)
        }
        return jobs
    }

    /// Derives a job's timing from its series; nil if that is empty. The second pass adds its traffic and ports.
    private func job(_ group: JobGrouping.Job, _ series: JobSeries) -> GPUJob? {
        let sums = series.bins(scan.bins)
        guard let first = sums.firstIndex(where: { $0.samples > 0 }) else { return nil }
        var bins = first..<(sums.lastIndex { $0.samples > 0 } ?? first) + 1
        let normalized = EvenCounts(sums)
        let bytes = sums[bins].map(\.bytes)
        var counts = sums[bins].map { Int($0.samples) }
        // The series counts as timed by the agents if 95 % of its samples are.
        let hasTimestamps = 20 * series.stampedSamples >= 19 * counts.reduce(0, +)
        func stepTimes(droppingLast count: Int) -> StepTimes {
            StepTimes(
                BurstSeries(
                    bytes: bytes.dropLast(count), samples: counts.dropLast(count),
                    hasTimestamps: hasTimestamps))
        }
        // A stalled job may go on retransmitting, which must not extend its active time.
        var retransmissionBins = Retransmissions.trailingBins(of: Array(normalized.data[bins]))
        var steps = stepTimes(droppingLast: retransmissionBins)
        // The traffic of a job without a step, such as inference, follows the demand, so a quiet end is data.
        if retransmissionBins > 0, steps.measurements.isEmpty {
            (retransmissionBins, steps) = (0, stepTimes(droppingLast: 0))
        }
        bins.removeLast(retransmissionBins)
        counts.removeLast(retransmissionBins)
        let normalizedCounts = Array(normalized.data[bins])
        let exchangeBins = Retransmissions.exchangeBins(
            at: Double(max(1, normalizedCounts.reduce(0, +))) / Double(bins.count))
        let active = scan.bins.time(of: bins.lowerBound)..<scan.bins.time(of: bins.upperBound)
        let silenceMax = silenceLimit(counts, steps)
        let lifetime = lifetime(active: active, steps, silenceLimit: silenceMax)
        return GPUJob(
            id: group.workload ?? "rdma-" + group.nics[0].description.lowercased(), isWorkload: group.workload != nil,
            nics: group.nics.map { GPUJob.NIC(address: $0, host: hostOfNIC[$0], ports: roles.attachments[$0] ?? []) },
            ports: [], active: active,
            lastExchange: lastExchange(normalizedCounts).map { scan.bins.time(of: bins.lowerBound + $0) } ?? .min,
            exchangeLength: steps.measurements.isEmpty ? silenceMax : min(silenceMax, Int64(exchangeBins) * binLength),
            silenceLimit: silenceMax, isSustained: isSustained(counts),
            recentPause: recentPause(counts, firstBin: bins.lowerBound),
            steps: steps, lastCheckpoint: lastCheckpoint(normalized.external, training: bins),
            traffic: JobTraffic(scan, interval: interval, lifetime: lifetime, step: steps.seconds))
    }

    /// The part of the interval in which a job ran, including a pause between bursts at either end of the samples.
    private func lifetime(active: Range<Int64>, _ steps: StepTimes, silenceLimit: Int64) -> Range<Int64> {
        let window = scan.bins.interval
        let initialPause = Intervals(from: window.lowerBound, to: active.lowerBound).subtracting(scan.gaps).duration
        let wasAlreadyRunning = Double(initialPause) / 1e9 < steps.measurements.first?.seconds ?? 1
        let isStillRunning = window.upperBound - active.upperBound < silenceLimit
        let start = wasAlreadyRunning ? window.lowerBound : active.lowerBound
        let end = isStillRunning ? window.upperBound : active.upperBound
        return (start..<end).clamped(to: interval)
    }

    /// Whether a job has samples in enough periods of ten seconds to fill most of three minutes.
    private func isSustained(_ counts: [Int]) -> Bool {
        let busyPeriods = Set(counts.indices.lazy.filter { counts[$0] > 0 }.map { $0 / (10 * binsPerSecond) })
        return busyPeriods.count >= 16
    }

    /// The longest pause that reaches into the last 40 seconds, including one that has not ended.
    private func recentPause(_ counts: [Int], firstBin: Int) -> Int64 {
        let busyBins = counts.indices.filter { counts[$0] > 0 }.map { firstBin + $0 } + [scan.bins.count]
        let recentStart = scan.bins.count - 40 * binsPerSecond
        let pauses = zip(busyBins, busyBins.dropFirst()).filter { $1 > recentStart }.map { $1 - $0 }
        return Int64(pauses.max() ?? 0) * binLength
    }

    /// The bin of the tenth sample from the end.
    private func lastExchange(_ counts: [Int]) -> Int? {
        var sum = 0
        return counts.lastIndex {
            sum += $0
            return sum >= Retransmissions.exchangeSamples
        }
    }

    /// The time without data after which a job counts as silent.
    /// - Parameter counts: the samples in each bin.
    private func silenceLimit(_ counts: [Int], _ steps: StepTimes) -> Int64 {
        let occupied = counts.indices.filter { counts[$0] > 0 }
        let longestGap = zip(occupied, occupied.dropFirst()).map { $1 - $0 }.max() ?? 0
        // A job that has only just begun may have a step of any length.
        let expectedPause =
            steps.measurements.last.map { Int(4 * $0.seconds * Double(binsPerSecond)) }
            ?? max(3 * longestGap, 60 * binsPerSecond)
        // A pause from which it has resumed before may be an evaluation, or a much longer step.
        let toleratedGap = min(longestGap * 5 / 4, 75 * binsPerSecond)
        // A job that is rarely sampled has long gaps by chance.
        let binsForThirtySamples = 30 * counts.count / max(1, counts.reduce(0, +))
        return Int64(max(20 * binsPerSecond, expectedPause, toleratedGap, binsForThirtySamples)) * binLength
    }

    /// The end of the last five seconds in which a job's external traffic was far above its median, as when it writes a
    /// checkpoint.
    /// - Parameter external: the samples exchanged with storage and other jobs, by bin.
    /// - Parameter training: the bins in which the job was active.
    private func lastCheckpoint(_ external: [Int], training: Range<Int>) -> Int64? {
        let width = 5 * binsPerSecond
        var counts = [Double](repeating: 0, count: external.count / width + 1)
        for (bin, count) in external.enumerated() where count > 0 { counts[bin / width] += Double(count) }
        let baseline = Array(counts[training.lowerBound / width...training.upperBound / width]).median ?? 0
        return counts.lastIndex { $0 >= 3 * baseline + 6 }.map { scan.bins.time(of: ($0 + 1) * width) }
    }
}
