// Records and reads the traffic of the bucket tests.

import Bytes
import DataFiles
import DatagramBuilding
import QueryScope
import SeededRandom
import SFlow

@testable import History
@testable import HistoryStorage

extension BucketProcess {
    /// One datagram per second since the start.
    func record(_ seconds: Range<UInt32>) {
        var random = SeededGenerator(seed: UInt64(seconds.lowerBound))
        for time in seconds {
            let samples = (0..<8).map { _ in
                Framed.packet(
                    time, DataSource(classNumber: 0, index: 1), from: .random(in: 0 ... .max, using: &random), to: 1)
            }
            let datagram = Datagram(sequence: time + 1, uptime: 1000 * time, samples)
            history.ingest(datagram.bytes, at: start + Int64(time) * second)
            if time % 50 == 49 { writer.flush(isLast: true) }
        }
    }

    func idle(until seconds: Int64) {
        history.recorder.clock.note(arrival: start + seconds * second)
        history.recorder.clock.note(processed: start + seconds * second)
    }

    var sampleFiles: [String] {
        (history.store.disk as? SegmentReader)?.index.segments[DatagramForm.compact.layers].joined().map(\.name) ?? []
    }

    func read(_ seconds: Range<Int64>, needsPayload: Bool = false, encodesMessages: Bool = true)
        async throws
        -> (count: Int, hasGaps: Bool)
    {
        let interval = start + seconds.lowerBound * second..<start + (seconds.upperBound - 1) * second + 1
        let coordinator = RecordedHistory.coordinator(
            [history], now: interval.upperBound, encodesMessages: encodesMessages)
        let pages = try await coordinator.datagrams(of: .all, in: interval, needsPayload: needsPayload)
        var count = 0
        while let page = try await pages.next() { count += page.count }
        return (count, await !pages.gaps.isEmpty)
    }
}
