// The history's memory: blocks are reused or returned to the kernel, and only scans retain evicted ones.

import Bytes
import Testing

@testable import History

@Suite struct HistoryMemory {
    private let blockBytes = 64 << 10

    private func record(_ numbers: Range<Int>, with recorder: Recorder) {
        for number in numbers {
            recorder.append(Entry(arrival: start + Int64(number), agent: IPAddress(v4: 1), payloadBytes: 800), to: 0) {
                output in
                for _ in 0..<100 { output.put(UInt64(number)) }
            }
        }
    }

    @Test func unusedBlocksAreDiscardedExceptASpareAndThenReused() {
        let memory = BlockMemory(blockBytes: blockBytes, bytesMax: 8 * blockBytes)
        let blocks = (0..<8).map { _ in memory.allocate(blockBytes) }
        for block in blocks { block.initializeMemory(as: UInt8.self, repeating: 1, count: blockBytes) }
        for block in blocks[..<4] { memory.deallocate(block, byteCount: blockBytes) }
        let nonzero = blocks.map { UnsafeRawBufferPointer(start: $0, count: blockBytes).count { $0 != 0 } }
        #expect(nonzero == [blockBytes, 0, 0, 0, blockBytes, blockBytes, blockBytes, blockBytes])
        #expect(Set((0..<4).map { _ in memory.allocate(blockBytes) }) == Set(blocks[..<4]))
        withExtendedLifetime(memory) {}
    }

    @Test func unusedBlocksStayResidentUntilTheBudgetIsNeeded() {
        let memory = BlockMemory(blockBytes: blockBytes, bytesMax: 128 * blockBytes)
        let blocks = (0..<20).map { _ in memory.allocate(blockBytes) }
        for block in blocks {
            block.storeBytes(of: 1, as: UInt8.self)
            memory.deallocate(block, byteCount: blockBytes)
        }
        #expect(blocks.count { $0.load(as: UInt8.self) == 1 } == 11)
        memory.discardUnused(beyond: 0)
        #expect(blocks.count { $0.load(as: UInt8.self) == 1 } == 3)
        withExtendedLifetime(memory) {}
    }

    @Test func aScanReadsBlocksThatWereEvictedMeanwhile() {
        let store = HistoryStore(bytesMax: 1 << 20, writers: 1)
        let recorder = Recorder(store)
        record(0..<900, with: recorder)
        let snapshot = HistorySnapshot(store)
        record(900..<5000, with: recorder)
        var found: [UInt64?] = []
        _ = snapshot.read([.init(layer: 0, interval: start..<start + 900)], agents: nil, isCancelled: { false }) {
            _, payload, _ in
            found.append(try? payload.uint64(at: 792))
        }
        #expect(found == (0..<900).map { $0 })
        #expect(store.bytes <= store.bytesMax - store.workingBytes)
    }

    @Test func aSlowDiskRetainsNoEvictedBlocks() {
        let store = HistoryStore(bytesMax: 1 << 20, writers: 1)
        let recorder = Recorder(store)
        record(0..<900, with: recorder)
        let unsaved = store.unsaved(withOriginals: true).layers[0].blocks
        #expect(!unsaved.isEmpty && unsaved.allSatisfy { $0.content != nil })
        record(900..<5000, with: recorder)
        #expect(unsaved.allSatisfy { $0.content == nil })
    }
}
