// State that is packed, shared or cached to save memory and time has the same values as without that.

import Bytes
import DatagramBuilding
import SeededRandom
import SFlow
import Testing
import Wire

@testable import AgentRecords
@testable import ShardEngine

@Suite struct CompactState {
    private func compareWithArrays<Value: PackedValue>(columns: Int, common: [Value], rare: [Value]) throws {
        var random = SeededGenerator(seed: UInt64(columns))
        var packed = PackedRows<Value>(columnCount: columns)
        var expected: [[Value.Word]] = []
        for step in 0..<500 {
            if step % 20 == 0 {
                packed.appendRow()
                expected.append(Array(repeating: common[0].word, count: columns))
            }
            let row = Int.random(in: expected.indices, using: &random)
            let column = Int.random(in: 0..<columns, using: &random)
            let value = try #require((step % 7 == 6 ? rare : common).randomElement(using: &random))
            packed[row, column] = value
            expected[row][column] = value.word
            if step % 30 == 29 {
                packed.removeRow(row)
                expected.swapAt(row, expected.count - 1)
                expected.removeLast()
            }
            let actual = expected.indices.map { row in (0..<columns).map { packed[row, $0].word } }
            try #require(actual == expected)
        }
    }

    @Test(arguments: [1, 16, 17, 32, 33, 70]) func packedRowsRetainEveryBit(columns: Int) throws {
        try compareWithArrays(columns: columns, common: [Double.nan, .missing, 0, 1], rare: [-0.0, -.nan, 2, 0.1])
        try compareWithArrays(columns: columns, common: [0, 1, 2, UInt32.max], rare: [3, .max - 1])
    }

    @Test func idleCountersTakeNoWords() throws {
        let sender = Sender()
        for _ in 1...3 { sender.counters(.interface(4)) }
        let table = try #require(sender.view()?.agent.tables.first)
        #expect(table.numbers.stride == 4, "the codes, ifindex, iftype and ifspeed")
        #expect(table.counterWords.stride == 1)
    }

    @Test func laterPollsDoNotChangeACopyOfASeries() throws {
        let sender = Sender()
        func poll(_ number: UInt32) {
            sender.counters(.interface(4, inOctets: 100_000 * UInt64(number), inPackets: 100 * number))
        }
        poll(1)
        poll(2)
        let series = try #require(sender.view()?.deviceState(allPorts: true).series.first)
        let before = series.wireBytes
        poll(3)
        #expect(series.rings != nil && series.wireBytes == before)
    }

    @Test(arguments: seeds(5)) func theCachedProfileIsCurrent(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let sender = Sender()
        for step in 0..<400 {
            let port = UInt32.random(in: 1...3, using: &random)
            let variant = UInt64.random(in: 0...2, using: &random)
            let name = ["", "a", "b"][Int(variant)]
            let host = DataSource(classNumber: port == 1 ? 2 : 3, index: port)
            switch Int.random(in: 0..<8, using: &random) {
            case 0: sender.counters(of: .port(port), .portName(name))
            case 1: sender.counters(of: .port(port), .record("if_counters", ["ifType": 6 + variant]))
            case 2: sender.counters(of: .port(port), .record("lag_port_stats", ["attachedAggID": variant]))
            case 3: sender.counters(of: host, .hostDescription(name))
            case 4: sender.counters(of: host, .hostAdapters([[variant + 1]]))
            case 5:
                sender.shard.memory.deviceNames[sender.agent] =
                    variant == 0 ? nil : DeviceNames(systemName: name, names: [port: name], aliases: [:])
            case 6: sender.send(after: 1, uptime: 1000, sequence: 1)
            default: sender.send(after: 60)
            }
            guard let view = sender.view() else { continue }
            try #require(view.profile == AgentProfile(view), "step \(step)")
        }
    }
}
