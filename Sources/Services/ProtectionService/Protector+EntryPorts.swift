// Supplies the detector with the entry ports of the network model, when it requests them.

internal import CountingAnalysis
internal import History
internal import Logging
internal import Monitors
internal import PacketCounting
internal import Protection
internal import ShardEngine

struct EntryPortSearch {
    var isRunning: Bool = false
    /// By the machine's monotonic clock.
    var notBefore: ContinuousClock.Instant = .now
    var isHistoryDisabled: Bool = false

    /// Limits the inference to a fifth of a core, however many targets are suspected.
    static let pauseFactor: Int = 4
}

extension Protector {
    /// Only a replay waits for the result. Otherwise detection continues meanwhile.
    func searchEntryPorts(for detector: Detector, at instant: Instant) async {
        guard !entryPortSearch.isRunning, playsCapture || entryPortSearch.notBefore <= .now else { return }
        guard detector.takeEntryPortRequest() else { return }
        entryPortSearch.isRunning = true
        let window: Range<Int64> = max(0, instant.nanoseconds - CountingTimeline.epoch)..<Int64.max
        let work: Task<Void, Never> = Task { await inferEntryPorts(in: window) }
        if playsCapture { await work.value }
    }

    /// After a failure, the detector retains the previous ports and repeats its request.
    private func inferEntryPorts(in window: Range<Int64>) async {
        let start: ContinuousClock.Instant = .now
        do {
            let ports: EntryPorts = try await dependencies.counting.entryPorts(in: window, dependencies.queries)
            detector?.use(entryPorts: ports.all, parallel: ports.parallel)
            entryPortSearch.isHistoryDisabled = false
        } catch {
            entryPortSearch.isHistoryDisabled = error as? HistoryError == .disabled
            logger.debug("Failed to infer the entry ports for DDoS detection", metadata: ["error": "\(error)"])
        }
        entryPortSearch.isRunning = false
        entryPortSearch.notBefore = .now + start.duration(to: .now) * EntryPortSearch.pauseFactor
    }
}
