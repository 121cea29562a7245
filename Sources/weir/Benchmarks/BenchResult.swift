// Measures CPU time and memory, and formats the figures.

internal import Glibc

/// The results of one measurement.
package struct BenchResult {
    var datagrams = 0
    var samples: UInt64 = 0
    var cpuSeconds = 0.0
    var wallSeconds = 0.0

    package var line: String {
        let figures: [(String, String)] = [
            ("datagrams", "\(datagrams)"), ("samples", "\(samples)"), ("cpu_s", decimals(cpuSeconds, 3)),
            ("wall_s", decimals(wallSeconds, 3)), ("rss_mb", decimals(residentMegabytes(), 1)),
            ("dps", "\(Int(Double(datagrams) / max(cpuSeconds, 1e-9)))"),
            ("sps", "\(Int(Double(samples) / max(cpuSeconds, 1e-9)))"),
        ]
        return figures.map { "\($0)=\($1)" }.joined(separator: " ") + "\n"
    }

    /// Repeats `round`, which returns the number of samples that it processed, until the time is over.
    package static func measure(seconds: Double, datagramsPerRound: Int, _ round: () -> UInt64) -> BenchResult {
        var result = BenchResult()
        let start = (cpu: cpuSeconds(), wall: wallSeconds())
        repeat {
            result.samples &+= round()
            result.datagrams += datagramsPerRound
            result.wallSeconds = wallSeconds() - start.wall
        } while result.wallSeconds < seconds
        result.cpuSeconds = cpuSeconds() - start.cpu
        return result
    }

    package static func cpuSeconds() -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        return seconds(usage.ru_utime) + seconds(usage.ru_stime)
    }

    package static func wallSeconds() -> Double { seconds(of: CLOCK_MONOTONIC) }

    /// Processor time of the calling thread.
    package static func threadSeconds() -> Double { seconds(of: CLOCK_THREAD_CPUTIME_ID) }

    private static func seconds(of clock: clockid_t) -> Double {
        var time = timespec()
        clock_gettime(clock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) * 1e-9
    }

    private static func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) * 1e-6 }

    /// Maximum resident memory of the process so far.
    private func residentMegabytes() -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        return Double(usage.ru_maxrss) / 1024
    }
}

package func decimals(_ value: Double, _ count: Int) -> String {
    let factor = (0..<count).reduce(1.0) { power, _ in power * 10 }
    let scaled = Int((value * factor).rounded())
    let fraction = String(abs(scaled) % Int(factor))
    return "\(scaled / Int(factor))." + String(repeating: "0", count: count - fraction.count) + fraction
}
