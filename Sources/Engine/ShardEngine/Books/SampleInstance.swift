// Accounting of an agent's samples: received, lost, and the sampling rate that they prove. A series has the samples of one kind
// (flow, counter, notification) from one data source, which have sequence numbers of their own (sFlow version 5, section 5,
// `flow_sample`).

package import SFlow

package enum SampleKind: UInt8, Sendable, BitwiseCopyable { case flow, counter, notification }

/// The part of a series that every sample reads and writes. 64 bytes, one cache line of a slab: fetching it costs more than all
/// the work on it.
struct SampleSeries: Sendable, BitwiseCopyable {
    var sampling = SamplingRate()
    var samples: UInt64 = 0
    var sequence = SampleSequence()
    /// The index of the data source in the agent's `sources`.
    let source: UInt16
    private let subAgent: UInt32
    private let dataSource: DataSource
    var run: UInt32 = 0
    var lastDrops: UInt32 = 0
    private let kind: SampleKind

    init(key: SampleInstance.Key, source: Int) {
        // Exact: an agent has at most `Limits.sourcesPerAgent`.
        self.source = UInt16(truncatingIfNeeded: source)
        subAgent = key.subAgent
        dataSource = key.dataSource
        kind = key.kind
    }

    var key: SampleInstance.Key { SampleInstance.Key(subAgent: subAgent, kind: kind, dataSource: dataSource) }

    /// False once the sequence numbers have proved to be several interleaved series.
    var isTracked: Bool { sequence.isTracked }

    /// Records the sequence number of a sample. The verdict says whether its contents count.
    @inline(__always)
    mutating func observe(_ number: UInt32, subAgentRun: UInt32, datagramIsLate: Bool) -> SequenceVerdict {
        // Two agents that send as the same sub-agent look like one that restarts all the time. But the counter samples of each
        // port are numbered on, and so its counters go on.
        let goesOn = kind == .counter && sequence.isNext(number)
        var verdict = sequence.observe(number, datagramIsLate: datagramIsLate, isNewRun: subAgentRun != run && !goesOn)
        run = subAgentRun
        // The totals from before a restart of the agent are no base for differences.
        if verdict == .first, samples > 0 { verdict = .restart }
        samples &+= 1
        return verdict
    }

    /// Records a flow sample that directly follows the last one, at the same rate and without new drops, as nearly all do.
    /// Otherwise returns false and changes nothing; the full checks follow.
    @inline(__always)
    mutating func continues(with sample: FastPathSample, subAgentRun: UInt32) -> Bool {
        guard sequence.isNext(sample.sequenceNumber), subAgentRun == run, sample.drops == lastDrops,
            sampling.continues(pool: sample.samplePool, rate: sample.samplingRate)
        else { return false }
        sequence.last = sample.sequenceNumber
        samples &+= 1
        return true
    }

    /// Records the agent's running total of drops and returns its increase; 0 when there is nothing to compare with.
    @inline(__always)
    mutating func observe(drops total: UInt32, after verdict: SequenceVerdict) -> UInt32 {
        let before = lastDrops
        switch verdict {
        case .inOrder, .gap:
            lastDrops = total
            // An increase of more than half the range is a step back: the agent's counter has been reset.
            return total &- before <= UInt32.max / 2 ? total &- before : 0
        case .first, .restart:
            lastDrops = total
            return 0
        case .late, .duplicate: return 0
        }
    }

    /// Records the sample pool and the sampling rate of a flow sample.
    /// - Parameter missed: see ``SampleLosses``.
    @inline(__always)
    mutating func observe(pool: UInt32, rate: UInt32, after verdict: SequenceVerdict, missed: inout Double) {
        sampling.observe(pool: pool, rate: rate, after: verdict, missed: &missed)
    }
}

/// The part of a series' accounting that changes only when samples are lost, late or duplicated.
struct SampleLosses: Sendable, BitwiseCopyable {
    var lost: UInt64 = 0
    var duplicates: UInt64 = 0
    var outOfOrder: UInt64 = 0
    /// Increase of the agent's own drop counter: samples or notifications that it could not send.
    var drops: UInt64 = 0
    /// Samples that the agent generated and that did not arrive, over the samples that the sampling rate is computed from; a
    /// fraction after older ones have been halved.
    var missed = 0.0

    var isNone: Bool { lost | duplicates | outOfOrder | drops == 0 && missed == 0 }

    /// Counts a verdict on a sequence number.
    /// - Parameter isTracked: whether the series is tracked after that number.
    mutating func note(_ verdict: SequenceVerdict, isTracked: Bool) {
        switch verdict {
        case .gap(let count): lost &+= UInt64(count)
        case .late:
            outOfOrder &+= 1
            if lost > 0 { lost -= 1 }
        case .duplicate: duplicates &+= 1
        case .first, .inOrder, .restart: break
        }
        if !isTracked { lost = 0 }
    }
}

/// One series of samples as queries see it.
package struct SampleInstance: Sendable, BitwiseCopyable {
    package struct Key: Equatable, Sendable, BitwiseCopyable {
        let subAgent: UInt32
        package let kind: SampleKind
        package let dataSource: DataSource

        // Written by hand: the synthesised operator makes a function call to compare the data sources.
        package static func == (a: Key, b: Key) -> Bool {
            a.dataSource.index == b.dataSource.index && a.dataSource.classNumber == b.dataSource.classNumber
                && a.kind == b.kind && a.subAgent == b.subAgent
        }
    }

    let series: SampleSeries
    let losses: SampleLosses

    package var key: Key { series.key }
    /// The index of the data source in the agent's `sources`.
    package var source: Int { Int(series.source) }
    package var samples: UInt64 { series.samples }
    package var lost: UInt64 { losses.lost }
    package var duplicates: UInt64 { losses.duplicates }
    package var outOfOrder: UInt64 { losses.outOfOrder }
    /// Increase of the agent's own drop counter: samples or notifications that it could not send.
    package var drops: UInt64 { losses.drops }
    /// Sampling rate N that the last sample declares: one packet in N.
    package var declaredSamplingRate: UInt32 { series.sampling.declared }
    /// Packets that one received sample represents.
    package var effectiveSamplingRate: Double { series.sampling.effective(missed: losses.missed) }
}

/// The number of packets that one received sample represents: growth of the sample pool divided by samples received, which also
/// corrects for samples lost in the network.
struct SamplingRate: Sendable, BitwiseCopyable {
    /// Number of samples after which the totals are halved, so that older samples count less.
    private static let memorySamples = 4_096.0
    /// Without a declared rate to compare with, a pool that grows by more per sample has been reset or is not a count of packets.
    private static let derivedMax: UInt64 = 1 << 24

    var pool = 0.0
    var received = 0.0
    /// Sampling rate that the last sample declares.
    var declared: UInt32 = 0
    var lastPool: UInt32 = 0

    /// Packets per received sample, or the declared rate if the agent's pool is not credible: some agents leave it 0 or advance
    /// it by something else than packets seen. Credible is a rate within a factor of two of the declared one.
    func effective(missed: Double) -> Double {
        let generated = received + missed
        // A declared rate of 0 cannot be compared with. If there is no pool either, a sample counts as one packet.
        let declared = Double(max(1, self.declared))
        guard received >= 1, generated >= 1 else { return declared }
        let perGenerated = pool / generated
        guard perGenerated >= declared / 2, perGenerated <= declared * 2 || self.declared == 0 else { return declared }
        return pool / received
    }

    /// Whether the pool counts packets, and shows about the declared rate. Many agents only add that rate for each sample.
    func isConfirmed(missed: Double) -> Bool {
        let deviation = abs(pool / ((received + missed) * Double(declared)) - 1)
        return deviation > 1e-9 && deviation < 0.2
    }

    /// The declared rate, or else the one that the pool shows. Like a declared rate, it does not make up for lost samples.
    func assumed(missed: Double) -> UInt32 {
        let generated = received + missed
        guard declared == 0, generated >= 1 else { return max(1, declared) }
        return UInt32(min(max(1, (pool / generated).rounded()), Double(SamplingRate.derivedMax)))
    }

    /// Records the pool of a sample that directly follows the last one. False, and nothing recorded, when the rate has changed
    /// or the totals must be halved.
    @inline(__always)
    mutating func continues(pool total: UInt32, rate: UInt32) -> Bool {
        guard rate == declared, received + 1 < SamplingRate.memorySamples else { return false }
        pool += Double(total &- lastPool)
        received += 1
        lastPool = total
        return true
    }

    @inline(__always)
    mutating func observe(pool total: UInt32, rate: UInt32, after verdict: SequenceVerdict, missed: inout Double) {
        if rate != declared, verdict != .late, verdict != .duplicate {
            // Totals from another sampling rate do not apply to this one.
            (pool, received, missed) = (0, 0, 0)
            declared = rate
            // Without a rate, even this one step of the pool is needed.
            guard rate == 0 else { return lastPool = total }
        }
        switch verdict {
        case .inOrder, .gap:
            let lost: UInt32 = if case .gap(let lost) = verdict { lost } else { 0 }
            if rate == 0, UInt64(total &- lastPool) > SamplingRate.derivedMax * (UInt64(lost) + 1) { break }
            pool += Double(total &- lastPool)
            received += 1
            missed += Double(lost)
        case .late:
            received += 1
            missed -= 1
            return
        case .duplicate: return
        case .first, .restart: break
        }
        lastPool = total
        if received >= SamplingRate.memorySamples {
            pool /= 2
            received /= 2
            missed /= 2
        }
    }
}
