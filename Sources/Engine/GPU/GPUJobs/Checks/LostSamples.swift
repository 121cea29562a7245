// The times whose samples an earlier analysis had, until a worker failed. The tracker's memory of a job then takes
// their place, or the job would vanish, fall apart, or take a slow step for its baseline.

internal import Bytes
internal import History

struct LostSamples: Sendable {
    private var times = Intervals()
    /// Those of the latest analysis.
    private var window: Range<Int64> = 0..<0, gaps = Intervals()

    /// Complete samples of this length show all members of a job.
    private static let regroupingTime = 30 * second
    /// After a longer time without samples, the NICs may run another job.
    private static let interruptionMax = 120 * second

    mutating func update(_ analysis: JobAnalysis) {
        let lost = times.union(analysis.gaps.clamped(to: window).subtracting(gaps))
        times = analysis.gaps.ranges.filter(lost.overlaps).reduce(into: Intervals()) { $0.insert($1) }
        (window, gaps) = (analysis.window, analysis.gaps)
    }

    /// Whether they are most of a job's samples.
    func affect(_ known: GPUJob) -> Bool {
        known.status != .ended && 2 * times.clamped(to: known.active).duration > known.active.clamped(to: window).count
    }

    /// Whether a measured job is only what is left of a known one.
    func isFragment(_ job: GPUJob, of known: GPUJob) -> Bool {
        guard affect(known), !job.isWorkload || job.id == known.id, let end = times.bounds?.upperBound else {
            return false
        }
        let isComplete = job.nicCount >= known.nicCount && job.active.upperBound >= known.active.upperBound
        return !isComplete && job.active.upperBound < end + Self.regroupingTime
    }

    /// Whether a measured job continues a known one whose past it lacks.
    func resumes(_ job: GPUJob, _ known: GPUJob) -> Bool {
        guard job.id == known.id else { return false }
        guard affect(known) else { return known.hasLostSamples && !times.isEmpty && job.active.overlaps(known.active) }
        let nics = Set(known.nics.map(\.address))
        let hasSameNICs = 10 * job.nics.count { nics.contains($0.address) } >= 9 * max(job.nicCount, known.nicCount)
        let interruption = Intervals(from: known.active.upperBound, to: job.active.lowerBound)
        let wasSilent = interruption.subtracting(gaps).duration >= known.silenceLimit
        return hasSameNICs && !wasSilent && interruption.duration < Self.interruptionMax
    }
}

extension GPUJob {
    mutating func resume(_ known: GPUJob) {
        hasLostSamples = true
        baselineSeconds = known.baselineSeconds
        isSustained = isSustained || known.isSustained
        hadStep = known.trains
        ports.formUnion(known.ports)
    }
}
