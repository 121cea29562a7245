// Memory that the engine manages itself: elements keep their values, however it grows.

import SeededRandom
import Testing

@testable import ShardEngine

@Suite struct FlowChunkMemory {
    /// The sizes that the layout assumes for each part.
    @Test func partsFit() {
        #expect(MemoryLayout<FlowTable.Chunk>.size <= 32)
        #expect(MemoryLayout<FlowTable.Entry>.stride == 32)
        #expect(MemoryLayout<SampleSeries>.stride == 64)
    }

    /// Blocks do not overlap, and start at cache lines; empty regions are freed, except for one.
    @Test(arguments: [1, FlowChunks.blockChunks]) func blocksComeFromRegions(chunkCount: Int) {
        var blocks = FlowBlocks(chunkCount: chunkCount)
        var taken: [UInt] = []
        while blocks.regionCount < 4 { taken.append(unsafe UInt(bitPattern: blocks.take())) }
        let sorted = taken.sorted()
        #expect(zip(sorted, sorted.dropFirst()).allSatisfy { $1 - $0 >= UInt(chunkCount * FlowChunkLines.byteCount) })
        #expect(sorted.allSatisfy { $0 % 128 == 0 })
        for block in taken {
            if let block = unsafe UnsafeMutableRawPointer(bitPattern: block) { unsafe blocks.giveBack(block) }
        }
        #expect(blocks.regionCount == 1)
        _ = unsafe blocks.take()
        #expect(blocks.regionCount == 1)
    }

    /// Compares searching sixteen entries together with examining each one.
    @Test(arguments: seeds(8)) func placesAreFoundTogether(seed: UInt64) {
        var random = SeededGenerator(seed: seed), chunks = FlowChunks()
        for _ in 0..<3 { chunks.append() }
        for chunk in 0..<3 { chunks.widen(chunk) }
        for place in chunks.allPlaces {
            chunks[tag: place] = UInt16.random(in: 0..<4, using: &random) &* 0x4001
            chunks[estimate: place] = Float(Int.random(in: 0..<9, using: &random)) / 8
            chunks[entry: place].weight = Double(Int.random(in: 0..<9, using: &random)) / 8
        }
        for chunk in 0..<3 {
            let lines = chunks.lines(of: chunk), places = chunk * FlowChunks.places..<(chunk + 1) * FlowChunks.places
            let least = places.map { chunks[estimate: $0] }.min() ?? .nan
            let weights = places.map { chunks[entry: $0].weight }
            for number in 0..<16 {
                let place = places.lowerBound + number
                #expect(lines.leastPlaces >> UInt32(number) & 1 == (chunks[estimate: place] == least ? 1 : 0))
                let largest = lines.largest(number, among: 0xF7F7)
                for other in 0..<16 {
                    let greater = (0..<16).count { 0xF7F7 >> $0 & 1 == 1 && weights[$0] > weights[other] }
                    #expect(largest >> UInt32(other) & 1 == (0xF7F7 >> other & 1 == 1 && greater < number ? 1 : 0), "seed \(seed)")
                }
                for tag in [0, chunks[tag: place], 7] {
                    let isOne = lines.places(withTag: tag) >> UInt32(number) & 1 == 1
                    #expect(isOne == (chunks[tag: place] == tag), "seed \(seed)")
                }
            }
        }
    }

    /// Compares sixteen ages in one word with separate numbers.
    @Test(arguments: seeds(8)) func agesGrowTogether(seed: UInt64) {
        var random = SeededGenerator(seed: seed), ages = FlowAges(), slow = [UInt64](repeating: 0, count: 16)
        for step in 0..<500 {
            if random.chance(2) {
                let epochs = UInt64.random(in: 0...(random.chance(4) ? 15 : 2), using: &random)
                ages.grow(by: epochs)
                slow = slow.map { min(15, $0 + epochs) }
            } else {
                let place = Int.random(in: 0..<16, using: &random), age = UInt64.random(in: 0...15, using: &random)
                ages[place] = age
                slow[place] = age
            }
            #expect((0..<16).map { ages[$0] } == slow, "seed \(seed), step \(step)")
            let candidates = slow.indices.filter { slow[$0] + 1 >= FlowAges.limit }
            var asked: [Int] = []
            #expect(
                ages.firstExpired {
                    asked.append($0); return asked.count == 2
                } == candidates.dropFirst().first)
            #expect(asked == Array(candidates.prefix(2)), "seed \(seed), step \(step)")
            for place in 0..<16 { #expect(ages.mayHaveExpired(besides: place) == candidates.contains { $0 != place }) }
        }
    }

    @Test(arguments: seeds(8)) func wideningRetainsEntriesAndWastesNoSlot(seed: UInt64) {
        var random = SeededGenerator(seed: seed), chunks = FlowChunks()
        var used: [Int] = []
        func fill(_ chunk: Int, _ indices: Range<Int>) {
            for place in indices.map({ chunk * FlowChunks.places + $0 }) {
                #expect(chunks[tag: place] == 0 && chunks[entry: place].keyEnd == 0)
                (chunks[tag: place], chunks[entry: place].keyEnd) = (UInt16(place + 1), UInt64(place))
                used.append(place)
            }
        }
        for step in 0..<200 {
            if step < 20 || random.chance(4) {
                chunks.append()
                fill(chunks.count - 1, 0..<FlowChunks.narrowPlaces)
            } else if case let chunk = Int.random(in: 0..<chunks.count, using: &random), chunks.isNarrow(chunk) {
                chunks.widen(chunk)
                fill(chunk, FlowChunks.narrowPlaces..<FlowChunks.places)
            }
            let (slotCount, slotsMax) = (chunks.slotCount, step < 20 ? step / 2 + 1 : chunks.count)
            #expect(slotCount <= slotsMax, "seed \(seed)")
        }
        for place in used { #expect(chunks[tag: place] == place + 1 && chunks[entry: place].keyEnd == place, "seed \(seed)") }
    }

    @Test func placesAreApart() {
        var chunks = FlowChunks()
        for _ in 0..<20 { chunks.append() }
        for chunk in 0..<20 { chunks.widen(chunk) }
        for place in chunks.allPlaces {
            chunks[tag: place] = UInt16(place) + 1
            chunks[estimate: place] = Float(place) + 2
            chunks[entry: place] = FlowTable.Entry(weight: Double(place) + 3, arrival: Int64(place) + 4, keyEnd: UInt64(place) + 5)
        }
        for chunk in 0..<20 { chunks[chunk].next = Int32(chunk) + 6 }
        for _ in 0..<20 { chunks.append() }
        chunks.prefetch(39)
        chunks.prefetch(40)
        for place in 0..<20 * FlowChunks.places {
            #expect(chunks[tag: place] == UInt16(place) + 1 && chunks[estimate: place] == Float(place) + 2)
            #expect(chunks[entry: place].weight == Double(place) + 3 && chunks[entry: place].arrival == Int64(place) + 4)
            #expect(chunks[entry: place].keyEnd == UInt64(place) + 5)
        }
        for chunk in 0..<20 { #expect(chunks[chunk].next == Int32(chunk) + 6) }
        for place in 20 * FlowChunks.places..<40 * FlowChunks.places { #expect(chunks[tag: place] == 0) }
    }
}
