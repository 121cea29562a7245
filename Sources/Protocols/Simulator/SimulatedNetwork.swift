// What the simulators have in common: they run in ticks, and their agents pack samples into datagrams.

package import Bytes
internal import Capture

package protocol SimulatedNetwork: Sendable {
    var output: DatagramOutput { get }
    /// Simulates 100 ms. The datagrams sent meanwhile are in `datagrams`.
    mutating func nextTick()
    func topology() -> FabricTopology
}

extension SimulatedNetwork {
    /// The datagrams of the last tick, by time.
    package var datagrams: [SimulatedDatagram] { output.datagrams }

    /// Calls `body` with the payload of one of `datagrams`.
    package func withPayload<Result, Failure: Error>(
        of datagram: SimulatedDatagram, _ body: (RawSpan) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let payloads = output.payloads
        // Any bytes are valid values; the range is checked.
        return try body(unsafe payloads.span.bytes.extracting(datagram.payload))
    }
}

/// A datagram that the simulated fabric sends.
package struct SimulatedDatagram: Hashable, Sendable {
    /// Time since the start of the simulation. Unit: nanoseconds.
    package fileprivate(set) var timeNanoseconds: Int64
    package let agent: IPAddress
    fileprivate let payload: Range<Int>
}

/// The datagrams of one tick. The storage is reused.
package struct DatagramOutput: Sendable {
    fileprivate var payloads: [UInt8] = []
    fileprivate var datagrams: [SimulatedDatagram] = []

    init() {}

    mutating func removeAll() {
        datagrams.removeAll(keepingCapacity: true)
        payloads.removeAll(keepingCapacity: true)
    }

    /// Adds a sample to the node's datagram, which is sent first if it would become too long.
    mutating func add(_ sample: [UInt8], from node: inout FabricNode, at nanoseconds: Int64) {
        if 28 + node.pending.count + sample.count > FabricSimulator.datagramBytesMax { flush(&node, at: nanoseconds) }
        node.pending.append(contentsOf: sample)
        node.pendingCount += 1
    }

    mutating func flush(_ node: inout FabricNode, at nanoseconds: Int64) {
        guard node.pendingCount > 0 else { return }
        node.datagramSequence &+= 1
        defer {
            node.pending.removeAll(keepingCapacity: true)
            node.pendingCount = 0
        }
        guard !node.isSilent else { return }
        let start = payloads.count
        payloads.append32(5)
        payloads.append32(1)
        payloads.append(node.agent)
        payloads.append32(node.subAgent)
        payloads.append32(node.datagramSequence)
        payloads.append32(UInt32(truncatingIfNeeded: nanoseconds / 1_000_000))
        payloads.append32(node.pendingCount)
        payloads.append(contentsOf: node.pending)
        datagrams.append(
            SimulatedDatagram(timeNanoseconds: nanoseconds, agent: node.agent, payload: start..<payloads.count))
    }

    /// Distributes the tick's datagrams evenly over its second half.
    mutating func spreadTimes(tick: UInt64) {
        let half = FabricSimulator.tickNanoseconds / 2
        let start = Int64(tick) * FabricSimulator.tickNanoseconds + half
        for index in datagrams.indices {
            datagrams[index].timeNanoseconds = start + half * Int64(index) / Int64(datagrams.count)
        }
    }
}
