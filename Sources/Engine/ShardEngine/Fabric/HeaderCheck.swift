// Finds agents whose sampled headers are too short or unreadable.

internal import AgentRecords
internal import Packets
internal import SFlow
internal import Wire

/// A defect of an agent's inspected headers, and how far their number exceeds a tolerated share.
struct HeaderCheck {
    private let defect: HeaderDefect
    /// Rises by the defect's weight with each header that has it, and falls by 1 with any other.
    private var score: UInt32 = 0
    /// Unit: nanoseconds since the Unix epoch.
    private var seen: Int64

    /// Fewer are a few odd packets, and no setting of the agent.
    private static let countMin: UInt32 = 8
    /// Unit: nanoseconds.
    private static let lifetime: Int64 = 600_000_000_000

    /// The number of other headers that outweigh one with the defect. Ports are inspected in turn, and only the few
    /// uplinks of a leaf have the tunnels that a short header cuts off.
    private var weight: UInt32 { defect == .unreadable ? 3 : 32 }
    private var scoreMax: UInt32 { 2 * Self.countMin * weight }

    func defect(at now: Int64) -> HeaderDefect? {
        score >= Self.countMin * weight && now - seen < Self.lifetime ? defect : nil
    }

    /// - Parameter record: the body of the sampled header.
    static func update(_ check: inout HeaderCheck?, with header: SampledHeader, in record: RawSpan, at now: Int64) {
        // A longer header shows that the setting has been raised.
        if case .short(let bytes) = check?.defect, header.headerRange.count > bytes { check = nil }
        if let known = check, known.score == 0 || now - known.seen >= lifetime { check = nil }
        let defect = defect(of: header, in: record)
        if check == nil, let defect { check = HeaderCheck(defect: defect, seen: now) }
        check?.note(defect, at: now)
    }

    private mutating func note(_ found: HeaderDefect?, at now: Int64) {
        if found == defect {
            score = min(score + weight, scoreMax)
            seen = now
        } else {
            score -= 1
        }
    }

    private static func defect(of header: SampledHeader, in record: RawSpan) -> HeaderDefect? {
        let packet = record.extracting(header.headerRange)
        guard header.protocolNumber != 1 || FastPathPacket(packet) == nil else { return nil }
        let stack = LayerStack()
        stack.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        if stack.isUnreadable { return .unreadable }
        let isCutByAgent = packet.byteCount + Int(header.stripped) < Int(header.frameLength)
        let isRaisable = packet.byteCount < DissectionLimits.headerBytesMax
        return isCutByAgent && isRaisable && stack.endsBeforeAddresses ? .short(bytes: UInt16(packet.byteCount)) : nil
    }
}

extension HeaderCheck: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(defect)
        writer.write(score)
        writer.write(seen)
    }

    init(from reader: inout WireReader) throws(WireError) {
        defect = try reader.value()
        score = try reader.value()
        seen = try reader.time()
        guard score <= scoreMax else { throw reader.fault(.badValue) }
    }
}
