// Steps are found in the times at which agents send their samples, and the rhythm of the agents is no step.

import SeededRandom
import Testing

@testable import GPUJobs

/// Three minutes of bursts at eight agents, which send full datagrams at once and the others once per second.
/// - Parameter bursts: parts of a step, each with the same number of samples.
private func steps(
    _ period: (_ time: Double) -> Double, bursts: [Range<Double>], hasTimestamps: Bool, samples: Int = 60
) -> StepTimes {
    var random = SeededGenerator(seed: 1)
    var times = [[Double]](repeating: [], count: 8)
    var start = 0.0
    while start < 180 {
        let length = period(start) * .random(in: 0.98...1.02, using: &random)
        for sample in 0..<samples {
            times[.random(in: 0..<8, using: &random)].append(
                start + length * .random(in: bursts[sample % bursts.count], using: &random))
        }
        start += length
    }
    var counts = [Int](repeating: 0, count: 180 * binsPerSecond)
    for agent in times {
        var timer = Double.random(in: 0..<1, using: &random)
        var waiting = 0
        func flush(at time: Double) {
            if time < 180 { counts[Int(time * Double(binsPerSecond))] += waiting }
            waiting = 0
        }
        for time in agent.sorted() {
            while timer < time {
                flush(at: timer)
                timer += 1
            }
            waiting += 1
            if hasTimestamps || waiting == 7 { flush(at: time) }
        }
    }
    return StepTimes(BurstSeries(bytes: counts.map(Double.init), samples: counts, hasTimestamps: hasTimestamps))
}

private func isNear(_ found: Double?, _ expected: Double) -> Bool {
    found.map { abs($0 / expected - 1) < 0.05 } ?? false
}

@Suite struct StepTimesTests {
    @Test(arguments: [0.7, 1.3, 3.3, 12], [false, true]) func oneBurst(period: Double, hasTimestamps: Bool) {
        #expect(isNear(steps({ _ in period }, bursts: [0..<0.2], hasTimestamps: hasTimestamps).seconds, period))
    }

    @Test(arguments: [3.3, 8], [false, true]) func unequalBurstsAreOneStep(period: Double, hasTimestamps: Bool) {
        #expect(
            isNear(
                steps({ _ in period }, bursts: [0..<0.1, 0..<0.1, 0.45..<0.5], hasTimestamps: hasTimestamps).seconds,
                period))
    }

    @Test(arguments: [1.35, 2], [false, true]) func slowdown(factor: Double, hasTimestamps: Bool) {
        let found = steps({ $0 < 90 ? 3 : 3 * factor }, bursts: [0..<0.2], hasTimestamps: hasTimestamps)
        #expect(isNear(found.seconds, 3 * factor) && isNear(found.baseline, 3))
    }

    @Test(arguments: [10, 60, 300]) func flushesAreNoStep(samples: Int) {
        #expect(steps({ _ in 3 }, bursts: [0..<1], hasTimestamps: false, samples: samples).seconds == nil)
    }

    @Test func tooFewSamples() {
        #expect(steps({ _ in 5 }, bursts: [0..<0.1], hasTimestamps: true, samples: 2).seconds == nil)
    }
}
