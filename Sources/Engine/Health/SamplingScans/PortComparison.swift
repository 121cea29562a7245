// Sums one port's samples and counters by direction, and names the mismatches that `SamplingComparison` finds.
//
// The polls are divided into three consecutive windows. A mismatch must show in each of them, which makes it lasting,
// and in their sum with a high significance, which prevents false positives among many ports.
//
// The test needs a polling interval of at most 80 seconds. From 120 seconds on it has no result.

internal import AgentRecords
internal import History
internal import SFlow

private typealias Amounts = SamplingComparison.Amounts

/// The traffic that some samples stand for.
private struct Estimate {
    var samples = 0
    var total = Amounts.zero, variance = Amounts.zero
    /// The datagram of the latest sample, and what its samples have added so far.
    var datagram = 0, partial = Amounts.zero

    /// - Parameter datagram: 0 unless the datagrams were downsampled. The samples of one are then not independent.
    mutating func add(_ amounts: Amounts, datagram: Int) {
        if datagram == 0 || datagram != self.datagram { partial = .zero }
        samples += 1
        total += amounts
        variance += amounts * (amounts + 2 * partial)
        partial += amounts
        self.datagram = datagram
    }

    static func + (a: Estimate, b: Estimate) -> Estimate {
        Estimate(samples: a.samples + b.samples, total: a.total + b.total, variance: a.variance + b.variance)
    }
}

/// The counters of one direction. NaN where the agent has none.
private struct Count {
    var total = Amounts.zero
    /// Discards and errors, which may or may not have been sampled and counted. Unit: packets.
    var dropped = 0.0

    var range: (low: Amounts, high: Amounts) {
        let share = total[0] > 0 ? dropped / total[0] : 0
        return (total * max(0, 1 - share), total * (1 + share))
    }

    static func + (a: Count, b: Count) -> Count { Count(total: a.total + b.total, dropped: a.dropped + b.dropped) }
}

private struct Window {
    var start = Int64.max, end = Int64.min
    /// The sum of the polls' intervals. Unit: seconds.
    var seconds = 0.0
    var input = Count(), output = Count()
    var ingress = Estimate(), egress = Estimate()
    /// Samples that do not name the port, or name it as both input and output.
    var undirected = Estimate()

    /// Whether its polls cover it, and outlast the caches of agents.
    var isComplete: Bool { seconds >= 9 && seconds > 0.98 * Double(end - start) / 1e9 }

    static func + (a: Window, b: Window) -> Window {
        Window(
            start: min(a.start, b.start), end: max(a.end, b.end), seconds: a.seconds + b.seconds,
            input: a.input + b.input,
            output: a.output + b.output, ingress: a.ingress + b.ingress, egress: a.egress + b.egress,
            undirected: a.undirected + b.undirected)
    }
}

/// One kind of samples, and the counters that they should agree with.
private struct Pairing {
    let samples: (Window) -> Estimate
    let counters: (Window) -> (low: Amounts, high: Amounts)
    /// Samples that may belong to it.
    var others: (Window) -> Estimate = \.undirected
}

private struct DeviationTest {
    /// The factor beyond which amounts differ.
    let tolerance: Double
    /// See `SubAgentSequence`.
    let lossFactor: Double
    /// Unit: standard deviations.
    let significance: Double

    func deviations(_ pairing: Pairing, in window: Window) -> SamplingComparison {
        let own = pairing.samples(window)
        let all = own + pairing.others(window)
        let (low, high) = pairing.counters(window)
        let factor = tolerance + Double(SamplingComparison.counterAgeMax) / 1e9 / window.seconds
        return SamplingComparison(
            sampled: (own.total, all.total), weight: all.variance / all.total,
            counted: (low / factor / lossFactor, high * factor), significance: significance)
    }
}

struct PortComparison {
    private var windows = [Window](repeating: Window(), count: 3)
    /// The range of the agent's counter of samples that it could not send.
    private var lowestDrops = UInt32.max, highestDrops: UInt32 = 0

    /// The samples that each window needs. With fewer, the direction is not sampled all the time, or too rarely to
    /// tell.
    private static let samplesMin = 20
    /// With more loss, or after a restart of the agent, the tolerance is so wide that a mismatch would pass for
    /// agreement.
    private static let agreementLossFactorMax = 1.25
    private static let columns = ["in", "out"].map { direction in
        ["pkts", "octets", "errors", "discards"].compactMap {
            PortReading.metrics.firstIndex(of: "if\(direction)\($0)")
        }
    }

    /// The port metrics that the comparison reads.
    static var metrics: Set<Int> { Set(columns.joined()) }

    /// All polls must be added before the samples.
    mutating func add(_ poll: PortPoint, within bounds: Range<Int64>) {
        let seconds = Double(poll.interval.count) / 1e9
        func count(_ columns: [Int]) -> Count {
            func amount(_ index: Int) -> Double { seconds * Double(poll.means[columns[index]]) }
            return Count(
                total: [amount(0), amount(1)], dropped: Double.maximum(0, amount(2)) + Double.maximum(0, amount(3)))
        }
        let input = count(PortComparison.columns[0])
        let output = count(PortComparison.columns[1])
        // The first poll has no rates.
        guard input.total[1].isFinite || output.total[1].isFinite else { return }
        let middle = Double(poll.interval.lowerBound - bounds.lowerBound) + Double(poll.interval.count) / 2
        let index = min(max(0, Int(middle / Double(bounds.count) * Double(windows.count))), windows.count - 1)
        windows[index].start = min(windows[index].start, poll.interval.lowerBound)
        windows[index].end = max(windows[index].end, poll.interval.upperBound)
        windows[index].seconds += seconds
        windows[index].input = windows[index].input + input
        windows[index].output = windows[index].output + output
    }

    /// - Parameters:
    ///   - weight: the number of datagrams that the sample's datagram represents.
    ///   - datagram: a positive number that identifies it.
    mutating func add(_ sample: FlowSample, frameLength: UInt32, at arrival: Int64, weight: Int, datagram: Int) {
        guard let index = windows.firstIndex(where: { $0.start < arrival && arrival <= $0.end }) else { return }
        lowestDrops = min(lowestDrops, sample.drops)
        highestDrops = max(highestDrops, sample.drops)
        let packets = Double(max(1, sample.samplingRate)) * Double(weight)
        let amounts: Amounts = [packets, packets * Double(frameLength)]
        let datagram = weight > 1 ? datagram : 0
        if sample.omitsDataSource || sample.dataSource.isInterface && sample.input == sample.output {
            windows[index].undirected.add(amounts, datagram: datagram)
        } else if sample.direction == .egress {
            windows[index].egress.add(amounts, datagram: datagram)
        } else {
            windows[index].ingress.add(amounts, datagram: datagram)
        }
    }

    /// nil if the comparison is inconclusive.
    /// - Parameter lossFactor: the number of datagrams that the agent has sent for each one that was recorded.
    func verdict(for port: PortID, lossFactor: Double) -> SamplingVerdict? {
        guard windows.allSatisfy(\.isComplete) else { return nil }
        let sum = windows.reduce(Window(), +)
        let last = windows[windows.count - 1]
        func test(tolerance: Double = 1.2, significance: Double) -> DeviationTest {
            DeviationTest(tolerance: tolerance, lossFactor: lossFactor, significance: significance)
        }
        let lasting = mismatches(in: windows) { pairing in
            let overall = test(significance: 5).deviations(pairing, in: sum)
            let parts = windows.map { test(significance: 1).deviations(pairing, in: $0) }
            return overall.confirmed(by: parts)
        }
        // Agreement takes more than a lack of proof, or a marginal mismatch would come and go.
        let recent = mismatches(in: [last]) { test(tolerance: 1.1, significance: 0).deviations($0, in: last) }
        // A limit on the rate of samples may apply only at peaks.
        let isSteady = windows.allSatisfy { window in
            mismatches(in: [window]) { test(significance: 3).deviations($0, in: window) }?.isEmpty != false
        }
        let agrees = recent?.isEmpty == true && isSteady && lossFactor <= PortComparison.agreementLossFactorMax
        guard lasting?.isEmpty == false || agrees else { return nil }
        return SamplingVerdict(
            agent: port.agent, ifIndex: port.ifIndex, start: sum.start, end: sum.end, mismatches: lasting ?? [])
    }

    /// nil if nothing is sampled throughout the windows.
    private func mismatches(in windows: [Window], _ deviations: (Pairing) -> SamplingComparison) -> [SamplingMismatch]?
    {
        let sum = windows.reduce(Window(), +)
        func isSampled(_ pairing: Pairing) -> Bool {
            windows.allSatisfy { pairing.samples($0).samples >= PortComparison.samplesMin }
        }
        func differs(_ pairing: Pairing) -> Bool { deviations(pairing).outcome.differs }
        func mismatch(_ kind: SamplingMismatch.Kind, _ pairing: Pairing) -> SamplingMismatch {
            let samples = pairing.samples(sum)
            let (low, high) = pairing.counters(sum)
            let counted = (low[1] + high[1]) / 2
            return SamplingMismatch(
                kind, sampled: 8 * samples.total[1] / sum.seconds,
                counted: counted.isFinite ? max(0, 8 * counted / sum.seconds) : 0,
                samples: samples.samples, isRateLimited: highestDrops > lowestDrops)
        }
        let directions: [(kind: SamplingMismatch.Kind, own: Pairing, opposite: Pairing)] = [
            (
                .input, Pairing(samples: \.ingress, counters: \.input.range),
                Pairing(samples: \.ingress, counters: \.output.range)
            ),
            (
                .output, Pairing(samples: \.egress, counters: \.output.range),
                Pairing(samples: \.egress, counters: \.input.range)
            ),
        ]
        var sampled = directions.filter { isSampled($0.own) }
        if sampled.isEmpty {
            // Samples without a direction may be those of either one, or of both.
            let either = Pairing(
                samples: { $0.undirected + $0.ingress + $0.egress },
                counters: {
                    (pointwiseMin($0.input.range.low, $0.output.range.low), $0.input.range.high + $0.output.range.high)
                },
                others: { _ in Estimate() })
            guard windows.allSatisfy({ $0.undirected.samples >= PortComparison.samplesMin }) else { return nil }
            guard differs(either) else { return [] }
            let busier = directions[sum.output.total[1] > sum.input.total[1] ? 1 : 0]
            return [mismatch(busier.kind, Pairing(samples: either.samples, counters: busier.own.counters))]
        }
        let match = DeviationTest(tolerance: 1.2, lossFactor: 1, significance: 3)
        func matches(_ pairing: Pairing) -> Bool { match.deviations(pairing, in: sum).outcome == .agrees }
        // Data and their acknowledgements have similar numbers of packets, so the bytes suffice here.
        if sampled.allSatisfy({ matches($0.opposite) }),
            sampled.contains(where: { deviations($0.own).bytes.differs })
        {
            return [mismatch(.reversed, sampled[0].own)]
        }
        // An agent that samples one direction may also sample a few packets of the other, such as those of its own CPU.
        if sampled.count == 2, sampled.contains(where: { matches($0.own) }) {
            sampled.removeAll { $0.own.samples(sum).total[1] < $0.own.counters(sum).low[1] / 10 }
        }
        return sampled.filter { differs($0.own) }.map { mismatch($0.kind, $0.own) }
    }
}
