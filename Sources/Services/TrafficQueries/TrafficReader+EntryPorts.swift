// The entry ports of a past time, for trials of DDoS detection.

package import CountingAnalysis
internal import Monitors

extension TrafficReader {
    /// - Throws: `HistoryError`.
    package func entryPorts(in window: Range<Int64>) async throws -> EntryPorts {
        try await counting.entryPorts(in: window, queries)
    }
}
