// The queue to the executors is long for bursts, and short in lasting overload or for large datagrams.

import Testing

@testable import Ingest

@Suite struct QueueLengthTests {
    private let long = QueueLength.long, short = QueueLength.short

    @Test func lastingOverloadShortensIt() {
        var length = QueueLength()
        let lengths = [true, false, true, true, true, false].map { isFull in
            if isFull { length.noteFull() }
            length.endPeriod()
            return length.batches
        }
        #expect(lengths == [long, long, long, short, short, long])
    }

    @Test func largeDatagramsShortenIt() {
        var length = QueueLength()
        let lengths = [1_600, 1_601, 65_507, 1_400].map { byteCount in
            length.noteLargest(byteCount)
            return length.batches
        }
        #expect(lengths == [long, short, 16, short])
        length.endPeriod()
        #expect(length.batches == short)
        length.endPeriod()
        #expect(length.batches == long)
    }
}
