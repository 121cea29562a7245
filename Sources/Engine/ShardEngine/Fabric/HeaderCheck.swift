// Finds agents whose sampled headers are too short or unreadable.

internal import AgentRecords
internal import Packets
internal import SFlow
internal import Wire

/// The latest defect of an agent's inspected headers, and how often it has occurred.
struct HeaderCheck {
    private let defect: HeaderDefect
    private var count: UInt32 = 1
    /// Unit: nanoseconds since the Unix epoch.
    private var seen: Int64

    /// Fewer are a few odd packets, and no setting of the agent.
    private static let countMin: UInt32 = 4
    /// Unit: nanoseconds.
    private static let lifetime: Int64 = 600_000_000_000

    func defect(at now: Int64) -> HeaderDefect? {
        count >= Self.countMin && now - seen < Self.lifetime ? defect : nil
    }

    /// - Parameter record: the body of the sampled header.
    static func update(_ check: inout HeaderCheck?, with header: SampledHeader, in record: RawSpan, at now: Int64) {
        // A longer header shows that the setting has been raised.
        if case .short(let bytes) = check?.defect, header.headerRange.count > bytes { check = nil }
        guard let defect = defect(of: header, in: record) else { return }
        guard let known = check, known.defect == defect, now - known.seen < lifetime else {
            if check?.defect(at: now) == nil { check = HeaderCheck(defect: defect, seen: now) }
            return
        }
        check = HeaderCheck(defect: defect, count: min(known.count + 1, countMin), seen: now)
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
        writer.write(count)
        writer.write(seen)
    }

    init(from reader: inout WireReader) throws(WireError) {
        defect = try reader.value()
        count = try reader.value()
        seen = try reader.time()
        guard count <= Self.countMin else { throw reader.fault(.badValue) }
    }
}
