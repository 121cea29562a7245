// A simulated sFlow agent and its path to the collector: batches samples into datagrams, drops some if it is
// rate-limited, and delays them.

import Bytes
import SFlow
import SeededRandom

struct Datagram {
    let agent: Int
    let number: UInt32
    let sent: Double
    var arrival: Double
    let samples: [(packet: Packet, sample: FlowSample)]
}

struct Agent {
    let address: IPAddress
    private let index: Int
    private var waiting: [(packet: Packet, sample: FlowSample)] = []
    private var oldest = 0.0
    private var number: UInt32 = 0
    private var counters: [UInt32: (pool: UInt32, drops: UInt32)] = [:]

    /// The ifIndex of the port towards the protected network.
    static let downlink: UInt32 = 20
    private static let samplesPerDatagram = 7

    init(index: Int) { (self.index, address) = (index, IPAddress(v4: 0x0A00_0001 + UInt32(index))) }

    mutating func sample(
        _ packet: Packet, input: UInt32, isEgress: Bool, isDiscarded: Bool, at time: Double, _ scenario: Scenario,
        _ random: inout SeededGenerator, into network: inout [Datagram]
    ) {
        flush(at: time, scenario, &random, into: &network)
        let port = isEgress ? Agent.downlink : input
        let isExported = Double.random(in: 0..<1, using: &random) < scenario.exportShare
        var counted = counters[port] ?? (0, 0)
        counted = (counted.pool &+ scenario.samplingRate, counted.drops &+ (isExported ? 0 : 1))
        counters[port] = counted
        guard isExported else { return }
        let sample = FlowSample(
            sequenceNumber: 0, dataSource: DataSource(classNumber: 0, index: port), samplingRate: scenario.samplingRate,
            samplePool: counted.pool, drops: counted.drops, input: Interface(kind: .single, value: input),
            output: isDiscarded
                ? Interface(kind: .discarded, value: 258) : Interface(kind: .single, value: Agent.downlink),
            isACLTriggered: false)
        if waiting.isEmpty { oldest = time }
        waiting.append((packet, sample))
        if waiting.count == Agent.samplesPerDatagram { send(at: time, scenario, &random, into: &network) }
    }

    mutating func flush(
        at time: Double, _ scenario: Scenario, _ random: inout SeededGenerator, into network: inout [Datagram]
    ) {
        if !waiting.isEmpty, time >= oldest + scenario.holdTime {
            send(at: oldest + scenario.holdTime, scenario, &random, into: &network)
        }
    }

    /// A short delay is jitter, which reorders datagrams. A long one is a queue that stalls every 17 seconds and then
    /// empties at once.
    private mutating func send(
        at time: Double, _ scenario: Scenario, _ random: inout SeededGenerator, into network: inout [Datagram]
    ) {
        let phase = (time + 8).truncatingRemainder(dividingBy: 17)
        var arrival =
            time
            + (scenario.delay < 1
                ? Double.random(in: 0...scenario.delay, using: &random) : max(0, scenario.delay - phase))
        if let pause = scenario.pause, pause.contains(arrival) { arrival = pause.upperBound }
        number += 1
        network.append(Datagram(agent: index, number: number, sent: time, arrival: arrival, samples: waiting))
        waiting = []
    }
}
