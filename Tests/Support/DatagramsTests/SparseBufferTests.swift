// The memory limit evicts agents by the allocated memory, which must not include address space that is only reserved.

import Testing

@testable import Datagrams

@Suite struct SparseBufferTests {
    @Test func writtenPagesCountUntilTheyAreReleased() {
        let byteCount = 8 << 20
        let buffer = SparseBuffer(byteCount: byteCount)
        let address = UInt(bitPattern: buffer.start)
        let pageCount = byteCount / SparseBuffer.pageBytes
        buffer.start.initializeMemory(as: UInt8.self, repeating: 1, count: byteCount)
        #expect(SparseBuffer.untouchedBytes(at: address, pageCount: pageCount) == 0)
        buffer.release()
        #expect(SparseBuffer.untouchedBytes(at: address, pageCount: pageCount) == byteCount)
        _ = consume buffer
    }

    /// The figure is for the whole process, so the 8 GiB dwarf what other tests allocate meanwhile.
    @Test func emptyBatchesAreNotAllocatedMemory() {
        let before = ProcessMemory.allocated
        let pool = BatchPool(batches: 1024, capacityBytes: 8 << 20, envelopesPerBatch: 1)
        let batches = (0..<1024).map { _ in pool.take() }
        #expect(abs(ProcessMemory.allocated - before) < 4 << 30)
        extendLifetime(batches)
    }
}
