// The compact forms of what is stored for every port.

import Bytes
import Testing
import Wire

@testable import AgentRecords
@testable import ShardEngine

@Suite struct PortObservations {
    private func pair(_ number: UInt64) -> PortFrames.Pair {
        PortFrames.Pair(remote: MACAddress(number), local: MACAddress(1))
    }

    /// These sizes are in the manual's sizing formula.
    @Test func sizes() {
        #expect(MemoryLayout<PortState>.stride <= 112)
        #expect(MemoryLayout<PortCounters>.stride + MemoryLayout<PortFrames>.stride <= 136)
    }

    @Test func aPairRetainsBothAddresses() {
        let remote = MACAddress(0xF123_4567_89AB)
        let local = MACAddress(0x8EDC_BA98_F654)
        let pair = PortFrames.Pair(remote: remote, local: local)
        #expect(
            [pair.remote, pair.local, pair.mirrored.remote, pair.mirrored.local] == [remote, local, local, remote])
    }

    @Test func aMovedCableIsTrustedAfterAMinuteAndAlternatingNeighborsAfterAnHour() {
        var frames = PortFrames()
        func isPointToPoint(_ neighbor: UInt64, at second: Int64) -> Bool {
            for _ in 0..<4 { frames.note(pair(neighbor), [], at: second * 1_000_000_000) }
            return frames.isPointToPoint
        }
        let steps: [(neighbor: UInt64, second: Int64, expected: Bool)] = [
            (2, 1, true), (3, 10, false), (3, 69, false), (3, 70, true), (2, 100, false), (2, 3699, false),
            (2, 3700, true),
            (4, 4000, false), (4, 4060, true),
        ]
        #expect(steps.map { isPointToPoint($0.neighbor, at: $0.second) } == steps.map(\.expected))
    }

    @Test func interfaceNamesPreferTheLaterName() throws {
        var names = InterfaceNames(ordered: [(2, "new"), (9, "nine")])
        names.complete(from: InterfaceNames(ordered: [(1, "one"), (2, "old"), (5, "five")]))
        #expect([0, 1, 2, 3, 5, 9, 10].map { names[$0] } == [nil, "one", "new", nil, "five", "nine", nil])
        let stored: [UInt32: String] = [1: "one", 2: "new", 5: "five", 9: "nine"]
        #expect(names.wireBytes == stored.wireBytes)
        #expect(try InterfaceNames(wireBytes: stored.wireBytes) == names)
    }
}
