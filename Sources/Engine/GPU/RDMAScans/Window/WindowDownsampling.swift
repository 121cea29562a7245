// Fits a window into its memory. The last minute gets at least half of it, because hash collisions need samples of
// each NIC, whereas the earlier minutes provide only totals and steps.

internal import Bytes

struct WindowDownsampling {
    /// The downsampling levels of earlier and of recent samples. Each retains 1 in 2^level samples.
    private(set) var earlierLevel = 0, recentLevel = 0
    let recent: TimeBins
    private let seed: UInt64
    private var drawCount: UInt64 = 0

    static let levelMax = 31

    /// - Parameter seed: must differ from that of earlier draws from the same samples.
    init(_ switches: [SwitchSamples], end: Int64, countMax: Int, seed: UInt64) {
        recent = TimeBins(max(0, end - CollisionPass.period)..<end)
        self.seed = seed
        var earlierCounts = [Int](repeating: 0, count: Self.levelMax + 1)
        var recentCounts = earlierCounts
        for one in switches {
            for sample in one.samples {
                if isRecent(sample) {
                    recentCounts[Int(sample.level)] += 1
                } else {
                    earlierCounts[Int(sample.level)] += 1
                }
            }
        }
        func remaining(of counts: [Int], at level: Int) -> Int {
            counts.indices.reduce(0) { $0 + counts[$1] >> max(0, level - $1) }
        }
        while max(earlierLevel, recentLevel) < Self.levelMax {
            let earlierCount = remaining(of: earlierCounts, at: earlierLevel)
            guard earlierCount + remaining(of: recentCounts, at: recentLevel) > countMax else { break }
            if 2 * earlierCount > countMax || earlierLevel <= recentLevel {
                earlierLevel += 1
            } else {
                recentLevel += 1
            }
        }
    }

    mutating func apply(to samples: inout [SwitchSamples.Sample]) {
        var retained: [SwitchSamples.Sample] = []
        for var sample in samples {
            let level = max(isRecent(sample) ? recentLevel : earlierLevel, Int(sample.level))
            drawCount += 1
            let draw = IPAddress(v6High: seed, low: drawCount).stableHash
            guard draw.leadingZeroBitCount >= level - Int(sample.level) else { continue }
            sample.level = UInt8(level)
            retained.append(sample)
        }
        // A copy has no spare capacity.
        samples = retained.map(\.self)
    }

    private func isRecent(_ sample: SwitchSamples.Sample) -> Bool { recent.bin(absolute: sample.arrivalBin) != nil }
}
