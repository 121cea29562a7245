// Finds the jobs in a window of samples, and measures them. It has no memory; `JobTracker` adds their status.

internal import Bytes
internal import FabricHealth
internal import History

struct JobAnalysis {
    let set: FlowSet
    let roles: HopRoles
    let grouping: JobGrouping
    private(set) var jobs: [GPUJob] = []
    /// The numbers in `grouping` of the jobs that have a step.
    private(set) var periodic: Set<Int> = []
    private(set) var isTruncated = false

    /// Those with the most samples.
    static let jobsMax = 2_000
    private static let samplesMin = 10

    /// - Parameter interval: for rates. Earlier samples of the window contribute to membership and baselines.
    init(_ window: SampleWindow, interval: Range<Int64>, _ environment: JobEnvironment, isForRequest: Bool) {
        let set = FlowSet(window, interval: interval, environment, isForRequest: isForRequest)
        let roles = HopRoles(set, environment.report.survey, environment.hosts)
        let grouping = JobGrouping(set, isStorage: StorageNodes(set, roles, environment.hosts).isStorage)
        (self.set, self.roles, self.grouping) = (set, roles, grouping)
        let flows = partition(set.flows.indices, inGroups: grouping.count) {
            grouping.isExternal[$0] ? -1 : grouping.jobOfFlow[$0]
        }
        let samples = partition(window.samples.indices, inGroups: grouping.count) {
            set.flowOfSample[$0] < 0 ? -1 : grouping.jobOfFlow[Int(set.flowOfSample[$0])]
        }
        let counts = flows.map { $0.reduce(0) { $0 + (set.flows[$1].key.isData ? set.flows[$1].samples : 0) } }
        let numbers = counts.indices.filter { counts[$0] >= JobAnalysis.samplesMin }.ordered { counts[$0] > counts[$1] }
        isTruncated = numbers.count > JobAnalysis.jobsMax
        for number in numbers.prefix(JobAnalysis.jobsMax) {
            var job = measure(number, flows[number].map { set.flows[$0] }, samples: samples[number], interval: interval)
            job.mayHideCollisions = HashCollisions.mayBeHidden(of: job, samples: samples[number], in: self)
            if job.stepSeconds != nil { periodic.insert(number) }
            jobs.append(job)
        }
    }

    private func measure(_ number: Int, _ flows: [FlowSet.Flow], samples: [Int], interval: Range<Int64>) -> GPUJob {
        let data = flows.filter(\.key.isData)
        var bins = (data.map(\.first).min() ?? 0)..<(data.map(\.last).max() ?? 0) + 1
        let nics = Set(data.map(\.source)).union(data.map(\.destination)).map {
            GPUJob.NIC(address: set.window.addresses.values[$0], host: set.hostOfNIC[$0], ports: roles.attachments[$0])
        }.ordered { $0.address < $1.address }
        var bytes = [Double](repeating: 0, count: bins.count)
        var counts = [Int](repeating: 0, count: bins.count)
        var stamped = 0
        var total = 0
        var external: [Int] = []
        for index in samples {
            let sample = set.window.samples[index]
            let flow = Int(set.flowOfSample[index])
            let bin = sample.bin(after: set.origin)
            guard set.flows[flow].key.isData else { continue }
            guard !grouping.isExternal[flow] else {
                external.append(bin)
                continue
            }
            bytes[bin - bins.lowerBound] += sample.bytes
            counts[bin - bins.lowerBound] += 1
            total += 1
            if sample.hasTimestamp { stamped += 1 }
        }
        func stepTimes(droppingLast count: Int) -> StepTimes {
            StepTimes(
                BurstSeries(
                    bytes: bytes.dropLast(count), samples: counts.dropLast(count),
                    hasTimestamps: 20 * stamped >= 19 * total))
        }
        var strayBins = Retransmissions.trailingBins(of: counts)
        var steps = stepTimes(droppingLast: strayBins)
        // The traffic of a job without a step, such as inference, follows the demand.
        if strayBins > 0, steps.measurements.isEmpty { (strayBins, steps) = (0, stepTimes(droppingLast: 0)) }
        bins.removeLast(strayBins)
        counts.removeLast(strayBins)
        let exchangeBins = Retransmissions.exchangeBins(at: Double(max(1, counts.reduce(0, +))) / Double(counts.count))
        let active = set.time(of: bins.lowerBound)..<set.time(of: bins.upperBound)
        let limit = silenceLimit(counts, steps)
        // It may have been between two bursts when the samples begin.
        let before = Intervals(from: set.origin, to: active.lowerBound).subtracting(set.window.gaps).duration
        let start = Double(before) / 1e9 < steps.measurements.first?.seconds ?? 1 ? set.origin : active.lowerBound
        let lifetime = (start..<(set.end - active.upperBound < limit ? set.end : active.upperBound)).clamped(
            to: interval)
        let isSustained =
            Set(counts.indices.lazy.filter { counts[$0] > 0 }.map { $0 / (10 * binsPerSecond) }).count >= 16
        let busy = counts.indices.filter { counts[$0] > 0 }.map { bins.lowerBound + $0 } + [set.binCount]
        let pauses = zip(busy, busy.dropFirst()).filter { $1 > set.binCount - 40 * binsPerSecond }.map { $1 - $0 }
        let isWorkload = number < set.workloads.values.count
        return GPUJob(
            id: isWorkload ? set.workloads.values[number] : "rdma-" + nics[0].address.description.lowercased(),
            isWorkload: isWorkload,
            nics: nics, ports: Set(flows.map(set.input)).union(flows.map(set.output)).filter { $0.ifIndex != 0 },
            active: active,
            lastExchange: lastExchange(counts).map { set.time(of: bins.lowerBound + $0) } ?? .min,
            exchangeLength: steps.measurements.isEmpty ? limit : min(limit, Int64(exchangeBins) * binLength),
            silenceLimit: limit, isSustained: isSustained, recentPause: Int64(pauses.max() ?? 0) * binLength,
            steps: steps,
            lastCheckpoint: lastCheckpoint(external, training: bins),
            traffic: JobTraffic(samples, flows, in: self, interval: interval, lifetime: lifetime, step: steps.seconds))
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

    /// - Parameter bins: those of the samples to and from storage.
    private func lastCheckpoint(_ bins: [Int], training: Range<Int>) -> Int64? {
        let width = 5 * binsPerSecond
        var counts = [Double](repeating: 0, count: set.binCount / width + 1)
        for bin in bins { counts[bin / width] += 1 }
        let usual = Array(counts[training.lowerBound / width...training.upperBound / width]).median ?? 0
        return counts.lastIndex { $0 >= 3 * usual + 6 }.map { set.time(of: ($0 + 1) * width) }
    }
}
