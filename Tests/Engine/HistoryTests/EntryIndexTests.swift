// The index of a block selects the same entries as a walk through it.

import Bytes
import SeededRandom
import Testing

@testable import History

@Suite struct EntryIndexTests {
    /// Small entries exceed the limit of the index, and a large block exceeds its offsets.
    @Test(arguments: [(64 << 10, 1_400, true), (64 << 10, 60, false), (128 << 10, 1_400, false)])
    func aGrowingBlockHasTheSameEntries(capacity: Int, payloadBytesMax: Int, isFullyIndexed: Bool) {
        var random = SeededGenerator(seed: 1)
        let block = Block(capacity: capacity, in: BlockMemory(blockBytes: 64 << 10, bytesMax: 1 << 20))
        let own = IPAddress(v4: 1)
        let sameTag = (100...UInt32.max).lazy.map(IPAddress.init(v4:)).first {
            AgentSet.tag(of: $0) == AgentSet.tag(of: own)
        }
        let agents = [own, sameTag ?? own, IPAddress(v6High: 0, low: 1)] + (2...9).map(IPAddress.init(v4:))
        let listed = AgentSet([own, IPAddress(v4: 2)])
        var appended: [(entry: Entry, offset: Int)] = []
        while capacity - block.usedBytes >= Entry.headerBytes + payloadBytesMax {
            let payload = [UInt8](repeating: 7, count: .random(in: 0...payloadBytesMax, using: &random))
            let entry = Entry(arrival: Int64(appended.count), agent: random.pick(agents), payloadBytes: payload.count)
            appended.append((entry, block.usedBytes))
            block.append(entry) { $0.put(payload.span.bytes) }

            let slice = BlockSlice(block, from: random.pick(appended).offset)
            let filter = EntryFilter(
                interval: 0..<historyTimeMax, agents: listed, candidates: slice.offsets(of: listed))
            var found: [Int64] = []
            slice.withBytes { filter.forEach(in: $0) { entry, _ in found.append(entry.arrival) } }
            let expected = appended.filter {
                slice.range.contains($0.offset) && listed.addresses.contains($0.entry.agent)
            }
            #expect(found == expected.map(\.entry.arrival))
        }
        let candidateCount = appended.count { listed.addresses.contains($0.entry.agent) || $0.entry.agent == sameTag }
        #expect(BlockSlice(block, from: 0).offsets(of: listed)?.count == (isFullyIndexed ? candidateCount : nil))
    }
}
