// Waits for the effects of other processes, on machines that may be busy with other tests.

import Glibc
import Synchronization

/// Real time without the delays of a busy machine. A pause of 100 ms counts as 100 ms, however long it really takes; and while
/// tasks wait for a processor, which Linux adds up in `/proc/pressure/cpu`, time runs more slowly. It measures the deadlines of
/// the tests.
package enum FairTime {
    private static let step = Duration.milliseconds(100)
    /// Largest factor by which time is slowed down, so that a hang on a busy machine is found in the end.
    private static let slowest = 8
    private static let state = Mutex((passed: Duration.zero, began: ContinuousClock.now))
    private static let counting = Task.detached {
        var stalledBefore = stalled
        while true {
            try? await Task.sleep(for: step, tolerance: .zero)
            let stalledNow = stalled
            let fair = max(step - (stalledNow - stalledBefore), step / slowest)
            stalledBefore = stalledNow
            state.withLock { $0 = ($0.passed + fair, ContinuousClock.now) }
        }
    }

    package static var now: Duration {
        _ = counting
        return state.withLock { $0.passed + min(step / slowest, ContinuousClock.now - $0.began) }
    }

    /// Total time since the start of the machine for which some task has waited for a processor; zero if Linux does not report
    /// it.
    private static var stalled: Duration {
        guard let file = fopen("/proc/pressure/cpu", "r") else { return .zero }
        defer { fclose(file) }
        var line = [CChar](repeating: 0, count: 200)
        guard fgets(&line, Int32(line.count), file) != nil else { return .zero }
        let text = String(decoding: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return .microseconds(text.split(separator: "total=").last.flatMap { Int($0.filter(\.isNumber)) } ?? 0)
    }
}

/// Whether a condition becomes true within some seconds. It is checked repeatedly.
package func comesTrue(within seconds: Double = 60, _ condition: () async throws -> Bool) async throws -> Bool {
    let end = FairTime.now + .seconds(seconds)
    while true {
        // The last check begins after the deadline, so that a stalled test does not judge an outdated result.
        let isLast = FairTime.now >= end
        if try await condition() { return true }
        if isLast { return false }
        try await Task.sleep(for: .milliseconds(2))
    }
}
