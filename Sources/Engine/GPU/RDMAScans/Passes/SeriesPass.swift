// Sums the data of each job over time, at all hops. The coordinator finds steps and silences in it.

package import Bytes
package import Wire

extension RDMAScan {
    /// The number of jobs that one call of ``series(of:)`` or `traffic` may have.
    package var jobsPerPass: Int { SeriesPass.jobsMax(bins) }

    /// - Parameter jobs: numbered from 0.
    package func series(of jobs: [IPAddress: Assignment]) async throws -> [Int: JobSeries] {
        try await run(SeriesPass(jobs: jobs))
    }
}

struct SeriesPass: RDMAPass {
    let jobs: [IPAddress: Assignment]

    static let number: UInt8 = 35
    /// The limit on the bins of all jobs together, which take 50 MB.
    private static let binsMax = 1 << 21
    static let jobsMax = 256

    static func jobsMax(_ bins: TimeBins) -> Int { min(jobsMax, binsMax / bins.count) }

    func run(on window: SampleWindow, _ scope: PassScope) -> [Int: JobSeries] {
        let flows = AssignedFlows(jobs, in: window, scope.bins)
        var series = [SeriesSums](repeating: SeriesSums(), count: Self.jobsMax(scope.bins))
        for one in window.switches {
            flows.forEach(at: one) { flow in
                if series.indices.contains(flow.source) { series[flow.source].add(flow, at: one, scope.bins) }
                guard flow.destination != flow.source, series.indices.contains(flow.destination) else { return }
                series[flow.destination].add(flow, at: one, scope.bins)
            }
        }
        return Dictionary(uniqueKeysWithValues: zip(0..., series.map(JobSeries.init)))
    }
}

extension SeriesPass {
    func encode(into writer: inout WireWriter) { writer.write(jobs) }
    init(from reader: inout WireReader) throws(WireError) { jobs = try reader.value() }
}

private struct SeriesSums {
    /// A bin for each of the first samples. Small jobs would not repay a bin for each time.
    private(set) var sparse: [JobSeries.Bin] = []
    /// All bins, for the further samples.
    private(set) var dense: [JobSeries.Bin] = []
    private(set) var stampedSamples = 0

    private static let sparseCountMax = 512

    mutating func add(_ flow: AssignedFlows.Flow, at one: SwitchSamples, _ axis: TimeBins) {
        for index in flow.samples {
            let sample = one.samples[index]
            guard sample.isData, let bin = axis.bin(absolute: sample.bin) else { continue }
            let weight = 1 &<< UInt32(sample.level)
            if flow.source == flow.destination {
                add(JobSeries.Bin(bytes: one.bytes(of: sample), samples: 1, weight: weight, index: UInt32(bin)), axis)
                if sample.hasTimestamp { stampedSamples += 1 }
            } else {
                add(JobSeries.Bin(externalWeight: weight, index: UInt32(bin)), axis)
            }
        }
    }

    private mutating func add(_ bin: JobSeries.Bin, _ axis: TimeBins) {
        guard sparse.count == Self.sparseCountMax else { return sparse.append(bin) }
        if dense.isEmpty { dense = JobSeries().bins(axis) }
        dense[Int(bin.index)].add(bin)
    }
}

package struct JobSeries: PassResult {
    package struct Bin: Sendable {
        package fileprivate(set) var bytes = 0.0, samples: UInt32 = 0
        /// The number of samples before downsampling: within the job, and with storage and other jobs.
        package fileprivate(set) var weight: UInt32 = 0, externalWeight: UInt32 = 0
        fileprivate var index: UInt32 = 0

        fileprivate mutating func add(_ other: Bin) {
            bytes += other.bytes
            samples &+= other.samples
            weight &+= other.weight
            externalWeight &+= other.externalWeight
        }
    }

    /// In order.
    private var occupied: [Bin] = []
    /// The number of samples with a timestamp.
    package private(set) var stampedSamples = 0

    package init() {}

    fileprivate init(_ sums: SeriesSums) {
        occupied = sums.dense.filter { $0.samples > 0 || $0.externalWeight > 0 }
        stampedSamples = sums.stampedSamples
        add(sums.sparse)
    }

    /// Including the empty ones.
    package func bins(_ axis: TimeBins) -> [Bin] {
        var bins = (0..<axis.count).map { Bin(index: UInt32($0)) }
        for bin in occupied where bin.index < axis.count { bins[Int(bin.index)] = bin }
        return bins
    }

    package mutating func merge(_ other: JobSeries) {
        add(other.occupied)
        stampedSamples += other.stampedSamples
    }

    private mutating func add(_ bins: [Bin]) {
        let all = (occupied + bins).sorted { $0.index < $1.index }
        occupied = []
        for bin in all {
            if occupied.last?.index == bin.index { occupied[occupied.count - 1].add(bin) } else { occupied.append(bin) }
        }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(quantities: stampedSamples, occupied.count)
        for bin in occupied {
            writer.write(number: bin.bytes)
            writer.write(quantities: Int(bin.samples), Int(bin.weight), Int(bin.externalWeight), Int(bin.index))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        func number() throws(WireError) -> UInt32 { UInt32(clamping: try reader.unsigned()) }
        stampedSamples = try reader.quantity()
        for _ in 0..<(try reader.count()) {
            let bytes = try reader.finiteNumber()
            try occupied.append(
                Bin(bytes: bytes, samples: number(), weight: number(), externalWeight: number(), index: number()))
        }
    }
}
