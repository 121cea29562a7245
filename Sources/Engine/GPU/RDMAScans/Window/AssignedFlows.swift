// Divides the samples of a switch into flows, so that a pass decides once for many samples where they count.

internal import Bytes

struct AssignedFlows {
    /// Consecutive samples with the same connection, ports and assignments.
    struct Flow {
        let first: SwitchSamples.Sample
        let samples: Range<Int>
        /// The assignments of its ends.
        let source: Int, destination: Int
    }

    private let assignments: [Assignment]
    /// Most are constant, and this array needs no reference counting.
    private let constants: [Int?]
    private let bins: TimeBins

    init(_ assignments: [IPAddress: Assignment], in window: SampleWindow, _ bins: TimeBins) {
        self.assignments = window.numbered(assignments, default: Assignment())
        constants = self.assignments.map(\.constant)
        self.bins = bins
    }

    @inline(always)
    func forEach(at one: SwitchSamples, _ body: (Flow) -> Void) {
        var start = 0
        while start < one.samples.count {
            let first = one.samples[start]
            let (source, destination) = (constants[first.key.source], constants[first.key.destination])
            let isConstant = source != nil && destination != nil
            let ends = isConstant ? (source ?? 0, destination ?? 0) : changingEnds(of: first)
            var end = start + 1
            while end < one.samples.count {
                let next = one.samples[end]
                guard next.key == first.key, next.point == first.point, next.output == first.output else { break }
                guard isConstant || changingEnds(of: next) == ends else { break }
                end += 1
            }
            body(Flow(first: first, samples: start..<end, source: ends.0, destination: ends.1))
            start = end
        }
    }

    private func changingEnds(of sample: SwitchSamples.Sample) -> (Int, Int) {
        guard let bin = bins.bin(absolute: sample.bin) else { return (Assignment.unassigned, Assignment.unassigned) }
        return (assignments[sample.key.source][bin], assignments[sample.key.destination][bin])
    }
}
