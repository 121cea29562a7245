// The data of one switch in the last minute, in which `CollisionPass` looks for simultaneous bursts.

internal import Bytes

struct RecentTraffic {
    private struct Sample {
        let key: ConnectionKey
        let input: UInt32, bin: Int, bytes: Double
        /// Unassigned for traffic with storage, which limits its rate.
        let job: Int
        let hasTimestamp: Bool
    }

    private struct Sum {
        var bytes = 0.0, samples = 0

        mutating func add(_ other: Sum) { self = Sum(bytes: bytes + other.bytes, samples: samples + other.samples) }
    }

    private var byOutput: [UInt32: [Sample]] = [:]
    /// By output and input, without storage traffic.
    private var sums: [UInt32: [UInt32: Sum]] = [:]
    private var inputBytes: [UInt32: Double] = [:]

    /// The share of its input's traffic from which a flow is large. Sprayed traffic has no large share at any output.
    private static let largeShare = 0.4
    /// Samples in one slot are simultaneous. Without timestamps, a slot is a second.
    private static let slotBinsMin = 4, samplesPerSlot = 3.0, sharedSlotsMin = 3
    /// A port is busy from this part of what one of the large inputs sends.
    private static let busyShare = 0.25

    init(_ one: SwitchSamples, _ flows: AssignedFlows, _ bins: TimeBins) {
        let first = CollisionPass.firstBin(bins)
        let samplesIngress = one.samples.contains { one.points[$0.point].isIngress }
        var outputs = [[Sample]](repeating: [], count: one.outputs.count)
        var pointBytes = [Double](repeating: 0, count: one.points.count)
        flows.forEach(at: one) { flow in
            let point = one.points[flow.first.point]
            guard point.isIngress == samplesIngress else { return }
            let job = flow.source == flow.destination ? flow.source : Assignment.unassigned
            var sum = Sum()
            for index in flow.samples {
                let sample = one.samples[index]
                guard sample.isData, let bin = bins.bin(absolute: sample.bin), bin >= first else { continue }
                sum.add(Sum(bytes: one.bytes(of: sample), samples: 1))
                outputs[Int(sample.output)].append(
                    Sample(
                        key: sample.key, input: point.input, bin: bin, bytes: one.bytes(of: sample), job: job,
                        hasTimestamp: sample.hasTimestamp))
            }
            pointBytes[Int(flow.first.point)] += sum.bytes
            guard job >= 0, sum.samples > 0 else { return }
            sums[one.outputs[flow.first.output].ifIndex, default: [:]][point.input, default: Sum()].add(sum)
        }
        for (point, bytes) in zip(one.points.values, pointBytes) { inputBytes[point.input, default: 0] += bytes }
        for (output, samples) in zip(one.outputs.values, outputs) { byOutput[output.ifIndex, default: []] += samples }
    }

    func sharedOutputs(periodic: Set<Int>, addresses: Numbering<IPAddress>) -> [SharedOutput] {
        byOutput.compactMap { output, samples in
            let shares = largeInputs(of: output)
            guard shares.count > 1 else { return nil }
            let large = samples.filter { shares[$0.input] != nil }
            let hasTimestamps = large.allSatisfy(\.hasTimestamp)
            let width = hasTimestamps ? slotBins(for: large) : TimeBins.perSecond
            let shared = slots(large, width: width).filter { _, slot in slot.contains { $0.input != slot[0].input } }
            let sharedBytes = bytes(shared.values.joined())
            guard shared.count >= Self.sharedSlotsMin, 2 * sharedBytes >= bytes(large) else { return nil }
            // An agent that flushes once per second makes steady traffic look like bursts, but gives it no step.
            let isBursty = hasTimestamps || large.contains { periodic.contains($0.job) }
            let flows = Set(large.map { [addresses[$0.key.source], addresses[$0.key.destination]] })
            let busyBytes = Self.busyShare * sharedBytes / Double(shares.count)
            return SharedOutput(
                ifIndex: output, shares: shares, samples: large.count, firstBin: (shared.keys.min() ?? 0) * width,
                burstRate: burstRate(large, width: isBursty ? 1 : TimeBins.perSecond),
                busyPorts: outputs(sending: busyBytes, in: Array(shared.keys), width: width), flowCount: flows.count,
                firstFlows: Array(flows.map { "\($0[0]) to \($0[1])" }.sorted().prefix(3)))
        }
    }

    /// At a low sampling rate, short slots would rarely have samples of two inputs, however simultaneous those are.
    private func slotBins(for samples: [Sample]) -> Int {
        let pairs = slots(samples, width: Self.slotBinsMin).values.reduce(0) { $0 + $1.count * ($1.count - 1) }
        let samplesPerBin = Double(pairs) / Double(samples.count * Self.slotBinsMin)
        return max(Self.slotBinsMin, Int(min(Self.samplesPerSlot / samplesPerBin, Double(TimeBins.perSecond))))
    }

    private func largeInputs(of output: UInt32) -> [UInt32: Double] {
        var shares: [UInt32: Double] = [:]
        for (input, sum) in sums[output] ?? [:] where sum.samples >= CollisionPass.samplesMin {
            let share = sum.bytes / (inputBytes[input] ?? .infinity)
            if share >= Self.largeShare { shares[input] = share }
        }
        return shares
    }

    private func outputs(sending bytesMin: Double, in slots: [Int], width: Int) -> [UInt32] {
        var isShared = [Bool](repeating: false, count: TimeBins.countMax + width)
        for slot in slots { for bin in slot * width..<(slot + 1) * width { isShared[bin] = true } }
        return byOutput.compactMap { output, samples in
            samples.reduce(0) { isShared[$1.bin] ? $0 + $1.bytes : $0 } >= bytesMin ? output : nil
        }
    }

    private func slots(_ samples: [Sample], width: Int) -> [Int: [Sample]] {
        Dictionary(grouping: samples) { $0.bin / width }
    }

    private func bytes(_ samples: some Sequence<Sample>) -> Double { samples.reduce(0) { $0 + $1.bytes } }

    /// The mean rate of the other samples in a sample's slot, which has no bias even if most slots are empty.
    private func burstRate(_ samples: [Sample], width: Int) -> Double {
        let others = slots(samples, width: width).values.reduce(0) { $0 + bytes($1) * Double($1.count - 1) }
        return 8 * others / Double(samples.count) * Double(TimeBins.perSecond) / Double(width)
    }
}
