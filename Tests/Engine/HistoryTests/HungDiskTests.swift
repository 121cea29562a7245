// A scan that waits for a hung disk is abandoned, and one that advances is not.

import Datagrams
import History
@testable import HistoryStorage
import Synchronization
import Testing

@Suite struct HungDiskTests {
    private final class Time: Sendable { let nanoseconds = Atomic<Int64>(0) }

    private let time = Time()
    private let disk: DiskActivity

    init() { disk = DiskActivity { [time] in time.nanoseconds.load(ordering: .relaxed) } }

    private func pass(seconds: Int64) { time.nanoseconds.add(seconds * 1_000_000_000, ordering: .relaxed) }

    @Test func onlyQueriesGiveUpOnAStalledDisk() throws {
        try disk.read {
            pass(seconds: 2)
            #expect(disk.isSlow && !disk.isStalled)
            pass(seconds: 3)
            #expect(disk.isStalled)
            try disk.read {}
            #expect(throws: StalledDisk.self) { try DiskActivity.$isForQuery.withValue(true) { try disk.read {} } }
        }
        #expect(!disk.isSlow && !disk.isStalled)
    }

    @Test func aWriteMayTakeLonger() {
        disk.write {
            pass(seconds: 10)
            #expect(!disk.isSlow)
            pass(seconds: 10)
            #expect(disk.isSlow && disk.isStalled)
        }
    }

    @Test func aHungScanReleasesItsSlotWhileAnotherContinues() async throws {
        // A single slot, which only the hung scan takes.
        let threads = ScanThreads(processMemoryMax: 1, cores: 1, disk: disk)
        let repair = Datagrams.Semaphore()
        let mayEnd = Datagrams.Semaphore()
        defer { repair.signal() }
        async let wasStopped = threads.run(as: .request, needsMemory: false) { isCancelled in
            while !mayEnd.wait(atMost: .milliseconds(10)) { if isCancelled() { return true } }
            return false
        }
        await #expect(throws: AbandonedScan.self) {
            try await threads.run(as: .request, needsMemory: true) { _ in
                try disk.read {
                    pass(seconds: 5)
                    repair.wait()
                }
            }
        }
        #expect(try await threads.run(as: .request, needsMemory: true) { _ in true })
        mayEnd.signal()
        #expect(try await !wasStopped)
    }
}
