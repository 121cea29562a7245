// Finds agents whose egress samples have the MAC addresses with which the packets arrived.

internal import Wire

/// The recent egress samples whose addresses were those of their input port, and not those of their output port.
struct RewriteCheck {
    private var count: UInt32 = 0
    /// Unit: nanoseconds since the Unix epoch.
    private var seen: Int64 = 0

    /// Fewer may be frames that were bridged to a host that has just moved.
    private static let countMin: UInt32 = 4
    /// Unit: nanoseconds.
    private static let lifetime: Int64 = 3_600_000_000_000

    init() {}

    func samplesBeforeRewrite(at now: Int64) -> Bool { count >= Self.countMin && now - seen < Self.lifetime }

    mutating func note(at now: Int64) {
        count = now - seen < Self.lifetime ? min(count + 1, Self.countMin) : 1
        seen = now
    }
}

extension RewriteCheck: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(count)
        writer.write(seen)
    }

    init(from reader: inout WireReader) throws(WireError) {
        count = try reader.value()
        seen = try reader.time()
        guard count <= Self.countMin else { throw reader.fault(.badValue) }
    }
}
