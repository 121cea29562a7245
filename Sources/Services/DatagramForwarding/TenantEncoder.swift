// Builds a tenant's datagrams from its samples. Sequence numbers and sample pools are counted anew, so that its
// collector sees a sequence without losses and learns nothing about other traffic.

internal import Bytes
internal import SFlow
internal import ShardEngine

final class TenantEncoder {
    private struct Series: Hashable {
        let agent: IPAddress, subAgent: UInt32
        /// nil for the datagrams themselves.
        var kind: SampleSummary.Kind?, source: DataSource?
    }

    /// The datagrams that were built since `removeAll`.
    private(set) var list = DatagramList(), sampleCount = 0
    /// Whether one of them is the first of its sub-agent.
    private(set) var hasNewSubAgent = false
    /// Whether the numbering has started again among them.
    private(set) var hasRestarted = false
    /// By the 64-bit hash of the series, which takes a fraction of its memory. The hash has a random seed.
    private var counts: [Int: (sequence: UInt32, pool: UInt32)] = [:]
    private var bytes: [UInt8] = []
    private let nodeID: UInt32

    /// Forged agents must not exhaust memory. At this size numbering starts again, which collectors take for a restart.
    static let seriesMax = 1_500_000

    /// Renumbered datagrams never repeat, so only the hop count can end a loop between tenants.
    private static let hopsMax: UInt32 = 3

    init(nodeID: UInt32) { self.nodeID = nodeID }

    static func isLooping(_ header: DatagramHeader) -> Bool { TenantSubAgent.hops(of: header.subAgent) >= hopsMax }

    func removeAll() {
        list.removeAll()
        sampleCount = 0
        hasNewSubAgent = false
        hasRestarted = false
    }

    /// Adds a datagram with these samples of the original one.
    func add(_ samples: [SampleSummary], of original: RawSpan, _ header: DatagramHeader) {
        if counts.count > TenantEncoder.seriesMax {
            counts = [:]
            hasRestarted = true
        }
        let origin = UInt32(truncatingIfNeeded: IPAddress(v4: header.subAgent).stableHash) ^ nodeID
        let subAgent = TenantSubAgent.id(hops: TenantSubAgent.hops(of: header.subAgent) + 1, origin: origin)
        let agent = header.agent
        bytes.removeAll(keepingCapacity: true)
        append(5)
        append(agent.isIPv6 ? 2 : 1)
        if agent.isIPv6 {
            for word in [agent.high >> 32, agent.high, agent.low >> 32] { append(UInt32(truncatingIfNeeded: word)) }
        }
        append(UInt32(truncatingIfNeeded: agent.low))
        append(subAgent)
        let sequence = next(Series(agent: agent, subAgent: subAgent)).sequence
        if sequence == 1 { hasNewSubAgent = true }
        append(sequence)
        append(header.uptimeMilliseconds)
        append(UInt32(samples.count))
        for sample in samples {
            let start = bytes.count
            original.extracting(sample.range).withUnsafeBytes { bytes.append(contentsOf: $0) }
            // All counter samples of a port are forwarded, and their numbers show when its counters were reset.
            guard sample.kind != .counter else { continue }
            let count = next(
                Series(agent: agent, subAgent: subAgent, kind: sample.kind, source: sample.source), sample.samplingRate)
            set(count.sequence, at: start + 8)
            guard sample.kind == .flow else {
                set(0, at: start + 20)
                continue
            }
            // The pool, then the drops; an expanded sample (tag 3) has one more word before them.
            let pool = start + (bytes[start + 3] == 3 ? 24 : 20)
            set(count.pool, at: pool)
            set(0, at: pool + 4)
        }
        bytes.withUnsafeBytes { list.append($0.bytes, agent: agent) }
        sampleCount += samples.count
    }

    private func next(_ series: Series, _ samplingRate: UInt32 = 0) -> (sequence: UInt32, pool: UInt32) {
        let key = series.hashValue
        let last = counts[key] ?? (0, 0)
        let next = (last.sequence &+ 1, last.pool &+ samplingRate)
        counts[key] = next
        return next
    }

    private func append(_ word: UInt32) { withUnsafeBytes(of: word.bigEndian) { bytes.append(contentsOf: $0) } }

    private func set(_ word: UInt32, at offset: Int) {
        bytes.withUnsafeMutableBytes { $0.storeBytes(of: word.bigEndian, toByteOffset: offset, as: UInt32.self) }
    }
}
