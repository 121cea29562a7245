// Ends a process whose orderly stop waits for a disk that hangs. Nothing interrupts the threads that wait for it.

internal import Dispatch
internal import Glibc
internal import HistoryStorage
internal import Logging

struct StopWatchdog: Sendable {
    let history: HistoryService?
    let logger: Logger

    /// Time for the parts that do not need the history's disk, and for a disk that is only slow.
    private static let stalledSecondsMax = 12
    /// For other disks, whose operations nobody measures. A service manager usually kills the process earlier.
    private static let secondsMax = 120

    /// Counts pauses instead of reading a clock, so that a process that was suspended does not end when it resumes.
    func start() {
        DispatchQueue(label: "weir-stop-watchdog").async {
            var stalledSeconds = 0
            for _ in 0..<Self.secondsMax {
                sleep(1)
                stalledSeconds = history?.scans.isDiskStalled == true ? stalledSeconds + 1 : 0
                guard stalledSeconds >= Self.stalledSecondsMax else { continue }
                logger.exitProcess("Exiting without storing the latest data: the history's disk does not respond")
            }
            logger.exitProcess("Exiting: the stop has timed out", metadata: ["seconds": "\(Self.secondsMax)"])
        }
    }
}
