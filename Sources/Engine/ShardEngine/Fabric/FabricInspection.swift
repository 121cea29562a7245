// A second look at a datagram, for topology discovery and port health. It covers every counter sample, but only the few
// packet samples that `InspectionSchedule` selects, so its cost does not grow with the sampling rate.

internal import AgentRecords
internal import Bytes
internal import SFlow

extension Shard {
    /// Called after the datagram's samples have been processed. Reads only their first words unless they are selected.
    func inspectFabric(_ bytes: RawSpan, _ header: DatagramHeader, of agent: Agent, arrival: Int64) {
        var offset = header.firstSampleOffset
        var left = header.sampleCount
        agent.inspectionSchedule.advance(to: agent.lastArrival)
        while left > 0, let head = try? bytes.uint64(at: offset) {
            // Formats 1 and 3 are flow samples, 2 and 4 counter samples; compact and expanded.
            let format = head >> 32
            let isExpanded = format == 3
            var isSelected = format == 2 || format == 4
            if format == 1 || isExpanded {
                let (source, input, output, outputFormat, samplingRate) = bytes.fields(
                    ofFlowSampleAt: offset, isExpanded: isExpanded)
                if outputFormat != 0 {
                    agent.fabric.signs.note(
                        outputFormat: outputFormat, value: output & 0x3FFF_FFFF, samplingRate: samplingRate, at: arrival
                    )
                }
                isSelected = agent.inspectionSchedule.selects(source: source, input: input, output: output)
                if !isSelected, agent.inspectionSchedule.prefers(source: source, input: input) {
                    inspectOutOfTurn(bytes, at: offset, of: agent, arrival: arrival)
                }
            }
            if isSelected { inspectSample(bytes, at: offset, of: agent, arrival: arrival) }
            offset &+= 8 &+ (Int(head & 0xFFFF_FFFF) &+ 3) & ~3
            left &-= 1
        }
    }

    @inline(never)
    private func inspectSample(_ bytes: RawSpan, at offset: Int, of agent: Agent, arrival: Int64) {
        var inspection = FabricInspection(shard: self, agent: agent, arrival: arrival)
        decodeSample(bytes, at: offset, into: &inspection)
    }

    /// A port settles after a few frames, so those are free. Other samples, such as multicasts, could be selected
    /// forever.
    @inline(never)
    private func inspectOutOfTurn(_ bytes: RawSpan, at offset: Int, of agent: Agent, arrival: Int64) {
        var inspection = FabricInspection(shard: self, agent: agent, arrival: arrival)
        decodeSample(bytes, at: offset, into: &inspection)
        if !inspection.hasNotedNewFrame { agent.inspectionSchedule.charge() }
    }
}

extension Agent {
    /// Ends the preference for a port whose frames have settled.
    func scheduleInspection(ofSource source: Int) {
        guard fabric.frames[source].isSettled, case .numbered(let name) = sources[source], name.isInterface else {
            return
        }
        inspectionSchedule.settled.insert(name.index)
    }
}

extension RawSpan {
    @inline(__always)
    fileprivate func fields(ofFlowSampleAt offset: Int, isExpanded: Bool) -> (
        source: UInt32, input: UInt32, output: UInt32, outputFormat: UInt32, samplingRate: UInt32
    ) {
        guard let words = try? eightWords(at: offset &+ (isExpanded ? 16 : 4)) else { return (0, 0, 0, 0, 0) }
        if isExpanded { return (words.0, words.5, words.7, words.6, words.1) }
        return (words.2, words.6, words.7, words.7 >> 30, words.3)
    }
}

/// A set of ifIndexes modulo a prime. It may seem to contain others.
struct PortSet: BitwiseCopyable {
    var words = InlineArray<4, UInt64>(repeating: 0)

    @inline(__always)
    mutating func insert(_ ifIndex: UInt32) { words[Int((ifIndex % 251) >> 6)] |= 1 &<< UInt64(ifIndex % 251) }

    @inline(__always)
    func contains(_ ifIndex: UInt32) -> Bool { words[Int((ifIndex % 251) >> 6)] &>> UInt64(ifIndex % 251) & 1 == 1 }
}

/// Selects one packet sample of each port per round, so that a quiet port is not crowded out by busy ones. The next
/// round begins when the samples of this one are paid for, at about one per second. The first samples of a port do not
/// wait for their turn.
struct InspectionSchedule: BitwiseCopyable {
    /// The ports of this round, as hashed bits.
    var ports: UInt64 = 0
    /// When the round began, and the cost that was unpaid then or has arisen since. Unit: 2^24 nanoseconds.
    var roundStart: UInt32 = 0, debt: UInt32 = 0
    /// Those that any sample has named as its output.
    var outputs = PortSet()
    /// Those whose frames have settled. A snapshot has only the frames.
    var settled = PortSet()

    /// The allowance lets a small network be discovered from its first samples.
    private static var cost: UInt32 { 60 }
    private static var allowance: UInt32 { 16 * cost }

    /// - Parameter time: never decreases. Unit: nanoseconds.
    @inline(__always)
    mutating func advance(to time: Int64) {
        let now = UInt32(truncatingIfNeeded: time >> 24)
        let unpaid = debt - min(debt, now &- roundStart)
        if unpaid <= InspectionSchedule.allowance {
            ports = 0
            roundStart = now
            debt = unpaid
        }
    }

    @inline(__always)
    mutating func selects(source: UInt32, input: UInt32, output: UInt32) -> Bool {
        // Larger values stand for discards, several ports, or the device itself.
        if output &- 1 < 0x3FFF_FFFE { outputs.insert(output) }
        // The hash differs between rounds, so that no two ports always collide.
        let factor = (roundStart &* 0x85EB_CA6B ^ 0x9E37_79B9) | 1
        let bit: UInt64 = 1 &<< UInt64(((source &+ input &* 30) &* factor) >> 26)
        guard ports & bit == 0 || debt < InspectionSchedule.allowance else { return false }
        (ports, debt) = (ports | bit, debt &+ InspectionSchedule.cost)
        return true
    }

    /// Whether to inspect a sample out of turn. Its port is the data source, or the input if that is a bridge or the
    /// whole device.
    @inline(__always)
    func prefers(source: UInt32, input: UInt32) -> Bool {
        if source >> 24 == 0 && settled.contains(source) || input < 0x3FFF_FFFF && settled.contains(input) {
            return false
        }
        // What exceeds the cost of the round's own samples was charged for samples out of turn.
        return debt < InspectionSchedule.allowance &+ UInt32(ports.nonzeroBitCount &+ 4) &* InspectionSchedule.cost
    }

    mutating func charge() { debt &+= InspectionSchedule.cost }
}

struct FabricInspection: DatagramVisitor {
    let shard: Shard
    let agent: Agent
    let arrival: Int64
    /// The current flow sample, the range of its packet header in the datagram, and what its other records show.
    var sample: FlowSample?
    var packet = 0..<0
    var traits: PortFrames.Traits = []
    /// Whether the sample was a frame of a port that had not settled.
    var hasNotedNewFrame = false
    /// The data source of the current counter sample.
    var dataSource = DataSource(classNumber: 0, index: 0)

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { false }
    mutating func endDiscardedPacket(in datagram: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func namedFlow(_ body: RawSpan) {}
    // `DatagramIngest` has counted these.
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}

extension Array {
    /// Makes an index into an agent's `sources` valid, without reserving more than their number.
    @inline(__always)
    mutating func open(_ index: Int, of sourceCount: Int, with empty: Element) {
        guard index >= count else { return }
        if index >= capacity { reserveCapacity(Swift.max(sourceCount, count + count / 2)) }
        append(contentsOf: repeatElement(empty, count: index + 1 - count))
    }
}
